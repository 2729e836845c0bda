/**
 * Whether this server is a master or a replica, and what follows from that.
 *
 *     follow    the data belong to a master from now on: clients may only read, keys expire when it says
 *               so, and this server's own replicas get its stream. Nothing is dropped yet: the old master
 *               of a new one goes on from where both were the same
 *     lead      promotion: the data go on by themselves, under a new id; the old one stays valid for what
 *               both have. Replicas come anew, to learn it
 *
 * A replica without connection serves what it has, however old, unless `replica-serve-stale-data` is no.
 * But one that has had no data yet doesn't pretend that there are none (Redis does).
 *
 * Source: replicationSetMaster, replicationUnsetMaster and processCommand in Redis 7.2.
 */
import type { Keyspace } from '../../keyspace/keyspace.js';
import { OwnExpiries } from '../../keyspace/own-expiries.js';
import { ReplyError } from '../../resp/reply-error.js';
import { type BlockReason, ClientFlag, ClientGate } from '../../server/api/client.js';
import { CommandBit } from '../../server/api/command-table.js';
import type { Log } from '../../server/api/log.js';
import type { PausesApi } from '../../server/api/pauses.js';
import type { Client } from '../../server/clients/client.js';
import type { CommandTable } from '../../server/command-table/command-table.js';
import type { Config } from '../../server/config/config.js';
import { type Gate, mayWrite, type ReplicaGate, ServerGate } from '../../server/execution/gate.js';
import type { ReplicationStream } from '../stream/stream.js';
import type { StreamApplier } from './apply.js';

export interface RoleParts {
  readonly applier: StreamApplier;
  readonly commands: CommandTable;
  readonly config: Config;
  readonly gate: Gate;
  readonly keyspace: Keyspace;
  readonly log: Log;
  readonly pauses: PausesApi;
  readonly stream: ReplicationStream;
  clients(): Iterable<Client>;
  dropReplicas(): void;
  /** Whether there is no key. */
  isEmpty(): boolean;
}

const LINK_DOWN =
  "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.";
/** Clients know what to do about the code: try again. */
const NO_DATA = 'LOADING This replica has no data yet: it waits for those of its master';
const UNBLOCKED = new ReplyError(
  'UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)',
);
/** What clients wait for that a replica can't give them. */
const ENDED: ReadonlySet<BlockReason['kind']> = new Set(['keys', 'wait']);

export class Role implements ReplicaGate {
  isReplica = false;
  /** Whether the data are a master's, or were, however many there are. */
  private hasData = false;

  constructor(private readonly parts: RoleParts) {
    parts.applier.onSwitched = () => this.switched();
  }

  applyConfig(config: Config): void {
    config.follow(['replica-read-only', 'replica-serve-stale-data'], () => this.update());
  }

  /** The server is a replica from its start on: so far it has no data that a master could know. */
  start(): void {
    const { pauses, stream } = this.parts;
    this.isReplica = true;
    stream.open();
    stream.setRelay(true);
    pauses.set('replica', { waits: 'expiry' });
    this.update();
  }

  /** The server is a replica from now on. */
  follow(): void {
    if (this.isReplica) return;
    const { applier, log } = this.parts;
    log.notice(
      'Before turning into a replica, using my own master parameters to synthesize a cached master: ' +
        'I may be able to synchronize with the new master with just a partial transfer.',
    );
    applier.keepPlace(0);
    this.start();
    this.markRedirected();
    this.endWaiting();
  }

  /** The server is a master from now on. */
  lead(): void {
    if (!this.isReplica) return;
    const { applier, dropReplicas, log, pauses, stream } = this.parts;
    this.isReplica = false;
    this.hasData = false;
    applier.leave();
    applier.forgetPlace();
    if (applier.divergence.isActive) {
      log.warning('Promoted with diverged data: every replica needs a full resynchronization.');
      stream.history.renew();
    } else stream.history.shift();
    applier.divergence.end();
    dropReplicas();
    stream.setRelay(false);
    this.markRedirected();
    pauses.end('replica');
    this.update();
  }

  /** The data were loaded from a file that says of which place in a history they are. */
  restored(): void {
    this.hasData = true;
    this.update();
  }

  private switched(): void {
    if (this.isConnected) this.hasData = true;
    // They are about to be replaced: should that fail, there are none.
    else if (this.parts.applier.position === undefined) this.hasData = false;
    this.update();
  }

  private get isConnected(): boolean {
    return this.parts.applier.master !== undefined;
  }

  /** Puts what holds where it is asked for. */
  private update(): void {
    const { commands, config, gate, keyspace } = this.parts;
    const servesOld = config.values['replica-serve-stale-data'];
    const lacksData = this.isReadonly && !this.hasData;
    const isStale = this.isReplica && !this.isConnected && (!servesOld || lacksData);
    gate.set(ServerGate.Stale, isStale);
    commands.guard((command) => this.isReadonly && mayWrite(command));
    const isWritable = this.isReplica && !this.isReadonly;
    keyspace.ownExpiries = isWritable
      ? (keyspace.ownExpiries ?? new OwnExpiries(keyspace))
      : undefined;
  }

  private markRedirected(): void {
    const redirects = this.isReplica && !this.parts.config.values['cluster-enabled'];
    for (const client of this.parts.clients()) {
      if (redirects && (client.flags & ClientFlag.FollowsRedirect) !== 0)
        client.gate |= ClientGate.Redirected;
      else client.gate &= ~ClientGate.Redirected;
    }
  }

  /** Clients that wait for keys or replicas would wait in vain. */
  private endWaiting(): void {
    for (const client of [...this.parts.clients()]) {
      const { blockedBy } = client;
      if (blockedBy === undefined || !ENDED.has(blockedBy.kind)) continue;
      const isSent = blockedBy.kind === 'keys' && (client.gate & ClientGate.Redirected) !== 0;
      client.unblock((reply) => reply.error(isSent ? this.toMaster : UNBLOCKED));
      if (!isSent) client.close(true);
    }
  }

  // ---- ReplicaGate

  get isReadonly(): boolean {
    return this.isReplica && this.parts.config.values['replica-read-only'];
  }

  get redirection(): string | undefined {
    return this.parts.pauses.has('failover') ? undefined : this.toMaster;
  }

  private get toMaster(): string {
    const { host, port } = this.parts.config.values.replicaof!;
    return `REDIRECT ${host}:${port}`;
  }

  staleRefusal(bits: number): string | undefined {
    const { config, gate, isEmpty } = this.parts;
    if (!gate.has(ServerGate.Stale)) return undefined;
    if (!config.values['replica-serve-stale-data']) return LINK_DOWN;
    return (bits & CommandBit.Readonly) !== 0 && isEmpty() ? NO_DATA : undefined;
  }

  /** `replica-ignore-maxmemory`: whether the master alone says what has to go. */
  get ignoresMemoryLimit(): boolean {
    return this.isReplica && this.parts.config.values['replica-ignore-maxmemory'];
  }
}

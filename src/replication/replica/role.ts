/**
 * Switches the server between master and replica, and applies the consequences.
 *
 *     follow    demotion: clients become read-only, keys expire only when the master deletes them, and
 *               sub-replicas get the master's stream. The data is kept, so a partial resync is possible.
 *     lead      promotion: continues under a new replication ID, and keeps the old one as the secondary.
 *               Replicas are disconnected so that they learn the new ID.
 *     standBy   a group's master without a term acts as a replica, but its clients see a master.
 *
 * A disconnected replica serves stale data unless `replica-serve-stale-data` is no. Unlike in
 * Redis, a replica that has never had data refuses reads, instead of appearing empty. So does the
 * former master of a synchronous group until it has synced, since its data may never be confirmed.
 * Source: `replicationSetMaster`, `replicationUnsetMaster` and `processCommand` in Redis 7.2.
 */

import type { Keyspace } from '../../keyspace/keyspace.js';
import { OwnExpiries } from '../../keyspace/own-expiries.js';
import { invariant } from '../../platform/invariant.js';
import { ReplyError } from '../../resp/reply-error.js';
import { type BlockReason, ClientFlag, ClientGate } from '../../server/api/client.js';
import { CommandBit } from '../../server/api/command-table.js';
import type { Log } from '../../server/api/log.js';
import type { PausesApi } from '../../server/api/pauses.js';
import { NO_MASTER } from '../../server/api/replication/replication.js';
import type { Client } from '../../server/clients/client.js';
import type { CommandTable } from '../../server/command-table/command-table.js';
import type { Config } from '../../server/config/config.js';
import { type Gate, mayWrite, type ReplicaGate, ServerGate } from '../../server/execution/gate.js';
import { NO_ID } from '../history.js';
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
  /** Whether all databases are empty. */
  isEmpty(): boolean;
  servesFetch(client: Client): boolean;
}

const LINK_DOWN =
  "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.";
const UNCONFIRMED = 'MASTERDOWN This former master has not synced with the new one yet.';
export const LEADERLESS = 'MASTERDOWN The synchronous group has no master now.';
/** Uses the LOADING code, because clients already retry on it. */
const NO_DATA = 'LOADING This replica has no data yet: it is waiting for a full sync';
const UNBLOCKED = new ReplyError(
  'UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)',
);
/** Kinds of blocked clients that are unblocked on demotion. */
const ENDED: ReadonlySet<BlockReason['kind']> = new Set(['keys', 'wait']);

export class Role implements ReplicaGate {
  isReplica = false;
  /** Whether it nevertheless reports the role `master`. */
  isStandby = false;
  /** Whether this replica has been writable since its last full sync. */
  mayHaveOwnWrites = false;
  /** Whether the data set came from a master, even if it is stale or empty. */
  private hasData = false;
  /** Whether it has been the master of a synchronous group since its last sync. */
  private isDeposed = false;

  constructor(private readonly parts: RoleParts) {
    parts.applier.onSwitched = () => this.switched();
  }

  applyConfig(config: Config): void {
    config.follow(['replica-read-only', 'replica-serve-stale-data'], () => this.update());
  }

  /** Enters the replica role without a position for PSYNC, as at startup. */
  start(): void {
    const { pauses, stream } = this.parts;
    this.isReplica = true;
    stream.open();
    stream.setRelay(true);
    pauses.set('replica', { waits: 'expiry' });
    this.update();
  }

  /** Demotes a master to a replica. */
  follow(): void {
    if (this.isReplica && !this.isStandby) return;
    this.parts.log.notice(
      'Before turning into a replica, using my own master parameters to synthesize a cached master: ' +
        'I may be able to synchronize with the new master with just a partial transfer.',
    );
    this.isDeposed = this.isStandby;
    this.demote(false);
  }

  standBy(): void {
    this.demote(true);
  }

  private demote(isStandby: boolean): void {
    this.isStandby = isStandby;
    if (!this.isReplica) this.parts.applier.keepPosition(0);
    this.start();
    this.markRedirected();
    this.endWaiting();
  }

  /** Promotes a replica to a master. */
  lead(): void {
    if (!this.isReplica) return;
    const { applier, dropReplicas, log, pauses, stream } = this.parts;
    applier.leave();
    applier.applyLeftover();
    this.isReplica = this.isStandby = false;
    this.hasData = false;
    this.mayHaveOwnWrites = false;
    invariant(stream.isAligned, "a promoted replica's backlog ends at its offset");
    applier.forgetPosition();
    const mastersId = stream.history.id;
    if (applier.divergence.isActive)
      log.warning('Promoted with diverged data: every replica needs a full resynchronization.');
    if (applier.hasLostPosition) stream.history.renew();
    else stream.history.shift();
    invariant(
      stream.history.id2 === (applier.hasLostPosition ? NO_ID : mastersId),
      "a promotion keeps the master's ID as the secondary one, unless the data has left that history",
    );
    applier.divergence.end();
    dropReplicas();
    stream.setRelay(false);
    this.markRedirected();
    pauses.end('replica');
    this.update();
  }

  /** The data set was loaded from a file that records its replication ID and offset. */
  restored(): void {
    this.hasData = true;
    this.update();
  }

  private switched(): void {
    this.isDeposed &&= !this.isConnected;
    if (this.isConnected) this.hasData = true;
    // The data set is about to be replaced. If that fails, there is none.
    else if (this.parts.applier.position === undefined) this.hasData = false;
    // Only a full sync gives the replica a position again.
    if (this.parts.applier.position === undefined) this.mayHaveOwnWrites = false;
    this.update();
  }

  private get isConnected(): boolean {
    return this.parts.applier.master !== undefined;
  }

  /** Applies the role to the gate, the read-only guard and expiry. */
  private update(): void {
    const { commands, config, gate, keyspace } = this.parts;
    const servesOld = config.values['replica-serve-stale-data'];
    const lacksData = this.isReadonly && !this.hasData;
    const lacksLink = this.isReplica && !this.isStandby && !this.isConnected;
    gate.set(ServerGate.Stale, lacksLink && (!servesOld || lacksData || this.isDeposed));
    commands.guard((command) => this.isReadonly && mayWrite(command));
    const isWritable = this.isReplica && !this.isReadonly;
    this.mayHaveOwnWrites ||= isWritable;
    keyspace.ownExpiries = isWritable
      ? (keyspace.ownExpiries ?? new OwnExpiries(keyspace))
      : undefined;
  }

  private markRedirected(): void {
    const redirects =
      this.isReplica && !this.isStandby && !this.parts.config.values['cluster-enabled'];
    for (const client of this.parts.clients()) {
      if (redirects && (client.flags & ClientFlag.FollowsRedirect) !== 0)
        client.gate |= ClientGate.Redirected;
      else client.gate &= ~ClientGate.Redirected;
    }
  }

  /** Unblocks clients that wait for keys or replicas, which a replica would never satisfy. */
  private endWaiting(): void {
    for (const client of [...this.parts.clients()]) {
      const { blockedBy } = client;
      if (blockedBy === undefined || !ENDED.has(blockedBy.kind)) continue;
      // The cluster sends it MOVED at the end of this turn (cluster/displaced-clients.ts).
      if (blockedBy.kind === 'keys' && this.parts.config.values['cluster-enabled']) continue;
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
    const master = this.parts.config.values.replicaof!;
    return master === NO_MASTER ? LEADERLESS : `REDIRECT ${master.host}:${master.port}`;
  }

  staleRefusal(bits: number): string | undefined {
    const { config, gate, isEmpty } = this.parts;
    if (!gate.has(ServerGate.Stale)) return undefined;
    if (!config.values['replica-serve-stale-data']) return LINK_DOWN;
    if ((bits & CommandBit.Readonly) === 0) return undefined;
    return this.isDeposed ? UNCONFIRMED : isEmpty() ? NO_DATA : undefined;
  }

  servesFetch(client: Client): boolean {
    return this.parts.servesFetch(client);
  }

  /** `replica-ignore-maxmemory`: whether eviction is left to the master. */
  get ignoresMemoryLimit(): boolean {
    return this.isReplica && this.parts.config.values['replica-ignore-maxmemory'];
  }
}

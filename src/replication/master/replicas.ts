/**
 * The master's set of replicas: accepts them, sends them the stream at the end of each turn, and
 * disconnects them.
 *
 *     REPLCONF …          capabilities and address, stored until PSYNC
 *     PSYNC id offset ──> partial resync      resync.ts
 *                     └─> full sync           full-sync.ts
 *
 * The first replica creates the backlog, under a new replication ID.
 *
 * A replica must never receive a command reply, because it would parse it as part of the stream. A
 * replica whose command produces one is disconnected.
 */

import { invariant } from '../../platform/invariant.js';
import { encodeRequest } from '../../resp/encode-request.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { ClientApi } from '../../server/api/client.js';
import { ClientFlag, ClientGate } from '../../server/api/client.js';
import { clientInfo } from '../../server/api/client-info.js';
import type { Log } from '../../server/api/log.js';
import {
  PENDING_OUTPUT,
  type ReplicaFacts,
  type ReplicaOptions,
  type ReplicasApi,
} from '../../server/api/replication/replicas.js';
import type { MasterAddress } from '../../server/api/replication/replication.js';
import type { Client } from '../../server/clients/client.js';
import type { ServerClock } from '../../server/clock/clock.js';
import type { ReplicationCounters } from '../counters.js';
import type { ReplicationStream } from '../stream/stream.js';
import { announcedIp, newReplicaOptions, Replica } from './replica.js';
import { describeFullSync, whyFullSync } from './resync.js';

const NEEDS_EOF = new ReplyError('ERR Filtered replica requires EOF capability');

const GETACK = encodeRequest('REPLCONF', 'GETACK', '*');

export interface ReplicasParts {
  readonly clock: ServerClock;
  readonly counters: ReplicationCounters;
  readonly log: Log;
  readonly stream: ReplicationStream;
  /** Queue a full sync for a replica, and cancel it when the replica disconnects. */
  requestFullSync(replica: Replica): void;
  forgetFullSync(replica: Replica): void;
  /** The error for SYNC and PSYNC if no new replica can be accepted now. */
  refusal(client: Client): ReplyError | undefined;
  onAcknowledged(client: Client, offset: number): void;
  /** `repl-disable-tcp-nodelay` */
  delaysPackets(): boolean;
  /** Whether the offset must not advance, because writes are paused. */
  isStreamPaused(): boolean;
  /** A replica has come online or has disconnected. */
  onChanged(): void;
  /** Checks the client's output buffer limits. */
  outputGrew(client: Client): void;
  scheduleTurn(): void;
}

export class Replicas implements ReplicasApi {
  private readonly replicas = new Map<ClientApi, Replica>();
  private readonly options = new WeakMap<ClientApi, ReplicaOptions>();
  /** Whether a REPLCONF GETACK is pending. */
  private asksForAcks = false;
  /** Monotonic time since which there have been no replicas. */
  private noneSinceMs: number;

  constructor(private readonly parts: ReplicasParts) {
    this.noneSinceMs = parts.clock.monotonicNow();
  }

  get count(): number {
    return this.replicas.size;
  }

  get hasValkey9(): boolean {
    return [...this.replicas.values()].some((replica) => replica.isValkey9);
  }

  all(): Iterable<Replica> {
    return this.replicas.values();
  }

  find(client: Client): Replica | undefined {
    return this.replicas.get(client);
  }

  facts(): readonly ReplicaFacts[] {
    return [...this.replicas.values()].map((replica) => replica.facts);
  }

  // ---- SYNC and PSYNC

  optionsOf(client: ClientApi): ReplicaOptions {
    return this.options.getOrInsertComputed(client, newReplicaOptions);
  }

  /** Where the server behind a client listens, by what it has announced. */
  addressOf(client: Client): MasterAddress {
    const options = this.optionsOf(client);
    return { host: announcedIp(client, options), port: options.port };
  }

  sync(client: ClientApi): void {
    const replica = this.prepare(client as Client);
    replica.acknowledges = false;
    this.beginFullSync(replica);
  }

  resync(client: ClientApi, id: string, offset: number): void {
    const { clock, counters, log, stream } = this.parts;
    const replica = this.prepare(client as Client);
    const { name } = replica;
    const reason = whyFullSync(stream, id, offset);
    if (reason === undefined) {
      counters.partialSyncs++;
      this.continueFrom(replica, offset);
      return;
    }
    log.notice(describeFullSync(reason, stream.history, name, id, offset));
    if (reason === 'too old' && offset > stream.history.offset) {
      log.warning(
        `Warning: replica ${name} tried to PSYNC with an offset that is greater than the master ` +
          'replication offset.',
      );
    }
    if (reason !== 'it asks for all') {
      counters.refusedPartialSyncs++;
      counters.recentFullSyncs.record('after_refusal', clock.monotonicNow());
    }
    this.beginFullSync(replica);
  }

  private prepare(client: Client): Replica {
    const refusal = this.parts.refusal(client);
    if (refusal !== undefined) throw refusal;
    if (client.output.ownBytes > 0) throw PENDING_OUTPUT;
    const options = this.optionsOf(client);
    if (options.filter !== undefined && !options.capabilities.eof) throw NEEDS_EOF;
    const { clock, log, scheduleTurn, stream } = this.parts;
    const replica = new Replica(client, options, {
      backlog: stream.backlog,
      now: () => clock.monotonicNow(),
      scheduleTurn,
      onOnline: ({ name }) => {
        log.notice(`Synchronization with replica ${name} succeeded`);
        this.parts.onChanged();
      },
    });
    log.notice(`Replica ${replica.name} asks for synchronization`);
    return replica;
  }

  private continueFrom(replica: Replica, offset: number): void {
    const { log, stream } = this.parts;
    invariant(
      stream.isAligned,
      'a partial resync is served from a backlog that ends at the offset',
    );
    this.add(replica);
    replica.write(
      replica.capabilities.psync2 ? `+CONTINUE ${stream.history.id}\r\n` : '+CONTINUE\r\n',
    );
    replica.resume(offset);
    log.notice(
      `Partial resynchronization request from ${replica.name} accepted. Sending ` +
        `${replica.pendingBytes} bytes of backlog starting from offset ${offset}.`,
    );
    this.parts.onChanged();
  }

  private beginFullSync(replica: Replica): void {
    const { clock, counters, requestFullSync, stream } = this.parts;
    counters.fullSyncs++;
    if (replica.facts.port !== 0) counters.recentFullSyncs.record('served', clock.monotonicNow());
    this.add(replica);
    if (!stream.isOpen) this.createBacklog();
    requestFullSync(replica);
  }

  /** Creates the backlog. Earlier writes were not recorded, so the replication ID changes. */
  private createBacklog(): void {
    const { log, stream } = this.parts;
    const { history } = stream;
    history.renew();
    stream.open();
    log.notice(
      `Replication backlog created, my new replication IDs are '${history.id}' and '${history.id2}'`,
    );
  }

  private add(replica: Replica): void {
    replica.client.flags |= ClientFlag.Replica;
    replica.client.gate |= ClientGate.Replica;
    if (this.parts.delaysPackets()) replica.client.transport.delayPackets();
    this.replicas.set(replica.client, replica);
  }

  // ---- ACKs and sending

  acknowledge(client: ClientApi, offset: number, syncedOffset: number | undefined): void {
    const replica = this.replicas.get(client);
    if (replica === undefined) return;
    replica.acknowledge(offset, syncedOffset);
    this.parts.onAcknowledged(replica.client, offset);
  }

  /** Schedules a REPLCONF GETACK for the end of the turn, on behalf of a blocked client. */
  requestAcks(): void {
    this.asksForAcks = true;
  }

  /** Appends REPLCONF GETACK now, unless this server only relays its master's stream. */
  askForAcks(): void {
    const { scheduleTurn, stream } = this.parts;
    this.asksForAcks = false;
    if (!stream.isOwn) return;
    stream.append(GETACK);
    scheduleTurn();
  }

  /** Called at the end of a turn: sends each replica as much as its connection accepts. */
  send(): void {
    const { counters, isStreamPaused, outputGrew } = this.parts;
    if (this.asksForAcks && !isStreamPaused()) this.askForAcks();
    for (const replica of this.replicas.values()) {
      const { client } = replica;
      if (client.output.ownBytes > 0) {
        this.disconnectForReply(client);
        continue;
      }
      if (replica.pendingBytes === 0) continue;
      counters.outputBytes += replica.send();
      if (replica.pendingBytes === 0) continue;
      outputGrew(client);
      if ((client.flags & ClientFlag.CloseAsap) !== 0) replica.release();
    }
  }

  private disconnectForReply(client: Client): void {
    const { clock, log } = this.parts;
    const error = client.output.freshError;
    if (error !== undefined) {
      log.warning(
        `== CRITICAL == This master is sending an error to its replica: '${error}' after processing the ` +
          `command '${client.lastCommand}'`,
      );
    }
    log.warning(
      `Replica generated a reply to command '${client.lastCommand}', disconnecting it: ` +
        clientInfo(client, clock.monotonicNow()),
    );
    client.close(false);
  }

  /** Number of online replicas whose lag is at most `maxLagSeconds`. */
  countGood(maxLagSeconds: number): number {
    let count = 0;
    for (const { state, lagMs } of this.replicas.values()) {
      if (state === 'online' && Math.floor(lagMs / 1000) <= maxLagSeconds) count++;
    }
    return count;
  }

  /** Milliseconds since the last replica disconnected; 0 while there is one. */
  get absentMs(): number {
    return this.count > 0 ? 0 : this.parts.clock.monotonicNow() - this.noneSinceMs;
  }

  // ---- disconnecting

  /**
   * Disconnects replicas that have timed out. SYNC replicas are exempt, since they send no ACKs.
   */
  closeSilent(timeoutMs: number): void {
    for (const replica of this.replicas.values()) {
      if (replica.state !== 'online' || !replica.acknowledges) continue;
      if (replica.lagMs <= timeoutMs) continue;
      this.parts.log.warning(`Disconnecting timedout replica (streaming sync): ${replica.name}`);
      replica.client.close(false);
    }
  }

  /** Disconnects all replicas, so that they reconnect and learn the new replication ID. */
  dropAll(): void {
    for (const { client } of [...this.replicas.values()]) client.close(false);
    // Restart `repl-backlog-ttl`, also on a just-promoted server that has had no replicas for a
    // long time.
    this.noneSinceMs = this.parts.clock.monotonicNow();
  }

  /** Called when a client's connection has closed. */
  forget(client: ClientApi): void {
    const replica = this.replicas.get(client);
    if (replica === undefined) return;
    this.replicas.delete(client);
    replica.release();
    const { clock, forgetFullSync, log, onChanged } = this.parts;
    this.noneSinceMs = clock.monotonicNow();
    forgetFullSync(replica);
    log.notice(`Connection with replica ${replica.name} lost.`);
    onChanged();
  }
}

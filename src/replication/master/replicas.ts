/**
 * All servers that follow this one: how they come, what they are sent at each turn's end, how they go.
 *
 *     REPLCONF …          what it can do, where it listens        kept until it asks for the stream
 *     PSYNC id offset ──> it goes on where it was                 resync.ts
 *                     └─> it begins with all data                 full-sync.ts
 *
 * The first one has the stream begin, with a history that nobody knows yet.
 *
 * A replica never gets a reply once it is one, for it would take that for a part of the stream. Who asks
 * for one is no replica and is let go.
 */
import { encodeRequest } from '../../resp/encode-request.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { ClientApi } from '../../server/api/client.js';
import { ClientFlag } from '../../server/api/client.js';
import { clientInfo } from '../../server/api/client-info.js';
import type { Log } from '../../server/api/log.js';
import {
  PENDING_OUTPUT,
  type ReplicaFacts,
  type ReplicaOptions,
  type ReplicasApi,
} from '../../server/api/replicas.js';
import type { Client } from '../../server/clients/client.js';
import type { ServerClock } from '../../server/clock.js';
import type { ReplicationCounters } from '../counters.js';
import type { ReplicationStream } from '../stream/stream.js';
import { newReplicaOptions, Replica } from './replica.js';
import { describeFullSync, whyFullSync } from './resync.js';

const NEEDS_EOF = new ReplyError('ERR Filtered replica requires EOF capability');

const GETACK = encodeRequest('REPLCONF', 'GETACK', '*');

export interface ReplicasParts {
  readonly clock: ServerClock;
  readonly counters: ReplicationCounters;
  readonly log: Log;
  readonly stream: ReplicationStream;
  /** A replica is to get all data; and is gone before it had them. */
  requestFullSync(replica: Replica): void;
  forgetFullSync(replica: Replica): void;
  /** Why there can't be another replica now. */
  refusal(): ReplyError | undefined;
  /** `repl-disable-tcp-nodelay` */
  delaysPackets(): boolean;
  /** Whether the stream has to stand still: writes are paused. */
  isStreamPaused(): boolean;
  /** One has come to follow the stream, or no longer does. */
  onChanged(): void;
  /** More waits for the client than before: is it too much? */
  outputGrew(client: Client): void;
  scheduleTurn(): void;
}

export class Replicas implements ReplicasApi {
  private readonly replicas = new Map<ClientApi, Replica>();
  private readonly options = new WeakMap<ClientApi, ReplicaOptions>();
  /** Whether replicas are to be asked how far they are. */
  private asksForAcks = false;
  /** Since when there has been none, by the monotonic clock. */
  private noneSinceMs: number;

  constructor(private readonly parts: ReplicasParts) {
    this.noneSinceMs = parts.clock.monotonicNow();
  }

  get count(): number {
    return this.replicas.size;
  }

  all(): Iterable<Replica> {
    return this.replicas.values();
  }

  facts(): readonly ReplicaFacts[] {
    return [...this.replicas.values()].map((replica) => replica.facts);
  }

  // ---- how they come

  optionsOf(client: ClientApi): ReplicaOptions {
    const known = this.options.get(client);
    if (known !== undefined) return known;
    const options = newReplicaOptions();
    this.options.set(client, options);
    return options;
  }

  sync(client: ClientApi): void {
    const replica = this.prepare(client as Client);
    replica.acknowledges = false;
    this.beginFullSync(replica);
  }

  resync(client: ClientApi, id: string, offset: number): void {
    const { counters, log, stream } = this.parts;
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
    if (reason !== 'it asks for all') counters.refusedPartialSyncs++;
    this.beginFullSync(replica);
  }

  private prepare(client: Client): Replica {
    const refusal = this.parts.refusal();
    if (refusal !== undefined) throw refusal;
    if (client.ownOutputBytes > 0) throw PENDING_OUTPUT;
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
    const { counters, requestFullSync, stream } = this.parts;
    counters.fullSyncs++;
    this.add(replica);
    if (!stream.isOpen) this.beginHistory();
    requestFullSync(replica);
  }

  /** Before the first replica came nothing was kept: nobody can go on from there. */
  private beginHistory(): void {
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
    if (this.parts.delaysPackets()) replica.client.transport.delayPackets();
    this.replicas.set(replica.client, replica);
  }

  // ---- what they say and are sent

  acknowledge(client: ClientApi, offset: number, syncedOffset: number | undefined): void {
    this.replicas.get(client)?.acknowledge(offset, syncedOffset);
  }

  /** Has replicas asked how far they are: a client waits for that. */
  requestAcks(): void {
    this.asksForAcks = true;
  }

  /** Asks them at once, with what this turn brings; unless the stream is a master's. */
  askForAcks(): void {
    const { scheduleTurn, stream } = this.parts;
    this.asksForAcks = false;
    if (!stream.isOwn) return;
    stream.append(GETACK);
    scheduleTurn();
  }

  /** The turn's end: each replica gets what its connection takes. */
  send(): void {
    const { counters, isStreamPaused, outputGrew } = this.parts;
    if (this.asksForAcks && !isStreamPaused()) this.askForAcks();
    for (const replica of this.replicas.values()) {
      const { client } = replica;
      if (client.ownOutputBytes > 0) {
        this.expel(client);
        continue;
      }
      if (replica.pendingBytes === 0) continue;
      counters.outputBytes += replica.send();
      if (replica.pendingBytes === 0) continue;
      outputGrew(client);
      if ((client.flags & ClientFlag.CloseAsap) !== 0) replica.release();
    }
  }

  private expel(client: Client): void {
    const { clock, log } = this.parts;
    const error = client.freshError;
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

  /** How many have said within so many seconds that they follow the stream. */
  countInTime(maxLagSeconds: number): number {
    let count = 0;
    for (const { state, lagMs } of this.replicas.values()) {
      if (state === 'online' && Math.floor(lagMs / 1000) <= maxLagSeconds) count++;
    }
    return count;
  }

  /** For how long there has been none, in ms. */
  get absentMs(): number {
    return this.count > 0 ? 0 : this.parts.clock.monotonicNow() - this.noneSinceMs;
  }

  // ---- how they go

  /** Lets go who has said nothing for so long. Who has asked with SYNC never says anything. */
  closeSilent(timeoutMs: number): void {
    for (const replica of this.replicas.values()) {
      if (replica.state !== 'online' || !replica.acknowledges) continue;
      if (replica.lagMs <= timeoutMs) continue;
      this.parts.log.warning(`Disconnecting timedout replica (streaming sync): ${replica.name}`);
      replica.client.close(false);
    }
  }

  /** Has all come again: they are to learn of another history. */
  dropAll(): void {
    for (const { client } of [...this.replicas.values()]) client.close(false);
    // They have time to come back from now on, also to a server that was a replica for long.
    this.noneSinceMs = this.parts.clock.monotonicNow();
  }

  /** The client's connection has ended. */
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

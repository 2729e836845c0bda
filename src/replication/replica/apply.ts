/**
 * A replica that has its master's data: carries out the stream that keeps them the same.
 *
 *     the link ──begin, resume──> a client whose requests are obeyed ──> data
 *                                  │ REPLCONF ACK <offset>, every second
 *                                  └──> the same bytes, once they are applied ──> this server's replicas
 *
 * The offset counts bytes that are applied: a command's when it is done, those of a transaction at its
 * EXEC. So the place is always one between two changes, and when the connection breaks, what had not
 * come whole is dropped and asked for again. Only a stream that can't be right, or a command that
 * fails here (divergence.ts), makes the place worthless.
 *
 * The stream waits while clients are paused, a script runs long, or a snapshot encodes a large value that the
 * next commands will change.
 *
 * Source: commandProcessed, replicationSendAck and replicationCacheMaster in Redis 7.2.
 */
import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import { encodeRequest } from '../../resp/encode-request.js';
import type { RequestReader } from '../../resp/request-reader.js';
import type { Log } from '../../server/api/log.js';
import type { StreamPosition } from '../../server/api/replication.js';
import type { Pauses } from '../../server/blocking/pauses.js';
import type { Client, RequestRunner } from '../../server/clients/client.js';
import type { Clients } from '../../server/clients/clients.js';
import { IN_PROCESS, type Peer } from '../../server/clients/peers.js';
import type { TimeSlices } from '../../server/clients/time-slices.js';
import type { Transport } from '../../server/clients/transport.js';
import type { ServerClock } from '../../server/clock.js';
import type { Config } from '../../server/config/config.js';
import { type DiskGate, type Gate, ServerGate } from '../../server/execution/gate.js';
import type { ReplicationStream } from '../stream/stream.js';
import type { Divergence } from './divergence.js';
import { StreamExecLookahead } from './exec-lookahead.js';
import type { StreamCommands } from './stream-commands.js';
import type { SyncedOffset } from './synced-offset.js';

export interface StreamApplierParts {
  readonly clients: Clients;
  readonly clock: ServerClock;
  readonly commands: StreamCommands;
  readonly config: Config;
  readonly disk: DiskGate;
  readonly divergence: Divergence;
  readonly gate: Gate;
  readonly log: Log;
  readonly pauses: Pauses;
  /** The one that `commands` runs requests from. */
  readonly reader: RequestReader;
  readonly slices: Pick<TimeSlices<Client>, 'isOver'>;
  /** What this server's own replicas get: the same bytes. */
  readonly stream: ReplicationStream;
  readonly databases: readonly Client['db'][];
  /** Has all replicas of this server come anew: what they know of its history is no longer so. */
  dropReplicas(): void;
  /** So many bytes have come from the master. */
  countRead(bytes: number): void;
  readonly synced: SyncedOffset;
  /** Whether there is an append-only file that has all data. */
  isAofOn(): boolean;
}

const STAR = 42;

export class StreamApplier implements RequestRunner {
  /** The connection to the master is gone: another one is needed. */
  onLost: (why: string) => void = () => {};
  /** There is a connection to the master, or no longer; or the data are of no place any more. */
  onSwitched: () => void = () => {};

  private client: Client | undefined = undefined;
  /** Whether the data are those of a place in a history, from where a master may go on. */
  private isPlaced = false;
  /** The database that the stream is at, while there is no connection. */
  private selected = 0;
  private lookahead: StreamExecLookahead | undefined = undefined;
  /** What was acknowledged last while the disk was well, and whether it isn't. */
  private safe = DOUBLE_FIELD;
  private isUnsafe = false;
  /** Within the buffer that `run` was given: up to where it is applied. */
  private appliedTo = 0;

  constructor(private readonly parts: StreamApplierParts) {
    this.safe = 0;
  }

  // ---- the connection

  /** What to ask a master for: the data are those of this place. Undefined: they are of none. */
  get position(): StreamPosition | undefined {
    const { id, offset } = this.parts.stream.history;
    return this.isPlaced ? { id, offset, db: this.streamDb } : undefined;
  }

  private get streamDb(): number {
    const { client, selected } = this;
    return client === undefined || this.parts.commands.lacksDatabase ? selected : client.db.index;
  }

  get divergence(): Divergence {
    return this.parts.divergence;
  }

  /** A command of the master was not applied. */
  diverge(command: string): void {
    if (this.divergence.isActive) return;
    this.divergence.begin(command);
    this.forgetPlace();
  }

  /** Whether the connection is to be replaced by one that asks for all data. */
  get needsResync(): boolean {
    const { divergence } = this;
    return divergence.isActive && divergence.resyncInMs === 0;
  }

  /**
   * The data are of the place that the history says, though no master has sent them: this server was one,
   * or has loaded them.
   * @param db which the stream's next command is for, unless it says another
   */
  keepPlace(db: number): void {
    this.isPlaced = true;
    this.selected = db;
  }

  /** The data are of no place that a master could know. */
  forgetPlace(): void {
    this.isPlaced = false;
    this.onSwitched();
  }

  /** The connection to the master, once there is one. */
  get master(): Client | undefined {
    return this.client;
  }

  /** For how long the master has said nothing, in ms. */
  get silentMs(): number {
    const { client } = this;
    return client === undefined ? 0 : this.parts.clock.monotonicNow() - client.lastInteractionMs;
  }

  /** Bytes of the stream that have come, applied or not: slave_read_repl_offset. */
  get readOffset(): number {
    return this.parts.stream.history.offset + (this.client?.inputBytes ?? 0);
  }

  /**
   * After a full sync: the data are loaded.
   * @param rest bytes of the stream that have come with the last of them
   */
  begin(transport: Transport, rest: Buffer, at: StreamPosition, peer?: Peer): void {
    const { dropReplicas, stream } = this.parts;
    this.divergence.end();
    stream.history.adopt(at.id, at.offset);
    dropReplicas();
    stream.reset();
    this.parts.synced.reset();
    this.safe = at.offset;
    this.isPlaced = true;
    this.selected = at.db;
    this.connect(transport, rest, peer);
  }

  /**
   * The master goes on where the last connection ended.
   * @param id what it calls the history that both share; undefined: as before
   */
  resume(transport: Transport, rest: Buffer, id: string | undefined, peer?: Peer): void {
    const { history } = this.parts.stream;
    if (id !== undefined && id !== history.id) {
      this.parts.log.notice(`Master replication ID changed to ${id}`);
      history.rename(id);
      this.parts.dropReplicas();
    }
    this.connect(transport, rest, peer);
  }

  /** Ends the connection: the link knows why. */
  leave(): void {
    const { client } = this;
    if (client === undefined) return;
    this.forget();
    client.close(false);
  }

  private connect(transport: Transport, rest: Buffer, peer: Peer = IN_PROCESS): void {
    const { clients, commands, databases } = this.parts;
    this.leave();
    const client = clients.addMaster(transport, peer, this);
    commands.lacksDatabase = this.selected >= databases.length;
    client.db = databases[this.selected] ?? databases[0]!;
    this.client = client;
    this.onSwitched();
    this.acknowledge();
    if (rest.length > 0) clients.receiveFromMaster(client, rest, rest.length);
  }

  private forget(): void {
    this.selected = this.streamDb;
    this.client = undefined;
    this.lookahead?.reset();
    this.onSwitched();
  }

  onRead(bytes: number): void {
    this.parts.countRead(bytes);
  }

  onGone(client: Client): void {
    if (client !== this.client) return;
    this.forget();
    this.onLost('Connection with master lost.');
  }

  /** Tells the master how far the data have come; to be called every second. */
  acknowledge(): void {
    const { client } = this;
    if (client === undefined) return;
    const { isAofOn, synced } = this.parts;
    const words = ['REPLCONF', 'ACK', String(this.safeOffset())];
    if (isAofOn() && !this.divergence.isActive) words.push('FACK', String(synced.offset));
    client.queueReply([encodeRequest(...words)]);
  }

  /**
   * What can be acknowledged: while this server can't write to its disk, no more than before. Redis ends
   * itself then; but who reads from this server is better off with it, and who counts on its copy is told.
   */
  private safeOffset(): number {
    const { config, disk, gate, log, stream } = this.parts;
    const { offset } = stream.history;
    if (this.divergence.isActive) return this.safe;
    if (!gate.has(ServerGate.DiskFailing) || disk.refusal === undefined) {
      this.isUnsafe = false;
      this.safe = offset;
      return offset;
    }
    const isIgnored = config.values['replica-ignore-disk-write-errors'];
    if (!this.isUnsafe) {
      const consequence = isIgnored ? '' : ' It acknowledges nothing more until it can.';
      log.warning(
        `Replica is applying a command even though it is unable to write to disk.${consequence}`,
      );
    }
    this.isUnsafe = true;
    return isIgnored ? offset : this.safe;
  }

  // ---- the stream

  run(client: Client, buf: Buffer, at: number, end: number): number {
    const { gate, pauses, reader } = this.parts;
    client.inNeededBytes = 0;
    if (gate.has(ServerGate.Paused | ServerGate.Scripting)) {
      pauses.hold(client);
      return at;
    }
    if (this.lookahead?.isWaiting && !this.isWhole(client, buf, at, end)) return at;
    // The reader is the clients', too: their limit must be back whatever happens.
    const { maxBulkLength } = reader;
    reader.maxBulkLength = Number.POSITIVE_INFINITY;
    try {
      return this.runBatches(client, buf, at, end);
    } finally {
      reader.maxBulkLength = maxBulkLength;
    }
  }

  private runBatches(client: Client, buf: Buffer, at: number, end: number): number {
    const { clock, commands, reader, slices } = this.parts;
    const beganUs = clock.micros();
    this.appliedTo = at;
    while (at < end) {
      reader.parse(buf, at, end, true, client.progress);
      if (reader.count === 0) {
        at = reader.consumed;
        this.applied(buf, at);
        client.inNeededBytes = reader.neededBytes;
        if (reader.error !== undefined) this.refuse(client, reader.error);
        break;
      }
      commands.open(client);
      if (commands.waitsForSnapshot(client)) {
        client.endSlice();
        break;
      }
      at = this.runBatch(client, buf, end);
      if (client.closed || this.lookahead?.isWaiting) break;
      if (at < end && !commands.isInUnit && slices.isOver(beganUs, clock.us)) {
        client.endSlice();
        break;
      }
    }
    return client.closed ? end : at;
  }

  /** Runs what the reader has found. @returns the offset behind it, or of a MULTI that is not whole */
  private runBatch(client: Client, buf: Buffer, end: number): number {
    const { commands, reader } = this.parts;
    const { begin, count } = reader;
    for (let i = 0; i < count; i++) {
      if (buf[begin[i]!] !== STAR) {
        this.refuse(client, 'Master using the inline protocol. Desync?');
        return end;
      }
    }
    let i = commands.run(client, 0);
    while (i < count) {
      const at = begin[i]!;
      if (!commands.isInUnit) this.applied(buf, at);
      if (commands.isForLink(i)) {
        // What is asked for is how far the data had come before the question.
        this.acknowledge();
      } else {
        if (!commands.hasExecBehind(i) && !this.isWhole(client, buf, at, end)) return at;
        commands.beginUnit();
      }
      i = commands.run(client, i + 1);
    }
    if (!commands.isInUnit) this.applied(buf, reader.consumed);
    return reader.consumed;
  }

  /** All up to `at` is applied: it counts, and goes to this server's own replicas. */
  private applied(buf: Buffer, at: number): void {
    if (at > this.appliedTo) this.parts.stream.raw(buf, this.appliedTo, at);
    this.appliedTo = at;
  }

  /** Whether the transaction that begins at `at` has come whole. */
  private isWhole(client: Client, buf: Buffer, at: number, end: number): boolean {
    this.lookahead ??= new StreamExecLookahead();
    if (this.lookahead.finds(buf, at, end)) return true;
    const { error } = this.lookahead;
    if (error !== undefined) this.refuse(client, error);
    return false;
  }

  /** What has come is no stream of commands: nothing that follows can be trusted, nor the place. */
  private refuse(client: Client, error: string): void {
    this.parts.log.warning(
      `Protocol error (${error}) from master ${client.addr}: closing the connection, and asking for ` +
        'all data anew',
    );
    this.forgetPlace();
    client.close(false);
  }
}

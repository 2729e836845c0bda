/**
 * Applies the master's replication stream on a synced replica.
 *
 *     the link ──begin, resume──> the master client ──> data set
 *                                  │ REPLCONF ACK <offset>, every second
 *                                  └──> the same bytes, once applied ──> sub-replicas
 *
 * The replication offset counts applied bytes: a command's when it completes, and a transaction's
 * at its EXEC. The offset therefore always lies between two changes. When the connection breaks,
 * incomplete input is dropped and requested again with PSYNC. Only a protocol error, or a command
 * that fails here (divergence.ts), invalidates the offset.
 *
 * The stream is held back while clients are paused, a script is busy, or a snapshot is encoding a
 * large value that the next commands will change. Held input outlives the link. If the connection
 * breaks during the server's own work, the master client lingers until its input is applied. What
 * remains when the link ends is the "leftover". It is applied in one step as soon as the data set may
 * change, and at the latest by a promotion or a shutdown. The link does not reconnect before that.
 * Source: `commandProcessed`, `replicationSendAck` and `replicationCacheMaster` in Redis 7.2.
 */

import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import { invariant } from '../../platform/invariant.js';
import { encodeRequest } from '../../resp/encode-request.js';
import type { Log } from '../../server/api/log.js';
import type { StreamPosition } from '../../server/api/replication/replication.js';
import type { Pauses } from '../../server/blocking/pauses.js';
import type { Client, RequestRunner } from '../../server/clients/client.js';
import type { Clients } from '../../server/clients/clients.js';
import { IN_PROCESS, type Peer } from '../../server/clients/peers.js';
import type { TimeSlices } from '../../server/clients/time-slices.js';
import type { Transport } from '../../server/clients/transport.js';
import type { ServerClock } from '../../server/clock/clock.js';
import type { Config } from '../../server/config/config.js';
import { type DiskGate, type Gate, ServerGate } from '../../server/execution/gate.js';
import type { ReplicationStream } from '../stream/stream.js';
import type { Divergence } from './divergence.js';
import { StreamExecLookahead } from './exec-lookahead.js';
import type { StreamCommands } from './stream-commands.js';
import type { SyncedOffset } from './synced-offset.js';

export interface StreamApplierParts {
  readonly call: { readonly dirty: number };
  readonly clients: Clients;
  readonly clock: ServerClock;
  readonly commands: StreamCommands;
  readonly config: Config;
  readonly disk: DiskGate;
  readonly divergence: Divergence;
  readonly gate: Gate;
  readonly log: Log;
  readonly pauses: Pauses;
  /** Gives `work` a replacement for `commands` that can run inside another client's command. */
  nested(work: (commands: StreamCommands) => void): void;
  readonly slices: Pick<TimeSlices<Client>, 'isOver'>;
  /** Receives the applied bytes, for sub-replicas. */
  readonly stream: ReplicationStream;
  readonly databases: readonly Client['db'][];
  /** Disconnects all sub-replicas, because the replication ID has changed. */
  dropReplicas(): void;
  /** Counts bytes received from the master. */
  countRead(bytes: number): void;
  readonly synced: SyncedOffset;
  /** Whether the AOF is enabled and holds the whole data set. */
  isAofOn(): boolean;
}

const STAR = 42;
/** The gate bits under which the data set must not change. */
const FROZEN = ServerGate.Paused | ServerGate.Scripting;

export class StreamApplier implements RequestRunner {
  /** Called when the connection to the master is lost. */
  onLost: (why: string) => void = () => {};
  /** Called when the master connects or disconnects, and when the position becomes invalid. */
  onSwitched: () => void = () => {};
  /** Called when the data has diverged from its position, or is about to be replaced. */
  onPositionLost: (isReplaced: boolean) => void = () => {};
  /** Whether that has happened, and no sync has given the data a position since. */
  hasLostPosition = false;
  /** No greater offset is acknowledged. A member of a synchronous group sets it. */
  ackLimit = Number.POSITIVE_INFINITY;
  /** Set when the stream changes the data, which PINGs and messages do not. */
  hasWritten = false;

  private client: Client | undefined = undefined;
  /** The last master client, while its query buffer has input that is yet to be applied. */
  private leftover: Client | undefined = undefined;
  /**
   * Whether the replication ID and offset describe the data set, so that PSYNC can use them
   * (Redis's "cached master").
   */
  private hasPosition = false;
  /** The stream's selected database, kept while there is no connection. */
  private selected = 0;
  private lookahead: StreamExecLookahead | undefined = undefined;
  /** The last offset acknowledged while the disk was healthy, and whether it is failing now. */
  private safe = DOUBLE_FIELD;
  private isUnsafe = false;
  /** The end of the applied bytes in the buffer passed to `run`. */
  private appliedTo = 0;
  /** Keeps a query buffer that is in use from becoming the leftover. Stays set after an error in it. */
  private isApplying = false;

  constructor(private readonly parts: StreamApplierParts) {
    this.safe = 0;
  }

  // ---- the connection

  /** The position to send with PSYNC. Undefined if a full sync is needed. */
  get position(): StreamPosition | undefined {
    const { id, offset } = this.parts.stream.history;
    return this.hasPosition ? { id, offset, db: this.streamDb } : undefined;
  }

  private get streamDb(): number {
    const { client, selected } = this;
    return client === undefined || this.parts.commands.lacksDatabase ? selected : client.db.index;
  }

  get divergence(): Divergence {
    return this.parts.divergence;
  }

  /** Records that a command from the master could not be applied. */
  diverge(command: string): void {
    if (this.divergence.isActive) return;
    this.divergence.begin(command);
    this.losePosition(false);
  }

  /** Whether it is time to reconnect for a full sync after a divergence. */
  get needsResync(): boolean {
    const { divergence } = this;
    return divergence.isActive && divergence.resyncInMs === 0;
  }

  /**
   * Declares the current ID and offset valid for PSYNC without a sync: this server was a master, or
   * has loaded them from disk.
   * @param db the stream's selected database
   */
  keepPosition(db: number): void {
    this.hasPosition = true;
    this.hasLostPosition = false;
    this.selected = db;
  }

  /** Invalidates the position, so that the next sync is a full one. */
  forgetPosition(): void {
    this.hasPosition = false;
    this.onSwitched();
  }

  /** Like `forgetPosition`, because the offset no longer describes the data, or a sync replaces that. */
  losePosition(isReplaced: boolean): void {
    this.forgetPosition();
    this.hasLostPosition = true;
    this.onPositionLost(isReplaced);
  }

  /** The master client, while connected. */
  get master(): Client | undefined {
    return this.client;
  }

  /** Milliseconds since the last data from the master. */
  get silentMs(): number {
    const { client } = this;
    return client === undefined ? 0 : this.parts.clock.monotonicNow() - client.lastInteractionMs;
  }

  /** The offset of received bytes, applied or not (`slave_read_repl_offset`). */
  get readOffset(): number {
    return this.parts.stream.history.offset + this.heldBytes;
  }

  /** Bytes that have been received but not applied. */
  get heldBytes(): number {
    return (this.client ?? this.leftover)?.input.bytes ?? 0;
  }

  get hasLeftover(): boolean {
    return this.leftover !== undefined;
  }

  /**
   * Starts the stream after a full sync has been loaded.
   * @param rest stream bytes that arrived together with the end of the snapshot
   */
  begin(transport: Transport, rest: Buffer, at: StreamPosition, peer?: Peer): void {
    const { dropReplicas, stream } = this.parts;
    this.divergence.end();
    stream.history.adopt(at.id, at.offset);
    dropReplicas();
    stream.reset();
    this.parts.synced.reset();
    this.safe = at.offset;
    this.keepPosition(at.db);
    this.connect(transport, rest, peer);
  }

  /**
   * Continues the stream after a partial resync.
   * @param id the replication ID in +CONTINUE, if any
   */
  resume(transport: Transport, rest: Buffer, id: string | undefined, peer?: Peer): void {
    const { history } = this.parts.stream;
    invariant(this.hasPosition, 'a partial resync continues from a valid position');
    if (id !== undefined && id !== history.id) {
      this.parts.log.notice(`Master replication ID changed to ${id}`);
      history.rename(id);
      this.parts.dropReplicas();
    }
    this.connect(transport, rest, peer);
  }

  /** Disconnects, without losing the commands that have been received. */
  leave(): void {
    this.keepHeld();
    this.disconnect();
  }

  /** Closes the connection without calling `onLost`. */
  disconnect(): void {
    const { client } = this;
    if (client === undefined) return;
    this.forget();
    client.close(false);
  }

  private connect(transport: Transport, rest: Buffer, peer: Peer = IN_PROCESS): void {
    const { clients, commands, databases, stream } = this.parts;
    invariant(!this.hasLeftover, "a link's input is applied before the next link starts");
    invariant(!stream.isOwn, "a replica adds no commands of its own to its master's stream");
    invariant(stream.isAligned, "a replica's backlog ends at the offset where the stream starts");
    this.disconnect();
    const client = clients.addMaster(transport, peer, this);
    commands.lacksDatabase = this.selected >= databases.length;
    client.db = databases[this.selected] ?? databases[0]!;
    this.client = client;
    this.isApplying = false;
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
    this.keepHeld();
    this.forget();
    this.onLost('Connection with master lost.');
  }

  /** Sends REPLCONF ACK. Called every second, and for GETACK. */
  acknowledge(): void {
    const { client } = this;
    if (client === undefined) return;
    const { isAofOn, synced } = this.parts;
    const words = ['REPLCONF', 'ACK', String(Math.min(this.safeOffset(), this.ackLimit))];
    if (isAofOn() && !this.divergence.isActive) words.push('FACK', String(synced.offset));
    client.queueReply([encodeRequest(...words)]);
  }

  /**
   * The offset to acknowledge. It does not advance while this server cannot write to its disk.
   * Redis exits in that case. respd keeps serving reads, and the missing ACKs show the master that
   * this copy is not safe.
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
      const consequence = isIgnored
        ? ''
        : ' It stops acknowledging writes until the disk is writable.';
      log.warning(
        `Replica is applying a command even though it is unable to write to disk.${consequence}`,
      );
    }
    this.isUnsafe = true;
    return isIgnored ? offset : this.safe;
  }

  // ---- the stream

  run(client: Client, buf: Buffer, at: number, end: number): number {
    const { commands, gate, pauses } = this.parts;
    const { reader } = commands;
    client.input.neededBytes = 0;
    if (gate.has(FROZEN)) {
      pauses.hold(client);
      return at;
    }
    if (this.lookahead?.isWaiting && !this.isWhole(client, buf, at, end)) return at;
    // The reader is shared with normal clients, so its limit must always be restored.
    const { maxBulkLength } = reader;
    reader.maxBulkLength = Number.POSITIVE_INFINITY;
    try {
      return this.runBatches(client, buf, at, end);
    } finally {
      reader.maxBulkLength = maxBulkLength;
    }
  }

  private keepHeld(): void {
    const { client } = this;
    if (client !== undefined && client.input.bytes > 0 && !this.isApplying) this.leftover = client;
    this.catchUp();
  }

  /** Applies the leftover, if there is one and the data set may change. */
  catchUp(): void {
    if (this.hasLeftover && !this.parts.gate.has(FROZEN | ServerGate.Loading)) this.applyLeftover();
  }

  /** Applies the leftover's complete commands and transactions without yielding, even in a pause. */
  applyLeftover(): void {
    const { leftover: client, parts } = this;
    if (client === undefined) return;
    const { buf, end, start } = client.input;
    this.leftover = undefined;
    this.isApplying = true;
    this.appliedTo = start;
    this.lookahead?.reset();
    parts.nested((commands) => {
      commands.lacksDatabase = parts.commands.lacksDatabase;
      let at = start;
      while (at < end) {
        commands.reader.parse(buf, at, end, true);
        if (commands.reader.count === 0) break;
        commands.open(client);
        at = this.runBatch(commands, client, buf, end);
        // An incomplete transaction, or a protocol error.
        if (at !== commands.reader.consumed) break;
      }
      parts.commands.lacksDatabase = commands.lacksDatabase;
      if (!commands.lacksDatabase) this.selected = client.db.index;
    });
    this.lookahead?.reset();
  }

  private runBatches(client: Client, buf: Buffer, at: number, end: number): number {
    const { clock, commands, slices } = this.parts;
    const { reader } = commands;
    this.isApplying = true;
    const beganUs = clock.micros();
    this.appliedTo = at;
    while (at < end) {
      reader.parse(buf, at, end, true, client.input);
      if (reader.count === 0) {
        at = reader.consumed;
        this.applied(buf, at);
        client.input.neededBytes = reader.neededBytes;
        if (reader.error !== undefined) this.refuse(client, reader.error);
        break;
      }
      commands.open(client);
      if (commands.waitsForSnapshot(client)) {
        client.retryLater();
        break;
      }
      at = this.runBatch(commands, client, buf, end);
      if (client.closed || this.lookahead?.isWaiting) break;
      if (at < end && !commands.isInUnit && slices.isOver(beganUs, clock.us)) {
        client.endSlice();
        break;
      }
    }
    this.isApplying = false;
    return client.closed ? end : at;
  }

  /**
   * Runs the parsed requests. @returns the buffer position after them, or of a MULTI whose EXEC has
   * not arrived
   */
  private runBatch(commands: StreamCommands, client: Client, buf: Buffer, end: number): number {
    const { reader } = commands;
    const { begin, count } = reader;
    for (let i = 0; i < count; i++) {
      if (buf[begin[i]!] !== STAR) {
        this.refuse(client, 'Master using the inline protocol. Desync?');
        return end;
      }
    }
    let i = this.runFrom(commands, client, 0);
    while (i < count) {
      const at = begin[i]!;
      if (!commands.isInUnit) this.applied(buf, at);
      if (commands.isForLink(i)) {
        // GETACK: the acknowledged offset excludes the GETACK itself.
        this.acknowledge();
      } else {
        if (!commands.hasExecBehind(i) && !this.isWhole(client, buf, at, end)) return at;
        commands.beginUnit();
      }
      i = this.runFrom(commands, client, i + 1);
    }
    if (!commands.isInUnit) this.applied(buf, reader.consumed);
    return reader.consumed;
  }

  private runFrom(commands: StreamCommands, client: Client, from: number): number {
    const { call } = this.parts;
    const { dirty } = call;
    const next = commands.run(client, from);
    if (call.dirty !== dirty) this.hasWritten = true;
    return next;
  }

  /** Advances the offset over the bytes up to `at`, and relays them to sub-replicas. */
  private applied(buf: Buffer, at: number): void {
    if (at > this.appliedTo) this.parts.stream.raw(buf, this.appliedTo, at);
    this.appliedTo = at;
  }

  /** Whether the transaction that starts at `at` has arrived completely. */
  private isWhole(client: Client, buf: Buffer, at: number, end: number): boolean {
    this.lookahead ??= new StreamExecLookahead();
    if (this.lookahead.finds(buf, at, end)) return true;
    const { error } = this.lookahead;
    if (error !== undefined) this.refuse(client, error);
    return false;
  }

  /**
   * Handles a protocol error. Neither the rest of the stream nor the offset can be trusted any
   * more.
   */
  private refuse(client: Client, error: string): void {
    this.parts.log.warning(
      `Protocol error (${error}) from master ${client.addr}: closing the connection, and requesting ` +
        'a full sync',
    );
    this.losePosition(false);
    this.isApplying = true;
    client.close(false);
  }
}

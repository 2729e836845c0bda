/**
 * A connected client, like Redis's `client` struct: the state that commands see (api/client.ts),
 * and when its input (query-buffer.ts) and output (client-output.ts) move, pause and end.
 *
 * Buffered data is limited in two places. output-control.ts applies backpressure
 * (ClientFlag.Behind) or disconnects the client, and client-eviction.ts disconnects the largest
 * clients.
 */

import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import { SPARE_MAX_BYTES } from '../../datastructs/memory/buffer-pool.js';
import type { Database } from '../../keyspace/database.js';
import type { Args } from '../../resp/args.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { User } from '../acl/user.js';
import type { BlockReason, ClientApi } from '../api/client.js';
import { ClientFlag, ClientGate } from '../api/client.js';
import type { Fieldsets } from '../api/fieldsets.js';
import { ClientOutput } from './client-output.js';
import { Deadline, type Deadlines } from './deadlines.js';
import type { OutputBudget } from './output-budget.js';
import { FAIR_BYTES } from './output-budget.js';
import { UNLIMITED_BYTES } from './output-limits.js';
import { OutputQueue, SMALL_BYTES } from './output-queue.js';
import type { Peer } from './peers.js';
import { QueryBuffer } from './query-buffer.js';
import type { ClientSubscriptions } from './subscriptions.js';
import type { TrackedClient } from './tracked-client.js';
import type { Transaction } from './transaction.js';
import type { Outlet, Transport } from './transport.js';
import { type Unfinished, unfinishedRequest } from './unfinished-request.js';

/** The services that a client needs from its server. */
export interface ClientOwner {
  /** Schedules a flush of the client's replies at the end of the turn. */
  flushLater(client: Client): void;
  /** Schedules a flush of the client's push messages at the end of the turn, after all replies. */
  flushMessagesLater(client: Client): void;
  /** Resumes processing of the client's query buffer. */
  resume(client: Client): void;
  /** Like `resume`, but in a later turn, after other clients have been served. */
  resumeLater(client: Client): void;
  /** Writes a reply outside of a command. @returns whether it is an error */
  reply(client: Client, write: (reply: ReplyWriter) => void): boolean;
  /** The connection was closed immediately. */
  gone(client: Client): void;
  readonly deadlines: Deadlines;
  blockedChanged(client: Client, by: BlockReason | undefined): void;
  /** The client's output has grown beyond UNLIMITED_BYTES, so its limits must be checked. */
  outputGrew(client: Client): void;
  /** The connection has accepted queued output. */
  outputTaken(client: Client): void;
  /** The client's pending output may have shrunk. */
  outputShrank(client: Client): void;
  /** Memory that other components hold for the client (watched keys, …), in bytes. */
  stateBytes(client: Client): number;
  watchedKeys(client: Client): number;
}

/**
 * Runs a client's input: the executor, or the replication stream's consumer if the client is the
 * master.
 */
export interface RequestRunner {
  /**
   * Runs the complete requests in `buf[at..end)`, and records in the client how much input the next
   * one needs.
   * @returns the offset after the last request that ran
   */
  run(client: Client, buf: Buffer, at: number, end: number): number;
  /** If present, the runner counts input bytes itself. */
  onRead?(bytes: number): void;
  /** Called when the client has disconnected. */
  onGone?(client: Client): void;
}

/**
 * The output that a client has pending at the end of the turn, which decides its list in `Turn`.
 */
export const Due = { Nothing: 0, Messages: 1, Replies: 2 } as const;

/** Flags of a client that is being closed. */
export const CLOSING = ClientFlag.CloseAfterReply | ClientFlag.CloseAsap;
/** Flags that hold back the requests of a client that is not blocked. */
export const HELD = ClientFlag.Behind | ClientFlag.SliceOver;

/**
 * How much input is read behind a request that waits to be retried. For a normal client it is half
 * the smallest `client-query-buffer-limit`.
 */
const READ_AHEAD_BYTES = { normal: 512 * 1024, master: 32 * 1024 * 1024 };
/** The outlet of a client whose connection is broken. */
const DISCARD: Outlet = { hasRoom: true, write: (_buf, _start, end) => end };

export interface ClientOptions {
  id: number;
  peer: Peer;
  createdMs: number;
  db: Database;
  budget: OutputBudget<Client>;
  user: User;
  runner: RequestRunner;
}

export class Client implements ClientApi {
  readonly id: number;
  readonly addr: string;
  readonly laddr: string;
  readonly createdMs: number;
  readonly isLocal: boolean;
  readonly isTls: boolean;
  /** Whether it has connected to `synchronous-port`, of this server or of another member. */
  readonly isOnGroupPort: boolean;
  readonly runner: RequestRunner;
  name = '';
  libName = '';
  libVer = '';
  fieldsets: Fieldsets | undefined = undefined;
  flags = 0;
  gate = 0;
  db: Database;
  resp = 2;
  authenticated = true;
  user: User;
  lastInteractionMs: number;
  lastWrite = DOUBLE_FIELD;
  lastWriteOffset = DOUBLE_FIELD;
  lastCommand = 'NULL';
  totalReads = DOUBLE_FIELD;
  idleReads = 0;
  totalBytesIn = DOUBLE_FIELD;
  totalBytesOut = DOUBLE_FIELD;
  totalRequests = DOUBLE_FIELD;
  scriptCommands = DOUBLE_FIELD;
  blockedBy: BlockReason | undefined = undefined;
  prepared: ClientApi['prepared'] = undefined;
  subscriptions: ClientSubscriptions | undefined = undefined;
  /** Set by CLIENT TRACKING. */
  tracking: TrackedClient<Client> | undefined = undefined;
  transaction: Transaction | undefined = undefined;
  /** Whether the connection is closed. */
  closed = false;
  /** Whether the peer has half-closed the connection and will send no more. */
  hasEnded = false;
  /** Whether the peer did so before the server began to close the connection. */
  hasEndedFirst = false;
  /** Whether the connection is broken, and the client remains only to run its buffered requests. */
  isLingering = false;

  readonly input = new QueryBuffer();
  /** A `Due` value: which of the turn's flush lists holds the client. */
  due: number = Due.Nothing;
  /**
   * Called when the transport is writable again. Set for a replica, which gets more than replies.
   */
  onDrain: (() => void) | undefined = undefined;
  readonly output: ClientOutput;
  private deadline: Deadline | undefined = undefined;

  constructor(
    readonly transport: Transport,
    private readonly owner: ClientOwner,
    options: ClientOptions,
  ) {
    this.id = options.id;
    this.addr = options.peer.addr;
    this.laddr = options.peer.laddr;
    this.isLocal = options.peer.isLocal;
    this.isTls = options.peer.isTls;
    this.isOnGroupPort = options.peer.isOnGroupPort === true;
    this.createdMs = options.createdMs;
    this.lastInteractionMs = options.createdMs;
    this.lastWrite = 0;
    this.lastWriteOffset = 0;
    this.totalReads = this.totalBytesIn = this.totalBytesOut = this.totalRequests = 0;
    this.scriptCommands = 0;
    this.db = options.db;
    this.user = options.user;
    this.runner = options.runner;
    this.output = new ClientOutput(new OutputQueue(options.budget), transport, options.createdMs);
    if (options.peer.isUnixSocket) this.flags |= ClientFlag.UnixSocket;
  }

  // ---- input

  get watchedKeys(): number {
    return this.owner.watchedKeys(this);
  }

  get queryBufferBytes(): number {
    return this.unfinished?.restBytes ?? this.input.bytes;
  }

  get argumentBytes(): number {
    return this.blockedBy?.requestBytes ?? this.unfinished?.argumentBytes ?? 0;
  }

  /** The buffered input, if it is an incomplete request that only waits for more bytes. */
  private get unfinished(): Unfinished | undefined {
    const { buf, end, reading, start } = this.input;
    const waits = this.blockedBy !== undefined || (this.flags & HELD) !== 0;
    return waits || reading > 0 || end === start ? undefined : unfinishedRequest(buf, start, end);
  }

  dropsInputAfter(args: Args): boolean {
    const { buf, end } = this.input;
    // The master's input is still needed: it is forwarded to this server's replicas.
    if (args.buf !== buf || (this.flags & ClientFlag.Master) !== 0) return false;
    const last = args.count - 1;
    return buf.length > SPARE_MAX_BYTES && args.off(last) + args.len(last) + 2 === end;
  }

  // ---- output

  get memoryBytes(): number {
    // Data in flight to a slow replica must not cause eviction, which would produce even more.
    const buffered = (this.flags & ClientFlag.Replica) === 0 ? this.transport.buffered : 0;
    return (
      CLIENT_BYTES +
      this.input.buf.length +
      this.output.ownBytes +
      buffered +
      (this.blockedBy?.requestBytes ?? 0) +
      (this.transaction?.memoryBytes ?? 0) +
      (this.subscriptions?.bytes ?? 0) +
      (this.tracking?.bytes ?? 0) +
      (this.fieldsets?.bytes ?? 0) +
      this.owner.stateBytes(this)
    );
  }

  /** Takes ownership of everything written to `reply` since its `open`. */
  collect(reply: ReplyWriter): void {
    if (reply.overflow.length > 0) this.queueReply(reply.take());
    else if (reply.pos > reply.start) {
      this.output.addSegment(reply.buf, reply.start, reply.pos);
      reply.start = reply.pos;
      if (this.due !== Due.Replies) this.owner.flushLater(this);
    }
  }

  /** Adds a message that other clients share. Allocates nothing; guarded by `npm run bench`. */
  deliver(buf: Buffer, start: number, end: number): void {
    if ((this.flags & ClientFlag.CloseAsap) !== 0) return;
    const { output } = this;
    // A large message with its own buffer is queued without a copy.
    if (end - start > SMALL_BYTES && end - start === buf.buffer.byteLength) {
      output.queueSegment();
      output.queue.add(buf);
    } else output.addSegment(buf, start, end);
    if (this.due === Due.Nothing) this.owner.flushMessagesLater(this);
    if (output.ownBytes > UNLIMITED_BYTES) this.owner.outputGrew(this);
  }

  /** Queues replies that are not in the shared reply buffer. */
  queueReply(chunks: readonly Buffer[]): void {
    if ((this.flags & ClientFlag.CloseAsap) !== 0) return;
    this.output.queueSegment();
    for (const chunk of chunks) this.output.queue.add(chunk);
    if (this.due !== Due.Replies) this.owner.flushLater(this);
    if (this.output.queue.bytes > UNLIMITED_BYTES) this.owner.outputGrew(this);
  }

  /**
   * Writes as much pending output as the transport accepts, like Redis's writeToClient. Called at
   * the end of the turn. The common case is one small segment that is written whole; guarded by
   * `npm run bench`.
   * @returns the number of bytes sent
   */
  flush(): number {
    const { output } = this;
    const { freshBytes, queue } = output;
    const dueBytes = freshBytes + queue.bytes;
    const isPlain = queue.bytes === 0 && output.lastMark === undefined;
    this.due = Due.Nothing;
    if (this.closed) output.clear();
    else if (freshBytes > output.peakBytes || !isPlain || (this.flags & CLOSING) !== 0)
      this.flushSlowly(freshBytes);
    else if (freshBytes > 0) output.sendSegment();
    const sent = this.closed ? 0 : dueBytes - queue.bytes;
    this.totalBytesOut += sent;
    return sent;
  }

  /** Holds the output for a later turn, copying the segment out of the shared buffer. */
  holdOutput(): void {
    if (this.closed) this.output.clear();
    else this.output.queueSegment();
  }

  private flushSlowly(fresh: number): void {
    const { owner, output } = this;
    if (fresh > output.peakBytes) output.peakBytes = Math.min(fresh, UNLIMITED_BYTES);
    if (output.bytes > UNLIMITED_BYTES) owner.outputGrew(this);
    if ((this.flags & ClientFlag.CloseAsap) !== 0) {
      this.close(false);
      return;
    }
    if (output.queue.bytes === 0 && output.lastMark === undefined) {
      if (fresh > 0) output.sendSegment();
      if (output.queue.bytes > UNLIMITED_BYTES) owner.outputGrew(this);
      // Backpressure may have been applied for one large reply that was then sent without queuing.
      if (this.hasCaughtUp) owner.outputShrank(this);
    } else {
      output.queueSegment();
      const { sentBytes } = output.queue;
      output.queue.sendTo(output.outlet);
      if (output.queue.sentBytes > sentBytes) owner.outputTaken(this);
      owner.outputShrank(this);
    }
    if (output.queue.bytes > 0) return;
    if ((this.flags & ClientFlag.CloseAfterReply) === 0) return;
    if (this.isLingering) this.close(false);
    else this.transport.end();
  }

  /** Called when the transport is writable again. */
  drained(): void {
    this.onDrain?.();
    this.flushQueue();
  }

  /** Tries again to send the queued output, at the end of the turn. */
  flushQueue(): void {
    if (this.output.queue.bytes > 0 && this.due === Due.Nothing) this.owner.flushLater(this);
  }

  /** Yields to other clients. New input stays in the kernel until the client's next time slice. */
  endSlice(): void {
    if (this.holdInput()) this.owner.resumeLater(this);
  }

  /**
   * Stops running and reading the client's input. @returns whether the caller must end that, with
   * `ClientOwner.resumeLater`. Otherwise the client already waits for its next time slice.
   */
  holdInput(): boolean {
    if ((this.flags & ClientFlag.SliceOver) !== 0) return false;
    this.flags |= ClientFlag.SliceOver;
    this.transport.pauseReading();
    return true;
  }

  /**
   * Like `endSlice`, for a request that cannot run yet. Reading continues, because input that is
   * left in the socket is lost if the connection breaks.
   */
  retryLater(): void {
    if ((this.flags & ClientFlag.SliceOver) !== 0) return;
    if (this.canReadAhead) this.resumeReading();
    else this.transport.pauseReading();
    this.flags |= ClientFlag.SliceOver;
    this.owner.resumeLater(this);
  }

  get canReadAhead(): boolean {
    const { master, normal } = READ_AHEAD_BYTES;
    return this.input.bytes < ((this.flags & ClientFlag.Master) === 0 ? normal : master);
  }

  /** Keeps the client after its connection has broken. Its replies are discarded. */
  linger(): void {
    this.isLingering = this.hasEnded = true;
    this.output.outlet = DISCARD;
    this.drained();
  }

  /** Resumes reading, unless the client is waiting for its next time slice. */
  resumeReading(): void {
    if (this.closed || this.transport.isReading) return;
    if ((this.flags & ClientFlag.SliceOver) === 0) this.transport.resumeReading();
  }

  /** Whether a client under backpressure has read nearly all its pending output. */
  get hasCaughtUp(): boolean {
    return (this.flags & ClientFlag.Behind) !== 0 && this.output.queue.bytes <= FAIR_BYTES / 2;
  }

  /** Drops all pending output and closes the connection at the end of the turn. */
  closeAsap(): void {
    this.flags |= ClientFlag.CloseAsap;
    this.output.clear();
    if (this.due !== Due.Replies) this.owner.flushLater(this);
  }

  close(afterReply: boolean): void {
    if (this.closed) return;
    if (afterReply) {
      this.endBlock()?.onClose?.();
      this.flags |= ClientFlag.CloseAfterReply;
      if (this.due !== Due.Replies) this.owner.flushLater(this);
    } else {
      this.transport.destroy();
      this.owner.gone(this);
    }
  }

  /** Called once the connection is closed; drops the unsent output. */
  disconnected(): void {
    this.closed = true;
    this.dropPrepared();
    this.output.clear();
    this.endBlock()?.onClose?.();
  }

  dropPrepared(): void {
    this.prepared?.drop();
    this.prepared = undefined;
  }

  // ---- blocking

  block(reason: BlockReason): void {
    this.blockedBy = reason;
    this.flags |= ClientFlag.Blocked;
    this.owner.blockedChanged(this, undefined);
    if (reason.deadlineMs === undefined) return;
    this.deadline = new Deadline(reason.deadlineMs, () => {
      this.unblock(reason.onTimeout && ((reply) => reason.onTimeout!(reply)));
    });
    this.owner.deadlines.add(this.deadline);
  }

  /** Ends a block without a reply. @returns its reason */
  private endBlock(): BlockReason | undefined {
    const by = this.blockedBy;
    if (by === undefined) return undefined;
    if (this.deadline !== undefined) this.owner.deadlines.remove(this.deadline);
    this.deadline = this.blockedBy = undefined;
    this.flags &= ~ClientFlag.Blocked;
    this.owner.blockedChanged(this, by);
    return by;
  }

  unblock(write?: (reply: ReplyWriter) => void): void {
    const by = this.endBlock();
    if (by === undefined || this.closed) return;
    const failed = write !== undefined && this.owner.reply(this, write);
    // CLIENT REPLY SKIP and ASKING end with this reply. A postponed command has not replied yet.
    if (by.kind !== 'pause' && by.kind !== 'script') {
      this.flags &= ~ClientFlag.ReplySkip;
      this.gate &= ~ClientGate.Asking;
    }
    by.onUnblock?.(failed);
    this.owner.resume(this);
  }
}

/**
 * The fixed memory of a client in bytes: this object, its socket and their map entries (measured).
 */
export const CLIENT_BYTES = 4096;

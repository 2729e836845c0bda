/**
 * The replication stream: every change to the data set, encoded as commands (Redis:
 * `replicationFeedSlaves`).
 *
 *     master    Propagation ──command──> encoded once ──────┐
 *     replica   its master's bytes, once applied ──raw──────┴─> backlog ──> replicas
 *
 * On a master, the stream is open from the first replica's connection until there has been none for
 * `repl-backlog-ttl`. While it is closed nothing is encoded, so a server without replicas pays
 * nothing.
 *
 * Invariant: while it is open, `history.offset` is the offset of the last byte in the backlog.
 */
import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import { NO_DATABASE } from '../../formats/aof/command-buffer.js';
import { invariant } from '../../platform/invariant.js';
import type { Args } from '../../resp/args.js';
import { encodedBytesMax, writeArgs } from '../../resp/encode-args.js';
import { encodeRequest } from '../../resp/encode-request.js';
import { PropagateTo } from '../../server/api/propagation.js';
import type { StreamPosition } from '../../server/api/replication/replication.js';
import type { Propagation, PropagationSink } from '../../server/propagation/propagation.js';
import type { History } from '../history.js';
import type { Backlog } from './backlog.js';

export interface StreamParts {
  readonly history: History;
  readonly backlog: Backlog;
  readonly propagation: Pick<Propagation, 'feed' | 'sequence'>;
}

export class ReplicationStream implements PropagationSink {
  readonly target = PropagateTo.Replicas;
  readonly history: History;
  readonly backlog: Backlog;
  /** Whether there is a backlog. */
  isOpen = false;

  /** Whether the stream relays a master's bytes. Local changes are then not part of it. */
  private isRelay = false;
  /** The stream's selected database. */
  private selected = NO_DATABASE;
  /**
   * While there is no backlog: the propagation sequence number that the offset already accounts
   * for.
   */
  private counted = DOUBLE_FIELD;

  constructor(private readonly parts: StreamParts) {
    this.counted = 0;
    this.history = parts.history;
    this.backlog = parts.backlog;
  }

  /** Creates the backlog and starts recording. */
  open(): void {
    if (this.isOpen) return;
    this.countUnseen();
    this.isOpen = true;
    this.reset();
    this.follow();
  }

  /** Stops recording and frees the backlog. */
  close(): void {
    this.isOpen = false;
    this.follow();
    this.reset();
    this.counted = this.parts.propagation.sequence;
  }

  /**
   * Updates the offset while there is no backlog. If the AOF is enabled, each command then counts
   * as one byte, as in Redis, so that the offset still shows that the data has changed.
   */
  countUnseen(): void {
    if (this.isOpen) return;
    const { sequence } = this.parts.propagation;
    this.history.offset += sequence - this.counted;
    this.counted = sequence;
  }

  /** Empties the backlog, and restarts it at `history.offset`. */
  reset(): void {
    this.backlog.reset(this.history.offset + 1);
    this.forgetDatabase();
  }

  /** @param isRelay true on a replica, whose stream consists only of the bytes passed to `raw` */
  setRelay(isRelay: boolean): void {
    this.isRelay = isRelay;
    this.forgetDatabase();
    this.follow();
  }

  /** Whether the stream is open and produced by this server rather than relayed. */
  get isOwn(): boolean {
    return this.isOpen && !this.isRelay;
  }

  /** Whether the backlog ends at the replication offset. */
  get isAligned(): boolean {
    const { offset } = this.history;
    // A master or a file may have supplied an offset with which no exact arithmetic is possible.
    const isExact = offset >= 0 && Number.isSafeInteger(offset + 1);
    return this.isOpen && (!isExact || this.backlog.endOffset === offset + 1);
  }

  private follow(): void {
    this.parts.propagation.feed(this, this.isOwn);
  }

  /** Forces a SELECT before the next command. */
  forgetDatabase(): void {
    this.selected = NO_DATABASE;
  }

  /** The current replication ID, offset and selected database. */
  get position(): StreamPosition {
    const { id, offset } = this.history;
    return { id, offset, db: Math.max(0, this.selected) };
  }

  // ---- appending

  /** Allocates nothing for small commands; guarded by `npm run bench`. */
  command(db: number, args: Args): void {
    if (db !== this.selected) this.select(db);
    this.request(args);
  }

  /** Appends a command without a SELECT. */
  request(args: Args): void {
    invariant(!this.isRelay, ONLY_MASTERS_APPEND);
    const { backlog } = this;
    const capacity = encodedBytesMax(args);
    if (capacity > backlog.pieceBytes) {
      this.longCommand(args);
      return;
    }
    const block = backlog.reserve(capacity);
    const size = writeArgs(block.bytes, block.used, args) - block.used;
    backlog.commit(size);
    this.history.offset += size;
  }

  multi(): void {
    this.append(MULTI);
  }

  exec(): void {
    this.append(EXEC);
  }

  /** Appends an encoded command that needs no database, such as PING or REPLCONF GETACK. */
  append(request: Uint8Array): void {
    invariant(!this.isRelay, ONLY_MASTERS_APPEND);
    this.raw(request, 0, request.length);
  }

  /** Appends bytes unchanged. A replica relays its master's stream with this. */
  raw(buf: Uint8Array, start: number, end: number): void {
    this.history.offset += end - start;
    if (this.isOpen) this.backlog.append(buf, start, end);
  }

  private select(db: number): void {
    this.selected = db;
    this.append(encodeRequest('SELECT', String(db)));
  }

  /** Appends a large command piece by piece, without encoding it into one buffer. */
  private longCommand(args: Args): void {
    const { buf, count } = args;
    this.append(Buffer.from(`*${count}\r\n`));
    for (let i = 0; i < count; i++) {
      const off = args.off(i);
      const len = args.len(i);
      this.append(Buffer.from(`$${len}\r\n`));
      this.raw(buf, off, off + len);
      this.append(LINE_END);
    }
  }
}

/** This includes rule 1 of a synchronous group, whose master relays until it has a term. */
const ONLY_MASTERS_APPEND = 'a server that relays a stream appends nothing to it';
const MULTI = encodeRequest('MULTI');
const EXEC = encodeRequest('EXEC');
const LINE_END = Buffer.from('\r\n');

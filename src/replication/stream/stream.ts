/**
 * The replication stream: every change, as the commands that make it again elsewhere.
 *
 *     master    Propagation ──command──> encoded once ─┐
 *     replica   its master's bytes, once applied ──raw─┴─> backlog ──> replicas
 *
 * It runs from the first replica's coming until none has been there for `repl-backlog-ttl`. Before and
 * after nothing is encoded: a server without replicas pays nothing for them.
 *
 * Invariant: `history.offset` is the number of the last byte in the backlog.
 */
import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import { NO_DATABASE } from '../../persistence/aof/command-buffer.js';
import type { Args } from '../../resp/args.js';
import { encodedBytesMax, writeArgs } from '../../resp/encode-args.js';
import { encodeRequest } from '../../resp/encode-request.js';
import { PropagateTo } from '../../server/api/propagation.js';
import type { StreamPosition } from '../../server/api/replication.js';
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

  /** Whether the stream is the server's master's, and what the server itself changes no part of it. */
  private isRelay = false;
  /** The database that the stream is at. */
  private selected = NO_DATABASE;
  /** How many commands were passed on when the offset was last looked at without a backlog. */
  private counted = DOUBLE_FIELD;

  constructor(private readonly parts: StreamParts) {
    this.counted = 0;
    this.history = parts.history;
    this.backlog = parts.backlog;
  }

  /** From now on all is kept for replicas. */
  open(): void {
    if (this.isOpen) return;
    this.countUnseen();
    this.isOpen = true;
    this.reset();
    this.follow();
  }

  /** Nobody wants it any more: frees the backlog. */
  close(): void {
    this.isOpen = false;
    this.follow();
    this.reset();
    this.counted = this.parts.propagation.sequence;
  }

  /**
   * Without a backlog nothing is encoded for replicas. If there is an append-only file, each command
   * counts for one byte then, as in Redis: so the offset shows that the data have changed.
   */
  countUnseen(): void {
    if (this.isOpen) return;
    const { sequence } = this.parts.propagation;
    this.history.offset += sequence - this.counted;
    this.counted = sequence;
  }

  /** Drops the backlog: the data are others, from `history.offset` on. */
  reset(): void {
    this.backlog.reset(this.history.offset + 1);
    this.forgetDatabase();
  }

  /** @param isRelay true: the server is a replica, and the stream is what `raw` is given */
  setRelay(isRelay: boolean): void {
    this.isRelay = isRelay;
    this.forgetDatabase();
    this.follow();
  }

  /** Whether this server decides what is in the stream. */
  get isOwn(): boolean {
    return this.isOpen && !this.isRelay;
  }

  private follow(): void {
    this.parts.propagation.feed(this, this.isOwn);
  }

  /** Has the next command name its database. */
  forgetDatabase(): void {
    this.selected = NO_DATABASE;
  }

  /** Where the data are in it. */
  get position(): StreamPosition {
    const { id, offset } = this.history;
    return { id, offset, db: Math.max(0, this.selected) };
  }

  // ---- what is appended

  /** Allocates nothing for small commands; guarded by `npm run bench`. */
  command(db: number, args: Args): void {
    if (db !== this.selected) this.select(db);
    this.request(args);
  }

  /** A command as it is, whatever database the stream is at. */
  request(args: Args): void {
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

  /** A request that works on no database: PING, REPLCONF GETACK. */
  append(request: Uint8Array): void {
    this.raw(request, 0, request.length);
  }

  /** On a replica: its master's bytes, as they came. */
  raw(buf: Uint8Array, start: number, end: number): void {
    this.history.offset += end - start;
    if (this.isOpen) this.backlog.append(buf, start, end);
  }

  private select(db: number): void {
    this.selected = db;
    this.append(encodeRequest('SELECT', String(db)));
  }

  /** Without a copy of all of it in one piece. */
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

const MULTI = encodeRequest('MULTI');
const EXEC = encodeRequest('EXEC');
const LINE_END = Buffer.from('\r\n');

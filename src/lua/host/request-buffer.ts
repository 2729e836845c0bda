/**
 * Collects the arguments of a command that a script calls, in the same form as a client's request:
 * a byte buffer with Args over it. Each command overwrites the previous one.
 *
 *     begin(); addText('SET'); addText(key); addNumber(7);  ->  args
 *
 * Allocates only to grow; guarded by `npm run bench`.
 */
import { borrowBuffer, returnBuffer } from '../../datastructs/memory/buffer-pool.js';
import { withView } from '../../datastructs/memory/views.js';
import { Args } from '../../resp/args.js';
import { formatDouble } from '../../text/double.js';
import { INT64_MAX_LENGTH, writeInteger } from '../../text/int64.js';
import { writeLatin1 } from '../../text/latin1.js';

const START_BYTES = 4096;
const START_COUNT = 32;
/** A buffer larger than this many bytes is released before the next command. */
const KEEP_BYTES = 1024 * 1024;
/** Offsets are 32-bit integers. */
const MAX_BYTES = 0x7fffffff;

export class RequestBuffer {
  readonly args: Args;
  /** The first argument as the script passed it: the command name. */
  name = '';
  private end = 0;

  /** @param format for numbers other than safe integers */
  constructor(private readonly format: (n: number) => string = formatDouble) {
    this.args = new Args(
      withView(borrowBuffer(START_BYTES)),
      new Int32Array(START_COUNT),
      new Int32Array(START_COUNT),
      new Int32Array(START_COUNT),
    );
  }

  /** Starts a new request. */
  begin(): void {
    this.args.count = 0;
    this.end = 0;
    if (this.args.buf.length > KEEP_BYTES) {
      returnBuffer(this.args.buf);
      this.args.buf = withView(borrowBuffer(START_BYTES));
      this.name = '';
    }
  }

  /** Releases a large buffer, and the string that the last name may have been cut from. */
  forget(): void {
    this.begin();
    this.name = '';
  }

  /** The bytes added so far. */
  get size(): number {
    return this.end;
  }

  /**
   * Adds an argument.
   * @param text latin1
   * @returns false if the request is too large
   */
  addText(text: string): boolean {
    const { args } = this;
    const { length } = text;
    if (args.count === 0 && text === this.name) {
      // Scripts often repeat a command, whose name is then still in the buffer.
      args.count = 1;
      args.lens[0] = length;
      this.end = length;
      return true;
    }
    const at = this.end;
    if (at + length > args.buf.length && !this.grow(at + length)) return false;
    if (args.count === 0) this.name = text;
    writeLatin1(args.buf, at, text);
    this.endArgument(at + length);
    return true;
  }

  /** Adds a number: an integer without fraction or exponent, otherwise the shortest exact form. */
  addNumber(n: number): boolean {
    const { args, end } = this;
    const fits = end + INT64_MAX_LENGTH <= args.buf.length;
    if (!Number.isSafeInteger(n) || args.count === 0 || !fits)
      return this.addText(formatArgument(n, this.format));
    this.endArgument(writeInteger(args.buf, end, n));
    return true;
  }

  /** Adds the bytes that were written up to `end` as an argument. */
  private endArgument(end: number): void {
    const { args } = this;
    const n = args.count++;
    if (n === args.offs.length) this.growTables();
    args.offs[n] = this.end;
    args.lens[n] = end - this.end;
    args.hashes[n] = 0;
    this.end = end;
  }

  private grow(bytes: number): boolean {
    if (bytes > MAX_BYTES) return false;
    const { args } = this;
    // The slack is for the options after a large value, which would otherwise double the buffer.
    const wanted = Math.max(bytes + START_BYTES, args.buf.length * 2);
    const next = borrowBuffer(Math.min(MAX_BYTES, wanted));
    next.set(args.buf.subarray(0, this.end));
    returnBuffer(args.buf);
    args.buf = withView(next);
    return true;
  }

  private growTables(): void {
    const { args } = this;
    args.offs = doubled(args.offs);
    args.lens = doubled(args.lens);
    args.hashes = doubled(args.hashes);
  }
}

function doubled(table: Int32Array): Int32Array {
  const next = new Int32Array(table.length * 2);
  next.set(table);
  return next;
}

function formatArgument(n: number, format: (n: number) => string): string {
  // The NaN that x86-64 produces for 0/0 has its sign bit set.
  if (Number.isNaN(n)) return '-nan';
  return n === 0 ? '0' : format(n);
}

/**
 * The arguments of one request, as offsets and lengths into the read buffer (zero copy).
 *
 * Nothing is decoded until a handler asks: `args.int(2)`, `args.is(3, 'EX')`, `args.text(1)`. An
 * Args object is a view of tables that the RequestReader fills. The next request moves the view,
 * and the next read overwrites the bytes, so a handler that needs its arguments after it returns (a
 * blocked client) must call `copy()`.
 *
 * Argument 0 is the command name. In a container command, argument 1 is the subcommand name.
 *
 * Only the methods that return a string, buffer, bigint, error or Args allocate.
 */
import { copyBytes } from '../datastructs/memory/move-bytes.js';
import { parseDouble } from '../text/double.js';
import { parseInt64, parseInteger } from '../text/int64.js';
import { encodeWords } from './encode-request.js';
import { NOT_A_FLOAT, NOT_AN_INT32, NOT_AN_INTEGER, wrongArity } from './errors.js';
import type { ReplyError } from './reply-error.js';

export class Args {
  /** The bytes that `off` points into. */
  buf: Buffer;
  /** Offsets, lengths and key hashes (0 if not yet computed) of all arguments in the batch. */
  offs: Int32Array;
  lens: Int32Array;
  hashes: Int32Array;
  /** The index of this request's first argument in those tables. */
  base = 0;
  /** The number of arguments, including the command name. */
  count = 0;

  constructor(buf: Buffer, offs: Int32Array, lens: Int32Array, hashes: Int32Array) {
    this.buf = buf;
    this.offs = offs;
    this.lens = lens;
    this.hashes = hashes;
  }

  /** Builds standalone Args from latin1 strings or bytes, for scripts, tests and replay. */
  static from(values: readonly (string | Uint8Array)[]): Args {
    const parts = values.map((v) => (typeof v === 'string' ? Buffer.from(v, 'latin1') : v));
    const args = new Args(
      Buffer.concat(parts),
      new Int32Array(parts.length),
      new Int32Array(parts.length),
      new Int32Array(parts.length),
    );
    let at = 0;
    for (let i = 0; i < parts.length; i++) {
      args.offs[i] = at;
      args.lens[i] = parts[i]!.length;
      at += parts[i]!.length;
    }
    args.count = parts.length;
    return args;
  }

  /** Offset of argument `i` in `buf`. */
  off(i: number): number {
    return this.offs[this.base + i]!;
  }

  /** Length of argument `i` in bytes. */
  len(i: number): number {
    return this.lens[this.base + i]!;
  }

  /** Bytes from the start of the first argument to the end of the last. */
  get span(): number {
    const last = this.base + this.count - 1;
    return this.offs[last]! + this.lens[last]! - this.offs[this.base]!;
  }

  /** The dict hash of argument `i`; 0 if it has not been computed. */
  hash(i: number): number {
    return this.hashes[this.base + i]!;
  }

  /** Argument `i` as a latin1 string, which maps each byte to one character without loss. */
  text(i: number): string {
    const off = this.offs[this.base + i]!;
    return this.buf.toString('latin1', off, off + this.lens[this.base + i]!);
  }

  /** Argument `i` decoded as UTF-8, for human-readable strings such as client names. */
  utf8(i: number): string {
    const off = this.off(i);
    return this.buf.toString('utf8', off, off + this.len(i));
  }

  /** A copy of argument `i`'s bytes, for a short use. To keep them, use `ownBytes`. */
  bytes(i: number): Buffer {
    return Buffer.from(this.view(i));
  }

  /** A view of argument `i`'s bytes, valid only until the handler returns. */
  view(i: number): Buffer {
    const off = this.off(i);
    return this.buf.subarray(off, off + this.len(i));
  }

  /**
   * Whether argument `i` equals a keyword, ignoring case.
   * @param word uppercase ASCII (letters, digits, `-`, `_`)
   */
  is(i: number, word: string): boolean {
    const length = word.length;
    const at = this.base + i;
    if (this.lens[at] !== length) return false;
    const off = this.offs[at]!;
    for (let k = 0; k < length; k++) {
      let c = this.buf[off + k]!;
      if (c >= 97 && c <= 122) c -= 32;
      if (c !== word.charCodeAt(k)) return false;
    }
    return true;
  }

  /** The first argument from `from` on that is the keyword (see `is`); -1 if there is none. */
  indexOf(word: string, from: number): number {
    for (let i = from; i < this.count; i++) if (this.is(i, word)) return i;
    return -1;
  }

  /** Whether arguments `i` and `j` hold the same bytes. */
  same(i: number, j: number): boolean {
    const length = this.len(i);
    if (length !== this.len(j)) return false;
    const a = this.off(i);
    const b = this.off(j);
    return this.buf.compare(this.buf, b, b + length, a, a + length) === 0;
  }

  /**
   * Argument `i` as a signed 64-bit integer; beyond ±2^53 the nearest double.
   * @throws ReplyError "value is not an integer or out of range", or `error`
   */
  int(i: number, error: ReplyError = NOT_AN_INTEGER): number {
    const value = parseInteger(this.buf, this.offs[this.base + i]!, this.lens[this.base + i]!);
    if (Number.isNaN(value)) throw error;
    return value;
  }

  /** Argument `i` as an exact signed 64-bit integer. @throws ReplyError as `int` */
  int64(i: number, error: ReplyError = NOT_AN_INTEGER): bigint {
    const value = parseInt64(this.buf, this.off(i), this.len(i));
    if (value === undefined) throw error;
    return value;
  }

  /**
   * Argument `i` as an integer within [min, max].
   * @throws ReplyError `notInteger` if it is not an integer, `outside` if it is out of range
   */
  intWithin(
    i: number,
    min: number,
    max: number,
    outside: ReplyError = NOT_AN_INTEGER,
    notInteger: ReplyError = NOT_AN_INTEGER,
  ): number {
    const value = this.int(i, notInteger);
    if (value < min || value > max) throw outside;
    return value;
  }

  /**
   * Argument `i` as a 32-bit integer.
   * @throws ReplyError `error`, if given, for both a malformed and an out-of-range value
   */
  int32(i: number, error?: ReplyError): number {
    const value = this.int(i, error);
    if (value < -0x80000000 || value > 0x7fffffff) throw error ?? NOT_AN_INT32;
    return value;
  }

  /** Argument `i` as a double (`inf` allowed, NaN not). @throws ReplyError "not a valid float" */
  double(i: number, error: ReplyError = NOT_A_FLOAT): number {
    const value = parseDouble(this.buf, this.off(i), this.len(i));
    if (Number.isNaN(value)) throw error;
    return value;
  }

  /** The error for a wrong number of arguments. It names the command as it was called. */
  arityError(): ReplyError {
    return wrongArity(this.text(0).toLowerCase());
  }

  /** The arguments from `first` onwards, as a separate request that shares this one's buffer. */
  tail(first: number): Args {
    const tail = new Args(this.buf, this.offs, this.lens, this.hashes);
    tail.base = this.base + first;
    tail.count = this.count - first;
    return tail;
  }

  /** A copy that may be kept for any time: it shares no memory (see own-bytes.ts). */
  copy(): Args {
    const { count } = this;
    let size = 0;
    for (let i = 0; i < count; i++) size += this.len(i);
    const buf = Buffer.allocUnsafeSlow(size);
    const copy = new Args(buf, new Int32Array(count), new Int32Array(count), new Int32Array(count));
    for (let i = 0, at = 0; i < count; at += this.len(i++)) {
      copyBytes(this.buf, this.off(i), this.len(i), buf, at);
      copy.offs[i] = at;
      copy.lens[i] = this.len(i);
      copy.hashes[i] = this.hash(i);
    }
    copy.count = count;
    return copy;
  }

  /** Serializes the request as a RESP array of bulk strings. */
  encode(): Buffer {
    return encodeWords(Array.from({ length: this.count }, (_, i) => this.view(i)));
  }
}

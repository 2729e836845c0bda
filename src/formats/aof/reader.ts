/**
 * Parses the commands of an AOF file of any size, block by block.
 *
 *     file   ... complete commands | *3\r\n$3\r\nSET\r\n$1\r\nk\r\n$100\r\nvvvv...
 *     block      [ parsed in batches ][ incomplete: moved to the front, and more is read after it ]
 *
 * At the end, the reader gives a verdict on the file, with the offset of the problem:
 *
 *     whole        the file ends after a complete command
 *     torn         it ends inside a command or a MULTI, as after a crash; it is valid up to `validUpTo`
 *     bad          it contains something that is not a command
 *     unreadable   a read has failed
 *
 * The grammar is exactly what servers write: `*` and `$` followed only by digits, CRLF, and no
 * empty commands. Redis's loader is more lenient; its check tool is not.
 *
 * Memory use is one block or one command, since a length that reaches past the end of the file is
 * not trusted. `next` allocates nothing.
 */
import { withView } from '../../datastructs/memory/views.js';
import { Args } from '../../resp/args.js';

/** `Disk.read`, bound to an open file. */
export type ReadAt = (buf: Uint8Array, off: number, len: number, position: number) => number;

export type AofVerdict =
  | { readonly kind: 'whole' }
  /** Truncated: cutting the file at `validUpTo` makes it whole. */
  | {
      readonly kind: 'torn';
      readonly validUpTo: number;
      /** Offset of the incomplete command or MULTI. */
      readonly offset: number;
      readonly reason: string;
      /** Whether all commands are complete and only the EXEC is missing. */
      readonly lacksExec: boolean;
    }
  /** Malformed. */
  | {
      readonly kind: 'bad';
      readonly validUpTo: number;
      readonly offset: number;
      readonly reason: string;
    }
  | { readonly kind: 'unreadable'; readonly offset: number; readonly error: unknown };

/** Small enough to stay in the CPU's cache between reading, verifying and parsing. */
const BLOCK_BYTES = 256 * 1024;
/** Up to this size the buffer only doubles, so that large commands leave little garbage. */
const KEPT_BYTES = 32 * 1024 * 1024;
/** Limits of a batch: commands, and approximate number of arguments. */
const BATCH_COMMANDS = 256;
const BATCH_ARGS = 4096;
/** Maximum command size in bytes, since buffer offsets are 32-bit integers. */
export const COMMAND_MAX_BYTES = 0x7fffffff - BLOCK_BYTES;
/** Maximum annotation length in bytes, including the line ending. */
export const ANNOTATION_MAX = 1024;
/** Size of the shortest argument: `$0\r\n\r\n`. */
const ARG_MIN_BYTES = 6;
/** Limit for the digits of a count or length. */
const DIGITS_MAX = 10;

const CR = 13;
const LF = 10;
const HASH = 35;
const STAR = 42;
const DOLLAR = 36;

/** Error results of `number`: incomplete, and malformed. */
const SHORT = -1;
const BROKEN = -2;

export class AofReader {
  /** The current command, valid until the next call of `next`. */
  readonly args: Args;
  /** File offset of the current command. */
  offset = 0;
  /** The verdict on the file, once `next` has returned false. */
  verdict: AofVerdict | undefined = undefined;
  /** The last parsed timestamp annotation, in Unix seconds; 0 if there was none. */
  timestamp = 0;
  /** The end of the last consumed command that is not inside an open MULTI. */
  validUpTo: number;
  /** Whether `next` is between MULTI and EXEC. */
  inMulti = false;

  // The batch: each argument's offset and length, and each command's first argument, argument count
  // and start.
  buf: Buffer = withView(Buffer.allocUnsafeSlow(BLOCK_BYTES));
  offs = new Int32Array(BATCH_ARGS);
  lens = new Int32Array(BATCH_ARGS);
  hashes = new Int32Array(BATCH_ARGS);
  readonly first = new Int32Array(BATCH_COMMANDS);
  readonly argc = new Int32Array(BATCH_COMMANDS);
  private readonly begin = new Int32Array(BATCH_COMMANDS + 1);
  count = 0;
  private taken = 0;

  /** File offset of buf[0]. */
  private base: number;
  private at = 0;
  private end = 0;

  /** Buffer offset after the line that `number` has read. */
  private behind = 0;
  /** Bytes needed from `at` on before the incomplete command is worth parsing again. */
  private needed = 0;
  /** A parse error at `wrongAt`. `next` reports it after the commands that precede it. */
  private wrong = '';
  private wrongAt = 0;

  /**
   * @param from offset of the first command, which may follow an RDB preamble
   * @param size file size in bytes
   */
  constructor(
    private readonly read: ReadAt,
    from: number,
    private readonly size: number,
    /**
     * Called for each annotation when it is parsed, which may be before earlier commands are
     * returned.
     */
    private readonly onAnnotation: (line: string, at: number) => void = () => {},
  ) {
    this.base = from;
    this.offset = from;
    this.validUpTo = from;
    this.args = new Args(this.buf, this.offs, this.lens, this.hashes);
  }

  /** Index of the current command in its batch. */
  get index(): number {
    return this.taken - 1;
  }

  /** Whether the current command is a MULTI. */
  get opensTransaction(): boolean {
    return this.args.count === 1 && this.args.is(0, 'MULTI');
  }

  /** Moves to the next command. Returns false at the end, and sets `verdict`. */
  next(): boolean {
    if (this.verdict !== undefined) return false;
    if (this.taken > 0) this.passCommand();
    if (this.taken === this.count && !this.fill()) return false;
    const i = this.taken++;
    const { args } = this;
    args.base = this.first[i]!;
    args.count = this.argc[i]!;
    this.offset = this.base + this.begin[i]!;
    return true;
  }

  /** Consumes the previous command: updates `inMulti` and `validUpTo`. */
  private passCommand(): void {
    const { args } = this;
    if (args.count === 1) {
      if (args.is(0, 'MULTI')) this.inMulti = true;
      else if (args.is(0, 'EXEC')) this.inMulti = false;
    }
    if (!this.inMulti) this.validUpTo = this.base + this.begin[this.taken]!;
  }

  /** Parses the next batch. Returns false if there is none. */
  private fill(): boolean {
    this.taken = 0;
    this.count = 0;
    for (;;) {
      if (this.wrong !== '') return this.judgeBad();
      this.parse();
      if (this.count > 0) return true;
      // Only annotations were parsed.
      if (!this.inMulti) this.validUpTo = this.base + this.at;
      if (this.wrong !== '') continue;
      if (this.base + this.end >= this.size || this.needed > this.size - this.base - this.at) {
        return this.judgeEnd();
      }
      if (this.needed > COMMAND_MAX_BYTES || this.end - this.at >= COMMAND_MAX_BYTES) {
        this.fail(this.at, 'the command is too long');
      } else if (!this.readMore()) {
        return false;
      }
    }
  }

  // --------------------------------------------------------------------------------------- blocks

  /** Moves the incomplete command to the front of the buffer, and reads more after it. */
  private readMore(): boolean {
    const left = this.end - this.at;
    let capacity = Math.max(BLOCK_BYTES, this.needed, left * 2);
    if (capacity < KEPT_BYTES) capacity = 2 ** Math.ceil(Math.log2(capacity));
    const rest = Math.max(BLOCK_BYTES, this.size - this.base - this.at);
    capacity = Math.min(capacity, rest, COMMAND_MAX_BYTES);
    let to = this.buf;
    if (capacity > to.length || (to.length > KEPT_BYTES && capacity === BLOCK_BYTES)) {
      to = withView(Buffer.allocUnsafeSlow(capacity));
    }
    this.buf.copy(to, 0, this.at, this.end);
    this.base += this.at;
    this.at = 0;
    this.end = left;
    this.buf = to;
    this.args.buf = to;
    return this.readBlock();
  }

  private readBlock(): boolean {
    const position = this.base + this.end;
    const len = Math.min(this.buf.length - this.end, this.size - position);
    try {
      const got = this.read(this.buf, this.end, len, position);
      this.end += got;
      // The file has been truncated since it was opened.
      if (got === 0) return this.judgeEnd();
      return true;
    } catch (error) {
      this.verdict = { kind: 'unreadable', offset: position, error };
      return false;
    }
  }

  // -------------------------------------------------------------------------------------- parsing

  /** Parses complete commands from `at` on, up to a full batch. */
  private parse(): void {
    const { buf, end, first, argc, begin } = this;
    let { offs, lens, hashes } = this;
    let at = this.at;
    let top = 0;
    let count = 0;
    this.needed = 0;

    scan: while (at < end && count < BATCH_COMMANDS && top < BATCH_ARGS) {
      if (buf[at] !== STAR) {
        if (buf[at] !== HASH) {
          this.fail(at, 'a command was expected');
          break;
        }
        const next = this.annotation(at);
        if (next < 0) break;
        at = next;
        this.at = at;
        continue;
      }
      const start = at;
      // *<count>\r\n, with a fast path for one digit.
      let c = buf[at + 1]! - 48;
      let multi: number;
      if (c > 0 && c <= 9 && at + 4 <= end && buf[at + 2] === CR && buf[at + 3] === LF) {
        multi = c;
        at += 4;
      } else {
        multi = this.number(at, 'number of arguments');
        if (multi < 0) break;
        if (multi === 0) {
          this.fail(at, 'a command without arguments');
          break;
        }
        at = this.behind;
      }
      if (top + multi > BATCH_ARGS) {
        if (count > 0) break;
        if (multi > offs.length) {
          this.needed = at - start + multi * ARG_MIN_BYTES;
          // Grow the tables only once the bytes are there, since the count may be corrupt.
          if (end - start < this.needed) break;
          this.growTables(multi);
          ({ offs, lens, hashes } = this);
        }
      }
      for (let left = multi, to = top; left > 0; left--, to++) {
        // $<length>\r\n<bytes>\r\n
        let size: number;
        c = buf[at + 1]! - 48;
        if (
          at + 4 <= end &&
          c >= 0 &&
          c <= 9 &&
          buf[at] === DOLLAR &&
          buf[at + 2] === CR &&
          buf[at + 3] === LF
        ) {
          size = c;
          at += 4;
        } else {
          const d = buf[at + 2]! - 48;
          if (
            at + 5 <= end &&
            buf[at] === DOLLAR &&
            c > 0 &&
            c <= 9 &&
            d >= 0 &&
            d <= 9 &&
            buf[at + 3] === CR &&
            buf[at + 4] === LF
          ) {
            size = c * 10 + d;
            at += 5;
          } else {
            size = this.argumentLength(at);
            if (size < 0) {
              if (size === SHORT) this.needed = at - start + left * ARG_MIN_BYTES;
              break scan;
            }
            at = this.behind;
          }
        }
        const until = at + size;
        if (end < until + 2) {
          this.needed = until + 2 - start + (left - 1) * ARG_MIN_BYTES;
          break scan;
        }
        if (buf[until] !== CR || buf[until + 1] !== LF) {
          this.fail(until, 'an argument does not have its declared length');
          break scan;
        }
        offs[to] = at;
        lens[to] = size;
        hashes[to] = 0;
        at = until + 2;
      }
      first[count] = top;
      argc[count] = multi;
      begin[count++] = start;
      top += multi;
      this.at = at;
    }
    begin[count] = this.at;
    this.count = count;
  }

  /** @returns the offset after the annotation at `at`, or -1 if it is incomplete or malformed */
  private annotation(at: number): number {
    const { buf, end } = this;
    const newline = buf.subarray(at, Math.min(end, at + ANNOTATION_MAX)).indexOf(LF);
    if (newline < 0) {
      if (end - at >= ANNOTATION_MAX) this.fail(at, 'an annotation is too long');
      this.needed = end - at + 1;
      return -1;
    }
    const line = buf.toString('latin1', at, at + newline + 1);
    if (line.startsWith('#TS:')) {
      const digits = /^#TS:(\d{1,15})\r\n$/.exec(line);
      if (digits === null) {
        this.fail(at, 'invalid timestamp annotation');
        return -1;
      }
      this.timestamp = Number(digits[1]);
    }
    this.onAnnotation(line, this.base + at);
    return at + newline + 1;
  }

  /** Parses the `$<length>` line at `at`. Returns SHORT or BROKEN like `number`. */
  private argumentLength(at: number): number {
    if (at < this.end && this.buf[at] !== DOLLAR) {
      this.fail(at, "an argument's length was expected");
      return BROKEN;
    }
    return this.number(at, "argument's length");
  }

  /**
   * Parses the digits after a line's type byte, and sets `behind`. @param what names the number in
   * errors
   */
  private number(at: number, what: string): number {
    const { buf, end } = this;
    const limit = Math.min(end, at + 1 + DIGITS_MAX);
    let i = at + 1;
    let value = 0;
    while (i < limit && buf[i]! >= 48 && buf[i]! <= 57) value = value * 10 + buf[i++]! - 48;
    this.behind = i + 2;
    const isCut = i >= end || (buf[i] === CR && i + 1 >= end);
    if (isCut && i < at + 1 + DIGITS_MAX) return SHORT;
    const hasDigits = i > at + 1 && !(buf[at + 1] === 48 && i > at + 2);
    if (!hasDigits || buf[i] !== CR || buf[i + 1] !== LF || value > 0x7fffffff) {
      this.fail(at, `the ${what} is not a number`);
      return BROKEN;
    }
    return value;
  }

  private growTables(args: number): void {
    this.offs = this.args.offs = new Int32Array(args);
    this.lens = this.args.lens = new Int32Array(args);
    this.hashes = this.args.hashes = new Int32Array(args);
  }

  // -------------------------------------------------------------------------------------- verdict

  private fail(at: number, reason: string): void {
    this.wrong = reason;
    this.wrongAt = this.base + at;
  }

  private judgeBad(): boolean {
    const { validUpTo } = this;
    this.verdict = { kind: 'bad', validUpTo, offset: this.wrongAt, reason: this.wrong };
    return false;
  }

  /** Gives the verdict at the end of the file, or for a length that reaches past it. */
  private judgeEnd(): boolean {
    const offset = this.base + this.at;
    const { validUpTo } = this;
    if (offset < this.size) {
      const reason = 'the file ends in the middle of a command';
      this.verdict = { kind: 'torn', validUpTo, offset, reason, lacksExec: false };
    } else if (this.inMulti) {
      const reason = 'the file ends between MULTI and EXEC';
      this.verdict = { kind: 'torn', validUpTo, offset: validUpTo, reason, lacksExec: true };
    } else {
      this.verdict = { kind: 'whole' };
    }
    return false;
  }
}

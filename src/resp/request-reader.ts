/**
 * The request parser. Redis: processMultibulkBuffer and processInlineBuffer in networking.c.
 *
 * A request is a RESP array of bulk strings (`*2\r\n$3\r\nGET\r\n$1\r\nk\r\n`) or an inline command
 * as typed in a terminal (`GET k\r\n`). The reader copies nothing. It records the position of each
 * argument for a batch of complete requests, so that the server can prefetch the keys of a whole
 * pipeline before it runs the first command. Call `parse` again from `consumed` until `count` is 0;
 * the remaining bytes are then incomplete or malformed (`error`).
 *
 * The caller keeps an incomplete request and passes it again with more bytes, so a request parses
 * the same however it is split. To keep that linear, the reader reports when a retry is worthwhile
 * (`needed`) and how much buffer to reserve (`neededBytes`). A request with very many arguments
 * also saves its progress in the client's RequestProgress.
 *
 * A protocol error is reported only by a parse that found no request before it. Earlier requests
 * must run first, because they may change what is allowed (AUTH, CONFIG SET proto-max-bulk-len).
 * The timing of errors also follows Redis: a line is validated once its CR and one more byte have
 * arrived, and a NUL byte before the CR hides the end of the line, because Redis searches a C
 * string.
 *
 * Source: https://redis.io/docs/latest/develop/reference/protocol-spec/. The limits and error texts
 * are those of Redis 7.2.
 *
 * `parse` allocates nothing except for quoted inline arguments; guarded by `npm run bench`.
 */
import { viewOf, withView } from '../datastructs/memory/views.js';
import { parseInteger } from '../text/int64.js';
import { splitArgs } from '../text/quote.js';

/** The maximum number of requests that are parsed, prefetched and run as one batch. */
const BATCH_REQUESTS = 256;
/**
 * A batch ends at this many arguments. With more keys, the first would leave the CPU cache before
 * their commands run.
 */
const FULL_BATCH_ARGS = 256;
/** The normal capacity of the argument tables. They grow for a request that has more. */
const BATCH_ARGS = 4096;
/** Longest inline request, and longest line of a length prefix, in bytes (Redis: 64 KiB). */
export const INLINE_MAX_SIZE = 64 * 1024;
/** The maximum number of arguments in one request (Redis: INT_MAX). */
const MULTIBULK_MAX = 0x7fffffff;
/** The argument tables hold 32-bit integers. */
const OFFSET_MAX = 0x7fffffff;
/** The longest argument regardless of proto-max-bulk-len. */
const BULK_MAX = OFFSET_MAX - 2 * INLINE_MAX_SIZE;
/** Limits for an unauthenticated client: arguments per request, and bytes per argument. */
const UNAUTHENTICATED_MULTIBULK_MAX = 10;
const UNAUTHENTICATED_BULK_MAX = 16384;
/** The minimum size of an argument (`$0\r\n\r\n`), and the estimate for one not yet received. */
const ARG_MIN_BYTES = 6;
const ARG_LIKELY_BYTES = 32;
/** Buffer space is reserved for at most this many announced arguments. */
const PREALLOCATE_ARGS_MAX = 1024;

const CR = 13;
const LF = 10;
const STAR = 42;
const DOLLAR = 36;
const DOUBLE_QUOTE = 34;
const SINGLE_QUOTE = 39;
const CRLF = 0x0a0d;
/** `$000`. XOR with it turns the start of a bulk header into a zero and the values of three digits. */
const DOLLAR_ZEROS = 0x30303024;
/** What that makes of CR. */
const END_OF_DIGITS = CR ^ 0x30;

/** As in Valkey. Redis skips the two bytes, and so stores a cut value if the length is too small. */
const BAD_TERMINATOR = 'invalid CRLF in request';

/** Special results of `length`. */
const NEGATIVE = -1;
const INCOMPLETE = -2;
const BROKEN = -3;
const TOO_LONG = -4;

/** How far a client's incomplete request with very many arguments has been scanned. */
export class RequestProgress {
  /** Bytes scanned so far: the request's header and its complete arguments. */
  scanned = 0;
  /** The number of remaining arguments; 0 if no scan is in progress. */
  left = 0;
}

export class RequestReader {
  /** Argument tables: offset, length and hash (0) of each argument of the batch. */
  offs = new Int32Array(BATCH_ARGS);
  lens = new Int32Array(BATCH_ARGS);
  hashes = new Int32Array(BATCH_ARGS);
  /** Per request: the index of its first argument, its number of arguments, and its byte offset. */
  readonly first = new Int32Array(BATCH_REQUESTS);
  readonly argc = new Int32Array(BATCH_REQUESTS);
  readonly begin = new Int32Array(BATCH_REQUESTS);
  /** Complete requests found by the last parse. */
  count = 0;
  /** The offset after the last complete request, including any empty requests. */
  consumed = 0;
  /** For an incomplete request: the bytes needed from `consumed` before parsing can advance. */
  needed = 0;
  /** The estimated total size of the incomplete request; 0 if unknown. */
  neededBytes = 0;
  /** The text of the protocol error, if the bytes at `consumed` are malformed. */
  error: string | undefined = undefined;
  /** The buffer that the arguments are in: the caller's, or a copy for a quoted inline command. */
  buf: Buffer = Buffer.alloc(0);

  /** `proto-max-bulk-len` in bytes. */
  maxBulkLength = 512 * 1024 * 1024;

  /** The offset after the line that `length` last read. */
  private next = 0;
  /** The number of arguments in the line that `parseInline` last read. */
  private words = 0;
  private authenticated = true;

  /**
   * Parses the complete requests in `buf[at..end)`, up to a full batch. The results are in the
   * public fields until the next call.
   * @param authenticated whether the client may send requests of any size
   * @param progress the client's, so that a request with thousands of arguments is not rescanned
   *   from the start after every read
   */
  parse(
    buf: Buffer,
    at: number,
    end: number,
    authenticated: boolean,
    progress?: RequestProgress,
  ): void {
    if (this.offs.length > BATCH_ARGS) this.grow(BATCH_ARGS);
    this.needed = 0;
    this.neededBytes = 0;
    this.error = undefined;
    this.buf = buf;
    this.authenticated = authenticated;
    let argTop = 0;
    let count = 0;
    let begin = at;
    const { first, argc } = this;
    const view = viewOf(withView(buf));

    scan: while (at < end && count < BATCH_REQUESTS && argTop < FULL_BATCH_ARGS) {
      begin = at;
      if (buf[at] !== STAR) {
        at = this.parseInline(buf, at, end, argTop, count);
        if (at < 0) break;
        if (this.words > 0) {
          first[count] = argTop;
          argc[count] = this.words;
          this.begin[count] = begin;
          argTop += this.words;
          count++;
        }
        begin = at;
        if (this.buf !== buf) break;
        continue;
      }

      // *<count>\r\n, with a fast path for a single digit.
      const digit = buf[at + 1]! - 48;
      let multi: number;
      if (at + 4 <= end && digit > 0 && digit <= 9 && buf[at + 2] === CR) {
        multi = digit;
        at += 4;
      } else {
        multi = this.multibulkLength(buf, at, end);
        if (multi < NEGATIVE) break;
        at = this.next;
        if (multi <= 0) {
          begin = at;
          continue;
        }
      }

      if (argTop + multi > BATCH_ARGS) {
        // End the batch before this request. If it exceeds the tables by itself, grow them, but
        // only once all of it has arrived.
        if (count > 0) break;
        if (multi > BATCH_ARGS) {
          if (!this.isWhole(buf, begin, at, end, multi, progress)) break;
          this.grow(multi);
        }
      }
      const { offs, lens, hashes } = this;
      let top = argTop;
      for (let left = multi; left > 0; left--) {
        // $<length>\r\n<bytes>\r\n
        let size: number;
        // The fast paths are for one to three digits.
        const head = at + ARG_MIN_BYTES <= end ? view.getInt32(at, true) ^ DOLLAR_ZEROS : -1;
        const a = (head >> 8) & 0xff;
        const b = (head >> 16) & 0xff;
        const c = head >>> 24;
        const isNumber = (head & 0xff) === 0 && a <= 9;
        if (isNumber && b === END_OF_DIGITS) {
          size = a;
          at += 4;
        } else if (isNumber && a > 0 && b <= 9 && c === END_OF_DIGITS) {
          size = a * 10 + b;
          at += 5;
        } else if (isNumber && a > 0 && b <= 9 && c <= 9 && buf[at + 4] === CR) {
          size = a * 100 + b * 10 + c;
          at += 6;
        } else {
          size = this.bulkLength(buf, at, end);
          if (size < 0) break scan;
          at = this.next;
        }
        if (end - at < size + 2) {
          this.wait(begin, at + size + 2, left - 1);
          break scan;
        }
        if (view.getUint16(at + size, true) !== CRLF) {
          this.fail(BAD_TERMINATOR);
          break scan;
        }
        offs[top] = at;
        lens[top] = size;
        hashes[top] = 0;
        top++;
        at += size + 2;
      }
      // Only the last argument may end beyond the greatest offset.
      if (at > OFFSET_MAX && at - lens[top - 1]! > OFFSET_MAX) {
        this.fail('too big request');
        break;
      }
      first[count] = argTop;
      argc[count] = multi;
      this.begin[count] = begin;
      argTop = top;
      count++;
      begin = at;
    }
    this.count = count;
    this.consumed = begin;
    if (count > 0) this.error = undefined;
  }

  /** The offset of request `i` or, if `i` is `count`, the end of the last request. */
  startOf(i: number): number {
    return i < this.count ? this.begin[i]! : this.consumed;
  }

  /**
   * Parses the array header at `at`. @returns the argument count, or a negative code as `length`
   */
  private multibulkLength(buf: Buffer, at: number, end: number): number {
    const multi = this.length(buf, at, end);
    if (multi === INCOMPLETE) return INCOMPLETE;
    if (multi === TOO_LONG) return this.fail('too big mbulk count string');
    if (multi === BROKEN || multi > MULTIBULK_MAX) return this.fail('invalid multibulk length');
    if (multi > UNAUTHENTICATED_MULTIBULK_MAX && !this.authenticated) {
      return this.fail('unauthenticated multibulk length');
    }
    return multi;
  }

  /** Parses the bulk header at `at`. @returns the length, or a negative code as `length` */
  private bulkLength(buf: Buffer, at: number, end: number): number {
    const size = this.length(buf, at, end);
    if (size === INCOMPLETE) return INCOMPLETE;
    if (size === TOO_LONG) return this.fail('too big bulk count string');
    if (buf[at] !== DOLLAR) return this.fail(`expected '$', got '${char(buf[at]!)}'`);
    if (size < 0 || size > this.maxBulkLength || size > BULK_MAX) {
      return this.fail('invalid bulk length');
    }
    if (size > UNAUTHENTICATED_BULK_MAX && !this.authenticated) {
      return this.fail('unauthenticated bulk length');
    }
    return size;
  }

  /**
   * Parses the decimal length after the type byte at `at`. The line ends with CR and one more byte,
   * which is not checked, as in Redis. Sets `next` to the offset after the line.
   * @returns the number, NEGATIVE for any negative number, or INCOMPLETE, BROKEN or TOO_LONG
   */
  private length(buf: Buffer, at: number, end: number): number {
    const limit = Math.min(end, at + INLINE_MAX_SIZE + 1);
    let i = at;
    while (i < limit && buf[i] !== CR && buf[i] !== 0) i++;
    if (i >= limit || buf[i] === 0) return end - at > INLINE_MAX_SIZE ? TOO_LONG : INCOMPLETE;
    if (i + 1 >= end) return INCOMPLETE;
    this.next = i + 2;
    const value = parseInteger(buf, at + 1, i - at - 1);
    if (value >= 0) return value;
    return value < 0 ? NEGATIVE : BROKEN;
  }

  private fail(error: string): number {
    this.error = `Protocol error: ${error}`;
    return BROKEN;
  }

  /**
   * Sets `needed` and `neededBytes` for an incomplete request.
   * @param until the end offset of the incomplete argument
   * @param left the number of arguments after it
   */
  private wait(begin: number, until: number, left: number): void {
    this.needed = until - begin;
    this.neededBytes = until - begin + Math.min(left, PREALLOCATE_ARGS_MAX) * ARG_LIKELY_BYTES;
  }

  /**
   * Whether all arguments of a large request have arrived. If not, records how many bytes are
   * needed, or an error.
   * @param at the offset after the request's header
   */
  private isWhole(
    buf: Buffer,
    begin: number,
    at: number,
    end: number,
    multi: number,
    progress: RequestProgress = new RequestProgress(),
  ): boolean {
    if (progress.left === 0) {
      progress.left = multi;
      progress.scanned = at - begin;
    }
    at = begin + progress.scanned;
    while (progress.left > 0) {
      const size = this.bulkLength(buf, at, end);
      if (size === INCOMPLETE) this.neededBytes = at - begin + progress.left * ARG_MIN_BYTES;
      if (size < 0) break;
      const until = this.next + size + 2;
      if (end < until) {
        this.wait(begin, until, progress.left - 1);
        break;
      }
      if (buf[until - 2] !== CR || buf[until - 1] !== LF) {
        this.fail(BAD_TERMINATOR);
        break;
      }
      at = until;
      progress.left--;
      progress.scanned = at - begin;
    }
    return progress.left === 0;
  }

  /**
   * Parses one inline command, and sets `words` (0 for an empty line).
   * @returns the offset after the line; negative if the line is incomplete, malformed, or must wait
   *   for the next batch
   */
  private parseInline(buf: Buffer, at: number, end: number, argTop: number, count: number): number {
    const { offs, lens, hashes } = this;
    const limit = Math.min(end, at + INLINE_MAX_SIZE + 1);
    let top = argTop;
    let isQuoted = false;
    let i = at;
    for (;;) {
      while (i < limit && isBlank(buf[i]!)) i++;
      if (i >= limit || buf[i] === LF || buf[i] === 0) break;
      const start = i;
      while (i < limit && !endsWord(buf[i]!)) {
        if (buf[i] === DOUBLE_QUOTE || buf[i] === SINGLE_QUOTE) isQuoted = true;
        i++;
      }
      if (top === offs.length) {
        if (count > 0) return INCOMPLETE;
        this.grow(INLINE_MAX_SIZE);
        return this.parseInline(buf, at, end, argTop, count);
      }
      offs[top] = start;
      lens[top] = i - start;
      hashes[top] = 0;
      top++;
    }
    if (i >= limit || buf[i] === 0) {
      return end - at > INLINE_MAX_SIZE ? this.fail('too big inline request') : INCOMPLETE;
    }
    if (isQuoted) return count > 0 ? INCOMPLETE : this.parseQuoted(buf, at, i);
    this.words = top - argTop;
    return i + 1;
  }

  /** Parses an inline command with quotes. Its arguments are copied, and it forms its own batch. */
  private parseQuoted(buf: Buffer, at: number, newline: number): number {
    const words = splitArgs(buf.subarray(at, newline));
    if (words === undefined) return this.fail('unbalanced quotes in request');
    this.buf = Buffer.concat(words);
    let top = 0;
    for (let i = 0; i < words.length; i++) {
      this.offs[i] = top;
      this.lens[i] = words[i]!.length;
      this.hashes[i] = 0;
      top += words[i]!.length;
    }
    this.words = words.length;
    return newline + 1;
  }

  /** Reallocates the tables. After a huge request, the next `parse` shrinks them again. */
  private grow(args: number): void {
    this.offs = new Int32Array(args);
    this.lens = new Int32Array(args);
    this.hashes = new Int32Array(args);
  }
}

/** Whitespace between the arguments of an inline command. LF ends the command instead. */
function isBlank(c: number): boolean {
  return c === 32 || (c >= 9 && c <= 13 && c !== LF);
}

/** Bytes that end an argument. As in Redis, VT and FF do not. */
function endsWord(c: number): boolean {
  return c === 32 || c === 9 || c === LF || c === CR || c === 0;
}

function char(c: number): string {
  return String.fromCharCode(c);
}

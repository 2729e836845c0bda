/**
 * A buffered file reader with the semantics of C's stdio.
 *
 * The offsets and bytes in redis-check-aof's messages follow from how fgets, strtol and fread
 * handle malformed input, so this file reproduces those functions. Every byte is read, in order,
 * through one sliding window, so an unreadable region fails the check.
 */
import type { Disk } from '../../../formats/disk.js';

const WINDOW_BYTES = 1024 * 1024;
const LF = 10;
const CR = 13;
/** The most digits that the fast path `plainNumber` accepts, and the size of such a line. */
const PLAIN_DIGITS = 9;
const PLAIN_LINE_MAX = 12;

export class CFile {
  readonly size: number;
  /** The offset of the next byte. */
  position = 0;
  /** Whether a read has hit the end of the file (feof). */
  isAtEnd = false;

  private readonly window = Buffer.allocUnsafeSlow(WINDOW_BYTES);
  /** The window holds the file's bytes from offset `from` up to `until`. */
  private from = 0;
  private until = 0;

  constructor(
    private readonly files: Disk,
    private readonly fd: number,
    /** Receives the progress, from 0 to 1. */
    private readonly onProgress: ((fraction: number) => void) | undefined = undefined,
  ) {
    this.size = files.size(fd);
  }

  /** Returns the next byte without consuming it; -1 at the end of the file. */
  peek(): number {
    this.isAtEnd = this.available() === 0;
    return this.isAtEnd ? -1 : this.window[this.position - this.from]!;
  }

  /**
   * Reads a line as fgets does: through its newline, but at most `max` - 1 bytes. The result is
   * valid until the next call; undefined at the end of the file.
   */
  line(max: number): Buffer | undefined {
    let available = this.available();
    if (available < max - 1 && this.until < this.size) available = this.slide();
    if (available === 0) {
      this.isAtEnd = true;
      return undefined;
    }
    const start = this.position - this.from;
    const limit = Math.min(start + max - 1, start + available);
    let end = start;
    while (end < limit && this.window[end++] !== LF);
    if (end === start + available && this.window[end - 1] !== LF)
      this.isAtEnd = end - start < max - 1;
    this.position += end - start;
    return this.window.subarray(start, end);
  }

  /**
   * Fast path: consumes a well-formed length line, which is `prefix`, up to 9 digits and CRLF.
   * @returns the number; -1, consuming nothing, for any other line or near the window's end
   */
  plainNumber(prefix: number): number {
    const { window } = this;
    let at = this.position - this.from;
    if (this.until - this.position < PLAIN_LINE_MAX || window[at] !== prefix) return -1;
    const first = ++at;
    let value = 0;
    let digit = window[at]! - 48;
    while (digit >= 0 && digit <= 9 && at < first + PLAIN_DIGITS) {
      value = value * 10 + digit;
      digit = window[++at]! - 48;
    }
    if (at === first || window[at] !== CR || window[at + 1] !== LF) return -1;
    this.position = this.from + at + 2;
    return value;
  }

  /** Fast path: consumes `n` bytes and a CRLF if all are in the window; otherwise returns false. */
  passPlain(n: number): boolean {
    const at = this.position - this.from + n;
    if (at + 2 > this.until - this.from) return false;
    if (this.window[at] !== CR || this.window[at + 1] !== LF) return false;
    this.position += n + 2;
    return true;
  }

  /** Reads and discards `n` bytes. @returns the number actually read */
  skip(n: number): number {
    const wanted = Math.min(n, this.size - this.position);
    let left = wanted;
    while (left > 0) {
      const step = Math.min(left, this.available());
      if (step === 0) break;
      this.position += step;
      left -= step;
    }
    if (wanted - left < n) this.isAtEnd = true;
    return wanted - left;
  }

  /** Returns the next `n` bytes without consuming them; fewer at the end of the file. */
  ahead(n: number): Buffer {
    if (this.available() < n && this.until < this.size) this.slide();
    const start = this.position - this.from;
    return this.window.subarray(start, Math.min(start + n, this.until - this.from));
  }

  /** Truncates the file to `size` bytes. */
  truncate(size: number): void {
    this.files.truncate(this.fd, size);
  }

  /** The unread bytes in the window, refilling it if necessary; 0 only at the end of the file. */
  private available(): number {
    return this.position < this.until ? this.until - this.position : this.slide();
  }

  /** Slides the window to start at the next byte, and fills it. */
  private slide(): number {
    const left = Math.max(0, this.until - this.position);
    if (left > 0) this.window.copyWithin(0, this.position - this.from, this.until - this.from);
    this.from = this.position;
    this.until = this.position + left;
    while (this.until - this.from < WINDOW_BYTES) {
      const at = this.until - this.from;
      const got = this.files.read(this.fd, this.window, at, WINDOW_BYTES - at, this.until);
      if (got === 0) break;
      this.until += got;
    }
    if (this.size > 0) this.onProgress?.(this.position / this.size);
    return this.until - this.position;
  }
}

/** C's LONG_MAX. */
export const LONG_MAX = 2n ** 63n - 1n;

/** The result of strtol: the value, and the offset where parsing stopped. */
export interface Long {
  readonly value: bigint;
  readonly end: number;
  /** Whether the number overflowed a long (ERANGE). */
  readonly isOutOfRange: boolean;
}

/** C's strtol in base 10, starting at `at`. Without digits, the value is 0 and `end` is `at`. */
export function parseLong(line: Uint8Array, at: number): Long {
  let i = at;
  while (line[i] === 32 || (line[i]! >= 9 && line[i]! <= 13)) i++;
  const isNegative = line[i] === 45;
  if (isNegative || line[i] === 43) i++;
  const digits = i;
  while (line[i]! >= 48 && line[i]! <= 57) i++;
  if (i === digits) return { value: 0n, end: at, isOutOfRange: false };
  const spelled = BigInt(Buffer.from(line.subarray(digits, i)).toString('latin1'));
  const value = isNegative ? -spelled : spelled;
  if (value > LONG_MAX) return { value: LONG_MAX, end: i, isOutOfRange: true };
  if (value < -LONG_MAX - 1n) return { value: -LONG_MAX - 1n, end: i, isOutOfRange: true };
  return { value, end: i, isOutOfRange: false };
}

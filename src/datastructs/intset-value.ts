/**
 * A signed 64-bit integer as two 32-bit words, with conversion from and to decimal.
 *
 * A JavaScript number is exact only up to 2^53, and a BigInt is a heap allocation. Neither suits a
 * set of 19-digit IDs that is searched a million times a second. But the nearest double gives the
 * upper part of such a number, and 32-bit arithmetic, which wraps around, gives the lower part.
 */
import { INT64_MAX_LENGTH, parseInteger, writeDigits, writeInteger } from '../text/int64.js';

const MINUS = 45;
const ZERO = 48;
const WORD = 0x100000000;
const TAIL_DIGITS = 9;
const TAIL_UNIT = 1e9;

/** The buffer size that `write` needs. */
export const INT64_TEXT_BYTES = INT64_MAX_LENGTH + 4;

export class Int64Words {
  /** The lower word, to be interpreted as unsigned. */
  low = 0;
  /** The upper word, signed. */
  high = 0;

  /** Parses a canonical decimal integer. @returns false if the bytes are not one */
  parse(buf: Uint8Array, off: number, len: number): boolean {
    const n = parseInteger(buf, off, len);
    if (Number.isNaN(n)) return false;
    if (n === (n | 0)) {
      this.low = n | 0;
      this.high = n >> 31;
    } else {
      this.low = Number.isSafeInteger(n) ? n | 0 : lowerWord(buf, off, off + len);
      this.high = Math.round((n - (this.low >>> 0)) / WORD) | 0;
    }
    return true;
  }

  /** Writes the decimal digits. @returns the position after the last byte written */
  write(dst: Uint8Array, at: number): number {
    const { low, high } = this;
    const near = high * WORD + (low >>> 0);
    if (Number.isSafeInteger(near)) return writeInteger(dst, at, near);
    // The magnitude is head * 10^9 + tail. Rounding makes the head at most one too large.
    const sign = high < 0 ? -1 : 1;
    let head = Math.round(Math.abs(near) / TAIL_UNIT);
    let tail = (Math.imul(sign, low) - Math.imul(head, TAIL_UNIT)) | 0;
    if (tail < 0) {
      head--;
      tail += TAIL_UNIT;
    }
    const cut = writeInteger(dst, at, sign * head);
    writeDigits(dst, cut, cut + TAIL_DIGITS, tail);
    return cut + TAIL_DIGITS;
  }
}

/** The lower 32 bits of the decimal integer in [off, end). */
export function lowerWord(buf: Uint8Array, off: number, end: number): number {
  const negative = buf[off] === MINUS;
  let low = 0;
  for (let at = negative ? off + 1 : off; at < end; at++) {
    low = (Math.imul(low, 10) + buf[at]! - ZERO) | 0;
  }
  return negative ? -low | 0 : low;
}

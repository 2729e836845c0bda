/**
 * Parses and formats 64-bit integers as decimal bytes, in place.
 *
 * Redis treats a string as an integer only if it is *canonical*, that is, exactly what printing the
 * integer would produce: no plus sign, leading zero, `-0` or whitespace, and within -2^63 .. 2^63-1
 * (string2ll in util.c). Such a value can be stored as a machine integer without losing any of its
 * bytes.
 *
 * A JavaScript number is exact up to 2^53-1 (16 digits), while an int64 has up to 19 digits. The
 * digits are therefore parsed in two parts:
 *
 *     9223372036 | 854775807
 *        head         tail        value = head * 10^9 + tail
 *
 * Each part is exact, and combining them rounds once. The range check uses the parts, before any
 * rounding.
 *
 * parseInteger, isInt64, writeInteger and integerLength are hot and allocate nothing (1 to 20 ns
 * for ordinary numbers). Only parseInt64 creates a bigint.
 */

/** The minimum signed 64-bit integer, -2^63. */
export const INT64_MIN = -(2n ** 63n);
/** The maximum signed 64-bit integer, 2^63 - 1. */
export const INT64_MAX = 2n ** 63n - 1n;

/** Length of the longest canonical int64, `-9223372036854775808`, in bytes. */
export const INT64_MAX_LENGTH = 20;

const MINUS = 45;
const ZERO = 48;

/** The number of digits that always fits an int32, and a double. */
const INT32_SAFE_DIGITS = 9;
export const DOUBLE_SAFE_DIGITS = 15;
const INT64_DIGITS = 19;
const TAIL_DIGITS = 9;
const TAIL_UNIT = 1e9;

/** 2^63 - 1, split into head and tail. The tail of -2^63 is greater by one. */
const LIMIT_HEAD = 9223372036;
const LIMIT_TAIL = 854775807;

/**
 * Parses a canonical signed 64-bit integer.
 * @param off the offset of the string in `buf`
 * @param len its length in bytes
 * @returns the exact value up to ±(2^53-1), or else the nearest double; NaN if the string is not a
 *   canonical int64
 */
export function parseInteger(buf: Uint8Array, off: number, len: number): number {
  if (len <= 0 || len > INT64_MAX_LENGTH) return Number.NaN;
  let at = off;
  const end = off + len;
  const negative = buf[at] === MINUS;
  if (negative) at++;
  const digits = end - at;
  const first = buf[at]! - ZERO;
  // For a lone minus sign, `first` is read from beyond the string and `digits` is 0.
  if (!(first >= 1 && first <= 9) || digits === 0) {
    return len === 1 && first === 0 && digits === 1 ? 0 : Number.NaN;
  }
  if (digits <= INT32_SAFE_DIGITS) {
    let small = first;
    while (++at < end) {
      const digit = buf[at]! - ZERO;
      if (digit < 0 || digit > 9) return Number.NaN;
      small = (small * 10 + digit) | 0;
    }
    return negative ? -small : small;
  }
  return parseLong(buf, at, end, negative);
}

/** The slow path of parseInteger: 10 to 20 digits, of which the first is known to be 1 to 9. */
function parseLong(buf: Uint8Array, start: number, end: number, negative: boolean): number {
  const digits = end - start;
  if (digits > INT64_DIGITS) return Number.NaN;
  const cut = end - TAIL_DIGITS;
  const head = readDigits(buf, start, cut);
  const tail = readDigits(buf, cut, end);
  if (head < 0 || tail < 0) return Number.NaN;
  if (digits <= DOUBLE_SAFE_DIGITS) {
    const value = head * TAIL_UNIT + tail;
    return negative ? -value : value;
  }
  if (head >= LIMIT_HEAD) {
    if (head > LIMIT_HEAD || tail > LIMIT_TAIL + (negative ? 1 : 0)) return Number.NaN;
  }
  // head * 10^9 may need 64 bits. Split head at 16 bits, so that each product and the scaling by
  // 2^16 are exact and only the last addition rounds.
  const low = head & 0xffff;
  const high = (head - low) / 65536;
  const value = high * TAIL_UNIT * 65536 + (low * TAIL_UNIT + tail);
  return negative ? -value : value;
}

/** Parses at most 15 digits in [from, to). Returns -1 if a byte is not a digit. */
function readDigits(buf: Uint8Array, from: number, to: number): number {
  let value = 0;
  for (let at = from; at < to; at++) {
    const digit = buf[at]! - ZERO;
    if (digit < 0 || digit > 9) return -1;
    value = value * 10 + digit;
  }
  return value;
}

/**
 * Parses a canonical signed 64-bit integer exactly.
 * @returns undefined if the string is not a canonical int64
 */
export function parseInt64(buf: Uint8Array, off: number, len: number): bigint | undefined {
  const value = parseInteger(buf, off, len);
  if (Number.isNaN(value)) return undefined;
  if (Number.isSafeInteger(value)) return BigInt(value);
  const end = off + len;
  const start = buf[off] === MINUS ? off + 1 : off;
  const cut = end - TAIL_DIGITS;
  const magnitude =
    BigInt(readDigits(buf, start, cut)) * 1_000_000_000n + BigInt(readDigits(buf, cut, end));
  return start > off ? -magnitude : magnitude;
}

/** Whether the string is a canonical int64, which Redis would store with the `int` encoding. */
export function isInt64(buf: Uint8Array, off: number, len: number): boolean {
  if (len <= 0 || len > INT64_MAX_LENGTH) return false;
  const first = buf[off]!;
  if (first > ZERO + 9 || (first < ZERO && first !== MINUS)) return false;
  return !Number.isNaN(parseInteger(buf, off, len));
}

/** Converts the value to a number if that is lossless, and otherwise returns the bigint. */
export function narrow(value: bigint): number | bigint {
  const near = Number(value);
  return Number.isSafeInteger(near) ? near : value;
}

/** Clamps `value` to the int64 range. */
export function clampToInt64(value: bigint): bigint {
  if (value > INT64_MAX) return INT64_MAX;
  return value < INT64_MIN ? INT64_MIN : value;
}

/**
 * The length of a safe integer in decimal, including its minus sign.
 * @param n an integer within ±(2^53-1)
 */
export function integerLength(n: number): number {
  if (n < 0) return 1 + digitCount(-n);
  return digitCount(n);
}

/** Decimal digits of 0 <= n <= 2^53-1. */
function digitCount(n: number): number {
  if (n < 1e4) return n < 100 ? (n < 10 ? 1 : 2) : n < 1000 ? 3 : 4;
  if (n < 1e8) return n < 1e6 ? (n < 1e5 ? 5 : 6) : n < 1e7 ? 7 : 8;
  if (n < 1e12) return n < 1e10 ? (n < 1e9 ? 9 : 10) : n < 1e11 ? 11 : 12;
  if (n < 1e14) return n < 1e13 ? 13 : 14;
  return n < 1e15 ? 15 : 16;
}

/**
 * Writes a safe integer as decimal ASCII.
 * @param dst must have space for integerLength(n) bytes (at most 17) at `at`
 * @param n an integer within ±(2^53-1); -0 writes `0`
 * @returns the position after the last byte written
 */
export function writeInteger(dst: Uint8Array, at: number, n: number): number {
  let pos = at;
  let rest = n;
  if (rest < 0) {
    dst[pos++] = MINUS;
    rest = -rest;
  }
  if (rest < 10) {
    dst[pos] = ZERO + rest;
    return pos + 1;
  }
  const end = pos + digitCount(rest);
  if (rest <= 0x7fffffff) {
    writeDigits(dst, pos, end, rest | 0);
    return end;
  }
  // There are at most 16 digits, so the last 8 and the rest each fit an int32.
  const head = Math.floor(rest / 1e8);
  writeDigits(dst, end - 8, end, (rest - head * 1e8) | 0);
  writeDigits(dst, pos, end - 8, head | 0);
  return end;
}

/** Fills [from, to) with the int32 `n`, padded with zeros on the left; two digits at a time. */
export function writeDigits(dst: Uint8Array, from: number, to: number, n: number): void {
  let rest = n;
  let at = to - 2;
  for (; at >= from; at -= 2) {
    const quotient = (rest / 100) | 0;
    const pair = (rest - quotient * 100) << 1;
    dst[at] = DIGIT_PAIRS[pair]!;
    dst[at + 1] = DIGIT_PAIRS[pair + 1]!;
    rest = quotient;
  }
  if (at + 1 === from) dst[from] = ZERO + (rest % 10);
}

/** `00` to `99`. */
const DIGIT_PAIRS = Uint8Array.from({ length: 200 }, (_, i) =>
  i % 2 === 0 ? ZERO + Math.floor(i / 20) : ZERO + ((i >> 1) % 10),
);

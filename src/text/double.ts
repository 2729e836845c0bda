/**
 * Parses and formats doubles as Redis does, for scores, increments and coordinates.
 *
 * Parsing is C's strtod over the whole string (see number-syntax.ts), minus what Redis rejects:
 * leading whitespace, `nan`, overflow, and non-zero numbers that underflow to zero. An explicit
 * infinity is accepted. (Redis: string2d in util.c.)
 *
 * There are two output formats. Since 7.2, replies and stored scores use a short form that
 * round-trips (formatDouble, with digits from grisu2.ts). Older versions and some messages use C's
 * `%.17g` (formatDouble17g). For example, 0.1 is `0.1` in the first format and
 * `0.10000000000000001` in the second.
 *
 * parseDouble allocates nothing for ordinary decimals (up to 19 digits, no exponent); guarded by
 * `npm run bench -- replay`.
 */

import { type BinaryFormat, roundToFormat } from './binary-rounding.js';
import {
  decimalQuotient,
  HIGH_DIGITS,
  LOW_DIGITS_MAX,
  POWERS_OF_TEN,
  SCALE_MAX,
} from './decimal-quotient.js';
import { formatG } from './format-g.js';
import { grisu2 } from './grisu2.js';
import { writeInteger } from './int64.js';
import { spellNumber } from './number-syntax.js';

/**
 * The maximum input length in bytes. C has no limit, but no realistic input comes near this one.
 */
export const MAX_DOUBLE_TEXT_LENGTH = 1024 * 1024;

const DOUBLE: BinaryFormat = { bits: 53, minExponent: -1074, maxExponent: 971 };

const MINUS = 45;
const PLUS = 43;
const POINT = 46;
const ZERO = 48;

/**
 * Parses a double as Redis does.
 * @param off the offset of the string in `buf`
 * @param len its length in bytes
 * @returns the double, possibly infinite; NaN if Redis would not accept the string as a float
 */
export function parseDouble(buf: Uint8Array, off: number, len: number): number {
  const end = off + len;
  let at = off;
  const negative = len > 0 && buf[at] === MINUS;
  if (negative || (len > 0 && buf[at] === PLUS)) at++;
  const from = at;
  let high = 0;
  let low = 0;
  // Significant digits: leading zeros are not counted.
  let digits = 0;
  let pointAt = -1;
  for (; at < end; at++) {
    const digit = buf[at]! - ZERO;
    if (digit >= 0 && digit <= 9) {
      if (digits < HIGH_DIGITS) high = high * 10 + digit;
      else low = low * 10 + digit;
      if (high !== 0) digits++;
    } else if (digit === POINT - ZERO && pointAt < 0) pointAt = at;
    else return parseAnyDouble(buf, off, len);
  }
  const scale = pointAt < 0 ? 0 : end - pointAt - 1;
  if (end - from === (pointAt < 0 ? 0 : 1)) return Number.NaN;
  if (scale > SCALE_MAX) return parseAnyDouble(buf, off, len);
  let value: number;
  if (digits <= HIGH_DIGITS) {
    // Clinger's fast path: both operands are exact, so the division is correctly rounded.
    value = scale === 0 ? high : high / POWERS_OF_TEN[scale]!;
  } else {
    const lowDigits = digits - HIGH_DIGITS;
    if (lowDigits > LOW_DIGITS_MAX) return parseAnyDouble(buf, off, len);
    value = decimalQuotient(high, low, lowDigits, scale);
    if (Number.isNaN(value)) return parseAnyDouble(buf, off, len);
  }
  return negative ? -value : value;
}

/** The slow path of parseDouble: exponents, many digits, hexadecimal, infinity, invalid input. */
function parseAnyDouble(buf: Uint8Array, off: number, len: number): number {
  if (len > MAX_DOUBLE_TEXT_LENGTH) return Number.NaN;
  const text = Buffer.from(buf.buffer, buf.byteOffset + off, len).toString('latin1');
  const spelled = spellNumber(text);
  if (spelled === undefined) return Number.NaN;
  const { negative, kind, digits, exponent } = spelled;
  if (kind === 'infinite') return negative ? -Infinity : Infinity;
  if (digits === '') return negative ? -0 : 0;
  const value = kind === 'decimal' ? Math.abs(Number(text)) : hexToDouble(digits, exponent);
  if (value === 0 || value === Infinity) return Number.NaN;
  return negative ? -value : value;
}

/** The double nearest to the hexadecimal digits × 2^exponent; 0 or Infinity if out of range. */
export function hexToDouble(digits: string, exponent: number): number {
  const rounded = roundToFormat(BigInt(`0x${digits}`), exponent, DOUBLE);
  if (rounded === undefined) return Infinity;
  // Scale in two steps, because 2^exponent alone may underflow or overflow.
  const half = Math.trunc(rounded.exponent / 2);
  return Number(rounded.significand) * 2 ** half * 2 ** (rounded.exponent - half);
}

/** Integers up to this limit are printed in full (Redis: double2ll, LLONG_MAX / 2). */
const MAX_PLAIN_INTEGER = 2 ** 62;

/**
 * For every n / 10^4 up to this n, Grisu2 produces the shortest digits. All were compared with
 * Redis's output; the first that differs is 65536.0553, which prints as 65536.05530000001.
 */
const VERIFIED_TEN_THOUSANDTHS = 655_360_000;

/**
 * Formats a double as Redis 7.2 does in replies and stored scores: `3`, `-0`, `0.1`, `1e+20`,
 * `inf`, `nan`. Parsing the result gives the same double.
 */
export function formatDouble(n: number): string {
  if (Number.isInteger(n)) {
    if (Number.isSafeInteger(n)) return Object.is(n, -0) ? '-0' : String(n);
    if (n >= -MAX_PLAIN_INTEGER && n <= MAX_PLAIN_INTEGER) return String(BigInt(n));
  } else {
    // With at most four decimal places, and within the verified range, JavaScript matches Redis.
    const scaled = Math.round(n * 1e4);
    if (Math.abs(scaled) <= VERIFIED_TEN_THOUSANDTHS && scaled / 1e4 === n) return String(n);
    if (Number.isNaN(n)) return 'nan';
    if (n === Infinity) return 'inf';
    if (n === -Infinity) return '-inf';
  }
  const { digits, exponent } = grisu2(Math.abs(n));
  return layOut(n < 0, digits, exponent);
}

/** An upper bound on the length of `formatDouble`'s result, in bytes. */
export const DOUBLE_TEXT_BYTES = 32;

/**
 * Like formatDouble, but writes into `dst`. Integers and short decimals allocate no string.
 * @returns the offset after the number
 */
export function writeDouble(dst: Uint8Array, at: number, n: number): number {
  if (Number.isSafeInteger(n) && !Object.is(n, -0)) return writeInteger(dst, at, n);
  const size = Math.abs(n);
  const scaled = Math.round(size * 1e4);
  let pos = at;
  if (scaled > 0 && scaled <= VERIFIED_TEN_THOUSANDTHS && scaled / 1e4 === size) {
    if (n < 0) dst[pos++] = MINUS;
    pos = writeInteger(dst, pos, size | 0);
    // A leading 1 preserves the zeros of the four decimals, and is then overwritten by the point.
    let end = writeInteger(dst, pos, 10_000 + ((scaled | 0) % 10_000));
    dst[pos] = POINT;
    while (dst[end - 1] === ZERO) end--;
    return end;
  }
  const text = formatDouble(n);
  for (let i = 0; i < text.length; i++) dst[pos++] = text.charCodeAt(i);
  return pos;
}

/** Like formatDouble, but integers use the shortest form too: `1e+8`. */
export function formatShortestDouble(n: number): string {
  if (n === 0 || !Number.isFinite(n)) return formatDouble(n);
  const { digits, exponent } = grisu2(Math.abs(n));
  return layOut(n < 0, digits, exponent);
}

/** In scientific notation, Redis keeps at most this many bytes of sign and digits. */
const MAX_SCIENTIFIC_LENGTH = 18;

/**
 * Formats digits × 10^exponent as Redis's fpconv does:
 *
 * - An integer is printed in full if its digits are followed by at most 7 zeros.
 * - A fraction has no exponent if it has at most 6 decimals or is between 0.001 and 10^4. So
 *   12345.678901234567 is `1.2345678901234567e+4`.
 * - Everything else is `d.ddde±x`, with an unpadded exponent.
 */
function layOut(negative: boolean, digits: string, exponent: number): string {
  const sign = negative ? '-' : '';
  const magnitude = exponent + digits.length - 1;
  if (exponent >= 0 && magnitude < digits.length + 7) {
    return sign + digits + '0'.repeat(exponent);
  }
  if (exponent < 0 && (exponent > -7 || Math.abs(magnitude) < 4)) {
    const whole = digits.length + exponent;
    if (whole <= 0) return `${sign}0.${'0'.repeat(-whole)}${digits}`;
    return `${sign}${digits.slice(0, whole)}.${digits.slice(whole)}`;
  }
  const fraction = digits.slice(1, MAX_SCIENTIFIC_LENGTH - sign.length);
  const power = `${magnitude < 0 ? '-' : '+'}${Math.abs(magnitude)}`;
  return `${sign}${digits[0]}${fraction === '' ? '' : '.'}${fraction}e${power}`;
}

/** The number of significant digits that identifies every double. */
const DIGITS_17 = 17;

/**
 * C's `%.17g`, the style of Redis up to 7.0: `0.10000000000000001`, `1e+20`,
 * `1.0000000000000001e-05`.
 */
export function formatDouble17g(n: number): string {
  return formatG(n, DIGITS_17);
}

/**
 * Parses and formats doubles as Redis does, for scores, increments and coordinates.
 *
 * Parsing is C's strtod over the whole string (see number-syntax.ts), minus what Redis rejects:
 * leading whitespace, `nan`, overflow, and non-zero numbers that underflow to zero. An explicit
 * infinity is accepted. (Redis: string2d in util.c.)
 *
 * There are two output formats. Since 7.2, replies and stored scores use a short form that
 * round-trips (formatDouble, see decimal-digits.ts). Older versions and some messages use C's
 * `%.17g` (formatDouble17g). For example, 0.1 is `0.1` in the first format and
 * `0.10000000000000001` in the second.
 *
 * Numbers of ordinary size are parsed and written without allocating; guarded by
 * `npm run bench -- replay`.
 */

import { type BinaryFormat, roundToFormat } from './binary-rounding.js';
import { DecimalDigits } from './decimal-digits.js';
import {
  decimalQuotient,
  HIGH_DIGITS,
  LOW_DIGITS_MAX,
  POWERS_OF_TEN,
  powerOfTwo,
  SCALE_MAX,
} from './decimal-quotient.js';
import { formatG } from './format-g.js';
import { MAX_DIGITS } from './grisu2.js';
import { writeInteger } from './int64.js';
import { latin1Text, writeLatin1 } from './latin1.js';
import { EXPONENT_LIMIT, spellNumber } from './number-syntax.js';

/**
 * The maximum input length in bytes. C has no limit, but no realistic input comes near this one.
 */
export const MAX_DOUBLE_TEXT_LENGTH = 1024 * 1024;

const DOUBLE: BinaryFormat = { bits: 53, minExponent: -1074, maxExponent: 971 };

const MINUS = 45;
const PLUS = 43;
const POINT = 46;
const ZERO = 48;
const LETTER_E = 101;
const LETTER_P = 112;
const LETTER_X = 120;
/** The bit that makes a letter lower case. */
const LOWER = 0x20;

/**
 * Parses a double as Redis does.
 * @param off the offset of the string in `buf`
 * @param len its length in bytes
 * @returns the double, possibly infinite; NaN if Redis would not accept the string as a float
 */
export function parseDouble(buf: Uint8Array, off: number, len: number): number {
  if (len === 0 || len > MAX_DOUBLE_TEXT_LENGTH) return Number.NaN;
  const end = off + len;
  const first = buf[off]!;
  const from = first === MINUS || first === PLUS ? off + 1 : off;
  const size =
    end - from <= SHORT_LENGTH ? parseShort(buf, from, end) : parseUnsigned(buf, from, end);
  return first === MINUS ? -size : size;
}

/** This many digits fit an int32. */
const SHORT_LENGTH = 9;

/** The fast path of `parseUnsigned`, which is small enough to be inlined. */
function parseShort(buf: Uint8Array, from: number, end: number): number {
  let n = 0;
  let scale = 0;
  for (let at = from; at < end; at++) {
    const digit = buf[at]! - ZERO;
    if (digit >= 0 && digit <= 9) n = (Math.imul(n, 10) + digit) | 0;
    else if (digit === POINT - ZERO && scale === 0 && at + 1 < end) scale = end - at - 1;
    else return parseUnsigned(buf, from, end);
  }
  return from === end ? Number.NaN : scale === 0 ? n : n / POWERS_OF_TEN[scale]!;
}

function parseUnsigned(buf: Uint8Array, from: number, end: number): number {
  let high = 0;
  let low = 0;
  // Significant digits: leading zeros are not counted.
  let digits = 0;
  let pointAt = -1;
  let at = from;
  for (; at < end; at++) {
    // V8 checks the array once in each iteration, so this takes four digits while it can.
    for (; digits > 0 && digits + 4 <= HIGH_DIGITS && at + 4 < end; at += 4, digits += 4) {
      const word = buf[at]! | (buf[at + 1]! << 8) | (buf[at + 2]! << 16) | (buf[at + 3]! << 24);
      const values = word ^ 0x30303030;
      if (((values | (values + 0x06060606)) & 0xf0f0f0f0) !== 0) break;
      const pairs = (Math.imul(values, 10) + (values >> 8)) & 0xff00ff;
      high = high * 10_000 + ((pairs & 0xff) * 100 + (pairs >> 16));
    }
    const digit = buf[at]! - ZERO;
    if (digit >= 0 && digit <= 9) {
      if (digits < HIGH_DIGITS) high = high * 10 + digit;
      else if (digits < HIGH_DIGITS + LOW_DIGITS_MAX) low = (Math.imul(low, 10) + digit) | 0;
      if ((digits | digit) !== 0) digits++;
    } else if (digit === POINT - ZERO && pointAt < 0) pointAt = at;
    else break;
  }
  if (at - from === (pointAt < 0 ? 0 : 1)) return parseInfinity(buf, from, end);
  let scale = pointAt < 0 ? 0 : at - pointAt - 1;
  if (at < end) {
    const isHex = at === from + 1 && digits === 0 && (buf[at]! | LOWER) === LETTER_X;
    if (isHex) return parseHex(buf, from, end);
    scale -= parseExponent(buf, at, end, LETTER_E);
    if (Number.isNaN(scale)) return Number.NaN;
  }
  if (digits === 0) return 0;
  const value = nearestDouble(high, low, digits, scale | 0);
  return Number.isNaN(value) ? inRange(Number(textOf(buf, from, end))) : value;
}

/**
 * Divides an integer of `digits` digits, which begins with those of `high` and `low`, by 10^scale.
 * @returns NaN if double arithmetic cannot decide the result
 */
function nearestDouble(high: number, low: number, digits: number, scale: number): number {
  if (digits <= HIGH_DIGITS) {
    if (Math.abs(scale) > SCALE_MAX) return Number.NaN;
    // Clinger's fast path: both operands are exact, so the result is correctly rounded.
    return scale > 0 ? high / POWERS_OF_TEN[scale]! : high * POWERS_OF_TEN[Math.abs(scale)]!;
  }
  const lowDigits = Math.min(digits - HIGH_DIGITS, LOW_DIGITS_MAX);
  const dropped = digits - HIGH_DIGITS - lowDigits;
  const places = scale - dropped;
  if (places < 0 || places > SCALE_MAX) return Number.NaN;
  const value = decimalQuotient(high, low, lowDigits, places);
  const isSure = dropped === 0 || value === decimalQuotient(high, low + 1, lowDigits, places);
  return isSure ? value : Number.NaN;
}

/** The value of each byte as a hexadecimal digit, or -1. */
const HEX_VALUES = new Int8Array(256).fill(-1);
for (const digit of '0123456789abcdefABCDEF')
  HEX_VALUES[digit.charCodeAt(0)] = Number(`0x${digit}`);
/** A double holds this many hexadecimal digits exactly. Two more include the bit that rounds. */
const HIGH_HEX_DIGITS = 13;
/** Scaling those digits by up to this power of two neither overflows nor loses bits. */
const EXACT_HEX_EXPONENT = 960;

/** @param from the offset of `0x` */
function parseHex(buf: Uint8Array, from: number, end: number): number {
  let high = 0;
  // The next two digits, and a third that is zero only if all others are.
  let low = 0;
  let digits = 0;
  let pointAt = -1;
  let at = from + 2;
  for (; at < end; at++) {
    const digit = HEX_VALUES[buf[at]!]!;
    if (digit >= 0) {
      if (digits >= HIGH_HEX_DIGITS + 2) low |= digit;
      else if (digits < HIGH_HEX_DIGITS) high = high * 16 + digit;
      else low |= digit << (digits === HIGH_HEX_DIGITS ? 8 : 4);
      if ((digits | digit) !== 0) digits++;
    } else if (buf[at] === POINT && pointAt < 0) pointAt = at;
    else break;
  }
  const written = at < end ? parseExponent(buf, at, end, LETTER_P) : 0;
  if (at - from === (pointAt < 0 ? 2 : 3) || Number.isNaN(written)) return Number.NaN;
  if (digits === 0) return 0;
  const places = pointAt < 0 ? 0 : at - pointAt - 1;
  const exponent = written + 4 * (Math.max(digits - HIGH_HEX_DIGITS, 0) - places);
  if (Math.abs(exponent) <= EXACT_HEX_EXPONENT) return (high + low / 0x1000) * powerOfTwo(exponent);
  const spelled = spellNumber(textOf(buf, from, end))!;
  return inRange(hexToDouble(spelled.digits, spelled.exponent));
}

/** Parses a letter, an optional sign and digits. @returns NaN if the bytes are anything else */
function parseExponent(buf: Uint8Array, from: number, end: number, letter: number): number {
  const sign = from + 1 < end ? buf[from + 1]! : 0;
  let at = sign === MINUS || sign === PLUS ? from + 2 : from + 1;
  if (at === end || (buf[from]! | LOWER) !== letter) return Number.NaN;
  let n = 0;
  for (; at < end; at++) {
    const digit = buf[at]! - ZERO;
    if (digit < 0 || digit > 9) return Number.NaN;
    n = Math.min(n * 10 + digit, EXPONENT_LIMIT);
  }
  return sign === MINUS ? -n : n;
}

function parseInfinity(buf: Uint8Array, from: number, end: number): number {
  if (end - from !== 'inf'.length && end - from !== 'infinity'.length) return Number.NaN;
  for (let at = from; at < end; at++) {
    if ((buf[at]! | LOWER) !== 'infinity'.charCodeAt(at - from)) return Number.NaN;
  }
  return Infinity;
}

/** NaN for a number that has overflowed or underflowed. */
function inRange(size: number): number {
  return size === 0 || size === Infinity ? Number.NaN : size;
}

function textOf(buf: Uint8Array, from: number, end: number): string {
  const bytes = Buffer.isBuffer(buf) ? buf : Buffer.from(buf.buffer, buf.byteOffset, end);
  return latin1Text(bytes, from, end - from);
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

/** An upper bound on the length of a formatted double, in bytes. */
export const DOUBLE_TEXT_BYTES = 32;

const DIGITS = new DecimalDigits();
/** The text of the double that was printed or formatted last. */
export const DOUBLE_TEXT = Buffer.alloc(DOUBLE_TEXT_BYTES);
const DOUBLE_VIEW = new DataView(DOUBLE_TEXT.buffer);

/**
 * Formats a double as Redis 7.2 does in replies and stored scores: `3`, `-0`, `0.1`, `1e+20`,
 * `inf`, `nan`. Parsing the result gives the same double.
 */
export function formatDouble(n: number): string {
  return latin1Text(DOUBLE_TEXT, 0, printDouble(n));
}

/** Like formatDouble, but into DOUBLE_TEXT. @returns the length */
export function printDouble(n: number): number {
  if (Number.isSafeInteger(n) && !Object.is(n, -0)) return writeInteger(DOUBLE_TEXT, 0, n);
  if (n === 0 || !Number.isFinite(n)) return printText(formatDouble17g(n));
  const isPlain = Number.isInteger(n) && Math.abs(n) <= MAX_PLAIN_INTEGER;
  return isPlain ? printText(String(BigInt(n))) : printShortest(n);
}

/** Like formatDouble, but integers use the shortest form too: `1e+8`. */
export function formatShortestDouble(n: number): string {
  if (n === 0 || !Number.isFinite(n)) return formatDouble(n);
  return latin1Text(DOUBLE_TEXT, 0, printShortest(n));
}

/**
 * Writes a finite number other than zero as Redis's fpconv does:
 *
 * - An integer is printed in full if its digits are followed by at most 7 zeros.
 * - A fraction has no exponent if it has at most 6 decimals or is between 0.001 and 10^4. So
 *   12345.678901234567 is `1.2345678901234567e+4`.
 * - Everything else is `d.ddde±x`, with an unpadded exponent.
 */
function printShortest(n: number): number {
  DIGITS.findShort(Math.abs(n));
  const { exponent, magnitude } = DIGITS;
  const isPlain = exponent >= 0 ? exponent <= 7 : exponent > -7 || Math.abs(magnitude) < 4;
  const end = DIGITS.write(DOUBLE_VIEW, printSign(n), isPlain ? magnitude + 1 : 1);
  if (isPlain) return end;
  DOUBLE_TEXT[end] = LETTER_E;
  DOUBLE_TEXT[end + 1] = magnitude < 0 ? MINUS : PLUS;
  return writeInteger(DOUBLE_TEXT, end + 2, Math.abs(magnitude));
}

/**
 * C's `%.17g`, the style of Redis up to 7.0: `0.10000000000000001`, `1e+20`,
 * `1.0000000000000001e-05`.
 */
export function formatDouble17g(n: number): string {
  return formatG(n, MAX_DIGITS);
}

/** Like formatDouble17g, but into DOUBLE_TEXT. @returns the length */
export function printDouble17g(n: number): number {
  if (Number.isSafeInteger(n)) return printDouble(n);
  const isPlain = DIGITS.findAll(Math.abs(n)) && DIGITS.magnitude >= -4;
  if (!isPlain) return printText(formatDouble17g(n));
  return DIGITS.write(DOUBLE_VIEW, printSign(n), DIGITS.magnitude + 1);
}

function printSign(n: number): number {
  if (n > 0) return 0;
  DOUBLE_TEXT[0] = MINUS;
  return 1;
}

function printText(text: string): number {
  writeLatin1(DOUBLE_TEXT, 0, text);
  return text.length;
}

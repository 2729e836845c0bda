/**
 * Emulates `long double` arithmetic, so that INCRBYFLOAT and HINCRBYFLOAT match Redis to the last
 * digit.
 *
 * Redis adds in C's `long double`, which on x86-64 is the x87's 80-bit format, and prints with
 * `%.17Lf`, removing trailing zeros. With 64 bits of precision, 0.1 + 0.2 prints as 0.3, where
 * doubles would give 0.30000000000000004. JavaScript has no such type, so a number is represented
 * as:
 *
 *     ± significand × 2^exponent      significand a bigint below 2^64, exponent from -16445
 *
 * Parsing, addition and printing each compute the exact result with bigints and then round once, to
 * nearest with ties to even, as the hardware does.
 *
 * The work is bounded. An input has at most 5119 bytes (Redis's own limit), and a decimal outside
 * 10^±5000 is rejected without being computed, so no operand exceeds about 33,000 bits.
 *
 * Sources: string2ld, ld2string (util.c), incrbyfloatCommand (t_string.c).
 */
import {
  type BinaryFormat,
  bitLength,
  roundDecimal,
  roundToFormat,
  type Scaled,
} from './binary-rounding.js';
import { mayBeNumber, spellNumber } from './number-syntax.js';

/** A long double; zero has significand 0. */
export interface LongDouble {
  readonly kind: 'finite' | 'infinite' | 'nan';
  readonly negative: boolean;
  readonly significand: bigint;
  readonly exponent: number;
}

/** The longest string that Redis accepts as a float, in bytes. */
const MAX_LONG_DOUBLE_TEXT_LENGTH = 5 * 1024 - 1;

/** The x87 extended format: 64 bits, subnormals down to 2^-16445, below 2^16384. */
const EXTENDED: BinaryFormat = { bits: 64, minExponent: -16445, maxExponent: 16320 };

export const LONG_DOUBLE_MAX: LongDouble = {
  kind: 'finite',
  negative: false,
  significand: 2n ** 64n - 1n,
  exponent: EXTENDED.maxExponent,
};

/** A decimal exponent beyond this always underflows or overflows (the format's limit is ±4951). */
const MAX_DECIMAL_MAGNITUDE = 5000;

/** The number of decimal places that `%.17Lf` prints. */
const DECIMALS = 17;
const DECIMAL_SCALE = 10n ** BigInt(DECIMALS);

const NAN: LongDouble = { kind: 'nan', negative: false, significand: 0n, exponent: 0 };

function infinity(negative: boolean): LongDouble {
  return { kind: 'infinite', negative, significand: 0n, exponent: 0 };
}

/** The number, or infinity for `undefined` (an overflow). */
function finite(negative: boolean, scaled: Scaled | undefined): LongDouble {
  if (scaled === undefined) return infinity(negative);
  return { kind: 'finite', negative, ...scaled };
}

/**
 * Parses a long double as Redis does: C's strtold over the whole string.
 * @param text latin1, one character per byte
 * @returns undefined if Redis would reject the string: invalid syntax, whitespace, `nan`, overflow,
 *   or a non-zero number that underflows to zero. An explicit infinity is valid.
 */
export function parseLongDouble(text: string): LongDouble | undefined {
  if (text.length > MAX_LONG_DOUBLE_TEXT_LENGTH) return undefined;
  const spelled = spellNumber(text);
  if (spelled === undefined) return undefined;
  const { negative, kind, digits, exponent } = spelled;
  if (kind === 'infinite') return infinity(negative);
  if (digits === '') return finite(negative, { significand: 0n, exponent: 0 });
  const rounded =
    kind === 'decimal'
      ? decimalToExtended(digits, exponent)
      : roundToFormat(BigInt(`0x${digits}`), exponent, EXTENDED);
  if (rounded === undefined || rounded.significand === 0n) return undefined;
  return finite(negative, rounded);
}

/** Rounds digits × 10^exponent. The result is undefined or zero if it is out of range. */
function decimalToExtended(digits: string, exponent: number): Scaled | undefined {
  if (Math.abs(digits.length + exponent) > MAX_DECIMAL_MAGNITUDE) return undefined;
  return roundDecimal(BigInt(digits), exponent, EXTENDED);
}

/** Like `parseLongDouble`, for bytes. */
export function readLongDouble(buf: Uint8Array, off: number, len: number): LongDouble | undefined {
  if (len > MAX_LONG_DOUBLE_TEXT_LENGTH || !mayBeNumber(buf, off, off + len)) return undefined;
  return parseLongDouble(Buffer.from(buf.buffer, buf.byteOffset + off, len).toString('latin1'));
}

/** The sum, rounded to a long double. It may be infinite, or NaN for opposite infinities. */
export function addLongDouble(a: LongDouble, b: LongDouble): LongDouble {
  if (a.kind === 'nan' || b.kind === 'nan') return NAN;
  if (a.kind === 'infinite' || b.kind === 'infinite') {
    if (a.kind === b.kind && a.negative !== b.negative) return NAN;
    return infinity(a.kind === 'infinite' ? a.negative : b.negative);
  }
  const exponent = Math.min(a.exponent, b.exponent);
  const sum = signedAt(a, exponent) + signedAt(b, exponent);
  if (sum === 0n) {
    return finite(a.negative && b.negative, { significand: 0n, exponent: 0 });
  }
  const negative = sum < 0n;
  return finite(negative, roundToFormat(negative ? -sum : sum, exponent, EXTENDED));
}

export function subtractLongDouble(a: LongDouble, b: LongDouble): LongDouble {
  return addLongDouble(a, { ...b, negative: !b.negative });
}

/** Whether a < b, where neither is NaN. */
export function isBelow(a: LongDouble, b: LongDouble): boolean {
  const { kind, negative, significand } = subtractLongDouble(a, b);
  return negative && (kind === 'infinite' || significand !== 0n);
}

/** The number as a signed multiple of 2^exponent, where `exponent` is at most `x.exponent`. */
function signedAt(x: LongDouble, exponent: number): bigint {
  const magnitude = x.significand << BigInt(x.exponent - exponent);
  return x.negative ? -magnitude : magnitude;
}

/** If not, INCRBYFLOAT fails with "increment would produce NaN or Infinity". */
export function isFiniteLongDouble(x: LongDouble): boolean {
  return x.kind === 'finite';
}

/**
 * Formats a number as INCRBYFLOAT stores and returns it: at most 17 decimals, no exponent, no
 * trailing zeros, and never `-0`. The special values are `inf`, `-inf` and `nan`.
 */
export function formatLongDouble(x: LongDouble): string {
  if (x.kind === 'nan') return 'nan';
  if (x.kind === 'infinite') return x.negative ? '-inf' : 'inf';
  const scaled = roundToDecimals(x);
  if (scaled === 0n) return '0';
  const digits = String(scaled).padStart(DECIMALS + 1, '0');
  const whole = digits.slice(0, -DECIMALS);
  const fraction = trimZeros(digits.slice(-DECIMALS));
  return `${x.negative ? '-' : ''}${whole}${fraction === '' ? '' : '.'}${fraction}`;
}

/** The magnitude in units of 10^-17, rounded to nearest, ties to even. */
function roundToDecimals(x: LongDouble): bigint {
  const units = x.significand * DECIMAL_SCALE;
  if (x.exponent >= 0) return units << BigInt(x.exponent);
  if (bitLength(units) < -x.exponent) return 0n;
  const shift = BigInt(-x.exponent);
  const kept = units >> shift;
  const rest = units - (kept << shift);
  const half = 1n << (shift - 1n);
  return rest > half || (rest === half && (kept & 1n) === 1n) ? kept + 1n : kept;
}

function trimZeros(digits: string): string {
  let end = digits.length;
  while (end > 0 && digits.charCodeAt(end - 1) === 48) end--;
  return digits.slice(0, end);
}

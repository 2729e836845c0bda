/**
 * Formats numbers exactly as C's printf does: %d %u %o %x, and %e %f %g to the last digit.
 *
 *     [spaces] sign prefix [zeros] digits [spaces]       the width covers all of it
 *
 * JavaScript's toFixed and toExponential are also exact, but they round ties up, whereas C rounds
 * ties to even (%.0f of 2.5 is 2). Ties are rare and can be detected exactly: the binary value,
 * scaled by a power of two, is an odd integer. Those results are corrected afterwards.
 */
import { toInt64 } from './arguments.js';

/** One conversion specification: %-+ #0width.precision. */
export interface NumberFormat {
  readonly isLeft: boolean;
  readonly hasPlus: boolean;
  readonly hasSpace: boolean;
  readonly isAlternate: boolean;
  readonly hasZeros: boolean;
  readonly width: number;
  /** -1 if not specified. */
  readonly precision: number;
}

const TWO_63 = 2 ** 63;
/** From this value on, toFixed switches to exponent notation. */
const FIXED_LIMIT = 1e21;
/** 10^22 is the largest power of ten that is exact as a double, since 5^22 is below 2^53. */
const POWERS_OF_TEN = Float64Array.from({ length: 23 }, (_, i) => Number(`1e${i}`));

/** %d and %i. */
export function formatSigned(value: number, format: NumberFormat): string {
  const integer = toInt64(value);
  const digits = Number.isSafeInteger(integer)
    ? String(Math.abs(integer))
    : BigInt(Math.abs(integer)).toString();
  const sign = signOf(integer < 0, format);
  return padInteger(sign, integer === 0 ? '' : digits, format);
}

/** %u (base 10), %o (8) and %x (16). */
export function formatUnsigned(value: number, base: number, format: NumberFormat): string {
  let digits = unsignedDigits(value, base);
  if (digits === '0') digits = '';
  if (!format.isAlternate || base === 10) return padInteger('', digits, format);
  if (base === 16) return padInteger(digits === '' ? '' : '0x', digits, format);
  return padInteger('', digits.length < format.precision ? digits : `0${digits}`, format);
}

/** The digits of C's (uint64_t) cast of a double on x86-64. */
function unsignedDigits(value: number, base: number): string {
  if (value >= 0 && value <= Number.MAX_SAFE_INTEGER) return Math.trunc(value).toString(base);
  if (value >= 2 * TWO_63) return '0';
  const integer = value >= TWO_63 ? BigInt(value) : BigInt.asUintN(64, BigInt(toInt64(value)));
  return integer.toString(base);
}

/** @param digits '' for zero */
function padInteger(prefix: string, digits: string, format: NumberFormat): string {
  const { precision } = format;
  if (precision < 0) return pad(prefix, digits === '' ? '0' : digits, format, format.hasZeros);
  return pad(prefix, digits.padStart(precision, '0'), format, false);
}

/** %e, %f and %g, in lowercase. */
export function formatDouble(value: number, style: 'e' | 'f' | 'g', format: NumberFormat): string {
  // JavaScript hides the sign of a NaN. It is nearly always set, as for 0/0 on x86-64.
  if (Number.isNaN(value)) return pad('-', 'nan', format, false);
  const sign = signOf(value < 0 || Object.is(value, -0), format);
  const magnitude = Math.abs(value);
  if (magnitude === Number.POSITIVE_INFINITY) return pad(sign, 'inf', format, false);
  const precision = format.precision < 0 ? 6 : format.precision;
  const digits =
    style === 'f'
      ? fixed(magnitude, precision, format.isAlternate)
      : style === 'e'
        ? exponential(magnitude, precision, format.isAlternate)
        : general(magnitude, precision || 1, format.isAlternate);
  return pad(sign, digits, format, format.hasZeros);
}

function signOf(isNegative: boolean, format: NumberFormat): string {
  if (isNegative) return '-';
  if (format.hasPlus) return '+';
  return format.hasSpace ? ' ' : '';
}

/** Pads formatted text to the field width. */
export function pad(
  prefix: string,
  body: string,
  format: NumberFormat,
  withZeros: boolean,
): string {
  const missing = format.width - prefix.length - body.length;
  if (missing <= 0) return prefix + body;
  if (format.isLeft) return prefix + body + ' '.repeat(missing);
  if (withZeros) return prefix + '0'.repeat(missing) + body;
  return ' '.repeat(missing) + prefix + body;
}

function fixed(value: number, precision: number, keepsPoint: boolean): string {
  if (precision === 0) return fixedDigits(value, 0) + (keepsPoint ? '.' : '');
  return fixedDigits(value, precision);
}

function fixedDigits(value: number, precision: number): string {
  if (value >= FIXED_LIMIT) {
    const digits = BigInt(value).toString();
    return precision === 0 ? digits : `${digits}.${'0'.repeat(precision)}`;
  }
  const text = value.toFixed(precision);
  return (value * 2 ** (precision + 1)) % 2 === 1 ? toEven(text) : text;
}

/** Corrects a tie that was rounded up to an odd digit. */
function toEven(text: string): string {
  const last = text.charCodeAt(text.length - 1) - 48;
  return last % 2 === 1 ? text.slice(0, -1) + (last - 1) : text;
}

function exponential(value: number, precision: number, keepsPoint: boolean): string {
  const { digits, exponent } = significantDigits(value, precision + 1);
  const point = precision > 0 || keepsPoint ? '.' : '';
  return digits[0] + point + digits.slice(1) + exponentText(exponent);
}

function exponentText(exponent: number): string {
  const digits = String(Math.abs(exponent)).padStart(2, '0');
  return `e${exponent < 0 ? '-' : '+'}${digits}`;
}

/** %g. @param count the number of significant digits, at least 1 */
function general(value: number, count: number, keepsZeros: boolean): string {
  const { digits, exponent } = significantDigits(value, count);
  const kept = keepsZeros ? digits : withoutZeros(digits);
  if (exponent < -4 || exponent >= count) {
    const point = kept.length > 1 || keepsZeros ? '.' : '';
    return kept[0] + point + kept.slice(1) + exponentText(exponent);
  }
  if (exponent < 0) return `0.${'0'.repeat(-exponent - 1)}${kept}`;
  const whole = kept.slice(0, exponent + 1).padEnd(exponent + 1, '0');
  const fraction = kept.slice(exponent + 1);
  return fraction === '' && !keepsZeros ? whole : `${whole}.${fraction}`;
}

function withoutZeros(digits: string): string {
  let end = digits.length;
  while (end > 1 && digits.charCodeAt(end - 1) === 48) end--;
  return digits.slice(0, end);
}

/** Rounds a number to `count` significant digits: d.ddd × 10^exponent. */
function significantDigits(value: number, count: number): { digits: string; exponent: number } {
  const text = value.toExponential(count - 1);
  const mark = text.indexOf('e');
  const exponent = Number(text.slice(mark + 1));
  const digits = text[0] + text.slice(2, mark);
  if (!isMiddle(value, count - 1 - exponent)) return { digits, exponent };
  // A single digit 1 comes from rounding 9.5, and 10 is already the even neighbour.
  return { digits: digits === '1' ? digits : toEven(digits), exponent };
}

/** Whether a number is an exact tie when rounded to `places` decimals (negative: to tens, …). */
function isMiddle(value: number, places: number): boolean {
  if (places >= 0) return (value * 2 ** (places + 1)) % 2 === 1;
  if (-places >= POWERS_OF_TEN.length) return false;
  const unit = POWERS_OF_TEN[-places]!;
  return value % unit === unit / 2;
}

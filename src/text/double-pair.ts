/**
 * A long double as the sum of two doubles (see decimal-quotient.ts). It gives the same results as
 * longdouble.ts, but many times faster.
 *
 * Parsing is accurate to about 100 bits before rounding, and addition is exact. If that does not
 * determine the result, the caller must fall back to longdouble.ts. This happens for any syntax
 * other than `-12.345`, for long inputs, for very different magnitudes, and near the midpoint
 * between two results.
 */
import { firstBit, POWERS_OF_TEN, powerOfTwo, quotientError } from './decimal-quotient.js';
import type { LongDouble } from './longdouble.js';

export const WHOLE_DIGITS_MAX = 15;
export const DECIMALS = 17;
/** The decimal places are handled in two groups, each of which fits an int32. */
export const LOWER_DIGITS = 9;
export const LOWER_LIMIT = 1e9;
/** A value at least this far from an integer is too close to the midpoint to round safely. */
export const SAFE_ROUNDING_DISTANCE = 0.49999;
/** Adding and subtracting this rounds a number below 2^51 to an integer, ties to even. */
export const ROUNDER = 1.5 * 2 ** 52;
/** The weight of a long double's last bit, relative to its first. */
const LAST_BIT = 2 ** -63;
/** Up to this binary exponent, no intermediate result overflows or underflows. */
const EXPONENT_MAX = 400;
const ZERO = 48;
const MINUS = 45;
const POINT = 46;

export class DoublePair {
  high = Number.NaN;
  low = Number.NaN;
  /** The offset after the digits that `digits` last read. */
  private at = 0;

  set(high: number, low = 0): void {
    this.high = high;
    this.low = low;
  }

  /** @param n has at most 64 bits */
  setInteger(n: bigint): void {
    const high = Number(n);
    this.set(high, Number(n - BigInt(high)));
  }

  /** @returns false if the number is out of range */
  setLongDouble({ kind, negative, significand, exponent }: LongDouble): boolean {
    if (kind !== 'finite' || Math.abs(exponent) > EXPONENT_MAX) return false;
    const scale = negative ? -powerOfTwo(exponent) : powerOfTwo(exponent);
    this.setInteger(significand);
    this.set(this.high * scale, this.low * scale);
    return true;
  }

  toLongDouble(): LongDouble {
    const { high, low } = this;
    const negative = high < 0 || Object.is(high, -0);
    const unit = high === 0 ? 1 : lastBit(high, low);
    const units = BigInt(high / unit) + BigInt(low / unit);
    const exponent = Math.round(Math.log2(unit));
    return { kind: 'finite', negative, significand: negative ? -units : units, exponent };
  }

  isBelow(other: DoublePair): boolean {
    return this.high - other.high < other.low - this.low;
  }

  /** @returns false, without a change, if the sum needs the slow path */
  add({ high, low }: DoublePair): boolean {
    const lost = sumError(this.high, high);
    if (lost === 0 && low === 0 && this.low === 0) {
      this.high += high;
      return true;
    }
    const lows = this.low + low;
    if (sumError(this.low, low) !== 0 || sumError(lows, lost) !== 0) return false;
    this.set(this.high + high, lows + lost);
    this.round();
    return true;
  }

  /** Parses into `high` and `low`. @returns whether they are certain to be the right long double */
  read(buf: Uint8Array, off: number, end: number): boolean {
    const first = buf[off] === MINUS ? off + 1 : off;
    this.at = first;
    const whole = this.digits(buf, Math.min(end, first + WHOLE_DIGITS_MAX));
    if (this.at === first) return false;
    this.high = whole;
    this.low = 0;
    if (this.at < end && !(buf[this.at++] === POINT && this.addDecimals(buf, end))) return false;
    if (first > off) {
      this.high = -this.high;
      this.low = -this.low;
    }
    return true;
  }

  /** Parses the fractional part. @returns the same as `read` */
  private addDecimals(buf: Uint8Array, end: number): boolean {
    const scale = end - this.at;
    if (scale > DECIMALS) return false;
    const upper = this.digits(buf, end - LOWER_DIGITS) * LOWER_LIMIT;
    const lower = this.digits(buf, end);
    if (this.at < end) return false;
    const fraction = (upper + lower) / POWERS_OF_TEN[scale]!;
    this.low =
      sumError(this.high, fraction) + quotientError(upper + lower, sumError(upper, lower), scale);
    this.high += fraction;
    return this.round();
  }

  /** Parses digits from `at`, up to `end` or the first non-digit. */
  private digits(buf: Uint8Array, end: number): number {
    let { at } = this;
    let n = 0;
    for (; at < end; at++) {
      const digit = buf[at]! - ZERO;
      if (digit < 0 || digit > 9) break;
      n = n * 10 + digit;
    }
    this.at = at;
    return n;
  }

  /** Rounds `high + low` to 64 bits. @returns false if it was too close to a midpoint */
  private round(): boolean {
    const low = sumError(this.high, this.low);
    const high = this.high + this.low;
    this.high = high;
    this.low = 0;
    if (low === 0) return true;
    const unit = lastBit(high, low);
    const units = low / unit;
    const rounded = units + ROUNDER - ROUNDER;
    this.low = rounded * unit;
    return Math.abs(units - rounded) < SAFE_ROUNDING_DISTANCE;
  }
}

/** The weight of the 64th bit of `high + low`. */
function lastBit(high: number, low: number): number {
  const first = firstBit(high);
  const isBelow = first === Math.abs(high) && low * high < 0;
  return (isBelow ? first / 2 : first) * LAST_BIT;
}

/** The exact rounding error of the double `a + b` (Knuth's TwoSum). */
export function sumError(a: number, b: number): number {
  const sum = a + b;
  const ofB = sum - a;
  return a - (sum - ofB) + (b - ofB);
}

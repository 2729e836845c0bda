/**
 * Converts a decimal of up to 19 digits to the nearest double, using only double arithmetic.
 *
 * The decimal is digits / 10^scale. Neither the digits nor the quotient fit in a double, so each is
 * kept as a sum of two doubles (double-double), the second holding the rounding error of the first:
 *
 *     0.30000000000000004  =  30000000000000004 / 10^17
 *
 *     quotient                the leading double divided by 10^17, rounded
 *     rest                    the remainder divided by 10^17; good to 50 bits, or 100 in total
 *
 * Their rounded sum is the result, unless the decimal is so close to the midpoint between two
 * doubles that 100 bits cannot decide. That happens for exact midpoints, and otherwise once in
 * 10^14 cases.
 *
 * Sources: T. J. Dekker, "A floating-point technique for extending the available precision", 1971,
 * for exact products; W. D. Clinger, "How to read floating point numbers accurately",
 * PLDI 1990.
 */

/** The number of leading digits passed in `high`. */
export const HIGH_DIGITS = 15;
/** The maximum number of further digits, passed in `low`. */
export const LOW_DIGITS_MAX = 4;
/** 10^22 is the largest power of ten that a double holds exactly. */
export const SCALE_MAX = 22;

/** Dekker's constant for splitting a 53-bit significand into two halves. */
const SPLITTER = 2 ** 27 + 1;
const HALF_OF_HIGH = 2 ** 25;
/** A generous bound on the relative error of `rest`. */
const ERROR_BOUND = 2 ** -48;

/** 10^0 to 10^22, all exact. */
export const POWERS_OF_TEN = Float64Array.from({ length: SCALE_MAX + 1 }, (_, i) =>
  Number(`1e${i}`),
);
/** The upper half of each power. The lower half is computed by subtraction. */
const UPPER_HALVES = POWERS_OF_TEN.map(upperHalf);

/**
 * The double nearest to (high × 10^lowDigits + low) / 10^scale; NaN if it cannot be decided.
 * @param high at most HIGH_DIGITS digits
 * @param low `lowDigits` digits, at most LOW_DIGITS_MAX
 * @param scale from 0 to SCALE_MAX
 */
export function decimalQuotient(
  high: number,
  low: number,
  lowDigits: number,
  scale: number,
): number {
  // Represent the integer as digits + lost. Both products are exact, and `lost` is the exact
  // rounding error of their sum.
  const unit = POWERS_OF_TEN[lowDigits]!;
  const highest = Math.floor(high / HALF_OF_HIGH);
  const upper = highest * HALF_OF_HIGH * unit;
  const lower = (high - highest * HALF_OF_HIGH) * unit + low;
  const digits = upper + lower;
  const lost = lower - (digits - upper);

  const quotient = digits / POWERS_OF_TEN[scale]!;
  const rest = quotientError(digits, lost, scale);
  const maxError = rest * ERROR_BOUND;
  const nearest = quotient + (rest - maxError);
  return nearest === quotient + (rest + maxError) ? nearest : Number.NaN;
}

/** The exact (digits + lost) / 10^scale minus the double `digits / 10^scale`, to 50 bits. */
export function quotientError(digits: number, lost: number, scale: number): number {
  const power = POWERS_OF_TEN[scale]!;
  const quotient = digits / power;
  return (digits - quotient * power - productError(quotient, scale) + lost) / power;
}

/** The exact rounding error of the double `value × 10^scale` (Dekker's TwoProduct). */
export function productError(value: number, scale: number): number {
  const power = POWERS_OF_TEN[scale]!;
  const v1 = upperHalf(value);
  const v2 = value - v1;
  const p1 = UPPER_HALVES[scale]!;
  const p2 = power - p1;
  return v2 * p2 - (value * power - v1 * p1 - v2 * p1 - v1 * p2);
}

function upperHalf(value: number): number {
  const scaled = value * SPLITTER;
  return scaled - (scaled - value);
}

/** The largest power of two that is at most |value| (Rump's "unit in the first place"). */
export function firstBit(value: number): number {
  const scaled = value * (2 ** 52 + 1);
  return Math.abs(scaled - scaled * (1 - 2 ** -53));
}

const POWER_BITS = new DataView(new ArrayBuffer(8));

/** Like `2 ** n`, which is a slow library call. @param n from -1022 to 1023 */
export function powerOfTwo(n: number): number {
  POWER_BITS.setInt32(0, (n + 1023) << 20);
  return POWER_BITS.getFloat64(0);
}

/**
 * The double nearest to a decimal of up to 19 digits, from doubles alone.
 *
 * Such a decimal is digits / 10^scale. Neither the digits nor the quotient fit into a double, so both are
 * kept as a sum of two, the second for what the first has lost:
 *
 *     0.30000000000000004  =  30000000000000004 / 10^17
 *     quotient                the first's, rounded
 *     rest                    what is missing, divided: known to 50 bits, which is 100 in all
 *
 * Their sum, rounded, is the answer, unless the decimal lies so close to the middle between two doubles
 * that those 100 bits don't tell the side: one in 10^14 by chance, and those in the very middle.
 *
 * Sources: T. J. Dekker, "A floating-point technique for extending the available precision", 1971, for
 * exact products; W. D. Clinger, "How to read floating point numbers accurately", PLDI 1990.
 */

/** Digits that are given in one number. */
export const HIGH_DIGITS = 15;
/** Further digits. */
export const LOW_DIGITS_MAX = 4;
/** 10^22 is the last power of ten that is a double. */
export const SCALE_MAX = 22;

/** Halves a double's 53 bits. */
const SPLITTER = 2 ** 27 + 1;
const HALF_OF_HIGH = 2 ** 25;
/** What `rest` may be wrong by, as a part of it, and more. */
const DOUBT = 2 ** -48;

/** All are exact. */
export const POWERS_OF_TEN = Float64Array.from({ length: SCALE_MAX + 1 }, (_, i) =>
  Number(`1e${i}`),
);
/** Their upper bits; the others are the difference. */
const UPPER_HALVES = POWERS_OF_TEN.map(upperHalf);

/**
 * The double nearest to (high × 10^lowDigits + low) / 10^scale; NaN where it can't tell.
 *
 * @param high at most HIGH_DIGITS digits @param low lowDigits digits, at most LOW_DIGITS_MAX
 * @param scale from 0 to SCALE_MAX
 */
export function decimalQuotient(
  high: number,
  low: number,
  lowDigits: number,
  scale: number,
): number {
  // All digits as digits + lost: both products are exact, and so is what the sum has lost.
  const unit = POWERS_OF_TEN[lowDigits]!;
  const highest = Math.floor(high / HALF_OF_HIGH);
  const upper = highest * HALF_OF_HIGH * unit;
  const lower = (high - highest * HALF_OF_HIGH) * unit + low;
  const digits = upper + lower;
  const lost = lower - (digits - upper);

  const quotient = digits / POWERS_OF_TEN[scale]!;
  const rest = quotientLost(digits, lost, scale);
  const doubt = rest * DOUBT;
  const nearest = quotient + (rest - doubt);
  return nearest === quotient + (rest + doubt) ? nearest : Number.NaN;
}

/** What (digits + lost) / 10^scale is more than the double `digits / 10^scale`, to 50 bits. */
export function quotientLost(digits: number, lost: number, scale: number): number {
  const power = POWERS_OF_TEN[scale]!;
  const quotient = digits / power;
  return (digits - quotient * power - productLost(quotient, scale) + lost) / power;
}

/** What the double `value × 10^scale` lacks of the exact product. */
export function productLost(value: number, scale: number): number {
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

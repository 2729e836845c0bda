/**
 * Grisu2: converts a double to short decimal digits that always round-trip, using 64-bit
 * arithmetic.
 *
 * Every decimal between the midpoints to a double's two neighbours parses back to that double, and
 * the ideal output is the shortest one. Finding it exactly needs bignums. Grisu2 (Florian Loitsch,
 * "Printing Floating-Point Numbers Quickly and Accurately with Integers", PLDI 2010) needs only 64
 * bits. It scales the double and both midpoints by a cached power of ten:
 *
 *     lower ------- value ------- upper        all × 10^-k, so that upper has 32 to 60 bits of
 *       ^ one unit in      one unit in ^       fraction and few digits before the point
 *
 * It narrows the interval by one unit at each end, to allow for the error of the scaling. It then
 * generates digits of `upper` until the remainder fits in the interval, and finally decrements the
 * last digit towards `value`.
 *
 * In about one case in 1000 the shortest decimal is in the excluded margin, and the output is
 * longer: 0.000649 gives 6489999999999999 × 10^-19. JavaScript always prints the shortest form, but
 * Redis 7.2 uses Grisu2 (deps/fpconv), and respd must print scores identically.
 *
 * A 64-bit number is kept as two halves, each in a double. Bigints take four times as long, and a
 * reply may have thousands of scores.
 */

import { POWERS_OF_TEN, powerOfTwo } from './decimal-quotient.js';

/** A decimal of `count` digits, padded with zeros to MAX_DIGITS and split into small integers. */
export interface Digits {
  /** The first HEAD_DIGITS digits. */
  head: number;
  tail: number;
  count: number;
  /** The power of ten of the last digit. */
  exponent: number;
}

/** The number of significant digits that identifies every double. */
export const MAX_DIGITS = 17;
export const HEAD_DIGITS = 9;

const FIRST_POWER = -348;
const POWER_STEP = 8;
const POWER_COUNT = 87;

/** The scaled numbers have 32 to 60 fraction bits. */
const MIN_SCALED_EXPONENT = -60;
const MAX_SCALED_EXPONENT = -32;

export const LOG10_OF_2 = 0.30102999566398114;

const TWO_16 = 2 ** 16;
const TWO_31 = 2 ** 31;
const TWO_32 = 2 ** 32;

/**
 * The cached powers 10^-348, 10^-340, … 10^340, each as significand × 2^exponent. The 64-bit
 * significand is stored in 16-bit quarters, least significant first.
 */
const POWER_QUARTERS = new Uint16Array(4 * POWER_COUNT);
const POWER_EXPONENTS = Int16Array.from({ length: POWER_COUNT }, (_, i) => {
  const { significand, exponent } = cachedPower(FIRST_POWER + i * POWER_STEP);
  for (let quarter = 0; quarter < 4; quarter++) {
    POWER_QUARTERS[4 * i + quarter] = Number((significand >> BigInt(16 * quarter)) & 0xffffn);
  }
  return exponent;
});

/** 10^power rounded to a significand of exactly 64 bits. */
function cachedPower(power: number): { significand: bigint; exponent: number } {
  // Leaves at least 65 quotient bits for 10^-348, whose divisor has 1156 bits.
  const margin = 1300;
  const one = 1n << BigInt(margin);
  const exact = power >= 0 ? 10n ** BigInt(power) * one : one / 10n ** BigInt(-power);
  const drop = exact.toString(2).length - 64;
  const rounded = (exact + (1n << BigInt(drop - 1))) >> BigInt(drop);
  return { significand: rounded, exponent: drop - margin };
}

/** The index of the cached power that scales this binary exponent into the target range. */
function powerIndex(exponent: number): number {
  const guess = Math.trunc(-(exponent + POWER_COUNT) * LOG10_OF_2);
  let index = Math.trunc((guess - FIRST_POWER) / POWER_STEP);
  for (;;) {
    const scaled = exponent + POWER_EXPONENTS[index]! + 64;
    if (scaled < MIN_SCALED_EXPONENT) index++;
    else if (scaled > MAX_SCALED_EXPONENT) index--;
    else return index;
  }
}

/** Scratch space for reading a double's bits. */
const BITS = new DataView(new ArrayBuffer(8));

/** The results of `scale`: the value and its midpoints, each as a high half and a low half. */
const SCALED = new Float64Array(6);
const VALUE = 0;
const UPPER = 2;
const LOWER = 4;

/**
 * Multiplies a number by a cached power, keeping the upper 64 bits, rounded.
 * @param low the number's low half, which may exceed 32 bits or be negative
 * @param to the index of the result in SCALED
 */
function scale(high: number, low: number, power: number, to: number): void {
  const carried = Math.floor(low / TWO_32);
  const h = high + carried;
  const l = low - carried * TWO_32;
  const p0 = POWER_QUARTERS[4 * power]!;
  const p1 = POWER_QUARTERS[4 * power + 1]!;
  const p2 = POWER_QUARTERS[4 * power + 2]!;
  const p3 = POWER_QUARTERS[4 * power + 3]!;
  // Long multiplication in 16-bit columns, with 32 × 16-bit products: no sum exceeds 50 bits.
  let sum = Math.floor((l * p0) / TWO_16) + l * p1;
  sum = Math.floor(sum / TWO_16) + l * p2 + h * p0;
  sum = Math.floor(sum / TWO_16) + l * p3 + h * p1 + TWO_16 / 2;
  sum = Math.floor(sum / TWO_16) + h * p2;
  const upper = Math.floor(sum / TWO_16) + h * p3;
  const top = Math.floor(upper / TWO_16);
  SCALED[to] = top;
  SCALED[to + 1] = (upper - top * TWO_16) * TWO_16 + (sum & 0xffff);
}

/**
 * The digits that Redis 7.2 prints for a double.
 *
 * @param value positive and finite
 * @param into receives them, without leading zeros; trailing zeros are possible
 */
export function grisu2(value: number, into: Digits): void {
  BITS.setFloat64(0, value);
  const top = BITS.getUint32(0);
  const biased = top >>> 20;
  const high = biased === 0 ? top : (top & 0xfffff) | 0x100000;
  const low = BITS.getUint32(4);

  // Normalize the value so that its top bit is bit 63, and give the midpoints the same exponent.
  // Below a power of two, the neighbour is only half as far away.
  const shift = high !== 0 ? Math.clz32(high) : 32 + Math.clz32(low);
  const exponent = Math.max(biased, 1) - 1075 - shift;
  const shifted = (high + low / TWO_32) * powerOfTwo(shift);
  const h = Math.floor(shifted);
  const l = (shifted - h) * TWO_32;
  const half = powerOfTwo(shift - 1);
  const isPowerOfTwo = high === 0x100000 && low === 0;

  const index = powerIndex(exponent);
  scale(h, l, index, VALUE);
  scale(h, l + half, index, UPPER);
  scale(h, l - (isPowerOfTwo ? half / 2 : half), index, LOWER);
  const fractionBits = -(exponent + POWER_EXPONENTS[index]! + 64);
  takeDigits(1 << (fractionBits - 32), -(FIRST_POWER + index * POWER_STEP), into);
}

/**
 * Generates digits of the upper midpoint until the remainder fits between the two midpoints.
 * @param one the high half of 1 as a scaled number; its low half is 0
 * @param exponent the power of ten that undoes the scaling
 */
function takeDigits(one: number, exponent: number, into: Digits): void {
  // Narrow the interval by one unit at each end: rest = upper - 1, slack = upper - lower - 2.
  let restLow = SCALED[UPPER + 1]! - 1;
  let restHigh = SCALED[UPPER]!;
  if (restLow < 0) {
    restLow += TWO_32;
    restHigh--;
  }
  let slackLow = restLow - SCALED[LOWER + 1]! - 1;
  let slackHigh = restHigh - SCALED[LOWER]!;
  if (slackLow < 0) {
    slackLow += TWO_32;
    slackHigh--;
  }
  let targetLow = restLow - SCALED[VALUE + 1]!;
  let targetHigh = restHigh - SCALED[VALUE]!;
  if (targetLow < 0) {
    targetLow += TWO_32;
    targetHigh--;
  }

  let unit = one;
  let place = exponent;
  while (unit * 10 <= restHigh) {
    unit *= 10;
    place++;
  }
  let head = 0;
  let tail = 0;
  let count = 0;
  let isBehindPoint = false;
  for (;;) {
    const digit = Math.floor(restHigh / unit);
    restHigh -= digit * unit;
    if (count < HEAD_DIGITS) head = head * 10 + digit;
    else tail = tail * 10 + digit;
    if (head !== 0) count++;
    if (restHigh < slackHigh || (restHigh === slackHigh && restLow < slackLow)) break;
    // For digits before the point, the interval includes its end.
    if (!isBehindPoint && restHigh === slackHigh && restLow === slackLow) break;
    place--;
    if (unit > one) {
      unit /= 10;
      continue;
    }
    // After the point, multiply everything by 10 instead of dividing the unit.
    isBehindPoint = true;
    restLow *= 10;
    let carried = Math.floor(restLow / TWO_32);
    restLow -= carried * TWO_32;
    restHigh = restHigh * 10 + carried;
    slackLow *= 10;
    carried = Math.floor(slackLow / TWO_32);
    slackLow -= carried * TWO_32;
    slackHigh = slackHigh * 10 + carried;
    targetLow *= 10;
    carried = Math.floor(targetLow / TWO_32);
    targetLow -= carried * TWO_32;
    targetHigh = targetHigh * 10 + carried;
  }

  // Decrement the last digit while the result stays in the interval and gets closer to the value.
  let steps = 0;
  while (slackHigh - restHigh - (slackLow < restLow ? 1 : 0) >= unit) {
    // A step helps only if the distance to the target is more than half a unit.
    const borrowed = targetLow < restLow ? 1 : 0;
    const low = targetLow - restLow + borrowed * TWO_32;
    const doubled = 2 * (targetHigh - restHigh - borrowed) + (low >= TWO_31 ? 1 : 0);
    if (doubled < unit || (doubled === unit && low % TWO_31 === 0)) break;
    restHigh += unit;
    steps++;
  }
  into.head =
    (count > HEAD_DIGITS ? head : (head - steps) * POWERS_OF_TEN[HEAD_DIGITS - count]!) | 0;
  into.tail = (count > HEAD_DIGITS ? (tail - steps) * POWERS_OF_TEN[MAX_DIGITS - count]! : 0) | 0;
  into.count = count;
  into.exponent = place | 0;
}

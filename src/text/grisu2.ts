/**
 * Grisu2: decimal digits of a double, few and always sufficient, from 64-bit arithmetic.
 *
 * Every decimal between the midpoints to a double's neighbours reads back as that double; the one
 * with the fewest digits is what people want to see. Finding it exactly needs big numbers. Grisu2
 * (Florian Loitsch, "Printing Floating-Point Numbers Quickly and Accurately with Integers", PLDI
 * 2010) does with 64 bits: it scales the double and both midpoints by a cached power of ten,
 *
 *     lower ------- value ------- upper        all × 10^-k, so that upper has 32 to 60 bits of
 *       ^ one unit in      one unit in ^       fraction and few digits before the point
 *
 * pulls the midpoints in by one unit, as the scaling may be off by that much, and takes digits of
 * `upper` until what is left fits between the two. The last digit then steps down towards `value`.
 *
 * In about one case of 1000 the shortest decimal lies within that lost unit, and a longer one comes
 * out: 0.000649 gives 6489999999999999 × 10^-19. JavaScript prints the truly shortest; but
 * Redis 7.2 prints with Grisu2 (deps/fpconv), and a score must look the same here. Hence this file.
 *
 * A 64-bit number is kept in halves here, each a double: big integers take four times as long, and a
 * reply may have thousands of scores.
 */

/** The double is digits × 10^exponent. */
export interface DecimalDigits {
  readonly digits: string;
  readonly exponent: number;
}

const FIRST_POWER = -348;
const POWER_STEP = 8;
const POWER_COUNT = 87;

/** The scaled numbers have from 32 to 60 bits behind the point. */
const MIN_SCALED_EXPONENT = -60;
const MAX_SCALED_EXPONENT = -32;

const LOG10_OF_2 = 0.30102999566398114;

const TWO_16 = 2 ** 16;
const TWO_31 = 2 ** 31;
const TWO_32 = 2 ** 32;

/**
 * Cached powers: 10^-348, 10^-340, ... 10^340, each significand × 2^exponent. The significand has 64
 * bits, here in quarters, the lowest first.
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
  // Enough bits for 65 of the quotient at 10^-348 (1156 bits).
  const margin = 1300;
  const one = 1n << BigInt(margin);
  const exact = power >= 0 ? 10n ** BigInt(power) * one : one / 10n ** BigInt(-power);
  const drop = exact.toString(2).length - 64;
  const rounded = (exact + (1n << BigInt(drop - 1))) >> BigInt(drop);
  return { significand: rounded, exponent: drop - margin };
}

/** The power of ten that brings a number with this exponent into the window. */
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

/** For a double's bits. */
const BITS = new DataView(new ArrayBuffer(8));

/** Results of `scale`: the value and its midpoints, each the higher half and then the lower. */
const SCALED = new Float64Array(6);
const VALUE = 0;
const UPPER = 2;
const LOWER = 4;

/**
 * The product of a number and a cached power: its upper 64 bits, rounded.
 *
 * @param low its lower half, which may reach into the higher one, or be negative
 * @param to where in SCALED it goes
 */
function scale(high: number, low: number, power: number, to: number): void {
  const carried = Math.floor(low / TWO_32);
  const h = high + carried;
  const l = low - carried * TWO_32;
  const p0 = POWER_QUARTERS[4 * power]!;
  const p1 = POWER_QUARTERS[4 * power + 1]!;
  const p2 = POWER_QUARTERS[4 * power + 2]!;
  const p3 = POWER_QUARTERS[4 * power + 3]!;
  // From 16 bits to the next, 32 by 16 bits at a time: no sum has more than 50.
  let sum = Math.floor((l * p0) / TWO_16) + l * p1;
  sum = Math.floor(sum / TWO_16) + l * p2 + h * p0;
  sum = Math.floor(sum / TWO_16) + l * p3 + h * p1 + TWO_16 / 2;
  sum = Math.floor(sum / TWO_16) + h * p2;
  const upper = Math.floor(sum / TWO_16) + h * p3;
  const top = Math.floor(upper / TWO_16);
  SCALED[to] = top;
  SCALED[to + 1] = (upper - top * TWO_16) * TWO_16 + (sum % TWO_16);
}

/**
 * The digits that Redis 7.2 prints for a double.
 *
 * @param value positive and finite
 * @returns at most 18 digits, without leading zeros; trailing zeros are possible
 */
export function grisu2(value: number): DecimalDigits {
  BITS.setFloat64(0, value);
  const top = BITS.getUint32(0);
  const biased = top >>> 20;
  const high = biased === 0 ? top : (top & 0xfffff) | 0x100000;
  const low = BITS.getUint32(4);

  // Value and midpoints over one common exponent, such that value's top bit is bit 63. Below a
  // power of two the neighbour is only half as far.
  const shift = high !== 0 ? Math.clz32(high) : 32 + Math.clz32(low);
  const exponent = Math.max(biased, 1) - 1075 - shift;
  const shifted = (high * TWO_32 + low) * 2 ** (shift - 32);
  const h = Math.floor(shifted);
  const l = (shifted - h) * TWO_32;
  const half = 2 ** (shift - 1);
  const isPowerOfTwo = high === 0x100000 && low === 0;

  const index = powerIndex(exponent);
  scale(h, l, index, VALUE);
  scale(h, l + half, index, UPPER);
  scale(h, l - (isPowerOfTwo ? half / 2 : half), index, LOWER);
  const fractionBits = -(exponent + POWER_EXPONENTS[index]! + 64);
  return takeDigits(2 ** (fractionBits - 32), -(FIRST_POWER + index * POWER_STEP));
}

/** Digits are gathered in two small integers, which are fast to print: so many are in the first. */
const HEAD_DIGITS = 9;

/**
 * Takes digits of the upper midpoint until the rest is no more than what lies between the two.
 *
 * @param one 1 as a scaled number's higher half; the lower one is 0
 * @param exponent the power of ten that undoes the scaling
 */
function takeDigits(one: number, exponent: number): DecimalDigits {
  // The midpoints are pulled in by one: upper - 1, and upper - lower - 2 between them.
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
    // In front of the point the room's end belongs to it.
    if (!isBehindPoint && restHigh === slackHigh && restLow === slackLow) break;
    place--;
    if (unit > one) {
      unit /= 10;
      continue;
    }
    // Behind the point everything grows by 10 instead of the unit shrinking.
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

  // The last digit steps down while that stays in range and gets closer to the value.
  let steps = 0;
  while (slackHigh - restHigh - (slackLow < restLow ? 1 : 0) >= unit) {
    // Twice the distance to the target must be more than a step.
    const borrowed = targetLow < restLow ? 1 : 0;
    const low = targetLow - restLow + borrowed * TWO_32;
    const doubled = 2 * (targetHigh - restHigh - borrowed) + (low >= TWO_31 ? 1 : 0);
    if (doubled < unit || (doubled === unit && low % TWO_31 === 0)) break;
    restHigh += unit;
    steps++;
  }
  if (count <= HEAD_DIGITS) return { digits: String((head - steps) | 0), exponent: place };
  const rest = String((tail - steps) | 0).padStart(count - HEAD_DIGITS, '0');
  return { digits: String(head | 0) + rest, exponent: place };
}

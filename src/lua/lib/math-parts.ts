/** C's frexp, ldexp, modf and pow, which JavaScript lacks or defines differently. */

/** Scratch space for reading and writing a double's bits. */
const double = new Float64Array(1);
const words = new Uint32Array(double.buffer);
double[0] = 1;
/** The index of the word that holds the sign and exponent. */
const UPPER = words[0] === 0 ? 1 : 0;

const EXPONENT_MASK = 0x7ff00000;
const TWO_54 = 2 ** 54;

/** x = fraction × 2^exponent, where 0.5 <= |fraction| < 1 (or x is 0, infinite or NaN). */
export function frexp(x: number): [fraction: number, exponent: number] {
  if (x === 0 || !Number.isFinite(x)) return [x, 0];
  const isSubnormal = Math.abs(x) < 2 ** -1022;
  double[0] = isSubnormal ? x * TWO_54 : x;
  const upper = words[UPPER]!;
  const exponent = ((upper & EXPONENT_MASK) >>> 20) - 1022;
  words[UPPER] = (upper & ~EXPONENT_MASK) | (1022 << 20);
  return [double[0], isSubnormal ? exponent - 54 : exponent];
}

/** x × 2^exponent, rounded once. */
export function ldexp(x: number, exponent: number): number {
  let rest = Math.max(-2200, Math.min(2200, exponent));
  let value = x;
  while (rest > 1023) {
    value *= 2 ** 1023;
    rest -= 1023;
  }
  // Each step stays 53 bits above the subnormal range, so that only the last one rounds.
  while (rest < -1022) {
    value *= 2 ** -969;
    rest += 969;
  }
  return value * 2 ** rest;
}

/** Integer part and fraction, both with the sign of x. */
export function modf(x: number): [integer: number, fraction: number] {
  const integer = Math.trunc(x);
  if (integer === x) return [integer, x < 0 || Object.is(x, -0) ? -0 : 0];
  return [integer, x - integer];
}

/** Larger powers of ten are inexact, and JavaScript's ** does not always round them correctly. */
const EXACT_POWERS = 22;
/** Powers of ten beyond this exponent are 0 or infinity. */
const LAST_POWER = 400;

/** C's pow: 1 to any power is 1, even NaN, and powers of ten equal literals such as 1e23. */
export function pow(x: number, y: number): number {
  if (x === 10 && (y < 0 || y > EXACT_POWERS) && Math.abs(y) < LAST_POWER && Number.isInteger(y)) {
    return Number(`1e${y}`);
  }
  if (x === 1 || (x === -1 && Math.abs(y) === Number.POSITIVE_INFINITY)) return 1;
  return x ** y;
}

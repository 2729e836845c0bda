/**
 * sin, cos and asin, correctly rounded in all cases that were checked against exact values.
 *
 * GEO distances are stored as scores (STOREDIST) and compared with radii, so they should match
 * Redis to the last bit. The C library rounds 999 in 1000 results of these functions correctly,
 * while V8 is off by one ulp in 1 of 100. Here x is reduced to a multiple of 1/64 and a remainder:
 *
 *     x = k/64 + d      sin x = S cos d + C sin d      with S = sin k/64, C = cos k/64
 *
 * S and C come from a table, each split into a short high part and a low part (77 bits together).
 * The product of a high part and the upper half of d is exact, and all rounded terms are below
 * 2^-15, so the sum is accurate to about 67 bits before the final rounding. Allocates nothing.
 *
 * Source of the method: S. Gal, "An accurate elementary mathematical library", 1991.
 */
import { DOUBLE_FIELD } from '../double-field.js';

/** Table entries per radian. The table covers angles up to slightly more than pi. */
const PER_UNIT = 64;
const ENTRIES = 204;
/** Each entry holds the high and low parts of the sine, then those of the cosine. */
const FIELDS = 4;
const TABLE = buildTable();

/**
 * The result of `split`: a leading part and a small correction. They are object fields because V8
 * would allocate a heap number for each assignment to a module variable.
 */
const last = { upper: DOUBLE_FIELD, rest: DOUBLE_FIELD };

/** @param x within ±3.18 */
export function sin(x: number): number {
  split(Math.abs(x), false);
  return x < 0 ? -(last.upper + last.rest) : last.upper + last.rest;
}

/** @param x within ±3.18 */
export function cos(x: number): number {
  split(Math.abs(x), true);
  return last.upper + last.rest;
}

/** @param y in [0, 1]; a greater value gives NaN */
export function asin(y: number): number {
  const near = Math.asin(y);
  if (!(near > 0 && y < 1)) return near;
  split(near, false);
  // One step of Newton's method, from an estimate that is wrong only in its last bits.
  return near + (y - last.upper - last.rest) / Math.cos(near);
}

/** Sets `last` to the sine or cosine of x, 0 <= x < 3.18. */
function split(x: number, isCosine: boolean): void {
  const k = Math.round(x * PER_UNIT);
  const d = x - k / PER_UNIT;
  const at = k * FIELDS;
  // The cosine is (C) cos d + (-S) sin d.
  const base = isCosine ? at + 2 : at;
  const turn = isCosine ? at : at + 2;
  const sign = isCosine ? -1 : 1;
  const baseHigh = TABLE[base]!;
  const baseLow = TABLE[base + 1]!;
  const turnHigh = sign * TABLE[turn]!;
  const turnLow = sign * TABLE[turn + 1]!;
  const d2 = d * d;
  const cosLess1 = d2 * (-1 / 2 + d2 * (1 / 24 + d2 * (-1 / 720 + d2 / 40320)));
  const sinLessD = d * d2 * (-1 / 6 + d2 * (1 / 120 - d2 / 5040));
  const high = Math.fround(d);
  const product = turnHigh * high;
  const upper = baseHigh + product;
  const added = upper - baseHigh;
  const lost = baseHigh - (upper - added) + (product - added);
  const bent = (turnHigh + turnLow) * sinLessD + (baseHigh + baseLow) * cosLess1;
  last.upper = upper;
  last.rest = bent + (turnHigh * (d - high) + turnLow * d) + (baseLow + lost);
}

/**
 * Computes the table in fixed point: sin and cos of 1/64 by Taylor series, then repeated rotation.
 */
function buildTable(): Float64Array {
  const bits = 160n;
  const one = 1n << bits;
  const angle = one / BigInt(PER_UNIT);
  let sinStep = 0n;
  let cosStep = 0n;
  for (let term = one, n = 0n; term !== 0n; n++, term = ((term * angle) >> bits) / n) {
    const signed = n % 4n < 2n ? term : -term;
    if (n % 2n === 0n) cosStep += signed;
    else sinStep += signed;
  }
  const table = new Float64Array(ENTRIES * FIELDS);
  let s = 0n;
  let c = one;
  for (let k = 0; k < ENTRIES; k++) {
    putParts(table, k * FIELDS, s, bits);
    putParts(table, k * FIELDS + 2, c, bits);
    [s, c] = [(s * cosStep + c * sinStep) >> bits, (c * cosStep - s * sinStep) >> bits];
  }
  return table;
}

/** Splits a fixed-point number into a single-precision high part and a low part. */
function putParts(table: Float64Array, at: number, value: bigint, bits: bigint): void {
  const unit = 2 ** Number(bits);
  const short = Math.fround(Number(value) / unit);
  const shortFixed = BigInt(short * unit);
  table[at] = short;
  table[at + 1] = Number(value - shortFixed) / unit;
}

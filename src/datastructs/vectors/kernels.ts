/**
 * The scalar twins of the distance kernels in ../simd/assembly/vectors.ts, over `n` elements starting at `a[i]`
 * and `b[j]`. They round as the SIMD lanes do, so that a replica without WebAssembly builds the same graph and
 * gives the same replies as its master.
 */

import { popCount } from '../../text/pop-count.js';
import type { Floats } from './rows.js';

export type Kernel<Page> = (a: Page, i: number, b: Page, j: number, n: number) => number;

const { fround } = Math;
/** Two registers of four lanes. */
const LANES = 8;
/** Shorter vectors never reach the SIMD kernels, and are summed in double precision. */
const MIN_SIMD_FLOATS = 16;
const lanes = new Float32Array(LANES);

function sumOfLanes(): number {
  for (let k = 0; k < 4; k++) lanes[k] += lanes[k + 4];
  return fround(fround(lanes[0] + lanes[1]) + fround(lanes[2] + lanes[3]));
}

/** The dot product in double precision. */
export const exactDot: Kernel<Floats> = (a, i, b, j, n) => {
  let sum = 0;
  for (let k = 0; k < n; k++) sum += a[i + k] * b[j + k];
  return sum;
};

/** The dot product of a short vector, rounded to 32 bits at each step. */
export const roundedDot: Kernel<Float32Array> = (a, i, b, j, n) => {
  let sum = 0;
  for (let k = 0; k < n; k++) sum = fround(sum + fround(a[i + k] * b[j + k]));
  return sum;
};

const dotOfFloats: Kernel<Float32Array> = (a, i, b, j, n) => {
  if (n < MIN_SIMD_FLOATS) return exactDot(a, i, b, j, n);
  const whole = n - (n % LANES);
  for (let lane = 0; lane < LANES; lane++) {
    let sum = 0;
    for (let k = lane; k < whole; k += LANES) sum = fround(sum + fround(a[i + k] * b[j + k]));
    lanes[lane] = sum;
  }
  let sum = sumOfLanes();
  for (let k = whole; k < n; k++) sum = fround(sum + fround(a[i + k] * b[j + k]));
  return sum;
};

function square(difference: number): number {
  return fround(fround(difference) * fround(difference));
}

const squaredDistance: Kernel<Float32Array> = (a, i, b, j, n) => {
  let sum = 0;
  if (n < MIN_SIMD_FLOATS) {
    for (let k = 0; k < n; k++) sum += (a[i + k] - b[j + k]) ** 2;
    return sum;
  }
  const whole = n - (n % LANES);
  for (let lane = 0; lane < LANES; lane++) {
    sum = 0;
    for (let k = lane; k < whole; k += LANES) sum = fround(sum + square(a[i + k] - b[j + k]));
    lanes[lane] = sum;
  }
  sum = sumOfLanes();
  for (let k = whole; k < n; k++) sum = fround(sum + square(a[i + k] - b[j + k]));
  return sum;
};

/** Sums a term of each pair of doubles in two registers of two lanes. */
function overDoubles(term: (x: number, y: number) => number): Kernel<Float64Array> {
  return (a, i, b, j, n) => {
    const whole = n - (n % 4);
    const lane = (first: number): number => {
      let sum = 0;
      for (let k = first; k < whole; k += 4) sum += term(a[i + k], b[j + k]);
      return sum;
    };
    let sum = lane(0) + lane(2) + (lane(1) + lane(3));
    for (let k = whole; k < n; k++) sum += term(a[i + k], b[j + k]);
    return sum;
  };
}

/** Exact for up to 2^16 elements. The loop is unrolled, and `| 0` avoids overflow checks. */
const dotOfBytes: Kernel<Int8Array> = (a, i, b, j, n) => {
  const { imul } = Math;
  const end = (i + n) | 0;
  let sum = 0;
  for (const last = end - 3; i < last; i = (i + 4) | 0, j = (j + 4) | 0) {
    sum = (sum + imul(a[i], b[j]) + imul(a[(i + 1) | 0], b[(j + 1) | 0])) | 0;
    sum = (sum + imul(a[(i + 2) | 0], b[(j + 2) | 0]) + imul(a[(i + 3) | 0], b[(j + 3) | 0])) | 0;
  }
  while (i < end) sum += imul(a[i++], b[j++]);
  return sum;
};

const differingBits: Kernel<Int32Array> = (a, i, b, j, n) => {
  let sum = 0;
  for (const end = i + n; i < end;) sum += popCount(a[i++] ^ b[j++]);
  return sum;
};

export const TWINS = {
  roundedDot,
  dotOfFloats,
  squaredDistance,
  dotOfDoubles: overDoubles((x, y) => x * y),
  squaresOfDoubles: overDoubles((x, y) => (x - y) * (x - y)),
  dotOfBytes,
  differingBits,
};

/**
 * The distance kernels of vector search, over `n` elements starting at `a[i]` and `b[j]`. Each is
 * monomorphic and allocates nothing (bench: knn). The loops are unrolled, and `| 0` avoids overflow
 * checks.
 */

import { popCount } from '../../text/pop-count.js';

export type Kernel<Page> = (a: Page, i: number, b: Page, j: number, n: number) => number;

export const dotOfFloats: Kernel<Float32Array> = (a, i, b, j, n) => {
  const end = (i + n) | 0;
  let even = 0;
  let odd = 0;
  for (const last = end - 7; i < last; i = (i + 8) | 0, j = (j + 8) | 0) {
    even += a[i] * b[j] + a[(i + 1) | 0] * b[(j + 1) | 0];
    odd += a[(i + 2) | 0] * b[(j + 2) | 0] + a[(i + 3) | 0] * b[(j + 3) | 0];
    even += a[(i + 4) | 0] * b[(j + 4) | 0] + a[(i + 5) | 0] * b[(j + 5) | 0];
    odd += a[(i + 6) | 0] * b[(j + 6) | 0] + a[(i + 7) | 0] * b[(j + 7) | 0];
  }
  while (i < end) even += a[i++] * b[j++];
  return even + odd;
};

export const squaredDistance: Kernel<Float32Array> = (a, i, b, j, n) => {
  const end = (i + n) | 0;
  let sum = 0;
  for (const last = end - 3; i < last; i = (i + 4) | 0, j = (j + 4) | 0) {
    const p = a[i] - b[j];
    const q = a[(i + 1) | 0] - b[(j + 1) | 0];
    const r = a[(i + 2) | 0] - b[(j + 2) | 0];
    const s = a[(i + 3) | 0] - b[(j + 3) | 0];
    sum += p * p + q * q + (r * r + s * s);
  }
  while (i < end) {
    const p = a[i++] - b[j++];
    sum += p * p;
  }
  return sum;
};

/** Exact for up to 2^16 elements. */
export const dotOfBytes: Kernel<Int8Array> = (a, i, b, j, n) => {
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

export const differingBits: Kernel<Int32Array> = (a, i, b, j, n) => {
  let sum = 0;
  for (const end = i + n; i < end; ) sum += popCount(a[i++] ^ b[j++]);
  return sum;
};

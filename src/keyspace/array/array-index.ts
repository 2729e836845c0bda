/** The indexes of an array, which have 64 bits. */
import { narrow } from '../../text/int64.js';
import { UINT64_MAX } from '../../text/uint64.js';

/** A bigint only beyond the safe integers, so `===` compares indexes and most are not allocated. */
export type ArrayIndex = number | bigint;

export const INDEX_MAX = UINT64_MAX - 1n;

export function shifted(index: ArrayIndex, by: ArrayIndex): ArrayIndex {
  if (typeof index === 'number' && typeof by === 'number') {
    const sum = index + by;
    if (Math.abs(sum) <= Number.MAX_SAFE_INTEGER) return sum;
  }
  return narrow(BigInt(index) + BigInt(by));
}

export function wrapped(index: ArrayIndex, size: ArrayIndex): ArrayIndex {
  return narrow(BigInt(index) % BigInt(size));
}

/** The absolute difference, rounded if it is not a safe integer. */
export function distance(a: ArrayIndex, b: ArrayIndex): number {
  const areNumbers = typeof a === 'number' && typeof b === 'number';
  return Math.abs(areNumbers ? a - b : Number(BigInt(a) - BigInt(b)));
}

/** Comparing a number with a bigint would be a call into V8's runtime. */
export function isBeyondMax(index: ArrayIndex): boolean {
  return typeof index === 'bigint' && index > INDEX_MAX;
}

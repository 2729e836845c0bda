/** The indexes of an array, which have 64 bits. */
import type { RecordReader, RecordWriter } from '../../datastructs/record.js';
import { narrow } from '../../text/int64.js';
import { UINT64_MAX } from '../../text/uint64.js';

/** A bigint only beyond the safe integers, so `===` compares indexes and most are not allocated. */
export type ArrayIndex = number | bigint;

export const INDEX_MAX = UINT64_MAX - 1n;
export const WORD = 2 ** 32;
const LONG_INDEX = -1;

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

/** Writes a small index as one word, and any other as LONG_INDEX and two halves. */
export function packIndex(index: ArrayIndex, out: RecordWriter): void {
  if (typeof index === 'number' && index < WORD / 2) out.int(index);
  else {
    out.int(LONG_INDEX);
    out.int(typeof index === 'number' ? Math.floor(index / WORD) : Number(index >> 32n));
    out.int(typeof index === 'number' ? index >>> 0 : Number(BigInt.asUintN(32, index)));
  }
}

export function unpackIndex(input: RecordReader): ArrayIndex {
  const small = input.int();
  if (small !== LONG_INDEX) return small;
  const high = input.int() >>> 0;
  const low = input.int() >>> 0;
  const near = high * WORD + low;
  return Number.isSafeInteger(near) ? near : (BigInt(high) << 32n) | BigInt(low);
}

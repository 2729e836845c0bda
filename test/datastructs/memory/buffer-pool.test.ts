import { expect, test } from 'vitest';
import {
  BufferPool,
  borrowBuffer,
  returnBuffer,
} from '../../../src/datastructs/memory/buffer-pool.js';

const MIB = 1 << 20;

test('a spare buffer is handed out once, and only for its own size', () => {
  const pool = new BufferPool(8 * MIB);
  const buffer = pool.take(MIB);
  pool.give(buffer);
  expect(pool.spareBytes).toBe(MIB);
  const taken = [MIB + 1, MIB / 2, MIB, MIB].map((size) => pool.take(size) === buffer);
  expect(taken).toEqual([false, false, true, false]);
  expect(pool.spareBytes).toBe(0);
});

test('all sizes share one limit, and the oldest spare goes first, even if its size is in use', () => {
  const pool = new BufferPool(8 * MIB);
  const all = [2, 1, 2, 4, 9].map((mib) => pool.take(mib * MIB));
  for (const buffer of all) pool.give(buffer);
  expect(pool.spareBytes).toBe(7 * MIB);
  expect(all.map(({ length }) => all.indexOf(pool.take(length)))).toEqual([2, 1, -1, 3, -1]);
});

test('a returned buffer serves a similar size, unless a value may have taken it over', () => {
  const isReused = (first: number, second: number) => {
    const buffer = borrowBuffer(first);
    returnBuffer(buffer);
    return borrowBuffer(second).buffer === buffer.buffer;
  };
  expect(isReused(MIB - 1000, MIB)).toBe(true);
  expect(isReused(10 * MIB, 10 * MIB)).toBe(false);
});

import { expect, it } from 'vitest';
import { growthPercent } from '../../src/cli/heap-growth.js';

const MB = 1024 * 1024;

it.each([
  ['a full cache of heap objects', 900, 1000, 1000, 5],
  ['a full cache with some', 100, 1000, 1000, 50],
  ['a full cache without any', 15, 1000, 1000, 0],
  ['a server far below its limit', 100, 1000, 100, 0],
  ['a replica above its limit', 100, 10, 1000, 50],
])('limits the old generation of %s', (_, old, limit, used, percent) => {
  expect(growthPercent(old * MB, limit * MB, used * MB)).toBe(percent);
});

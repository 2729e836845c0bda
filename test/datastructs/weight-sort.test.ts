import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { sortByWeight } from '../../src/datastructs/weight-sort.js';

test('sortByWeight is a stable sort by weight, then by the tie-breaker', async () => {
  const tie = (a: number, b: number) => (a % 3) - (b % 3);
  const property = fc.property(fc.array(fc.nat(9), { maxLength: 70, size: 'max' }), (weights) => {
    const wanted = [...weights.keys()].sort((a, b) => weights[a]! - weights[b]! || tie(a, b));
    const { length } = weights;
    expect([...sortByWeight(weights, length, tie).subarray(0, length)]).toEqual(wanted);
  });
  await fc.assert(property, { seed: 28 });
});

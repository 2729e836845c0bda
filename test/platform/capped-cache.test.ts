import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { CappedCache } from '../../src/platform/capped-cache.js';

const CAP = 100;

/** Uses the keys in turn. @returns the share of hits in the last round */
function hitRatio(cache, count, prefix = '') {
  let hits = 0;
  for (let round = 0; round < 100; round++) {
    hits = 0;
    for (let i = 0; i < count; i++) {
      if (cache.get(prefix + i)) hits++;
      else cache.offer(prefix + i, true);
    }
  }
  return hits / count;
}

test.each([
  [0.5, 1],
  [1.1, 0.85],
  [3, 0.25],
])('keys that fill it %d times hit at least %d of the time', (factor, ratio) => {
  expect(hitRatio(new CappedCache(CAP), Math.round(CAP * factor))).toBeGreaterThanOrEqual(ratio);
});

test('a full cache follows a new set of keys', () => {
  const cache = new CappedCache(CAP);
  hitRatio(cache, CAP);
  expect(hitRatio(cache, CAP / 2, 'new')).toBe(1);
});

test('it counts its weight, keeps its cap, and returns no outdated value', async () => {
  const offers = fc.array(fc.tuple(fc.nat(9), fc.integer({ min: 1, max: 120 })), { minLength: 50 });
  await fc.assert(
    fc.property(offers, (all) => {
      const cache = new CappedCache(CAP, (_, value) => value);
      for (const [key, value] of all) {
        cache.offer(key, value);
        expect(cache.get(key) ?? value).toBe(value);
        const kept = Array.from({ length: 10 }, (_, i) => cache.get(i) ?? []).flat();
        expect(cache.weight).toBe(kept.reduce((a, b) => a + b, 0));
        expect(cache.weight <= CAP || kept.length === 1).toBe(true);
      }
    }),
  );
});

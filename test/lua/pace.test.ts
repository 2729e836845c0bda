/** How often a running script checks the clock. */
import { expect, test } from 'vitest';
import { FIRST_STEPS, Pace } from '../../src/lua/pace.js';

/** Returns each result of `next`, given the microseconds per step of the preceding interval. */
function paced(...stepUs: number[]): number[] {
  let now = 0;
  const pace = new Pace(() => now);
  pace.begin();
  let steps = pace.next();
  return stepUs.map((each) => {
    now += steps * each;
    steps = pace.next();
    return steps;
  });
}

test('the first interval has a fixed, small number of steps', () => {
  expect(new Pace(() => 1e6).next()).toBe(FIRST_STEPS);
});

test('slow steps shorten the next interval to about half a millisecond, but at least 50 steps', () => {
  expect(paced(5, 5)).toEqual([100, 100]);
  expect(paced(1000, 1000)).toEqual([50, 50]);
});

test('fast steps lengthen the interval, up to 20,000 steps', () => {
  expect(paced(0.1, 0.1, 0.1)).toEqual([4000, 4000, 4000]);
  expect(paced(0.01, 0.01, 0.01, 0.01, 0.01).at(-1)).toBe(20_000);
});

test('the time for which a script was suspended does not count', () => {
  let now = 0;
  const pace = new Pace(() => now);
  pace.begin();
  pace.next();
  now += 1_000_000;
  pace.resume();
  now += 300;
  expect(pace.next()).toBe(FIRST_STEPS);
});

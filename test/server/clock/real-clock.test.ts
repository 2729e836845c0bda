/** How the cached time follows the system clock. */
import { performance } from 'node:perf_hooks';
import { afterEach, expect, test, vi } from 'vitest';
import { RealClock } from '../../../src/server/clock/clock.js';

const realNow = performance.now.bind(performance);

afterEach(() => {
  vi.restoreAllMocks();
});

test('does not run ahead after the thread was suspended between two readings', () => {
  vi.spyOn(performance, 'now').mockReturnValueOnce(realNow() - 30);
  const clock = new RealClock();
  clock.tick();
  expect(clock.ms).toBeLessThanOrEqual(Date.now() + 1);
});

test.each([-3_600_000, 3_600_000])('follows a system clock that was set by %d ms', (ms) => {
  vi.spyOn(performance, 'now').mockImplementation(() => realNow() - ms);
  const before = Date.now();
  const clock = new RealClock();
  clock.tick();
  expect(clock.ms).toBeGreaterThanOrEqual(before);
  expect(clock.ms).toBeLessThanOrEqual(Date.now() + 1);
});

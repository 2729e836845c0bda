import { expect, it } from 'vitest';
import { TimeSlices } from '../../../src/server/clients/time-slices.js';
import { ManualClock } from '../../../src/server/clock/clock.js';

it('a client counts as flooding once its full reads in one event-loop iteration have taken a millisecond', () => {
  const clock = new ManualClock(0);
  const slices = new TimeSlices({ clock, run() {}, defer() {} });
  expect([1, 2, 2, 2].map((id) => slices.isFlooding(id, 600))).toEqual([false, false, true, false]);
  clock.turnUs += 5000;
  expect(slices.isFlooding(2, 600)).toBe(false);
});

import { expect, test } from 'vitest';
import { ManualClock } from '../../src/server/clock/clock.js';
import { Cron } from '../../src/server/cron.js';
import { Stats } from '../../src/server/stats.js';

test('a cron task that throws does not keep other tasks from running, then or later', () => {
  const clock = new ManualClock(0);
  const errors: unknown[] = [];
  const cron = new Cron(
    clock,
    () => 10,
    new Stats(),
    (error) => errors.push(error),
  );
  let runs = 0;
  cron.every(0, () => {
    throw 'no file';
  });
  cron.every(0, () => runs++);
  cron.start();
  clock.advance(250);
  cron.stop();
  expect(runs).toBe(2);
  expect(errors).toEqual(['no file', 'no file']);
});

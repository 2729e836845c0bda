import { expect, it } from 'vitest';
import { SnapshotWalk } from '../../src/persistence/snapshot-walk.js';
import { ManualClock } from '../../src/server/clock/clock.js';

it.each([true, false])(
  'a walk rests only while commands run, if it has a worker: %s',
  (hasWorker) => {
    let commands = 5;
    const deferred = [];
    const parts = {
      clock: new ManualClock(0),
      commandCount: () => commands,
      defer: (slice, kind) => deferred.push({ slice, kind }),
      onWalking() {},
      onSlice() {},
    };
    new SnapshotWalk({ step: () => 'more' }, { delayUs: 0, hasWorker }, parts, () => {}).resume();
    for (const count of [0, 2, 1, 0, 0]) {
      commands += count;
      deferred.at(-1).slice();
    }
    const rested = deferred.map(({ kind }) => kind === 'rest');
    expect(rested).toEqual([false, false, hasWorker, hasWorker, false, false]);
  },
);

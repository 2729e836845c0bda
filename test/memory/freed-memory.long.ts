/**
 * No command retains a reference that keeps flushed memory from being garbage-collected: see
 * scratch.ts. A new command is covered automatically if bench/lib/data-sets.mjs has data for its
 * family.
 */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import {
  declarationsOf,
  familiesOf,
  fillRequests,
  OWN_KEY,
  requestOf,
} from '../../bench/lib/data-cases.mjs';
import { DATA_SETS } from '../../bench/lib/data-sets.mjs';
import { CollectorRelease } from '../../src/datastructs/memory/collector-release.js';
import { RELEASE_MIN } from '../../src/datastructs/memory/release.js';
import { clearScratch } from '../../src/datastructs/memory/scratch.js';
import { Opened } from '../support/opened.js';

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc');
const opened = new Opened();

/** One size with a compact encoding and one without. */
const SIZES = [10, 1000].map((count) => ({ count, bytes: 10 * count }));

/** That family has a script only. */
const FAMILIES = Object.keys(DATA_SETS).filter((family) => family !== 'document');

function survivorsOf(buffers: WeakRef<object>[]): number {
  clearScratch();
  collect();
  return buffers.filter((buffer) => buffer.deref() !== undefined).length;
}

test.each(FAMILIES)('commands on %s retain no flushed memory', async (family) => {
  const server = await opened.server({ hz: 500, debugArena: false });
  const taken: WeakRef<object>[] = [];
  // Not a spy: that would keep its arguments.
  const { takes } = CollectorRelease.prototype;
  CollectorRelease.prototype.takes = function (array) {
    taken.push(new WeakRef(array.buffer));
    return takes.call(this, array);
  };
  opened.keep({ close: () => Object.assign(CollectorRelease.prototype, { takes }) });
  const call = ([name, ...args]: string[]) => server.call(name, ...args);
  const commands = declarationsOf(call(['COMMAND']), call(['COMMAND', 'DOCS'])).filter((command) =>
    familiesOf(command).includes(family),
  );
  let answered = 0;
  for (const size of SIZES) {
    // The first segments are too small to be released.
    call(['SET', 'filler', 'x'.repeat(RELEASE_MIN)]);
    for (const request of fillRequests(family, size)) call(request);
    for (const command of commands) {
      call(['DEL', 'to']);
      call(['COPY', 'a', OWN_KEY, 'REPLACE']);
      try {
        call(requestOf(command, family, size, 'few'));
        answered++;
      } catch {
        // It needs a connection, or other data.
      }
    }
    call(['FLUSHALL']);
    await expect.poll(() => taken.length).toBeGreaterThan(0);
    // V8's compiler may hold an object while it works.
    await expect.poll(() => survivorsOf(taken)).toBe(0);
    taken.length = 0;
  }
  expect(answered).toBeGreaterThan(0);
});

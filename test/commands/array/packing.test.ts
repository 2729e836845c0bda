/** Small arrays own no objects between commands, and behave like those that do. */
import { expect, test } from 'vitest';
import { atOnce } from '../../../src/datastructs/work.js';
import { RdbVersion } from '../../../src/formats/rdb/format.js';
import { forcedVersion } from '../../../src/formats/rdb/needed-version.js';
import { Opened } from '../../support/opened.js';
import { numbers, packedTwins } from '../../support/packed-twins.js';

const opened = new Opened();

test('a packed array keeps indexes of every size, and decides the RDB version', async () => {
  const { db, finish, run } = await packedTwins(opened);
  await run(`ARINSERT k ${numbers(300)}`);
  for (const start of [2n ** 31n - 2n, 2n ** 32n - 2n, 2n ** 53n - 2n, 2n ** 64n - 4n]) {
    await run(`ARSEEK k ${start}`);
    for (const value of 'abc')
      expect(await run(`ARINSERT k ${value}`, 'ARINFO k', 'ARGREP k - + EXACT b')).toBe(0);
  }
  expect(forcedVersion([db], [])).toBe(RdbVersion.Arrays);
  await finish();
});

test.each([
  ['many elements', `ARSET k 1 ${numbers(1024)}`, 'ARDEL k 1024'],
  ['a long element', `ARSET k 0 ${'x'.repeat(70_000)}`, 'ARSET k 0 b'],
])('an array with %s outgrows packing, and returns to it', async (_, grow, shrink) => {
  const { finish, run } = await packedTwins(opened);
  expect([await run('ARSET k 0 a'), await run(grow), await run(shrink)]).toEqual([0, 1, 0]);
  await finish();
});

test('a paused read keeps its version, and the array is packed when it ends', async () => {
  const { db, finish, run } = await packedTwins(opened);
  await run('ARSET k 0 a b');
  const seen = [];
  const read = db.objectOf(db.find(Buffer.from('k'), 0, 1, 0)).longRead(0, 9, function* (cursor) {
    while (cursor.next()) yield seen.push(String(cursor.copyValue()));
  });
  read.next();
  expect(await run('PING', 'ARSET k 1 c d', 'RENAME k other', 'RENAME other k')).toBe(1);
  atOnce(read);
  expect([seen, await run('PING')]).toEqual([['a', 'b'], 0]);
  await finish();
});

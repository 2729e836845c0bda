// @slow
/** Module values keep their bytes in arena blocks. The arenas here overwrite each block that is freed. */
import { describe, expect, test, vi } from 'vitest';
import type { Arena } from '../../src/datastructs/memory/arena.js';
import { atOnce } from '../../src/datastructs/work.js';
import type { ModuleValue } from '../../src/keyspace/module/module-value.js';
import { Opened } from '../support/opened.js';
import { pausedRead } from '../support/paused-read.js';
import { say } from '../support/resp-client.js';

const opened = new Opened();
const words = (count: number, word: (i: number) => unknown, gap = ' ') =>
  Array.from({ length: count }, (_, i) => word(i)).join(gap);
const NUMBERS = `[${words(8000, (i) => 1e9 + i, ',')}]`;
const SAMPLES = `TS.MADD ${words(2000, (i) => `k ${2 * i + 1} ${Math.sin(i)}`)}`;

const VALUES = {
  json: ['JSON.SET k $ [1,2,3]', `JSON.SET k $[*] ${NUMBERS}`, 'JSON.SET k $[1][5] 0'],
  series: ['TS.CREATE k LABELS a b', SAMPLES, 'TS.ADD k 100 1', 'TS.DEL k 500 600'],
  plain: ['TS.CREATE k ENCODING UNCOMPRESSED', SAMPLES, 'TS.ADD k 100 1'],
  array: [`ARSET k 0 ${words(3000, (i) => 1e12 + i)}`, 'ARDELRANGE k 10 500'],
  bloom: ['BF.RESERVE k 1e-20 1000', `BF.MADD k ${words(1500, String)}`],
  cuckoo: [
    'CF.RESERVE k 20000',
    `CF.INSERT k ITEMS ${words(9, () => 'a')}`,
    ...Array(6).fill('CF.DEL k a'),
  ],
  countMin: ['CMS.INITBYDIM k 2000 5', 'CMS.INCRBY k a 3'],
  topK: ['TOPK.RESERVE k 3 2000 5 0.9', 'TOPK.ADD k a b'],
};

async function start(lines: readonly string[]) {
  const {
    client,
    run,
    server: handle,
  } = await opened.start({ 'enable-debug-command': 'yes' }, lines);
  const { databases } = handle.core.keyspace;
  const [db] = databases;
  const value = () => db.objectOf(db.find(Buffer.from('k'), 0, 1, 0)) as ModuleValue;
  const leaks = () => databases.flatMap(({ arena }) => arena.leaks());
  return { client, db, handle, leaks, run, value };
}

function moveAllBlocks(arena: Arena, value: ModuleValue): void {
  const isLeaving = vi.spyOn(arena, 'isLeaving').mockReturnValue(true);
  atOnce(value.evacuate(1));
  isLeaving.mockRestore();
}

test.each(Object.entries(VALUES))(
  '%s: its blocks are counted, moved and freed',
  async (_, lines) => {
    const { client, db, leaks, run, value } = await start(lines);
    const digest = await say(client, 'DEBUG DIGEST-VALUE k');
    const steps = [
      [],
      ['DEBUG RELOAD'],
      ['COPY k k DB 1', 'DEL k', 'SELECT 1', 'MOVE k 0', 'SELECT 0'],
    ];
    for (const step of steps) {
      await run(...step);
      const before = leaks();
      moveAllBlocks(db.arena, value());
      expect(leaks()).not.toEqual(before);
      const { accountedBytes, memoryBytes, sharedBytes } = value();
      expect(accountedBytes).toBe(memoryBytes);
      expect(sharedBytes).toBeGreaterThan(3 * memoryBytes);
      const indexBytes = db.content.labelIndex?.rax.bytes ?? 0;
      // The rest is the block of the key.
      expect(db.arena.usedBytes - indexBytes - sharedBytes).toBe(db.dict.blockBytes);
      expect(await say(client, 'DEBUG DIGEST-VALUE k')).toBe(digest);
    }
    await run('DEL k');
    expect(leaks()).toEqual([]);
  },
);

test('JSON.ARRPOP replies with a big element whose blocks it has freed', async () => {
  const { client } = await start(VALUES.json);
  expect(await client.send('JSON.ARRPOP', 'k')).toMatchObject({ bytes: Buffer.from(NUMBERS) });
});

test.each([
  ['JSON.SET k $ []', 'JSON.ARRAPPEND k $', 'JSON.ARRTRIM k $ 1 2'],
  ['ARINSERT k a', 'ARINSERT k', 'ARDELRANGE k 0 1'],
])('the value of %s keeps at most 8 MB in blocks', async (create, append, shrink) => {
  const { client, leaks, run, value } = await start([create]);
  for (const c of 'abc') await client.send(...append.split(' '), `"${c.repeat(3e6)}"`);
  expect(Math.round(value().sharedBytes / 1e6)).toBe(6);
  await run('COPY k copy', shrink);
  const digest = await say(client, 'DEBUG DIGEST-VALUE k');
  await run('RENAME copy k', shrink);
  expect(await say(client, 'DEBUG DIGEST-VALUE k')).toBe(digest);
  await run('DEL k');
  expect(leaks()).toEqual([]);
});

describe.each([
  ['JSON.GET k $[*][-3000:]', VALUES.json, 'JSON.SET k $[2][7000] 1'],
  ['TS.RANGE k - +', VALUES.series, 'TS.DEL k 2000 5000'],
  ['TS.NRANGE 1 k - +', VALUES.plain, 'TS.ADD k 3000 1'],
  ['AROP k 0 5000 SUM', VALUES.array, 'ARDELRANGE k 2000 2900'],
])('a paused %s', (read, lines, change) => {
  test.each(['DEL k', 'MOVE k 1', 'FLUSHALL'])('outlasts a change and %s', async (removal) => {
    const rig = await start(lines);
    const { arena } = rig.db;
    const wanted = await say(rig.client, read);
    const resume = await pausedRead(opened, rig.handle, read);
    expect(arena.readers).toBe(1);
    moveAllBlocks(arena, rig.value());
    await rig.run(change, removal, 'MEMORY PURGE');
    expect(arena.segments).toBeGreaterThan(0);
    expect(await resume()).toBe(wanted);
    expect(arena.segments === 0).toBe(removal === 'FLUSHALL');
    await rig.run('SELECT 1', 'DEL k');
    expect([arena.readers, rig.leaks()]).toEqual([0, []]);
  });
});

test('TS.MRANGE leaves out a series that is deleted before its turn', async () => {
  const rig = await start(VALUES.series);
  const resume = await pausedRead(opened, rig.handle, 'TS.MRANGE - + FILTER a=b');
  await rig.run('DEL k');
  expect(await resume()).toBe('[]');
});

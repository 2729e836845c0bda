// @slow
/** Small series have no objects between commands, and behave like those that keep them. */
import { expect, test, vi } from 'vitest';
import { AGGREGATORS, ENCODINGS } from '../../../src/server/config/types/timeseries.js';
import { Opened } from '../../support/opened.js';
import { pausedRead } from '../../support/paused-read.js';
import { recount } from '../../support/recount.js';
import { seeded } from '../../support/seeded.js';

const opened = new Opened();

async function start(...lines: string[]) {
  const { ask, run, server } = await opened.start({ 'enable-debug-command': 'yes' }, lines);
  const { keyspace } = server.core;
  const [db] = keyspace.databases;
  const call = (line: string) => server.call(...(line.split(' ') as [string]));
  const objects = () => {
    expect(recount(keyspace).faults).toEqual([]);
    return keyspace.databases.reduce((sum, { content }) => sum + content.objects.size, 0);
  };
  return { ask, call, db, objects, run, server };
}

test.each(ENCODINGS)('%s series with rules are the same packed and open', async (encoding) => {
  const below = seeded(7);
  const [packed, open] = [await start(), await start()];
  open.db.content.packed.pack = () => {};
  const both = (line: string) => expect(packed.call(line), line).toEqual(open.call(line));
  const counts = new Set<number>();
  for (const [i, aggregator] of AGGREGATORS.entries()) {
    let time = [0n, 2n ** 31n - 50n, 2n ** 53n - 50n, 2n ** 62n][i % 4];
    const settings = `ENCODING ${encoding} CHUNK_SIZE 48 DUPLICATE_POLICY last`;
    both(`TS.CREATE k ${settings} RETENTION ${time} IGNORE 1 0.5 LABELS a b id ${i}`);
    both('TS.CREATE d LABELS a b');
    both(`TS.CREATERULE k d AGGREGATION ${aggregator} 20 7`);
    for (let step = 1; step <= 50; step++) {
      time += BigInt(below(8));
      const value = below(9) === 0 ? 'nan' : Math.sin(below(30));
      both(`TS.ADD k ${time + (below(6) === 0 ? 0n : 5n)} ${value}`);
      if (step % 10 > 0) continue;
      both('TS.MRANGE - + LATEST WITHLABELS FILTER a=b');
      both('TS.INFO k DEBUG');
      both('DUMP k');
      counts.add(packed.objects());
    }
    both('DEL k d');
  }
  expect(counts).toEqual(new Set([0, 1]));
  expect(packed.db.arena.leaks()).toEqual([]);
});

test('a series has objects only while it has many chunks or rules', async () => {
  const { call, objects } = await start('TS.CREATE k ENCODING UNCOMPRESSED CHUNK_SIZE 48');
  for (let time = 1; time <= 13; time++) {
    expect(objects()).toBe(0);
    call(`TS.ADD k ${time} 1`);
  }
  expect(objects()).toBe(1);
  call('TS.DEL k 1 3');
  expect(objects()).toBe(0);
  for (let i = 0; i < 20; i++) {
    call(`TS.CREATE d${i}`);
    call(`TS.CREATERULE k d${i} AGGREGATION sum 10`);
  }
  expect(objects()).toBe(1);
  for (let i = 3; i < 20; i++) call(`TS.DELETERULE k d${i}`);
  expect(objects()).toBe(0);
});

test.each([
  ['RENAME k n', 'n'],
  ['COPY k n;DEL k', 'n'],
  ['MOVE k 1;SWAPDB 0 1', 'k'],
  ['COPY k n DB 1;FLUSHDB;SWAPDB 0 1', 'n'],
  ['DEBUG RELOAD', 'k'],
])('a series is packed and indexed after %s during a read', async (lines, name) => {
  const { ask, call, objects, run, server } = await start(
    'TS.ADD k 1 1 ENCODING UNCOMPRESSED CHUNK_SIZE 48 LABELS a b',
    'TS.MADD k 2 2 k 3 3 k 4 4',
  );
  const wanted = await ask('TS.RANGE k - +');
  const resume = await pausedRead(opened, server, 'TS.RANGE k - +');
  await run('TS.ADD k 4 5 ON_DUPLICATE last');
  expect(objects()).toBe(1);
  await run(...lines.split(';'));
  expect(await resume()).toBe(wanted);
  expect(call('TS.MGET WITHLABELS FILTER a=b')).toEqual([[name, [['a', 'b']], [4, '5']]]);
  expect(objects()).toBe(0);
});

test('a paused query follows renumbered series, skips reused entries, and opens nothing', async () => {
  const { ask, call, db, objects, server } = await start();
  for (let i = 0; i < 1200; i++) call(`TS.ADD k${i} 1 ${i} LABELS a b`);
  const line = 'TS.MRANGE - + FILTER a=b';
  const resume = await pausedRead(opened, server, line);
  const resumeAfterFlush = await pausedRead(opened, server, line);
  for (let i = 10; i < 1100; i++) call(`DEL k${i}`);
  call('SET k20 text');
  call('TS.ADD k21 1 1 LABELS a c');
  db.dict.entryTable.beginCompaction();
  while (db.content.compactEntries(100));
  const open = vi.spyOn(db.content.packed, 'open');
  expect(await resume()).toBe(await ask(line));
  expect(call(line)).toHaveLength(110);
  expect([objects(), open.mock.calls.length]).toEqual([0, 0]);
  call('FLUSHALL');
  expect(await resumeAfterFlush()).toBe('[]');
});

test('a snapshot saves the labels of series that are flushed while it runs', async () => {
  const dir = opened.folder();
  const { field, run, server } = await opened.start({ dir, save: '' }, ['TS.ADD k 1 1 LABELS a b']);
  await run('COPY k l', 'COPY k m');
  const handOver = vi.spyOn(server.core.keyspace.databases[0], 'twin');
  await opened.redis(server).pipeline().bgsave().flushdb().exec();
  expect(handOver).toHaveBeenCalled();
  await run('TS.ADD later 1 1 LABELS a b');
  await expect.poll(() => field('rdb_bgsave_in_progress')).toBe(0);
  expect(server.call('TS.QUERYINDEX', 'a=b')).toEqual(['later']);
  await server.close();
  expect((await opened.server({ dir })).call('TS.QUERYINDEX', 'a=b')).toEqual(['k', 'l', 'm']);
});

test('labels that are too large for a block stay on the heap', async () => {
  const { call, objects } = await start();
  call(`TS.CREATE k LABELS a b long ${'x'.repeat(9e6)}`);
  expect([call('TS.QUERYINDEX a=b long!='), objects()]).toEqual([['k'], 1]);
  call('TS.ALTER k LABELS a b');
  expect([call('TS.QUERYINDEX a=b long='), objects()]).toEqual([['k'], 0]);
});

/** The indexing queue stays short, however the writes arrive. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { MemoryMeter } from '../../../src/datastructs/memory/memory-meter.js';
import { Backlog } from '../../../src/modules/search/indexing/backlog.js';
import { Opened } from '../../support/opened.js';
import { ask, run, showReply } from '../../support/resp-client.js';

const opened = new Opened();

test('the backlog is bounded in a script, a transaction, a replica and an AOF load', async () => {
  let longest = 0;
  const { noteKey } = Backlog.prototype;
  const spy = vi.spyOn(Backlog.prototype, 'noteKey');
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementation(function (this: Backlog, key) {
    longest = Math.max(longest, Reflect.get(this, 'queue').length);
    noteKey.call(this, key);
  });
  const master = await opened.server({
    dir: opened.folder(),
    appendonly: true,
    'enable-debug-command': 'yes',
    'repl-diskless-sync-delay': 0,
  });
  const client = await opened.client(master);
  const replica = await opened.client(await opened.server({ dir: opened.folder() }));
  await run(replica, `REPLICAOF 127.0.0.1 ${master.port}`);
  // An index that has left out a key is also maintained while an AOF loads.
  await run(client, 'SET old 1', 'FT.CREATE i SKIPINITIALSCAN SCHEMA n NUMERIC', 'WAIT 1 0');
  const pad = 'x'.repeat(10_000);
  const script = "for i = 1, 400 do redis.call('HSET', i, 'n', i, 'pad', ARGV[1]) end";
  const writes = Array.from({ length: 400 }, (_, i) => ['HSET', `k${i}`, 'n', i, 'pad', pad]);
  await client.pipeline([['EVAL', script, 0, pad], ['MULTI'], ...writes, ['EXEC']]);
  await run(client, 'WAIT 1 0');
  const count = 'FT.SEARCH i * LIMIT 0 0 TIMEOUT 0';
  expect(await ask(replica, count)).toContain('800');
  await run(client, 'DEBUG LOADAOF');
  expect(await ask(client, count)).toContain('800');
  expect(spy.mock.calls.length).toBeGreaterThanOrEqual(3 * 800);
  // 1 MB holds about 100 of these documents.
  expect(longest).toBeLessThan(150);
});

test("a writer at full speed advances the scan after an AOF's load", async () => {
  const options = { dir: opened.folder(), appendonly: true, 'enable-debug-command': 'yes' };
  const client = await opened.client(await opened.server(options));
  const write = (prefix: string, count: number) => {
    const script = `for i = 1, ${count} do redis.call('HSET', '${prefix}' .. i, 'n', i, 'pad', ARGV[1]) end`;
    return ['EVAL', script, 0, 'x'.repeat(500)];
  };
  await client.pipeline([['FT.CREATE', 'i', 'SCHEMA', 'n', 'NUMERIC'], write('old', 20_000)]);
  const replies = await client.pipeline([
    ['DEBUG', 'LOADAOF'],
    write('new', 40_000),
    ['FT.INFO', 'i'],
  ]);
  expect(showReply(replies[2].reply)).toContain('"indexing" :0');
  expect(await ask(client, 'FT.SEARCH i * LIMIT 0 0')).toContain('60000');
});

test('the backlog holds fewer keys when they are slow to index', () => {
  const backlog = new Backlog({ length: 100 }, new MemoryMeter());
  expect(backlog.isFull).toBe(false);
  for (let i = 0; i < 100; i++) backlog.noteIndexed(1000);
  expect(backlog.isFull).toBe(true);
});

/** The counter of plain strings equals a recount, whatever happens to the keys. */
import { expect, test } from 'vitest';
import { Converter } from '../../../src/keyspace/compression/converter.js';
import { PlainStrings } from '../../../src/keyspace/compression/plain-strings.js';
import { Sweep } from '../../../src/keyspace/compression/sweep.js';
import { defragment } from '../../../src/keyspace/defrag/pass.js';
import { Opened } from '../../support/opened.js';
import { seeded } from '../../support/seeded.js';
import { until } from '../../support/wait.js';

const opened = new Opened();
const LENGTHS = [1, 127, 128, 3000, 5000, 70_000, 71_000];

test.each([false, true])('under random commands (during a snapshot: %s)', async (saves) => {
  const server = await opened.server({ dir: opened.folder(), 'rdb-key-save-delay': 1e6, save: '' });
  const { keyspace } = server.direct.server;
  const sweep = new Sweep(keyspace, new Converter(keyspace, () => {}));
  const below = seeded(1);
  const key = () => below(60);
  const value = () => 'x'.repeat(LENGTHS[below(LENGTHS.length)]);
  const commands = [
    () => ['SET', key(), value()],
    () => ['SET', key(), value(), 'EX', 1000],
    () => ['APPEND', key(), value()],
    () => ['SETBIT', key(), below(10_000_000), 1],
    () => ['PFADD', 'hll', below(1e6)],
    () => ['RESTORE', key(), 0, payload, 'REPLACE'],
    () => ['SORT', 'list', 'STORE', key()],
    () => ['COPY', key(), key(), 'REPLACE'],
    () => ['RENAME', key(), key()],
    () => ['MOVE', key(), 1],
    () => ['PERSIST', key()],
    () => ['DEL', key()],
    () => (below(30) === 0 ? ['FLUSHDB'] : ['SWAPDB', 0, 1]),
  ];
  for (let i = 0; i < 60; i++) server.call('SET', i, value());
  server.call('SET', 'dumped', 'x'.repeat(500));
  server.call('RPUSH', 'list', 1);
  const payload = await opened.redis(server).dumpBuffer('dumped');
  if (saves) server.call('BGSAVE');
  await until(() => keyspace.isBeingSaved === saves);
  for (let i = 0; i < 1000; i++) {
    try {
      server.call(...(commands[below(commands.length)]() as [string]));
    } catch (error) {
      expect(String(error)).toMatch(/WRONGTYPE|no such key|the same/);
    }
    if (i % 8 === 0) sweep.step({ compresses: 'any', allowsDictionary: true });
    const [first, second] = keyspace.databases.map((db) => new PlainStrings(db).bytes);
    expect(sweep.plainBytes()).toBe(first + second);
  }
});

test('while the keys that existed before are being counted, changed and renumbered', async () => {
  const server = await opened.server();
  const [db] = server.direct.server.keyspace.databases;
  for (let i = 0; i < 6000; i++) server.call('SET', i, 'x'.repeat(200));
  db.content.plain = new PlainStrings(db);
  for (let i = 100; i < 5100; i++) server.call('DEL', i);
  for (const key of [0, 5999]) server.call('APPEND', key, 'x');
  Array.from(defragment([db], 0, { hits: 0, misses: 0 }));
  expect([db.dict.entryTop, db.content.plain.isComplete]).toEqual([1001, false]);
  while (!db.content.plain.isComplete) db.content.plain.countMore();
  expect(db.content.plain.bytes).toBe(1000 * 200 + 2);
});

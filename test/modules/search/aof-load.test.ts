/** An index is built after its AOF has been replayed, and has the same documents as before the restart. */
import { appendFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { SearchIndex } from '../../../src/modules/search/indexing/search-index.js';
import { encodeRequest } from '../../../src/resp/encode-request.js';
import { Opened } from '../../support/opened.js';
import { seeded } from '../../support/seeded.js';
import { manualStopwatch } from '../../support/work-time.js';

const opened = new Opened();

/** @param appended requests as another server would have logged them */
async function restarted(lines: string[], appended: string[] = []) {
  const options = { dir: opened.folder(), appendonly: true, 'search-timeout': 0 };
  const { server } = await opened.start(options, lines);
  const before = contentOf(server);
  await server.close();
  const folder = join(options.dir, 'appendonlydir');
  const file = readdirSync(folder).find((name) => name.endsWith('.incr.aof'));
  for (const line of appended)
    appendFileSync(join(folder, file), encodeRequest(...line.split(' ')));
  return { before, start: () => opened.server(options) };
}

function contentOf(server) {
  const found = (name) => server.call('FT.SEARCH', name, '@n:[0 9]', 'NOCONTENT', 'LIMIT', 0, 999);
  const indexes = server.call('FT._LIST').map((name) => [name, found(name).slice(1).sort()]);
  return { keys: server.call('KEYS', '*').sort(), ...Object.fromEntries(indexes) };
}

test('a document is indexed once, however often the AOF writes it', async () => {
  const writes = `EVAL "for i = 1, 9000 do redis.call('HINCRBY', i % 3000, 'n', 1) end" 0`;
  const { start } = await restarted(['FT.CREATE i SCHEMA n NUMERIC', writes]);
  const update = vi.spyOn(SearchIndex.prototype, 'update');
  onTestFinished(() => update.mockRestore());
  const server = await start();
  expect(server.call('FT.SEARCH', 'i', '@n:[3 3]', 'LIMIT', 0, 0)).toEqual([3000]);
  expect(update).toHaveBeenCalledTimes(3000);
});

test('the build does not count against the time limit of a query in a script', async () => {
  const writes = `EVAL "for i = 1, 9000 do redis.call('HSET', i, 'n', i) end" 0`;
  const { start } = await restarted(['FT.CREATE i SCHEMA n NUMERIC', writes]);
  const pass = manualStopwatch();
  const { update } = SearchIndex.prototype;
  const slow = vi.spyOn(SearchIndex.prototype, 'update').mockImplementation(function (...args) {
    pass(10);
    return update.apply(this, args);
  });
  onTestFinished(() => slow.mockRestore());
  const server = await start();
  const query = "return redis.call('FT.SEARCH', 'i', '@n:[7 7]', 'NOCONTENT')";
  expect(server.call('EVAL', query, 0)).toEqual([1, '7']);
});

test('a TEMPORARY index that has not been built yet expires with its documents', async () => {
  const { start } = await restarted([
    'FT.CREATE large PREFIX 1 d SCHEMA n NUMERIC',
    `EVAL "for i = 1, 20000 do redis.call('HSET', 'd' .. i, 'n', i) end" 0`,
    'FT.CREATE brief PREFIX 1 t TEMPORARY 60 SCHEMA n NUMERIC',
    'HSET t n 1',
  ]);
  const server = await start();
  server.advance(61_000);
  const indexesLater = () => [server.advance(61_000), server.call('FT._LIST')][1];
  await expect.poll(indexesLater).toEqual(['large']);
  expect(server.call('EXISTS', 't')).toBe(0);
});

test('DD in an AOF deletes the documents, and only those', async () => {
  const { start } = await restarted(
    [
      'HSET old n 1',
      'FT.CREATE late SKIPINITIALSCAN PREFIX 1 o SCHEMA n NUMERIC',
      'FT.CREATE some PREFIX 1 d FILTER @n>1 SCHEMA n NUMERIC',
      'FT.CREATE all SCHEMA n NUMERIC',
      ...['HSET d1 n 1', 'HSET d2 n 2', 'HSET other n 1'],
    ],
    ['FT.DROPINDEX some DD', 'FT.DROPINDEX late DD'],
  );
  expect(contentOf(await start())).toEqual({ keys: ['d1', 'old'], all: ['d1', 'old'] });
});

test.each([1, 2, 3, 4, 5, 6, 7, 8])('random writes and indexes, seed %i', async (seed) => {
  const random = seeded(seed);
  const pick = (choices) => choices[random(choices.length)];
  const key = () => pick(['a', 'b']) + pick([1, 2, 3, 4, 5]);
  const name = () => pick(['i', 'j', 'k']);
  const kinds = [
    ...Array(6).fill(() => `HSET ${key()} n ${pick([1, 2, 20])}`),
    () => `DEL ${key()}`,
    () => `RENAME ${key()} ${key()}`,
    () => `EXPIRE ${key()} 9999`,
    () =>
      `FT.CREATE ${name()} ${pick(['', '', 'SKIPINITIALSCAN'])} ${pick(['', 'PREFIX 1 a'])} SCHEMA n NUMERIC`,
    () => (random(3) === 0 ? `FT.DROPINDEX ${name()} ${pick(['', 'DD'])}` : 'PING'),
  ];
  const tolerant = (line) => `EVAL "redis.pcall(unpack(ARGV))" 0 ${line}`;
  const { before, start } = await restarted(
    Array.from({ length: 80 }, () => tolerant(pick(kinds)())),
  );
  expect(Object.keys(before).length).toBeGreaterThan(1);
  expect(contentOf(await start())).toEqual(before);
});

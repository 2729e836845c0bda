// @slow
/** The SCAN family keeps to COUNT while deletions in scan order crowd the rest into a few buckets. */
import { expect, test } from 'vitest';
import { Opened } from '../support/opened.js';

const SIZE = 100_000;
const COUNT = 500;
const opened = new Opened();

test.each([
  ['SCAN', 'MSET', 'DEL', 1],
  ['SSCAN k', 'SADD k', 'SREM k', 1],
  ['HSCAN k', 'HSET k', 'HDEL k', 2],
  ['ZSCAN k', 'ZADD k', 'ZREM k', 2],
])('%s', async (scan, add, remove, stride) => {
  const server = await opened.server({ clock: 'manual', debugArena: false });
  const call = (start, ...words) => server.call(...start.split(' '), ...words);
  for (let i = 0; i < SIZE; i += 1000)
    call(add, ...Array.from({ length: 2000 }, (_, k) => i + (k >> 1)));
  let [cursor, most, removed] = ['0', 0, 0];
  do {
    const [next, items] = call(scan, cursor, 'COUNT', COUNT);
    const names = items.filter((_, i) => i % stride === 0);
    if (names.length > 0) removed += call(remove, ...names);
    most = Math.max(most, names.length);
    cursor = next;
    server.advance(100);
  } while (cursor !== '0');
  expect(removed).toBe(SIZE);
  expect(most).toBeLessThan(2 * COUNT);
});

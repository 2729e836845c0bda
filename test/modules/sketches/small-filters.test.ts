/** Bloom filters with the same parameters share them. */
import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { numbers, packedTwins } from '../../support/packed-twins.js';

const opened = new Opened();

test('a default filter is small, and stays the same when another one grows', async () => {
  const server = await opened.server({});
  for (const key of ['a', 'b']) server.call('BF.ADD', key, 'x');
  const before = server.call('BF.DEBUG', 'a');
  server.call('BF.MADD', 'b', ...Array(1000).keys());
  expect(server.call('BF.DEBUG', 'b')).toHaveLength(5);
  expect(server.call('BF.DEBUG', 'a')).toEqual(before);
  expect(server.call('MEMORY', 'USAGE', 'a')).toBeLessThan(400);
});

test('a Bloom filter is packed although its parameters are not shared', async () => {
  const { finish, packed, run } = await packedTwins(opened);
  for (let i = 1; i <= 1024; i++) packed.server.call('BF.RESERVE', i, 0.1, i);
  await run('FLUSHALL', 'BF.RESERVE k 0.0123 7', `BF.MADD k ${numbers(50)}`);
  expect(await run(`BF.MADD k ${numbers(200)}`, 'BF.DEBUG k')).toBe(0);
  expect(await run(`BF.MADD k ${numbers(30_000)}`)).toBe(1);
  await finish();
});

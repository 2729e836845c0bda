/** Bloom filters with the same parameters share them. */
import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';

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

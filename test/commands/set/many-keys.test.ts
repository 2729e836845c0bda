/** Commands on more sets than there are pooled views. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { KeySet } from '../../../src/keyspace/set/key-set.js';
import { Opened } from '../../support/opened.js';

const opened = new Opened();

test('sets of all encodings share a few views', async () => {
  const server = await opened.server({});
  const keys = Array.from({ length: 300 }, (_, i) => `s${i}`);
  const own = keys.map((key, i) => [`${i + 10}`, key, key.repeat(400)][i % 3]);
  for (const [i, key] of keys.entries()) server.call('SADD', key, 1, 2, own[i]);
  server.call('SADD', 'small', 1, 3);
  server.call('SADD', 'large', 3, ...own);
  const attach = vi.spyOn(KeySet.prototype, 'attach');
  onTestFinished(() => attach.mockRestore());
  const members = (name: string, ...rest: string[]) =>
    (server.call(name, ...rest) as string[]).sort();
  expect(members('SUNION', ...keys, ...keys)).toEqual(['1', '2', ...own].sort());
  expect(attach).toHaveBeenCalledTimes(2 * keys.length);
  expect(members('SINTER', ...keys, 'small')).toEqual(['1']);
  for (const first of ['small', 'large']) expect(members('SDIFF', first, ...keys)).toEqual(['3']);
  expect(server.call('SUNIONCARD', 301, ...keys, 'large')).toBe(303);
  expect(new Set(attach.mock.contexts).size).toBeLessThanOrEqual(64);
});

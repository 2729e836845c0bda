/** Large values that pass through a script use the buffers of the pool, again and again. */
import { createHash } from 'node:crypto';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Opened } from '../../support/opened.js';

const opened = new Opened();
const VALUE_BYTES = 2_000_000;
const SCRIPT = `
  local first, second = redis.call('DUMP', 'a'), redis.call('DUMP', 'b')
  redis.call('RESTORE', 'b', 0, first, 'REPLACE')
  redis.call('RESTORE', 'a', 0, second, 'REPLACE')`;

const noise = (seed: string) =>
  createHash('shake128', { outputLength: VALUE_BYTES / 2 })
    .update(seed)
    .digest('hex');

test('they arrive unchanged, and only the first runs allocate', async () => {
  const server = await opened.server({ rdbcompression: false, debugArena: false });
  const [a, b] = [noise('a'), noise('b')];
  server.call('MSET', 'a', a, 'b', b);
  const swap = () => server.call('EVAL', SCRIPT, 0);
  swap();
  swap();
  const spies = [vi.spyOn(Buffer, 'allocUnsafeSlow'), vi.spyOn(Buffer, 'concat')];
  onTestFinished(() => void vi.restoreAllMocks());
  for (let i = 0; i < 5; i++) swap();
  const sizes = spies.flatMap(({ mock }) => mock.results.map(({ value }) => value.length));
  expect(sizes.reduce((sum, size) => sum + size, 0)).toBeLessThan(VALUE_BYTES);
  expect([server.call('GET', 'a') === b, server.call('GET', 'b') === a]).toEqual([true, true]);
});

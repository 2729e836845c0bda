/**
 * Writes whose path matches every object of a large document, with the default configuration. The
 * result is compared with the same change to JavaScript objects.
 */
import { expect, onTestFinished, test, vi } from 'vitest';
import { v8Heap } from '../../../src/platform/v8-heap.js';
import { Opened } from '../../support/opened.js';

const COUNT = 10_000;
const opened = new Opened();

function item(i: number) {
  return { qty: i % 7, name: `n${i}`, ok: true, tags: ['a', 'b'], dim: { w: 1, h: 2 } };
}

test.each<[string, (old: ReturnType<typeof item>) => object]>([
  ['DEL $..dim', () => ({ dim: undefined })],
  ['CLEAR $..dim', () => ({ dim: {} })],
  ['NUMINCRBY $.items[*].qty 95', ({ qty }) => ({ qty: qty + 95 })],
  ['NUMMULTBY $..["w","h","w"] 3', () => ({ dim: { w: 9, h: 6 } })],
  ['SET $.items[?(@.qty>2)].name 0', ({ qty }) => (qty > 2 ? { name: 0 } : {})],
  ['MSET $..ok null', () => ({ ok: null })],
  ['MERGE $.items[*] {"ok":null,"new":1}', () => ({ ok: undefined, new: 1 })],
  [
    'MERGE $.items..[?(@.name||@.w)] {"qty":null,"new":1}',
    ({ dim }) => ({ qty: undefined, dim: { ...dim, new: 1 }, new: 1 }),
  ],
  ['TOGGLE $..ok', () => ({ ok: false })],
  ['STRAPPEND $..name "x"', ({ name }) => ({ name: `${name}x` })],
  ['ARRAPPEND $..tags 1 2', () => ({ tags: ['a', 'b', 1, 2] })],
  ['ARRINSERT $..tags 1 1', () => ({ tags: ['a', 1, 'b'] })],
  ['ARRPOP $..tags 0', () => ({ tags: ['b'] })],
  ['ARRTRIM $..tags 0 0', () => ({ tags: ['a'] })],
])('JSON.%s', async (line, change) => {
  const server = await opened.server();
  const items = Array.from({ length: COUNT }, (_, i) => item(i));
  server.call('JSON.SET', 'k', '$', JSON.stringify({ items }));
  const [name, ...args] = line.split(' ');
  server.call(`JSON.${name}`, 'k', ...args);
  const expected = JSON.stringify({ items: items.map((old) => ({ ...old, ...change(old) })) });
  expect(server.call('JSON.GET', 'k') === expected).toBe(true);
});

test('a write may have more than a million matches', async () => {
  const server = await opened.server();
  server.call('JSON.SET', 'k', '$', `[${'1,'.repeat(1_100_000)}1]`);
  expect(server.call('JSON.CLEAR', 'k', '$[*]')).toBe(1_100_001);
});

test('a server with a smaller heap replays such a write, although it refuses one from a client', async () => {
  const options = { dir: opened.folder(), appendonly: true };
  const first = await opened.server(options);
  first.call('JSON.SET', 'k', '$', `[${'1,'.repeat(1_100_000)}1]`);
  first.call('JSON.CLEAR', 'k', '$[*]');
  await first.close();
  const limit = vi.spyOn(v8Heap, 'limitBytes', 'get').mockReturnValue(256 * 1024 * 1024);
  onTestFinished(() => limit.mockRestore());
  const second = await opened.server(options);
  expect(second.call('JSON.GET', 'k', '$[-1]')).toBe('[0]');
  expect(() => second.call('JSON.SET', 'k', '$[*]', 2)).toThrow('more matches than fit');
});

test('a write that would make the document far too large changes nothing', async () => {
  const server = await opened.server();
  server.call('JSON.SET', 'k', '$', `[${'1,'.repeat(COUNT)}1]`);
  const value = JSON.stringify('x'.repeat(1_000_000));
  expect(() => server.call('JSON.SET', 'k', '$[*]', value)).toThrow('limit of 512 MB');
  expect(server.call('JSON.GET', 'k', '$[0]')).toBe('[1]');
});

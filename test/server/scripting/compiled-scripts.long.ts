/** The cap on compiled code, and what scripts count against `maxmemory`. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { LateEngine } from '../../../src/lua/host/late-engine.js';
import { infoNumber } from '../../support/info.js';
import { Opened } from '../../support/opened.js';

const MIB = 1024 * 1024;
const opened = new Opened();

async function start(maxmemory: number, compilesAtOnce = true) {
  const server = await opened.server({
    maxmemory,
    'maxmemory-policy': 'allkeys-lru',
    'lua-compile-at-once': compilesAtOnce,
  });
  const compile = vi.spyOn(LateEngine.prototype, 'compile');
  onTestFinished(() => compile.mockRestore());
  return {
    server,
    compile,
    info: (field: string) => infoNumber(String(server.call('INFO')), field),
    /** Each dash is escaped in the generated code, which is so made large at little cost. */
    load: (n: number, length = 8000) =>
      String(server.call('SCRIPT', 'LOAD', `local s = '${'-'.repeat(length)}' return ${n}`)),
    run: (sha: string) => server.call('EVALSHA', sha, 0),
  };
}

test('many scripts evict no key, and all of them still run', async () => {
  const { server, info, load, run } = await start(8 * MIB);
  server.call('SET', 'k', 'v');
  const names = Array.from({ length: 150 }, (_, i) => load(i));
  expect(names.map(run)).toEqual([...names.keys()]);
  expect(server.call('DBSIZE')).toBe(1);
  expect(info('used_memory_scripts_eval')).toBeLessThan(150 * 8300);
  expect(info('used_memory_vm_eval') / MIB).toBeCloseTo(7.8, 0);
  server.call('SCRIPT', 'FLUSH');
  expect(info('used_memory_vm_eval')).toBe(0);
});

test('a hot script and one above the cap are compiled once while others come and go', async () => {
  const { compile, load, run } = await start(8 * MIB);
  const hot = [load(-1), load(-2, 800_000)];
  for (let i = 0; i < 100; i++) expect([...hot, load(i)].map(run)).toEqual([-1, -2, i]);
  expect(compile).toHaveBeenCalledTimes(102);
});

test.each([
  [0.5, 0],
  [1.1, 0.15],
  [3, 0.7],
])('scripts that fill %d of the cap, called in turn, miss at most %d', async (share, missed) => {
  const { info, load, run } = await start(8 * MIB, false);
  const length = 100_000;
  const names = Array.from({ length: (share * 8 * MIB) / length }, (_, i) => load(i, length));
  for (let round = 0; round < 4; round++) expect(names.map(run)).toEqual([...names.keys()]);
  expect(info('recompiled_scripts') / 4 / names.length).toBeLessThanOrEqual(missed);
  // When the others are idle, one that was left out is kept from its second call on.
  const before = info('recompiled_scripts');
  for (const name of names) for (let i = 0; i < 5; i++) run(name);
  expect(info('recompiled_scripts') - before).toBeLessThanOrEqual(2 * names.length);
});

test('only one script may exceed the cap', async () => {
  const { info, load } = await start(8 * MIB);
  load(1, 800_000);
  const one = info('used_memory_vm_eval');
  load(2, 800_000);
  expect(info('used_memory_vm_eval')).toBe(one);
});

test('the cap follows maxmemory', async () => {
  const { server, info, load } = await start(0);
  for (let i = 0; i < 200; i++) load(i);
  expect(info('used_memory_vm_eval')).toBeGreaterThan(16 * MIB);
  server.call('CONFIG', 'SET', 'maxmemory', '8mb');
  expect(info('used_memory_vm_eval') / MIB).toBeCloseTo(7.8, 0);
});

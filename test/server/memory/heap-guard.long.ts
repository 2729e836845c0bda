/**
 * The heap guard's decisions, on a fake heap whose size the test sets. Real heaps are tested in
 * test/memory.
 */
import { afterEach, describe, expect, test } from 'vitest';
import { heapFlags } from '../../../src/cli/heap-size.js';
import { PACKED_MAX_BYTES } from '../../../src/keyspace/packing/packer.js';
import { HeapGauge } from '../../../src/platform/heap-gauge.js';
import { oldSpaceLimit } from '../../../src/platform/v8-heap.js';
import { type SlowClient, SlowRig } from '../../support/slow-client.js';

const MB = 1024 * 1024;
const GB = 1024 * MB;
const OOM = /^-OOM .*--max-old-space-size/;
/** A set with this member is an object on the heap. */
const LONG = 'v'.repeat(PACKED_MAX_BYTES - 100);

/** Sizes are in percent of the limit. */
class FakeHeap {
  readonly limitBytes = MB;
  live = 10;
  garbage = 0;
  fullCollections = 0;

  usedBytes(): number {
    return ((this.live + this.garbage) * this.limitBytes) / 100;
  }

  collect(type: 'minor' | 'major'): void {
    if (type === 'minor') return;
    this.garbage = 0;
    this.fullCollections++;
  }
}

describe('the heap guard', () => {
  let rig: SlowRig;
  let heap: FakeHeap;
  let client: SlowClient;
  const ask = (request: string) => rig.ask(client, request);

  function start(policy = 'noeviction'): void {
    heap = new FakeHeap();
    const options = { heapGauge: new HeapGauge(heap), ownsHeap: true };
    rig = new SlowRig({ 'maxmemory-policy': policy as 'noeviction' }, undefined, options);
    client = rig.connect();
  }

  async function addSets(count: number, ttl = false): Promise<void> {
    for (let i = 0; i < count; i++) {
      client.send(`SADD ${ttl}${i} ${LONG}\r\n${ttl ? `EXPIRE ${ttl}${i} 999\r\n` : ''}`);
    }
    await expect.poll(() => ask('ECHO done')).toContain('done');
    await rig.settle();
  }

  afterEach(() => rig.close());

  test('runs no GC below the first threshold, and does not refuse writes because of garbage', async () => {
    start();
    heap.live = 60;
    await rig.advance(1000);
    expect(heap.fullCollections).toBe(0);
    heap.garbage = 35;
    await rig.advance(1000);
    expect(heap.fullCollections).toBe(1);
    expect(await ask('SET k v')).toBe('+OK\r\n');
  });

  test('refuses writes first and WATCH at a higher threshold, and logs it once', async () => {
    start();
    heap.live = 73;
    await rig.advance(100);
    expect(await ask('SET k v')).toMatch(OOM);
    expect(await ask('WATCH k')).toBe('+OK\r\n');
    heap.live = 80;
    await rig.advance(100);
    expect(await ask('WATCH l')).toMatch(OOM);
    expect(await ask('DEL k')).toBe(':0\r\n');
    expect(rig.logged.filter((line) => line.includes('--max-old-space-size=2'))).toHaveLength(1);
  });

  test('drops compiled scripts before it evicts or refuses', async () => {
    start('allkeys-lru');
    await addSets(300);
    await ask('EVAL "return 1" 0');
    const { compiled } = rig.server.scripting.cache;
    heap.usedBytes = () => (compiled.bytes > 0 ? 0.73 : 0.6) * MB;
    await rig.advance(100);
    expect(compiled.bytes).toBe(0);
    expect(await ask('SET k v')).toBe('+OK\r\n');
    expect(await ask('DBSIZE')).toBe(':301\r\n');
  });

  test('on a full heap recompiles a small script, and refuses one that does not fit', async () => {
    start();
    const [small, large] = [1, 200].map((lines) => `EVAL "${'type(1) '.repeat(lines)}return 1" 0`);
    for (const request of [small, large]) expect(await ask(request)).toBe(':1\r\n');
    heap.live = 73;
    await rig.advance(100);
    expect(await ask(small)).toBe(':1\r\n');
    expect(await ask(large)).toMatch(OOM);
  });

  test('accepts writes again once objects have become garbage', async () => {
    start();
    heap.live = 73;
    await rig.advance(100);
    expect(await ask('SET k v')).toMatch(OOM);
    [heap.live, heap.garbage] = [43, 30];
    await expect.poll(() => ask('SET k v')).toBe('+OK\r\n');
  });

  test.each(['volatile-lru', 'volatile-random', 'volatile-ttl'])(
    'under %s evicts only keys that have a TTL and use the JavaScript heap',
    async (policy) => {
      start(policy);
      await addSets(480);
      await addSets(480, true);
      await ask('SET string v EX 1000');
      heap.live = 73;
      await rig.advance(1000);
      expect(await ask('SET k v')).toBe('+OK\r\n');
      expect(await ask('EXISTS string')).toBe(':1\r\n');
      const [, keys, expires] = /keys=(\d+),expires=(\d+)/.exec(await ask('INFO keyspace'))!;
      expect(Number(keys) - Number(expires)).toBe(481);
      expect(Number(expires)).toBeGreaterThan(160);
      expect(Number(expires)).toBeLessThan(400);
    },
  );

  test('evicts with the largest maxmemory-samples (Redis 13000)', async () => {
    start('allkeys-lru');
    await addSets(300);
    expect(await ask('CONFIG SET maxmemory-samples 2147483647')).toBe('+OK\r\n');
    const [db] = rig.server.keyspace.databases;
    heap.usedBytes = () => (db.size === 300 ? 0.73 : 0.6) * MB;
    await rig.advance(1000);
    expect(db.size).toBeLessThan(300);
  });

  test('evicts nothing if the keys are not what fills the heap', async () => {
    start('allkeys-lru');
    await addSets(50);
    heap.live = 73;
    await rig.advance(1000);
    expect(await ask('SET k v')).toMatch(OOM);
    expect(await ask('DBSIZE')).toBe(':50\r\n');
  });
});

test.each([
  { total: 112, flags: '--max-old-space-size=64', old: 64 },
  { total: 160, flags: '--max-old-space-size=500 --max_old_space_size=64', old: 64 },
  { total: 4144, flags: '', old: 3952 },
  { total: 4144, flags: '--max-old-space-size=64', old: 3952 },
  { total: 4864, flags: '--max-semi-space-size=256', old: 4096 },
  { total: 256, flags: '', old: 192 },
])('a heap of $total MiB under "$flags" has $old MiB of old space', ({ total, flags, old }) => {
  expect(oldSpaceLimit(total * MB, flags, {})).toBe(old * MB);
});

test.each([
  '--max-old-space-size-percentage=1.5',
  '--max-old-space-size-percentage 1.5 --max-old-space-size=100',
])('%s is a share of the memory', (flags) => {
  expect(oldSpaceLimit((61 + 96) * MB, flags, {}, () => 4 * GB)).toBe(61 * MB);
});

test("a worker's old space limit comes from its resourceLimits", () => {
  expect(oldSpaceLimit(80 * MB, '', { maxOldGenerationSizeMb: 32 })).toBe(32 * MB);
});

test('the heap limit is raised to the memory size, unless the user has set it or the gain is small', () => {
  expect(heapFlags('', 4 * GB, 64 * GB)).toEqual(['--max-old-space-size=65536']);
  expect(heapFlags('--max_old_space_size=100', 100 * MB, 64 * GB)).toEqual([]);
  expect(heapFlags('', 4 * GB, 4.5 * GB)).toEqual([]);
});

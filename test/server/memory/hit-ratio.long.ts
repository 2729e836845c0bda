/** `hit-ratio-estimation`, on workloads whose hit ratio under LRU is known. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { createServer, type RespdServer } from '../../../src/index.js';
import { Keyspace } from '../../../src/keyspace/keyspace.js';
import { KeySample } from '../../../src/server/memory/hit-ratio/key-sample.js';
import { ModelCaches } from '../../../src/server/memory/hit-ratio/model-caches.js';
import { infoField, infoNumber } from '../../support/info.js';
import { RespClient } from '../../support/resp-client.js';
import { seeded } from '../../support/seeded.js';

/** They take a little over twice `maxmemory`. */
const BATCHES = Array.from({ length: 66 }, (_, i) =>
  Array.from({ length: 500 }, (_, j) => Buffer.from(`${i}:${j}`)),
);
const VALUE = Buffer.alloc(250);
let server: RespdServer;
let client: RespClient;

beforeEach(async () => {
  const next = seeded(1);
  server = await createServer({
    clock: 'manual',
    random: () => next(2 ** 30) / 2 ** 30,
    'http-port': 'any',
    maxmemory: '4608kb',
    'maxmemory-policy': 'allkeys-lru',
    'hit-ratio-estimation': 'yes',
  });
  client = await RespClient.connect(server.port);
});
afterEach(() => {
  client.close();
  return server.close();
});

const info = () => String(server.call('INFO'));
/** At a quarter, half, one, two and four times `maxmemory`. */
const ratios = () => [...info().matchAll(/point[02468]:.*ratio=(.*)/g)].map(([, x]) => Number(x));
const near = (...all: number[]) => all.map((ratio) => expect.closeTo(ratio, 1));
const store = (keys: Buffer[]) =>
  server.call('MSETEX', keys.length, ...keys.flatMap((key) => [key, VALUE]), 'EX', 5);

/** Reads all keys twice in order, and stores them after each read. */
async function loop(beforePass: () => unknown = () => {}): Promise<void> {
  for (let pass = 0; pass < 2; pass++) {
    beforePass();
    server.advance(1000);
    for (const keys of BATCHES) {
      server.call('TOUCH', ...keys);
      store(keys);
      await client.send('PING'); // `server.call` does not evict
    }
  }
}

it('shows the size at which a loop fits, until the statistics are reset', async () => {
  await loop();
  const counted = infoNumber(info(), 'hit_ratio_counted');
  expect(ratios()).toEqual([...near(0, 0, counted), expect.any(Number), ...near(0.5)]);
  expect(server.call('MEMORY', 'DOCTOR')).toMatch(/18.00M \(4x\): \d\d\.\d%/);
  const metrics = await fetch(`http://127.0.0.1:${server.httpPort}/metrics`);
  expect(await metrics.text()).toContain(`redis_estimated_hit_ratio{factor="4"} ${ratios()[4]}`);
  server.call('CONFIG', 'RESETSTAT');
  expect(server.call('MEMORY', 'DOCTOR')).toContain('too few reads');
});

it('follows the sampled eviction, which has hits in a loop that does not quite fit', async () => {
  server.call('CONFIG', 'SET', 'maxmemory', '8500kb');
  await loop();
  server.call('CONFIG', 'RESETSTAT');
  await loop();
  const counted = infoNumber(info(), 'hit_ratio_counted');
  expect(counted).toBeGreaterThan(0.3);
  expect(counted).toBeLessThan(0.9);
  expect(Math.abs(ratios()[2] - counted)).toBeLessThan(0.1);
});

it('marks an estimate that differs from the counted hits', async () => {
  await loop();
  expect(infoField(info(), 'hit_ratio_reliable')).toBe('1');
  // In a loop, it has many more hits than LRU.
  server.call('CONFIG', 'SET', 'maxmemory-policy', 'allkeys-random');
  server.call('CONFIG', 'RESETSTAT');
  await loop();
  expect(infoField(info(), 'hit_ratio_reliable')).toBe('0');
  expect(server.call('MEMORY', 'DOCTOR')).toContain('This estimate is unreliable');
  const metrics = await fetch(`http://127.0.0.1:${server.httpPort}/metrics`);
  expect(await metrics.text()).toContain('redis_estimated_hit_ratio_reliable 0');
});

it.each([
  ['deleted', () => BATCHES.map((keys) => server.call('DEL', ...keys))],
  ['expired', () => server.advance(5000)],
  ['flushed', () => server.call('FLUSHALL')],
])('expects no hits of %s keys, even if they were evicted', async (_, remove) => {
  await loop(remove);
  expect(ratios()).toEqual([0, 0, 0, 0, 0]);
});

it('uses the memory in use without maxmemory, and tells databases apart', async () => {
  server.call('CONFIG', 'SET', 'maxmemory', 0);
  await loop(() => server.call('SWAPDB', 0, 1));
  expect(ratios()).toEqual([0, 0, 0, 0, 0]);
  server.call('CONFIG', 'SET', 'maxmemory', '1gb');
  expect(ratios()).toEqual([]);
});

it('shows no curve for a few keys', () => {
  store(BATCHES[0]!);
  for (let i = 0; i < 140; i++) server.call('TOUCH', ...BATCHES[0]!);
  expect(infoField(info(), 'hit_ratio_status')).toBe('too-few-keys');
});

it('returns its memory when it is turned off', () => {
  BATCHES.slice(0, 10).forEach(store);
  const before = infoNumber(info(), 'used_memory');
  server.call('CONFIG', 'SET', 'hit-ratio-estimation', 'no');
  expect(before - infoNumber(info(), 'used_memory')).toBeGreaterThan(30_000);
  expect(info()).not.toContain('hit_ratio');
});

it('keeps a smaller sample where many keys fit', () => {
  server.call('CONFIG', 'SET', 'maxmemory', '1gb');
  for (let i = 0; i < 200; i++) store(BATCHES[0]!.map((key) => Buffer.from(`${i}:${key}`)));
  expect(infoNumber(info(), 'hit_ratio_sampled_keys')).toBeGreaterThan(2800);
  for (let i = 0; i < 10; i++) server.advance(100);
  expect(infoNumber(info(), 'hit_ratio_sampled_keys')).toBeLessThanOrEqual(2048);
});

it('lowers the sampling rate to bound the sample, and raises it after a flush', () => {
  const db = new Keyspace({ databases: 1, random: () => 0 }).databases[0]!;
  const sample = new KeySample(new ModelCaches({ samples: () => 5, now: () => 0 }));
  for (let i = 1; i < 1_000_000; i++) {
    const hash = Math.imul(i, 0x9e3779b1);
    if (sample.covers(hash)) sample.add(db, hash).isStored = true;
    sample.narrow();
  }
  expect(sample.size).toBeLessThan(8192);
  expect(sample.size / sample.rate / 1_000_000).toBeCloseTo(1, 1);
  db.clear();
  sample.sweep(0);
  expect([sample.size, sample.widen(), sample.rate]).toEqual([0, true, 1 / 32]);
});

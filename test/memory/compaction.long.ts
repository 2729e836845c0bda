/** A full cache whose value sizes shift: its resident memory, its content, and its ceilings with scaled-down limits. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Arena } from '../../src/datastructs/memory/arena.js';
import { Snapshot } from '../../src/formats/snapshot/snapshot.js';
import type { CreateServerOptions } from '../../src/index.js';
import { defragment } from '../../src/keyspace/defrag/pass.js';
import { Keyspace } from '../../src/keyspace/keyspace.js';
import { ManualClock } from '../../src/server/clock/clock.js';
import { Opened } from '../support/opened.js';
import { recount } from '../support/recount.js';
import { seeded } from '../support/seeded.js';
import { until } from '../support/wait.js';

const MIB = 1024 * 1024;
const LIMIT = 48 * MIB;
const opened = new Opened();
const random = seeded(1);
const NOISE = Buffer.from(Array.from({ length: MIB }, () => 48 + random(64)));

/** A key ends with the offset and length of its value in NOISE. */
function contentOf(key: string): Buffer {
  const [at, length] = key.split(':').slice(-2).map(Number);
  return NOISE.subarray(at, at + length);
}

async function start(options: CreateServerOptions = {}) {
  const clocks = vi.spyOn(Keyspace.prototype, 'setClock');
  onTestFinished(() => void vi.restoreAllMocks());
  const server = await opened.server({
    maxmemory: LIMIT,
    'maxmemory-policy': 'allkeys-random',
    'enable-debug-command': 'yes',
    ...options,
  });
  const keyspace = clocks.mock.contexts.at(-1) as Keyspace;
  const redis = opened.redis(server);
  const below = seeded(2);
  const resident = () =>
    keyspace.databases.reduce(
      (sum, { content }) => sum + content.arenas.sum('wastedBytes'),
      keyspace.meter.usedBytes + keyspace.pool.bytes,
    );
  let count = 0;
  /** Writes strings, hashes and lists of around this size. @returns the peak of `resident` */
  const write = async (size: number, total: number) => {
    let peak = 0;
    for (let written = 0; written < total; peak = Math.max(peak, resident())) {
      const pipeline = redis.pipeline();
      for (const end = written + MIB / 4; written < end; count++) {
        const key = `${'ssshl'[count % 5]}:${count}:${below(1000)}:${size / 4 + below(2 * size)}`;
        const value = contentOf(key);
        if (key[0] === 's') pipeline.set(key, value, 'EX', 3600);
        else if (key[0] === 'h') pipeline.hset(key, 'f', value);
        else pipeline.rpush(key, value);
        written += value.length;
      }
      expect((await pipeline.exec())!.find(([error]) => error)).toBeUndefined();
    }
    return peak;
  };
  const expectIntact = async () => {
    const keys = await redis.keys('[shl]:*');
    const read = async (key: string) => {
      const reads = { s: ['GET', key], h: ['HGET', key, 'f'], l: ['LINDEX', key, 0] };
      const value = await redis.callBuffer(...(reads[key[0]] as [string]));
      if (value !== null && !contentOf(key).equals(value as Buffer))
        expect.fail(`${key} is damaged`);
    };
    while (keys.length > 0) await Promise.all(keys.splice(0, 50).map(read));
    expect(recount(keyspace).faults).toEqual([]);
  };
  return { expectIntact, keyspace, redis, resident, server, write };
}

test('resident memory stays near maxmemory as sizes and databases change', async () => {
  const { expectIntact, keyspace, redis, write } = await start();
  for (const [db, size] of [
    [0, 2400],
    [0, 200_000],
    [1, 6000],
    [0, 30_000],
  ]) {
    await redis.select(db);
    // Each database may waste its short first segments.
    expect(await write(size, 1.5 * LIMIT)).toBeLessThan(1.15 * LIMIT + 12 * MIB);
    expect(keyspace.meter.usedBytes).toBeGreaterThan(0.95 * LIMIT);
  }
  await expectIntact();
});

test('loading an AOF compacts as the running server did', async () => {
  const options = { appendonly: true, 'auto-aof-rewrite-percentage': 0, dir: opened.folder() };
  const { redis, server, write } = await start(options);
  for (const size of [1200, 200_000]) await write(size, 1.2 * LIMIT);
  await redis.config('SET', 'maxmemory-policy', 'noeviction');
  const digest = await redis.call('DEBUG', 'DIGEST');
  await server.close();
  // The compactor's slices are timed, so a busy machine would shorten them. A typical step takes about 10 µs.
  let micros = 0;
  vi.spyOn(ManualClock.prototype, 'micros').mockImplementation(() => (micros += 10));
  const loaded = await start({ ...options, 'maxmemory-policy': 'noeviction', clock: 'manual' });
  expect(loaded.resident()).toBeLessThan(1.15 * LIMIT + 12 * MIB);
  expect(await loaded.redis.call('DEBUG', 'DIGEST')).toBe(digest);
  await loaded.expectIntact();
});

test('a load is compacted around collections that have no key yet', async () => {
  const { expectIntact, redis, server } = await start({
    dir: opened.folder(),
    maxmemory: 0,
    save: '',
  });
  const members = Array.from({ length: 400 }, (_, i) => [i, contentOf(`${i}:300`)]).flat();
  for (let i = 0; i < 60; i++)
    for (const name of ['HSET', 'SADD', 'ZADD', 'RPUSH']) server.call(name, name + i, ...members);
  const digest = await redis.call('DEBUG', 'DIGEST');
  const { databasesCron, keyspace } = server.direct.server;
  vi.spyOn(Arena.prototype, 'wastedBytes', 'get').mockReturnValue(LIMIT);
  vi.spyOn(Arena.prototype, 'touchedIn').mockReturnValue(LIMIT);
  const counts = { hits: 0, misses: 0 };
  let steps = 0;
  vi.spyOn(databasesCron, 'afterLoadStep').mockImplementation(() => {
    if (++steps % 37 === 0) Array.from(defragment(keyspace.databases, LIMIT, counts));
  });
  await redis.call('DEBUG', 'RELOAD');
  expect(counts.hits).toBeGreaterThan(0);
  expect(await redis.call('DEBUG', 'DIGEST')).toBe(digest);
  await expectIntact();
});

test.each([
  ['client', true],
  ['script', true],
  ['slot import', true],
  ['slot export', false],
  ['migration', false],
] as const)('during the pause for a %s, blocks move: %s', async (purpose, moves) => {
  const { keyspace, redis, server, write } = await start({ clock: 'manual' });
  await write(8000, 0.8 * LIMIT);
  await redis.del((await redis.keys('*')).filter((_, i) => i % 4 > 0));
  const { databasesCron, pauses } = server.direct.server;
  pauses.set(purpose, { waits: 'eviction' });
  server.call('CONFIG', 'SET', 'maxmemory', LIMIT / 3);
  const before = keyspace.capacityBytes;
  databasesCron.compactor.cron();
  await until(() => !databasesCron.compactor.isRunning);
  expect(keyspace.capacityBytes < before).toBe(moves);
});

test('a slow snapshot sees no moved or reused block', async () => {
  const { keyspace, redis, write } = await start({ dir: opened.folder(), save: '' });
  await write(8000, LIMIT / 2);
  await write(100_000, LIMIT / 3);
  const digest = await redis.call('DEBUG', 'DIGEST');
  const closings = vi.spyOn(Arena.prototype, 'beginEmptying');
  const { step } = Snapshot.prototype;
  const walk = vi.spyOn(Snapshot.prototype, 'step');
  walk.mockImplementation(function (this: Snapshot) {
    return walk.mock.calls.length % 8 === 0 ? step.call(this, 0) : 'more';
  });
  await redis.bgsave();
  await write(300_000, LIMIT);
  expect([keyspace.isBeingSaved, closings.mock.calls.length > 0]).toEqual([true, true]);
  walk.mockRestore();
  await expect.poll(() => redis.info(), { timeout: 60_000 }).toContain('rdb_bgsave_in_progress:0');
  await redis.call('DEBUG', 'RELOAD', 'NOSAVE');
  expect(await redis.call('DEBUG', 'DIGEST')).toBe(digest);
});

test('without maxmemory, the memory of deleted large values is returned', async () => {
  const { expectIntact, redis, resident, write } = await start({ maxmemory: 0 });
  await write(200_000, 200 * MIB);
  await redis.del((await redis.keys('*')).filter((_, i) => i % 20 > 0));
  await expect.poll(resident, { timeout: 10_000 }).toBeLessThan(24 * MIB);
  await expectIntact();
});

test('a database outgrows its arena, and still evicts', async () => {
  const { expectIntact, keyspace, redis, write } = await start({
    dir: opened.folder(),
    rdbcompression: false,
    save: '',
  });
  Object.assign(keyspace.pool, { maxSegments: 12 });
  for (const size of [4000, 40_000]) await write(size, 1.5 * LIMIT);
  expect(keyspace.databases[0].content.arenas.all.length).toBeGreaterThan(2);
  expect(keyspace.evicted).toBeGreaterThan(0);
  await Promise.all((await redis.keys('*')).map((key) => redis.persist(key)));
  await expectIntact();
  await redis.call('DEBUG', 'RELOAD');
  await expectIntact();
});

test('collections that grow leave an arena before it is full', async () => {
  const { expectIntact, keyspace, redis } = await start({ maxmemory: 2 * LIMIT });
  Object.assign(keyspace.pool, { maxSegments: 20 });
  for (let field = 0; field < 20; field++)
    for (let key = 0; key < 60; key++) await redis.hset(`${key}`, field, contentOf('0:60000'));
  expect(await redis.dbsize()).toBe(60);
  await expectIntact();
});

test('the limit on the number of keys is enforced by the policy', async () => {
  const { keyspace, redis, server } = await start({ maxmemory: 0, clock: 'manual' });
  keyspace.maxKeys = 100;
  const add = async (key: number) => {
    server.advance(100);
    await nextTurn();
    await redis.set(`${key}`, 'value');
  };
  for (let key = 0; key < 150; key++) await add(key);
  expect(keyspace.databases[0].size).toBe(101);
  await redis.config('SET', 'maxmemory-policy', 'noeviction');
  await expect(add(150)).rejects.toThrow('OOM');
});

// @slow
/** `value-compression`. The differential and matrix tests run all commands on compressed strings. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ZlibStream } from '../../../src/keyspace/compression/deflate.js';
import { infoField, infoNumber } from '../../support/info.js';
import { Opened } from '../../support/opened.js';
import { recount } from '../../support/recount.js';
import { seeded } from '../../support/seeded.js';
import { until } from '../../support/wait.js';

const opened = new Opened();
const MAXMEMORY = 4 * 2 ** 20;

/** About 2 KB, with much in common between documents and little within one. */
function documentOf(i: number, schema = 1): string {
  const [name, value] = [seeded(schema), seeded(i + 100)];
  return JSON.stringify(
    Array.from({ length: 64 }, () => ({
      [`${name(1e9).toString(36)}${name(1e9).toString(36)}_of_a_record`]: value(9),
    })),
  );
}

async function start(options = {}) {
  const server = await opened.server({
    clock: 'manual',
    'enable-debug-command': 'yes',
    'value-compression': true,
    'value-compression-cpu': 100,
    'value-compression-idle-time': 1,
    ...options,
  });
  const redis = opened.redis(server);
  const field = (name: string) => infoField(String(server.call('INFO')), name);
  const info = (name: string) => infoNumber(String(server.call('INFO')), name);
  const advanceUntil = (isDone: () => boolean) =>
    until(() => {
      server.advance(100);
      return isDone();
    });
  const compressed = (count: number) => advanceUntil(() => info('compressed_keys') === count);
  const fill = (count: number, schema = 1) =>
    Promise.all(
      Array.from({ length: count }, (_, i) => redis.set(`${schema}:${i}`, documentOf(i, schema))),
    );
  const digest = () => server.call('DEBUG', 'DIGEST');
  return { advanceUntil, compressed, digest, field, fill, info, redis, server };
}

test.each([true, false])(
  'zlib gives back any bytes, also after a result that did not fit (handle: %s)',
  async (usesHandle) => {
    const dictionary = Buffer.from(documentOf(0));
    const deflater = new ZlibStream('deflate', dictionary, usesHandle);
    const inflater = new ZlibStream('inflate', dictionary, usesHandle);
    const [packed, plain] = [Buffer.alloc(9000), Buffer.alloc(9000)];
    await fc.assert(
      fc.property(fc.uint8Array(), fc.nat(2000), (bytes, shared) => {
        const input = Buffer.concat([Buffer.from('x'), bytes, dictionary.subarray(0, shared)]);
        expect(deflater.run(input, 0, input.length, packed, 0, 1)).toBe(1);
        const size = deflater.run(input, 1, input.length - 1, packed, 3, 8000);
        return plain
          .subarray(0, inflater.run(packed, 3, size, plain, 0, 9000))
          .equals(input.subarray(1));
      }),
    );
  },
);

test('idle strings are compressed without a trace, and become plain when they are used', async () => {
  const dir = opened.folder();
  const { compressed, info, redis, server } = await start({ dir });
  const random = seeded(1);
  const values = {
    small: documentOf(1),
    large: documentOf(2).repeat(100),
    short: 'a'.repeat(100),
    random: Buffer.from(Array.from({ length: 2000 }, () => random(256))),
  };
  await redis.mset(values);
  await redis.expire('large', 1_000_000);
  await redis.client('NO-TOUCH' as never, 'ON' as never);
  const facts = async () => {
    await redis.save();
    const rdb = readFileSync(join(dir, 'dump.rdb')).toString('latin1');
    const replies = Object.keys(values).flatMap((key) =>
      [['GET'], ['DUMP'], ['STRLEN'], ['EXPIRETIME'], ['OBJECT', 'ENCODING']].map(
        async ([name, ...words]) => (await redis.callBuffer(name, ...words, key))!.toString(),
      ),
    );
    return [rdb.slice(rdb.indexOf('small'), -8), ...(await Promise.all(replies))];
  };
  const before = await facts();
  await redis.watch('small', 'large');
  await compressed(2);
  expect(info('compression_saved_bytes')).toBeGreaterThan(0.9 * values.large.length);
  expect(info('rdb_changes_since_last_save')).toBe(0);
  expect(await facts()).toEqual(before);
  expect(await redis.object('IDLETIME', 'small')).toBe(await redis.object('IDLETIME', 'short'));

  for (let i = 0; i < 10; i++) server.call('MGET', 'small', 'large');
  await until(() => info('compressed_keys') === 0);
  expect(await facts()).toEqual(before);
  expect(await redis.multi().ping().exec()).toEqual([[null, 'PONG']]);
});

test('a large string that changes while the thread pool compresses it keeps the change', async () => {
  const { advanceUntil, compressed, server } = await start();
  server.call('SET', 'large', 'a'.repeat(300_000));
  const { converter } = server.direct.server.databasesCron.compression;
  await advanceUntil(() => converter.isWaiting && server.call('SETRANGE', 'large', 0, 'b') !== 0);
  await compressed(1);
  expect(server.call('GETRANGE', 'large', 0, 1)).toBe('ba');
});

test('the totals and the memory follow every way of moving and removing a string', async () => {
  const { compressed, fill, info, server } = await start();
  await fill(6);
  await compressed(6);
  for (const line of [
    'RENAME 1:0 a',
    'COPY a b DB 1',
    'MOVE 1:1 2',
    'EXPIRE a 5',
    'SET 1:2 x',
    'APPEND 1:3 x',
    'DEL 1:4',
    'SWAPDB 1 3',
  ])
    server.call(...(line.split(' ') as [string]));
  expect([info('compressed_keys'), server.callWith({ db: 3 }, 'GET', 'b')]).toEqual([
    4,
    documentOf(0),
  ]);
  const { keyspace } = server.direct.server;
  expect(recount(keyspace)).toEqual({ bytes: keyspace.meter.usedBytes, faults: [] });
  server.call('DEL', 'a', '1:5');
  for (const db of [2, 3]) server.callWith({ db }, 'FLUSHDB');
  expect(['compressed_keys', 'compressed_bytes', 'compression_saved_bytes'].map(info)).toEqual([
    0, 0, 0,
  ]);
});

test.each(['noeviction', 'volatile-lru', 'allkeys-lru'])(
  'with %s, twice maxmemory fits',
  async (policy) => {
    const { fill, info, redis } = await start({ maxmemory: MAXMEMORY, 'maxmemory-policy': policy });
    await fill(4000);
    expect([info('evicted_keys'), await redis.get('1:0')]).toEqual([0, documentOf(0)]);
  },
);

test('once everything is compressed, the policy applies', async () => {
  const { fill, info, redis } = await start({
    maxmemory: MAXMEMORY / 2,
    'value-compression-dictionary': false,
  });
  await expect(fill(4000)).rejects.toThrow('OOM');
  await redis.config('SET', 'maxmemory-policy', 'allkeys-lru');
  expect(info('compressed_keys')).toBeGreaterThan(1000);
  await fill(500, 2);
  expect(info('evicted_keys')).toBeGreaterThan(0);
});

test('a restart from an AOF with overwrites leaves room for writes', async () => {
  const options = { maxmemory: MAXMEMORY / 2, appendonly: true, dir: opened.folder() };
  const { server } = await start(options);
  const write = async (from: number, to: number) => {
    const redis = opened.redis(server);
    for (let i = from; i < to; i++) await redis.set(`${i}`, documentOf(i).repeat(5));
  };
  await write(0, 400);
  await write(0, 200);
  await server.restart();
  await write(400, 500);
  expect(server.call('DBSIZE')).toBe(500);
});

test('a replica that has loaded beside its old data has room for writes once promoted', async () => {
  const master = await start({ 'value-compression': false, 'repl-diskless-sync-delay': 0 });
  const replica = await start({ maxmemory: MAXMEMORY, 'repl-diskless-load': 'swapdb' });
  await Promise.all([master.fill(2000), replica.fill(200)]);
  master.server.call('CONFIG', 'SET', 'repl-timeout', 1_000_000);
  await replica.redis.replicaof('127.0.0.1', master.server.port);
  await master.advanceUntil(() => replica.field('master_link_status') === 'up');
  await replica.redis.replicaof('NO', 'ONE');
  await replica.fill(600, 2);
  expect(await replica.redis.dbsize()).toBe(2600);
});

test('under noeviction a bulk writer waits for compression, and is then refused', async () => {
  const maxmemory = MAXMEMORY / 2;
  const { info, redis, server } = await start({ maxmemory, 'value-compression-dictionary': false });
  const values = Array.from({ length: 200 }, (_, i) => documentOf(i));
  await expect(async () => {
    for (let i = 0; i < 30; i++) await redis.mset(values.flatMap((v, j) => [`${i}:${j}`, v]));
  }).rejects.toThrow('OOM');
  expect(server.direct.server.keyspace.usedBytes).toBeLessThan(
    maxmemory + 2 * values.join().length,
  );
  expect(info('compressed_keys')).toBeGreaterThan(0.98 * Number(server.call('DBSIZE')));
});

test.each([
  ['is not charged for time without the core', 0, false],
  ['ends compression once it is spent', 1e6, true],
])('the CPU budget %s', async (_, cpuUsPerRead, evicts) => {
  const { fill, info, server } = await start({
    maxmemory: MAXMEMORY / 2,
    'maxmemory-policy': 'allkeys-lru',
    'value-compression-cpu': 1,
  });
  let [nowUs, user] = [server.direct.server.clock.micros(), 0];
  server.direct.server.clock.micros = () => (nowUs += 500);
  const usage = vi.spyOn(process, 'cpuUsage');
  usage.mockImplementation(() => ({ system: 0, user: (user += cpuUsPerRead) }));
  onTestFinished(() => usage.mockRestore());
  await fill(1500);
  expect(info('evicted_keys') > 0).toBe(evicts);
});

test('a restart and a replica stay within maxmemory, and so does turning it off', async () => {
  const options = { maxmemory: MAXMEMORY, 'maxmemory-policy': 'allkeys-lru' };
  const master = await start({ ...options, dir: opened.folder() });
  const { advanceUntil, digest, field, fill, info, redis, server } = master;
  const expectWhole = (node: typeof master) => {
    expect(node.server.direct.server.keyspace.usedBytes).toBeLessThan(MAXMEMORY);
    expect(node.digest()).toBe(before);
  };
  await fill(3000);
  const before = digest();
  await redis.save();
  await server.restart();
  expectWhole(master);
  const replica = await start({ ...options, replicaof: { host: '127.0.0.1', port: server.port } });
  server.call('CONFIG', 'SET', 'repl-timeout', 1_000_000, 'repl-backlog-size', '16kb');
  await advanceUntil(() => replica.field('master_link_status') === 'up');
  expectWhole(replica);

  await master.compressed(3000);
  server.call('CONFIG', 'SET', 'value-compression', 'no');
  await advanceUntil(() => !server.direct.server.databasesCron.compression.isBusy);
  expect(info('compressed_keys')).toBeLessThan(2500);
  expectWhole(master);
  server.call('CONFIG', 'SET', 'maxmemory', 0);
  await advanceUntil(() => field('compressed_keys') === undefined);
  expect(digest()).toBe(before);
});

test('the dictionary follows the data, and can be given up', async () => {
  const { advanceUntil, compressed, digest, fill, info, server } = await start();
  const usage = (key: string) => server.call('MEMORY', 'USAGE', key) as number;
  await fill(200);
  await compressed(200);
  const { codec } = server.direct.server.databasesCron.compression.converter;
  codec.untilSample = 0;
  await fill(200, 2);
  const before = digest();
  await compressed(400);
  for (const schema of [1, 2])
    expect(usage(`${schema}:199`)).toBeLessThan(0.8 * usage(`${schema}:0`));
  server.call('CONFIG', 'SET', 'value-compression-dictionary', 'no');
  await advanceUntil(() => codec.inflaters.size === 1);
  expect([info('compressed_keys'), digest()]).toEqual([400, before]);
});

test('a snapshot keeps the dictionaries of a flushed database', async () => {
  const { advanceUntil, compressed, digest, field, fill, redis, server } = await start({
    'rdb-key-save-delay': 2000,
    dir: opened.folder(),
  });
  await fill(200);
  await compressed(200);
  const before = digest();
  await Promise.all([redis.bgsave(), redis.flushdb()]);
  const { compression } = server.direct.server.databasesCron;
  compression.cron();
  expect([compression.converter.codec.inflaters.size, field('rdb_bgsave_in_progress')]).toEqual([
    1,
    '1',
  ]);
  await advanceUntil(() => field('rdb_bgsave_in_progress') === '0');
  await server.restart();
  expect(digest()).toBe(before);
});

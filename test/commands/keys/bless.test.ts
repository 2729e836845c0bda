/** BLESS. Eviction itself is tested in keyspace/blessed-keys.test.ts, and copies in the matrix. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createClient } from 'redis';
import { expect, test } from 'vitest';
import { createCluster } from '../../../src/index.js';
import { infoNumber } from '../../support/info.js';
import { describeReplies } from '../../support/module-type.js';
import { Opened } from '../../support/opened.js';

const opened = new Opened();
const BLESSED = /NO-EVICT/;
const bless = (redis, key) => redis.call('BLESS', 'SET', key, 'NO-EVICT');
const blessedKeys = async (redis) => (await redis.call('BLESS', 'SCAN', 0, 'NO-EVICT'))[1].sort();

describeReplies('BLESS', [
  ['BLESS SET k NO-EVICT', '-ERR no such key'],
  ['BLESS GET k', '-ERR no such key'],
  'RPUSH k a',
  ['BLESS SET k FOREVER', '-ERR syntax error'],
  ['BLESS SCAN 0 NO-EVICT COUNT', '-ERR syntax error'],
  ['BLESS SCAN 0 NO-EVICT COUNT 0', /out of range/],
  ['BLESS CLEAR k NO-EVICT', ':0'],
  ['BLESS SET k no-evict', ':1'],
  'SET k text EX 100',
  ['BLESS SET k NO-EVICT', ':0'],
  'RENAME k renamed',
  'COPY renamed k',
  'MOVE renamed 1',
  ['BLESS SCAN 4294967295 NO-EVICT', /"0".*"k"/],
  'DEL k',
  'SET k new',
  ['BLESS CLEAR k NO-EVICT', ':0'],
  'SWAPDB 0 1',
  ['BLESS GET renamed', BLESSED],
  'FLUSHDB',
  'SET renamed new',
  ['BLESS CLEAR renamed NO-EVICT', ':0'],
]);

test.each(['allkeys-lru', 'volatile-lfu', 'allkeys-adaptive'])(
  'under %s, blessed keys stay, and writes fail when no other is left',
  async (policy) => {
    const { url } = await opened.server({ 'maxmemory-policy': policy });
    const redis = await createClient({ url }).connect();
    opened.keep({ close: () => redis.destroy() });
    const fill = (key) => redis.setEx(key, 1000, 'x'.repeat(50_000));
    const emptyBytes = infoNumber(await redis.info(), 'used_memory');
    const kept = Array.from({ length: 40 }, (_, i) => `kept:${i}`);
    for (const key of kept) await fill(key);
    for (const key of kept) expect(await redis.blessSet(key, 'NO-EVICT')).toBe(1);
    await redis.configSet('maxmemory', String(emptyBytes + 4e6));
    for (let i = 0; i < 200; i++) await fill(`page:${i}`);
    await redis.configSet('maxmemory', String(emptyBytes + 1e6));
    await expect.poll(() => redis.dbSize()).toBe(kept.length);
    await expect(fill('more')).rejects.toThrow(/^OOM/);
    expect((await redis.blessScan('0', 'NO-EVICT')).keys.sort()).toEqual(kept.sort());
    expect(infoNumber(await redis.info(), 'blessed_keys')).toBe(kept.length);
    for (const key of kept) await redis.blessClear(key, 'NO-EVICT');
    expect(await fill('more')).toBe('OK');
  },
);

test('a value that is propagated after a DEL keeps its blessing in the AOF', async () => {
  const options = { dir: opened.folder(), appendonly: true, 'enable-debug-command': 'yes' };
  const redis = opened.redis(await opened.server(options));
  const keys = ['counted', 'imported', 'restored', 'sorted'];
  for (const key of keys) await redis.hset(key, 'f', 'v').then(() => bless(redis, key));
  await redis.sadd('set', 'a', 'b');
  await redis.call('HSETEX', 'hash', 'EX', 1000, 'FIELDS', 1, 'f', 'v');
  await redis.call('ZUNIONSTORE', 'counted', 1, 'set', 'AGGREGATE', 'COUNT');
  await redis.call('HIMPORT', 'PREPARE', 'fields', 'g');
  await redis.call('HIMPORT', 'SET', 'imported', 'fields', 'w');
  await redis.restore('restored', 0, await redis.dumpBuffer('hash'), 'REPLACE');
  await redis.restore('plain', 0, await redis.dumpBuffer('imported'));
  await redis.sort('set', 'BY', 'none:*', 'ALPHA', 'STORE', 'sorted');
  expect(await blessedKeys(redis)).toEqual(keys);
  await redis.call('DEBUG', 'LOADAOF');
  expect(await blessedKeys(redis)).toEqual(keys);
});

test('an RDB file has version 17 only while a key is blessed', async () => {
  const dir = opened.folder();
  const redis = opened.redis(await opened.server({ dir }));
  const saved = () => redis.save().then(() => readFileSync(join(dir, 'dump.rdb'), 'latin1'));
  await redis.set('k', 'v');
  await bless(redis, 'k');
  expect(await saved()).toMatch(/^REDIS0017/);
  expect(await saved()).toContain('\xf1\0\x01k\x01v');
  await redis.call('BLESS', 'CLEAR', 'k', 'NO-EVICT');
  expect(await saved()).toMatch(/^REDIS00(09|10)/);
});

test('resharding keeps the blessing of the keys that move', async () => {
  const cluster = opened.keep(await createCluster({ masters: 2 }));
  const from = cluster.masterOf('s');
  const to = cluster.masters.find((node) => node !== from);
  const [source, target] = [opened.redis(from.server), opened.redis(to.server)];
  await source.mset('{s}a', 1, '{s}busy', 1, '{s}plain', 1, '{s}z', 1);
  for (const key of ['{s}a', '{s}busy', '{s}z']) await bless(source, key);
  const slot = await cluster.openSlot('s', to);
  await target.pipeline().asking().set('{s}busy', 2).exec();
  const request = ['127.0.0.1', to.port, '', 0, 5000, 'KEYS', '{s}busy', '{s}a', '{s}plain'];
  await expect(source.call('MIGRATE', ...request)).rejects.toThrow(/BUSYKEY/);
  await source.del('{s}busy');
  await slot.finish();
  expect(await blessedKeys(target)).toEqual(['{s}a', '{s}z']);
});

test("the library's snapshots keep the blessing", async () => {
  const server = await opened.server();
  const redis = opened.redis(server);
  await redis.mset('a', 1, 'b', 1);
  await bless(redis, 'a');
  const snapshot = server.snapshot();
  await bless(redis, 'b');
  server.restore(snapshot);
  expect(await blessedKeys(redis)).toEqual(['a']);
});

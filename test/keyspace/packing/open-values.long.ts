/** Which values stay open, and what they cost. */
import { afterEach, expect, test, vi } from 'vitest';
import { PackedValues } from '../../../src/keyspace/packing/packed-values.js';
import { NameIndex } from '../../../src/keyspace/stream/name-index.js';
import { Opened } from '../../support/opened.js';
import { recount } from '../../support/recount.js';

const opened = new Opened();
const QUEUES = 300;

afterEach(() => void vi.restoreAllMocks());

async function startQueues(count = QUEUES, options = {}) {
  const client = await opened.start({ clock: 'manual', debugArena: false, ...options });
  const { keyspace } = client.server.core;
  const redis = opened.redis(client.server);
  /** Runs a command for each queue, whose number replaces `#`. */
  const each = (line: string) =>
    Promise.all(
      Array.from({ length: count }, (_, i) => redis.call(...line.replaceAll('#', i).split(' '))),
    );
  for (const group of 'abc') {
    await each(`XGROUP CREATE q# ${group} $ MKSTREAM`);
    for (const consumer of '12345') await each(`XGROUP CREATECONSUMER q# ${group} ${consumer}`);
  }
  return { busy: keyspace.openValues.busy, client, db: keyspace.databases[0], each, keyspace };
}

test('busy queues are not unpacked again', async () => {
  const { each } = await startQueues();
  const unpack = vi.spyOn(PackedValues.prototype, 'peek');
  await each('XADD q# 1-1 f v');
  await each('XREADGROUP GROUP a 1 STREAMS q# >');
  expect(await each('XACK q# a 1-1')).toEqual(Array(QUEUES).fill(1));
  expect(unpack).not.toHaveBeenCalled();
});

test.each([
  { usesPerSecond: 1, staysOpen: false },
  { usesPerSecond: 2, staysOpen: false },
  { usesPerSecond: 5, staysOpen: true },
])('a queue with $usesPerSecond uses a second stays open: $staysOpen', async (row) => {
  const { busy, each } = await startQueues();
  busy.packOldest(1);
  for (let i = 0; i < 10; i++) busy.cron();
  for (let use = 0; use < 8; use++) {
    await each('XPENDING q# a');
    for (let i = 0; i < 10 / row.usesPerSecond; i++) busy.cron();
  }
  expect(busy.values.size > 0).toBe(row.staysOpen);
});

test('once there are few collections again, those that were packed stay open', async () => {
  const options = { debugArena: false, 'set-max-listpack-entries': 0 };
  const { ask, server } = await opened.start(options);
  server.call('SADD', 0, ...Array.from({ length: 65 }, (_, i) => `m${i}`));
  for (let key = 1; key < 18_000; key++) server.call('COPY', 0, key);
  await ask('PING');
  server.call('DEL', ...Array.from({ length: 9000 }, (_, i) => 2 * i + 1));
  const unpack = vi.spyOn(PackedValues.prototype, 'peek');
  const readAll = () => {
    for (let key = 0; key < 18_000; key += 2) server.call('SCARD', key);
  };
  readAll();
  await ask('PING');
  expect(unpack).toHaveBeenCalled();
  unpack.mockClear();
  readAll();
  expect(unpack).not.toHaveBeenCalled();
});

test('busy queues take no more of maxmemory than packed ones, and are packed once they are idle', async () => {
  const { busy, client, each, keyspace } = await startQueues();
  busy.packOldest(1);
  await each('XPENDING q# a');
  const { usedBytes } = keyspace.meter;
  expect(busy.values.size).toBe(QUEUES - 128);
  for (let i = 0; i < QUEUES; i++) busy.cron();
  expect([busy.bytes, keyspace.meter.usedBytes]).toEqual([0, usedBytes]);
  expect(await client.ask('DBSIZE')).toContain(QUEUES);
});

test.each([
  'DEL q#',
  'SET q# v',
  'RENAME q# r#',
  'MOVE q# 1',
  'MEMORY USAGE q#',
  'XGROUP DESTROY q# a',
  'XGROUP CREATE q# d 0',
  'FLUSHDB',
])('memory is counted correctly after %s', async (line) => {
  const { busy, each, keyspace } = await startQueues();
  await each(line);
  expect(recount(keyspace).faults).toEqual([]);
  for (const [object, { bytes }] of busy.values)
    expect(bytes).toBeLessThanOrEqual(object.memoryBytes);
  await each('DEL q# r#');
  expect([busy.bytes, keyspace.databases[0].content.objectBytes]).toEqual([0, 0]);
});

test('no more stay open than the cap allows', async () => {
  const { busy, db, each } = await startQueues(700, { maxmemory: '100mb' });
  busy.packOldest(1);
  await each('XPENDING q# a');
  expect(busy.bytes).toBeLessThanOrEqual(5 * 2 ** 20);
  expect(db.content.objects.size).toBeLessThan(550);
});

test('a miss builds only the consumers of the group that it uses', async () => {
  const { each } = await startQueues(1, { debugArena: true });
  const unpack = vi.spyOn(NameIndex, 'unpack');
  await each('XREADGROUP GROUP b 1 STREAMS q# >');
  expect(unpack.mock.results.map(({ value }) => value.size)).toEqual([3, 5]);
});

test('what background work opens is packed without a client', async () => {
  const { busy, db, keyspace } = await startQueues();
  busy.setLimits(0, 0);
  busy.packOldest(1);
  for (let e = 1; e <= QUEUES; e++) db.objectOf(e);
  await expect.poll(() => db.content.objects.size).toBeLessThanOrEqual(128);
  expect(recount(keyspace).faults).toEqual([]);
});

test('and costs no key before that', async () => {
  const { busy, client, db } = await startQueues(700, { 'maxmemory-policy': 'allkeys-lru' });
  busy.packOldest(1);
  await client.run(`CONFIG SET maxmemory ${(await client.field('used_memory')) + 3e6}`);
  for (let e = 1; e <= 700; e++) db.objectOf(e);
  client.server.core.databasesCron.memoryLimit.makeRoom();
  expect(db.size).toBe(700);
});

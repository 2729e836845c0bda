/** Replication between servers in one process. */
import { readdirSync } from 'node:fs';
import type { Redis } from 'ioredis';
import { expect, test } from 'vitest';
import { Opened } from '../support/opened.js';

const opened = new Opened();

async function untilConnected(redis: Redis): Promise<void> {
  await expect
    .poll(async () => ((await redis.role()) as unknown[])[3], { interval: 5 })
    .toBe('connected');
}

test("a replica gets its master's data, and accepts writes after REPLICAOF NO ONE", async () => {
  const before = readdirSync('.');
  const master = await opened.server({ requirepass: 'secret' });
  const writer = opened.redis(master);
  await writer.set('a', '1');
  const replica = await opened.server({
    replicaof: { host: '127.0.0.1', port: master.port },
    masterauth: 'secret',
  });
  const reader = opened.redis(replica);
  await untilConnected(reader);
  expect(await reader.get('a')).toBe('1');
  expect(await reader.call('HELLO')).toContain('replica');
  await expect(reader.set('a', '2')).rejects.toThrow('READONLY');

  await writer.set('b', '2');
  expect(await writer.wait(1, 5000)).toBe(1);
  expect(await reader.get('b')).toBe('2');

  await reader.call('REPLICAOF', 'NO', 'ONE');
  expect(await reader.set('a', '2')).toBe('OK');
  expect(await writer.get('a')).toBe('1');
  // Servers without files leave none behind.
  expect(readdirSync('.')).toEqual(before);
});

test('BYLEX ranges over different scores give the same data on a replica with another encoding', async () => {
  const master = await opened.server();
  const replica = await opened.server({
    replicaof: `127.0.0.1 ${master.port}`,
    'zset-max-listpack-entries': 0,
  });
  await untilConnected(opened.redis(replica));
  const writer = opened.redis(master);
  for (let i = 1; i < 20; i++) {
    const members = Array.from({ length: 40 }, (_, score) => [score, (score * i * 7) % 41]);
    await writer.zadd(`z${i}`, ...members.flat());
    await writer.zrangestore(`up${i}`, `z${i}`, '[1', '[35', 'BYLEX');
    await writer.zrangestore(`down${i}`, `z${i}`, '[35', '[1', 'BYLEX', 'REV', 'LIMIT', 1, 9);
    await writer.zremrangebylex(`z${i}`, '-', '[3');
  }
  await writer.wait(1, 0);
  const [copy, original] = [replica, master].map((server) =>
    server.keys().map((key) => [key, server.call('ZRANGE', key, 0, -1)]),
  );
  expect(copy).toEqual(original);
});

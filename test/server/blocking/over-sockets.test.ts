/** Blocked clients, over real sockets and in real time. */

import { setTimeout } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { describe, expect, test } from 'vitest';
import { createServer } from '../../../src/index.js';
import { Opened } from '../../support/opened.js';
import { turns } from '../../support/wait.js';

const opened = new Opened();

async function waitFor(redis: Redis, waiting: number): Promise<void> {
  await expect
    .poll(() => redis.info('clients'), { interval: 1 })
    .toContain(`blocked_clients:${waiting}\r\n`);
}

describe('blocked clients', () => {
  test('receive every element exactly once', async () => {
    const server = await opened.server();
    const writer = opened.redis(server);
    const got: string[] = [];
    const workers = Array.from({ length: 20 }, async () => {
      const redis = opened.redis(server);
      for (;;) {
        const item = await redis.bzpopmin('urgent', 'later', 0);
        if (item![1] === 'stop') return;
        got.push(item![1]);
      }
    });
    const expected: string[] = [];
    for (let i = 0; i < 500; i++) {
      expected.push(`job ${i}`);
      await writer.zadd(i % 3 === 0 ? 'urgent' : 'later', i, `job ${i}`);
    }
    for (const _ of workers) {
      await writer.zadd('later', 1000, 'stop');
      await expect.poll(() => writer.exists('later'), { interval: 1 }).toBe(0);
    }
    await Promise.all(workers);
    expect(got.sort()).toEqual(expected.sort());
  });

  test('consume no element if they disconnect while blocked', async () => {
    const server = await opened.server();
    const writer = opened.redis(server);
    const survivor = opened.redis(server);
    for (let round = 0; round < 10; round++) {
      const gone = opened.redis(server);
      const never = gone.bzpopmin('k', 0).catch(() => 'gone');
      await waitFor(writer, 1);
      const item = survivor.bzpopmin('k', 0);
      await waitFor(writer, 2);
      gone.disconnect();
      await waitFor(writer, 1);
      await writer.zadd('k', 1, `${round}`);
      expect(await item).toEqual(['k', `${round}`, '1']);
      expect(await never).toBe('gone');
    }
  });

  test('time out with null no earlier than their timeout, and soon after it', async () => {
    const server = await opened.server();
    const [redis, other] = [opened.redis(server), opened.redis(server)];
    await Promise.all([redis.ping(), other.ping()]);
    for (const ms of [1, 5, 20, 50]) {
      const begin = performance.now();
      const reply = redis.bzpopmin('k', ms / 1000);
      // The server shares this event loop, so its timer fires before this later one under any load.
      const late = other
        .ping()
        .then(() => setTimeout(ms + 250, undefined, { ref: false }))
        .then(() => turns(4));
      expect(await Promise.race([reply, late])).toBeNull();
      expect(performance.now() - begin).toBeGreaterThanOrEqual(ms);
    }
  });

  test('time out by a manual clock', async () => {
    const server = await opened.server({ clock: 'manual' });
    const redis = opened.redis(server);
    const reply = redis.bzpopmin('k', 3600);
    await waitFor(opened.redis(server), 1);
    server.advance(3_599_999);
    await waitFor(opened.redis(server), 1);
    server.advance(1);
    expect(await reply).toBeNull();
  });

  test('do not keep a server from closing', async () => {
    const server = await createServer();
    const redis = new Redis(server.url, { retryStrategy: null });
    const reply = redis.bzpopmin('k', 1000).catch(() => 'gone');
    await waitFor(opened.redis(server), 1);
    await server.close();
    expect(await reply).toBe('gone');
  });
});

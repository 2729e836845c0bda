/** Upstash's libraries against the REST API of the installed package. */
import { expect, test } from 'vitest';
import { bursts } from '../support/bursts.js';
import { run, write } from './project.js';

const PROGRAM = `
import { deepStrictEqual as equal } from 'node:assert';
import { Lock } from '@upstash/lock';
import { Analytics, MultiRegionRatelimit, Ratelimit } from '@upstash/ratelimit';
import { Realtime } from '@upstash/realtime';
import { Redis } from '@upstash/redis';
import { createServer } from 'respd';

const server = await createServer({ 'http-port': 'any', 'http-token': 't' });
const url = 'http://127.0.0.1:' + server.httpPort;
// The deny list would download IP addresses. No request may leave this machine.
const realFetch = fetch;
globalThis.fetch = async (to, options) =>
  to.startsWith(url) ? realFetch(to, options) : new Response('192.0.2.1\\n');
const redis = new Redis({ url, token: 't', retry: false });

// A window that does not end during the test.
const WINDOW = '36500 d';
async function attempts(limiter, id) {
  const results = [];
  for (let i = 0; i < 3; i++) {
    const { success, pending } = await limiter.limit(id);
    await pending;
    results.push(success);
  }
  return results;
}
for (const kind of ['fixedWindow', 'slidingWindow', 'tokenBucket', 'cachedFixedWindow']) {
  const options = { redis, prefix: kind, analytics: true, timeout: 0, ephemeralCache: new Map() };
  const limiter = new Ratelimit({ ...options, limiter: Ratelimit[kind](2, WINDOW, 2) });
  equal(await attempts(limiter, 'ann'), [true, true, false], kind);
  equal((await limiter.getRemaining('ann')).remaining, 0, kind);
  await limiter.resetUsedTokens('ann');
  equal((await limiter.getRemaining('ann')).remaining, 2, kind);
}
for (const kind of ['fixedWindow', 'slidingWindow']) {
  const limiter = MultiRegionRatelimit[kind](2, WINDOW);
  const regions = new MultiRegionRatelimit({ redis: [redis], prefix: 'all' + kind, timeout: 0, limiter });
  equal(await attempts(regions, 'ann'), [true, true, false], kind);
}

const limiter = Ratelimit.fixedWindow(9, WINDOW);
const guarded = new Ratelimit({ redis, prefix: 'p', limiter, timeout: 0, enableProtection: true, analytics: true });
await redis.sadd('p:denyList:all', 'bob');
equal(await attempts(guarded, 'bob'), [false, false, false]);
equal((await guarded.limit('ann', { ip: '192.0.2.1' })).reason, 'denyList');
const usage = await new Analytics({ redis, prefix: 'fixedWindow' }).getUsage(Date.now() - 7_200_000);
equal(usage.ann, { success: 2, blocked: 1 });

const [first, second] = [0, 1].map(() => new Lock({ id: 'l', redis, lease: 600_000, retry: { attempts: 1, delay: 0 } }));
equal([await first.acquire(), await second.acquire()], [true, false]);
equal([await first.extend(1000), await first.release(), await second.acquire()], [true, true, true]);

const channel = new Realtime({ redis }).channel('room');
let unsubscribe;
const data = await new Promise(async (resolve) => {
  unsubscribe = await channel.subscribe({ events: ['note'], onData: (event) => resolve(event.data) });
  await channel.emit('note', 'hello');
});
equal([data, (await channel.history()).length], ['hello', 1]);
unsubscribe();

const single = new Redis({ url, token: 't', retry: false, enableAutoPipelining: false });
for (const length of [${bursts(300)}]) await Promise.all(Array.from({ length }, () => single.incr('n')));
console.log(String(await redis.get('n')));
await server.close();
// @upstash/realtime keeps a timer after unsubscribe.
process.exit();
`;

test('@upstash/ratelimit, lock and realtime work, and so do 300 parallel requests', () => {
  write('upstash.mjs', PROGRAM);
  expect(run('node', 'upstash.mjs')).toBe('300\n');
});

/**
 * Real clients stay connected through the test controls, in random order. They must see what they see when
 * Redis 8.8 gets FLUSHALL, signals and real waiting instead.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { spawnServer } from '../../src/index.js';
import { Opened } from '../support/opened.js';
import { lacksSuccessors, startSuccessor } from '../support/redis-8-valkey.js';
import { seeded } from '../support/seeded.js';
import { LastingClients } from './lasting-clients.js';

// The native addon of msgpackr, which BullMQ and Bull use, is not installed.
process.env.MSGPACKR_NATIVE_ACCELERATION_DISABLED = 'true';

const SEED = Number(process.env.TEST_SEED ?? 1);
const ROUNDS = 4;
const HOUR = 3_600_000;
/** What stands for an hour in real waiting. */
const SHORT_MS = 2000;
/** The connections that subscribe: two for each adapter, and one for Bull. */
const SUBSCRIBERS = 5;
const CONTROLS = ['flush', 'reset', 'restore', 'advance', 'drop', 'restart', 'crash', 'pause'];
const FIXTURE = [
  ['SET', 'fixture', 'value'],
  ['XGROUP', 'CREATE', 'orders', 'group', '$', 'MKSTREAM'],
];

const opened = new Opened();

/** Each control comes once in each round. */
function shuffledControls(): string[] {
  const random = seeded(SEED);
  return Array.from({ length: ROUNDS }).flatMap(() => {
    const left = [...CONTROLS];
    return CONTROLS.map(() => left.splice(random(left.length), 1)[0]);
  });
}

async function redisTarget() {
  const server = await startSuccessor(opened, 'REDIS_8_SERVER', ['--save', '']);
  const url = `redis://127.0.0.1:${server.port}`;
  const redis = opened.redis({ url });
  const flush = () => redis.flushall();
  const restore = () =>
    redis.multi([['flushall'], ...FIXTURE.map((words) => ['call', ...words])]).exec();
  const drop = () => redis.client('KILL', 'SKIPME', 'yes');
  const restart = () => redis.script('FLUSH').then(drop);
  await restore();
  const controls = {
    flush,
    reset: flush,
    restore,
    advance: () => sleep(SHORT_MS + 100),
    drop,
    restart,
    crash: () => flush().then(restart),
    pause: async () => ['SIGSTOP', 'SIGCONT'].map((signal) => server.process.kill(signal)),
  };
  return { url, controls, call: (...words) => redis.call(...words), passingMs: SHORT_MS };
}

async function respdTarget(start, options) {
  const server = opened.keep(await start(options));
  for (const words of FIXTURE) await server.call(...words);
  const fixture = await server.snapshot();
  const controls = {
    flush: () => server.flush(),
    reset: () => server.reset(),
    restore: () => server.restore(fixture),
    advance: () => server.advance(HOUR + 1),
    drop: () => server.dropConnections(),
    restart: () => server.restart(),
    crash: () => server.kill().then(() => server.reset()),
    pause: () => server.pause().then(() => server.resume()),
  };
  return { url: server.url, controls, call: (...words) => server.call(...words), passingMs: HOUR };
}

/** @returns what the clients have seen after each control */
async function run({ call, controls, passingMs, url }, without = '') {
  const all = await new LastingClients(opened, url).startAll();
  const clients = Object.entries(all).filter(([name]) => name !== without);
  // A message is lost while its subscriber is away, and so is an entry for a reader that starts at `$`.
  const count = async (pattern) => (await call('CLIENT', 'LIST')).match(pattern)?.length ?? 0;
  const ready = async () => {
    await expect.poll(() => count(/flags=P/g)).toBe(SUBSCRIBERS);
    await expect.poll(() => count(/flags=b.*cmd=xread /g)).toBe(3);
  };
  const seen = [];
  for (const [i, control] of shuffledControls().entries()) {
    const step = i + 1;
    const ttlMs = control === 'advance' ? passingMs : 10 * HOUR;
    await Promise.all(clients.map(([, client]) => client.prepare?.(step, ttlMs)));
    await controls[control]();
    await ready();
    for (const [name, client] of clients)
      seen.push(`${step} ${control} ${name}: ${JSON.stringify(await client.observe(step))}`);
  }
  return seen;
}

describe.skipIf(lacksSuccessors(['REDIS_8_SERVER']))(
  `lasting clients, with TEST_SEED=${SEED}`,
  () => {
    let expected: string[] = [];

    test('work with Redis', async () => {
      expected = await run(await redisTarget());
      expect(expected.filter((line) => line.endsWith('lock: "granted"'))).toHaveLength(5 * ROUNDS);
    });

    const here = (options) => opened.server(options);
    test.each([
      ['the default clock', here, {}],
      ['the default clock, in another thread', spawnServer, {}],
      ['a manual clock', here, { clock: 'manual', 'test-ascending-stream-ids': true }],
    ])('see the same with %s', async (_name, start, options) => {
      expect(await run(await respdTarget(start, options))).toEqual(expected);
    });

    // Without the option, a client that never waits keeps the IDs of a manual clock, and misses entries.
    test.each([false, true])(
      'see it without a poller on a manual clock; returns: %s',
      async (returns) => {
        const options = { clock: 'manual', 'test-reset-rewinds-clock': returns };
        expect(await run(await respdTarget(here, options), 'streamReader')).toEqual(
          expected.filter((line) => !line.includes(' streamReader: ')),
        );
      },
    );
  },
);

/** `advance()` and `reset()` on the default clock, and what `reset()` does to a manual one. */
import { describe, expect, test } from 'vitest';
import { createCluster, createGroup, createSentinels } from '../../src/index.js';
import { infoNumber } from '../support/info.js';
import { Opened } from '../support/opened.js';

const MINUTE = 60_000;
const DAY = 86_400_000;
const YEAR = 365 * DAY;
const opened = new Opened();
const start = opened.serverStarter({ debugArena: false });

function timeOf(server) {
  const [seconds, micros] = server.call('TIME');
  return seconds * 1000 + Math.floor(micros / 1000);
}

/** TIME, an expiry time and a stream ID read the clock in different ways. */
function expectAhead(server, ms, key = 'k') {
  const before = Date.now();
  server.call('SET', key, 1, 'PX', DAY);
  const expiresMs = server.call('PEXPIRETIME', key);
  server.call('DEL', key);
  const id = server.call('XADD', key, '*', 'a', 1);
  server.call('DEL', key);
  const seen = [timeOf(server), expiresMs - DAY, Number.parseInt(id, 10)];
  const after = Date.now();
  // The cached time may differ from Date.now() by a rounding.
  for (const one of seen) {
    expect(one - ms).toBeGreaterThanOrEqual(before - 3);
    expect(one - ms).toBeLessThanOrEqual(after + 3);
  }
}

describe('a server', () => {
  test('expires a key after exactly its TTL, however fast the test is', async () => {
    const server = await start();
    for (let i = 0; i < 200; i++) {
      server.call('SET', 'k', 1, 'PX', 100);
      server.advance(100);
      expect(server.call('DBSIZE')).toBe(0);
    }
  });

  test('keeps running after a jump, and shortens the timeouts that it has not passed', async () => {
    const server = await start();
    const redis = opened.redis(server);
    const job = redis.blpop('jobs', 3600);
    await server.waitFor({ blocked: 1, timeoutMs: 50_000 });
    server.call('SET', 'k', 1, 'EX', 3600);
    server.advance(30 * MINUTE);
    expect(infoNumber(server.call('INFO'), 'blocked_clients')).toBe(1);
    server.advance(30 * MINUTE - 100);
    expect(await job).toBe(null);
    await expect.poll(() => server.call('DBSIZE')).toBe(0);
    expect(await redis.blpop('jobs', 0.01)).toBe(null);
  });

  test('passes a year in few cron runs, and sends expired events in order', async () => {
    const server = await start({ 'notify-keyspace-events': 'Ex' });
    const keys = [];
    const subscriber = opened.redis(server).on('message', (_channel, key) => keys.push(key));
    await subscriber.subscribe('__keyevent@0__:expired');
    for (const day of [200, 3, 201, 30, 400]) server.call('SET', day, 1, 'PX', day * DAY);
    const { cron } = server.core;
    const { runs } = cron;
    server.advance(YEAR);
    expect(cron.runs - runs).toBeLessThan(200);
    await subscriber.ping();
    expect(keys).toEqual(['3', '30', '200', '201']);
  });

  test('releases a delayed reply', async () => {
    const server = await start();
    server.delay({ command: 'incr', ms: DAY });
    const reply = opened.redis(server).incr('a');
    await server.waitFor({ blocked: 1, timeoutMs: 50_000 });
    server.advance(DAY);
    expect(await reply).toBe(1);
  });

  test('keeps its jumps through a flush and a restart, and loses them at a reset', async () => {
    const server = await start();
    server.advance(0);
    expectAhead(server, 0);
    server.advance(16 * MINUTE + 0.5);
    server.flush();
    expectAhead(server, 16 * MINUTE + 1);
    await server.kill();
    server.advance(DAY);
    await server.restart();
    expectAhead(server, 16 * MINUTE + DAY + 2);
    await server.reset();
    expectAhead(server, 0);
    server.call('SET', 'k', 1, 'PXAT', Date.now() + 15 * MINUTE);
    expect(server.keys()).toEqual(['k']);
  });

  test('serves timeouts and expires keys after its date has gone back', async () => {
    const server = await start();
    const redis = opened.redis(server);
    await redis.ping();
    server.advance(YEAR);
    const job = redis.blpop('jobs', 60);
    await server.waitFor({ blocked: 1, timeoutMs: 50_000 });
    await server.reset();
    server.advance(MINUTE);
    expect(await job).toBe(null);
    server.call('SET', 'k', 1, 'PX', 1);
    await expect.poll(() => server.call('DBSIZE')).toBe(0);
  });

  test('does not count a reset as idle time of a key or client', async () => {
    const server = await start({ data: { k: 1 }, timeout: 3600 });
    server.advance(YEAR);
    const redis = opened.redis(server);
    await redis.ping();
    await server.reset();
    server.advance(2000);
    expect(await redis.object('IDLETIME', 'k')).toBeLessThan(3600);
  });
});

describe('reset() of createServer', () => {
  const LIBRARY = "#!lua name=lib\nredis.register_function('f', function() return 1 end)";

  test('ends faults and outages, and deletes keys and functions', async () => {
    const server = await start();
    server.call('FUNCTION', 'LOAD', LIBRARY);
    server.hang({ command: 'incr' });
    server.delay({ command: 'get', ms: DAY });
    server.fail({ command: 'set', times: Number.POSITIVE_INFINITY });
    const replies = [opened.redis(server).incr('a'), opened.redis(server).get('b')];
    await server.waitFor({ blocked: 2, timeoutMs: 50_000 });
    await server.reset();
    expect(await Promise.all(replies)).toEqual([1, null]);
    expect([server.keys(), server.call('FUNCTION', 'LIST')]).toEqual([[], []]);
    for (const outage of ['pause', 'kill']) {
      await server[outage]();
      await server.reset();
      expect(await opened.redis(server).set('a', 1)).toBe('OK');
    }
    await server.close();
    await expect(server.reset()).rejects.toThrow('closed');
  });

  test('restores the initial data', async () => {
    const server = await start({ data: { queue: ['a'] }, requirepass: 'secret', tls: true });
    for (let i = 0; i < 2; i++) {
      server.call('RPUSH', 'queue', 'b');
      server.call('SET', 'other', 1);
      await server.reset();
      expect([server.keys(), server.call('LLEN', 'queue')]).toEqual([['queue'], 1]);
    }
  });

  test.each([
    [false, 1e12 + DAY + 1],
    [true, 1e12],
  ])('with a manual clock, and test-reset-rewinds-clock: %s', async (rewinds, expectedMs) => {
    const options = { clock: 'manual', startMs: 1e12, 'test-reset-rewinds-clock': rewinds };
    const server = await start(options);
    server.advance(DAY);
    await server.restart();
    server.advance(1.5);
    await server.reset();
    expect(timeOf(server)).toBe(expectedMs);
    server.call('SET', 'k', 1, 'PX', 100);
    server.advance(100);
    expect(server.keys()).toEqual(['k']);
    server.advance(1);
    expect(server.keys()).toEqual([]);
  });
});

describe.each([
  ['a cluster', createCluster, (cluster) => cluster.masterOf('k')],
  ['a group', createGroup, (group) => group.master],
  ['a Sentinel deployment', createSentinels, (deployment) => deployment.master],
])('%s', (_name, create, masterOf) => {
  // No timeout may pass by itself on a loaded machine.
  const patient =
    create === createSentinels
      ? { 'down-after-milliseconds': 30_000 }
      : { 'cluster-node-timeout': 30_000, 'synchronous-failover-timeout': 30_000 };
  const deploy = async (options = {}) => opened.keep(await create({ ...patient, ...options }));
  const dataNodes = ({ nodes }) => nodes.filter(({ role }) => role !== 'sentinel');

  test('jumps and returns without a failover or a warning', async () => {
    const warnings = [];
    const deployment = await deploy({ log: { warning: (line) => warnings.push(line) } });
    const master = masterOf(deployment);
    warnings.length = 0;
    for (const ms of [YEAR, 500, MINUTE]) {
      master.server.call('SET', 'k', 1, 'PX', ms);
      await deployment.advance(ms);
      expect(dataNodes(deployment).filter(({ server }) => server.call('DBSIZE') > 0)).toEqual([]);
      expectAhead(master.server, ms + 1);
      await deployment.reset();
      expectAhead(master.server, 0);
    }
    await deployment.settled();
    expect([masterOf(deployment), warnings]).toEqual([master, []]);
  });

  test('fails over within a jump, and a reset brings all nodes back', async () => {
    const deployment = await deploy({ data: { k: 'first' } });
    const master = masterOf(deployment);
    await deployment.kill(master);
    await deployment.advance(DAY);
    await deployment.settled();
    const successor = masterOf(deployment);
    expect(successor).not.toBe(master);
    successor.server.call('SET', 'k', 'second');
    successor.server.fail({ times: Number.POSITIVE_INFINITY });

    await master.server.reset();
    for (const { server } of dataNodes(deployment))
      expect(timeOf(server)).toBeLessThan(Date.now() + 10);
    expect(await opened.redis(successor.server).get('k')).toBe('first');
    await expect.poll(() => master.server.call('GET', 'k')).toBe('first');
  });

  test('returns manual clocks to their start if the option says so', async () => {
    const options = { clock: 'manual', startMs: 1e12, 'test-reset-rewinds-clock': true };
    const deployment = await deploy(options);
    await deployment.advance(DAY);
    await deployment.reset();
    for (const { server } of deployment.nodes) expect(server.clock.now()).toBe(1e12);
    const master = masterOf(deployment);
    await deployment.kill(master);
    await deployment.settled();
    expect(masterOf(deployment)).not.toBe(master);
  });
});

test('a reset of a cluster finishes an open slot migration', async () => {
  const cluster = opened.keep(await createCluster({ replicas: 0, clock: 'manual' }));
  const source = cluster.masterOf('k');
  await cluster.openSlot('k');
  await cluster.reset();
  expect(cluster.masterOf('k')).not.toBe(source);
  expect(await opened.redis(cluster.masterOf('k').server).set('k', 1)).toBe('OK');
});

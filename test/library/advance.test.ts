// @slow
/** `advance()` of a server, a cluster and a Sentinel deployment: its effects, and its cost in cron runs. */
import { describe, expect, test } from 'vitest';
import { createCluster, createSentinels } from '../../src/index.js';
import { infoNumber } from '../support/info.js';
import { Opened } from '../support/opened.js';

const DAY = 86_400_000;
const YEAR = 365 * DAY;
const opened = new Opened();
const start = opened.serverStarter({ clock: 'manual', debugArena: false });
const stat = (server, name) => infoNumber(server.call('INFO', 'everything'), name);

async function expiredEvents(server) {
  const keys = [];
  const subscriber = opened.redis(server);
  subscriber.on('message', (_channel, key) => keys.push(key));
  await subscriber.subscribe('__keyevent@0__:expired', '__keyevent@0__:hexpired');
  return { keys, received: () => subscriber.ping() };
}

describe('a server', () => {
  test('runs the cron about a hundred times in a year', async () => {
    const server = await start({ startMs: 1e12 });
    server.advance(YEAR);
    expect(server.call('TIME')).toEqual([String((1e12 + YEAR) / 1000), '0']);
    expect(stat(server, 'eventloop_cycles')).toBeLessThan(200);
  });

  test('has removed all expired keys and fields when it returns', async () => {
    const server = await start();
    for (let i = 0; i < 20_000; i++) server.call('SET', i, 1, 'EX', 60);
    server.call('HSETEX', 'hash', 'EX', 60, 'FIELDS', 1, 'field', 1);
    server.advance(60_000);
    expect(server.call('DBSIZE')).toBe(20_001);
    server.advance(1);
    expect(server.call('DBSIZE')).toBe(0);
  });

  test('sends expired events in the order of the expiry times', async () => {
    const server = await start({ 'notify-keyspace-events': 'Exh' });
    const { keys, received } = await expiredEvents(server);
    for (const day of [200, 3, 201, 30, 400]) server.call('SET', day, 1, 'PX', day * DAY);
    server.call('HSETEX', 'hash', 'PX', 200.5 * DAY, 'FIELDS', 1, 'field', 1);
    server.advance(YEAR);
    await received();
    expect(keys).toEqual(['3', '30', '200', 'hash', '201']);
  });

  test('runs timeouts, and the tasks of the cron', async () => {
    const server = await start({ timeout: 86_400 });
    server.call('FT.CREATE', 'index', 'TEMPORARY', 3600, 'SCHEMA', 'text', 'TEXT');
    const idle = await opened.client(server);
    await idle.send('PING');
    const job = opened.redis(server).blpop('jobs', 86_400);
    await server.waitFor({ blocked: 1, timeoutMs: 50_000 });
    server.advance(DAY - 1);
    expect([stat(server, 'blocked_clients'), stat(server, 'connected_clients')]).toEqual([1, 2]);
    expect(server.call('FT._LIST')).toEqual([]);
    server.advance(1100);
    expect(await job).toBe(null);
    await expect(idle.send('PING')).rejects.toThrow();
  });

  test('first serves a blocked client that a call has woken', async () => {
    const server = await start();
    const job = opened.redis(server).blpop('jobs', 1);
    await server.waitFor({ blocked: 1, timeoutMs: 50_000 });
    server.call('RPUSH', 'jobs', 'a');
    server.advance(2000);
    expect(await job).toEqual(['jobs', 'a']);
  });

  test('does not expire keys during CLIENT PAUSE, and does after it', async () => {
    const server = await start();
    server.call('SET', 'a', 1, 'EX', 1);
    await opened.redis(server).client('PAUSE', 200 * DAY, 'WRITE');
    server.advance(100 * DAY);
    expect(server.call('DBSIZE')).toBe(1);
    server.advance(YEAR);
    expect(server.call('DBSIZE')).toBe(0);
  });

  test('keeps time while it is paused or killed, but expires nothing', async () => {
    const server = await start({ startMs: 1e12 });
    server.call('SET', 'a', 1, 'EX', 1);
    await server.pause();
    server.advance(DAY);
    expect(server.call('DBSIZE')).toBe(1);
    await server.kill();
    server.advance(DAY);
    await server.restart();
    expect(server.call('TIME')[0]).toBe(String((1e12 + 2 * DAY) / 1000));
    expect(server.keys()).toEqual([]);
  });

  test('keeps its date in whole milliseconds', async () => {
    const server = await start({ startMs: 1e12 });
    server.advance(1.5);
    expect(server.call('XADD', 'stream', '*', 'a', 1)).toBe('1000000000001-0');
  });

  test.each(['61000', undefined, null, -1, Number.NaN, Number.POSITIVE_INFINITY, 1e16, 5n])(
    'rejects %s',
    async (ms) => {
      const server = await start();
      expect(() => server.advance(ms)).toThrow(RangeError);
    },
  );
});

describe.each([
  ['a cluster', createCluster, (cluster) => cluster.masterOf('k')],
  ['a Sentinel deployment', createSentinels, (deployment) => deployment.master],
])('%s', (_name, create, masterOf) => {
  const deploy = async (options = {}) => opened.keep(await create({ clock: 'manual', ...options }));

  test('skips a year at rest without a warning or a reconnection', async () => {
    const warnings = [];
    const log = { warning: (line) => warnings.push(line) };
    const deployment = await deploy({ log, timeout: 60, 'notify-keyspace-events': 'Ex' });
    const master = masterOf(deployment);
    const { keys, received } = await expiredEvents(master.server);
    master.server.call('SET', 'k', 1, 'PX', YEAR - 1);
    const connections = () => stat(master.server, 'total_connections_received');
    const before = { connections: connections(), runs: master.core.cron.runs };
    warnings.length = 0;

    await deployment.advance(YEAR);
    expect(master.core.cron.runs - before.runs).toBeLessThan(20);
    const dataNodes = deployment.nodes.filter(({ role }) => role !== 'sentinel');
    expect(dataNodes.filter(({ server }) => server.call('DBSIZE') > 0)).toEqual([]);
    await received();
    expect(keys).toEqual(['k']);
    await deployment.settled();
    expect([warnings, connections()]).toEqual([[], before.connections]);
    expect(await opened.redis(master.server).set('k', 2)).toBe('OK');

    await deployment.kill(master);
    await deployment.settled();
    expect(masterOf(deployment)).not.toBe(master);
  });

  test('first serves a blocked client that a call has woken', async () => {
    const deployment = await deploy();
    const { server } = masterOf(deployment);
    const job = opened.redis(server).blpop('k', 0.05);
    await server.waitFor({ blocked: 1, timeoutMs: 50_000 });
    server.call('RPUSH', 'k', 'a');
    await deployment.advance(100);
    expect(await job).toEqual(['k', 'a']);
  });

  test('fails over within a long advance', async () => {
    const deployment = await deploy();
    const master = masterOf(deployment);
    await deployment.pause(master);
    await deployment.advance(YEAR);
    expect(masterOf(deployment)).not.toBe(master);
    await expect(deployment.advance('1000')).rejects.toThrow(RangeError);
  });

  test('fails back to a master that has just been demoted', async () => {
    const deployment = await deploy({ replicas: 1 });
    const first = masterOf(deployment);
    await deployment.kill(await deployment.failover(first));
    await deployment.settled();
    expect(masterOf(deployment)).toBe(first);
  });
});

test('Sentinels notice a master that stops answering PING, however long the advance', async () => {
  const deployment = opened.keep(await createSentinels({ clock: 'manual' }));
  const { master } = deployment;
  master.server.fail({ command: 'ping', times: Number.POSITIVE_INFINITY });
  await deployment.advance(5000);
  expect(deployment.master).not.toBe(master);
});

/** Outages of a single server, and the faults that delay replies or select commands by key. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer as createListener } from 'node:net';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { describe, expect, test } from 'vitest';
import { createCluster, type RespdServer } from '../../src/index.js';
import { Opened } from '../support/opened.js';
import { turns, until } from '../support/wait.js';

const opened = new Opened();
const RETRYING = { retryStrategy: () => 2, maxRetriesPerRequest: null };
const addresses = ({ port, tlsPort, httpPort, url }: RespdServer) => [port, tlsPort, httpPort, url];

/** Whether a reply is still missing after several iterations of the event loop. */
async function isPending(reply: Promise<unknown>): Promise<boolean> {
  let isOver = false;
  void reply.then(() => {
    isOver = true;
  });
  await turns(10);
  return !isOver;
}

describe('kill() and restart()', () => {
  test('keep every address, the data and the clock, and lose the scripts', async () => {
    const unixsocket = join(opened.folder(), 's');
    const ports = { port: 'any', 'tls-port': 'any', 'http-port': 'any', unixsocket } as const;
    const server = await opened.server({ ...ports, tls: true, clock: 'manual', data: { n: 1 } });
    const before = addresses(server);
    const redis = opened.redis(server, RETRYING);
    const sha = await redis.script('LOAD', 'return 1');
    await redis.pipeline().incr('n').set('short', 1, 'EX', 5).set('long', 1, 'EX', 60).exec();
    await server.kill();
    expect(addresses(server)).toEqual(before);
    await expect(opened.client(server)).rejects.toThrow('ECONNREFUSED');
    expect(() => server.call('PING')).toThrow('until restart()');
    server.advance(10_000);
    await server.restart();
    expect(addresses(server)).toEqual(before);
    expect([await redis.get('n'), await redis.ttl('short'), await redis.ttl('long')]).toEqual([
      '2',
      -2,
      50,
    ]);
    expect(await redis.script('EXISTS', sha)).toEqual([0]);
    const tls = { ca: readFileSync(server.caFile) };
    expect(
      await opened.redis({ url: `rediss://127.0.0.1:${server.tlsPort}` }, { tls }).ping(),
    ).toBe('PONG');
    expect(await opened.redis({ url: unixsocket }).ping()).toBe('PONG');
    expect((await fetch(`http://127.0.0.1:${server.httpPort}/health`)).status).toBe(200);
    await server.restart({ data: false });
    expect(server.keys()).toEqual([]);
  });

  test('keep the Connector, the recording and the faults', async () => {
    const server = await opened.server();
    const redis = new Redis({ Connector: server.Connector, ...RETRYING });
    opened.keep({ close: () => redis.disconnect() });
    const seen = server.record();
    server.fail({ command: 'get' });
    await redis.incr('n');
    const refused = new Promise((resolve) => redis.on('error', resolve));
    await server.kill();
    expect(await refused).toMatchObject({ code: 'ECONNREFUSED' });
    await server.restart();
    await expect(redis.get('n')).rejects.toThrow('on purpose');
    expect(seen.join(' ')).toBe('INCR,n GET,n');
  });

  test.each([
    [{ save: '3600 1' }, ['saved']],
    [{ appendonly: true }, ['later', 'saved']],
  ])('are a crash and a load with %j', async (options, keys) => {
    const all = { dir: opened.folder(), ...options };
    const server = await opened.server(all);
    await opened.redis(server).pipeline().set('saved', 1).save().set('later', 1).exec();
    await expect(server.restart({ data: false })).rejects.toThrow('with files');
    await server.restart();
    expect(server.keys()).toEqual(keys);
    await server.kill();
    await server.close();
    await expect(server.restart()).rejects.toThrow('The server is closed.');
    expect((await opened.server(all)).keys()).toEqual(keys);
  });

  test('run in the order of their calls, and can be retried if the port is taken', async () => {
    const server = await opened.server({ data: { k: 1 } });
    await Promise.all([server.restart(), server.restart(), server.pause(), server.kill()]);
    const other = createListener().listen(server.port, '127.0.0.1');
    await once(other, 'listening');
    await expect(server.restart()).rejects.toMatchObject({ code: 'EADDRINUSE' });
    await once(other.close(), 'close');
    await server.restart();
    expect(await opened.redis(server).get('k')).toBe('1');
  });

  test('end a script, and do not carry over half of its writes', async () => {
    const server = await opened.server({ data: { k: 1 }, 'busy-reply-threshold': 1 });
    const spin = async (first: string) => {
      const other = opened.redis(server);
      await other.ping();
      opened
        .redis(server)
        .eval(`${first} while true do end`, 0)
        .catch(() => {});
      await expect.poll(() => other.ping().catch(String), { interval: 2 }).toContain('BUSY');
    };
    await spin('');
    await server.restart();
    expect(server.keys()).toEqual(['k']);
    await spin("redis.call('del', 'k')");
    await expect(server.restart()).rejects.toThrow('restart({ data: false })');
    await server.restart({ data: false });
  });

  test('let a slow script finish its writes', async () => {
    const server = await opened.server();
    const script = "for i = 1, 1e5 do redis.call('incr', 'n') end";
    const seen = server.record();
    opened
      .redis(server)
      .eval(script, 0)
      .catch(() => {});
    await until(() => seen.length > 0);
    await server.restart();
    expect(server.call('GET', 'n')).toBe('100000');
  });

  test("on a node's server are those of the cluster", async () => {
    const cluster = opened.keep(await createCluster({ clock: 'manual', data: { k: 1 } }));
    const node = cluster.masterOf('k');
    const { server } = node;
    await server.pause();
    expect(node.state).toBe('paused');
    await cluster.settled();
    await server.kill();
    expect(node.state).toBe('killed');
    await server.restart();
    await cluster.settled();
    expect([node.server === server, node.role, server.call('GET', 'k')]).toEqual([
      true,
      'replica',
      '1',
    ]);
  });
});

test('pause() holds requests, faults and timeouts until resume()', async () => {
  const server = await opened.server({ clock: 'manual' });
  const popped = opened.redis(server).blpop('jobs', 1);
  const redis = opened.redis(server);
  await redis.ping();
  await server.waitFor({ blocked: 1, timeoutMs: 50_000 });
  server.fail({ command: 'get' });
  await server.pause();
  server.advance(2000);
  const replies = [popped, redis.get('k').catch(String), opened.redis(server).incr('n')];
  await server.waitFor({ blocked: 3, timeoutMs: 50_000 });
  expect([await isPending(Promise.race(replies)), server.keys()]).toEqual([true, []]);
  await server.resume();
  expect(await Promise.all(replies)).toEqual([null, 'ReplyError: ERR failed on purpose', 1]);
});

test('pause() holds health checks', async () => {
  const server = await opened.server({ 'http-port': 'any' });
  const check = (signal?: AbortSignal) =>
    fetch(`http://127.0.0.1:${server.httpPort}/health`, { signal });
  await server.pause();
  const held = check();
  await expect(check(AbortSignal.timeout(100))).rejects.toThrow('timeout');
  await server.resume();
  expect((await held).status).toBe(200);
});

test('a paused replica applies nothing until resume()', async () => {
  const master = await opened.server({ data: { a: 1 } });
  const replica = await opened.server({ replicaof: { host: '127.0.0.1', port: master.port } });
  await expect.poll(() => replica.keys(), { interval: 5 }).toEqual(['a']);
  await replica.pause();
  const redis = opened.redis(master);
  await redis.set('b', 1);
  expect([await redis.wait(1, 30), replica.keys()]).toEqual([0, ['a']]);
  await replica.resume();
  expect([await redis.wait(1, 0), replica.keys()]).toEqual([1, ['a', 'b']]);
});

test('dropConnections() closes every client, and the server keeps serving', async () => {
  const server = await opened.server({ data: { k: 1 } });
  const [blocked, subscriber] = [opened.redis(server), opened.redis(server)];
  const popped = blocked.blpop('jobs', 0).catch(String);
  await subscriber.subscribe('news');
  await server.waitFor({ blocked: 1, timeoutMs: 50_000 });
  await Promise.all([once(subscriber, 'end'), server.dropConnections()]);
  expect(await popped).toContain('Connection is closed');
  expect(await opened.redis(server).get('k')).toBe('1');
});

describe('delay()', () => {
  test('runs the command at once, and keeps the order of replies', async () => {
    const server = await opened.server({ clock: 'manual' });
    const redis = opened.redis(server);
    server.delay({ ms: 100, command: 'incr', times: 2 });
    const big = 'x'.repeat(300_000);
    const [first, ...later] = [
      redis.set('big', big),
      redis.incr('n'),
      redis.incr('n'),
      redis.get('big'),
    ];
    await first;
    await server.waitFor({ blocked: 1, timeoutMs: 50_000 });
    await expect.poll(() => server.call('GET', 'n'), { interval: 2 }).toBe('2');
    server.advance(99);
    expect(await isPending(Promise.race(later))).toBe(true);
    server.advance(1);
    expect(await Promise.all(later)).toEqual([1, 2, big]);
    expect(await redis.incr('n')).toBe(3);
  });

  test('counts from the reply of a blocking command, and ends with its fault', async () => {
    const server = await opened.server({ clock: 'manual' });
    const fault = server.delay({ ms: 100 });
    const popped = opened.redis(server).blpop('jobs', 0);
    await server.waitFor({ blocked: 1, timeoutMs: 50_000 });
    server.advance(500);
    server.call('RPUSH', 'jobs', 'a');
    expect(await isPending(popped)).toBe(true);
    fault.end();
    expect(await popped).toEqual(['jobs', 'a']);
  });

  test('takes real time by default, also for an injected error', async () => {
    const server = await opened.server();
    server.delay({ ms: 30 });
    server.fail();
    const begin = performance.now();
    await expect(opened.redis(server).ping()).rejects.toThrow('on purpose');
    expect(performance.now() - begin).toBeGreaterThan(25);
  });
});

describe('a fault with a key pattern', () => {
  test('fails commands, transactions, scripts and functions, but not call()', async () => {
    const server = await opened.server();
    const redis = opened.redis(server);
    const body = "redis.register_function('f', function() return redis.call('get', 'user:1') end)";
    await redis.function('LOAD', `#!lua name=l\n${body}`);
    server.fail({ key: 'user:*', times: Number.POSITIVE_INFINITY, error: 'OOM no' });
    expect(await redis.set('other', 'user:1')).toBe('OK');
    await expect(redis.mget('other', 'user:1')).rejects.toThrow('OOM no');
    await expect(redis.multi().incr('n').get('user:1').exec()).rejects.toThrow('EXECABORT');
    await expect(redis.fcall('f', 0)).rejects.toThrow('OOM no');
    const script = "redis.call('incr', 'ran') return redis.pcall('get', KEYS[1]).err";
    expect(await redis.eval(script, 1, 'user:1')).toBe('OOM no');
    expect(await redis.multi().eval(script, 1, 'user:1').exec()).toEqual([[null, 'OOM no']]);
    expect([server.call('GET', 'user:1'), server.keys()]).toEqual([null, ['other', 'ran']]);
  });

  test('holds a script before it starts if it declares the key, and else holds its reply', async () => {
    const server = await opened.server({ clock: 'manual' });
    const script = "redis.call('incr', 'n') return redis.call('incr', 'n')";
    const fault = server.hang({ key: 'n', times: 2 });
    const replies = [
      opened.redis(server).eval(script, 1, 'n'),
      opened.redis(server).eval(script, 0),
    ];
    await server.waitFor({ blocked: 2, timeoutMs: 50_000 });
    expect([await isPending(Promise.race(replies)), server.call('GET', 'n')]).toEqual([true, '2']);
    fault.end();
    expect(await Promise.all(replies)).toEqual([4, 2]);

    server.delay({ ms: 50, command: 'incr', key: 'n', times: 2 });
    for (const expected of [6, 8]) {
      const reply = opened.redis(server).eval(script, 0);
      await server.waitFor({ blocked: 1, timeoutMs: 50_000 });
      server.advance(50);
      expect(await reply).toBe(expected);
    }
  });
});

test.each([
  ['delay', undefined, 'takes { command, key, times, ms }'],
  ['delay', { ms: '5' }, 'ms must be'],
  ['delay', { ms: -1 }, 'ms must be'],
  ['fail', { key: /a/ }, 'key must be a string'],
  ['fail', { key: '' }, 'key must not be empty'],
  ['fail', { error: new Error('x') }, 'error must be a string'],
  ['hang', { command: 'ping', key: 'a' }, 'has no keys'],
  ['hang', { ms: 1 }, 'takes { command, key, times }'],
  ['restart', { data: 'no' }, 'true or false'],
])('%s(%o) is rejected', async (method, options, error) => {
  const server = await opened.server();
  await expect(async () => server[method](options)).rejects.toThrow(error);
});

test('the addresses stay the same throughout a restart', async () => {
  const server = await opened.server({ 'http-port': 'any' });
  const seen = new Set();
  await server.kill();
  const restarted = server.restart();
  // Listening needs more than microtasks.
  for (let i = 0; i < 100; i++) seen.add(await `${server.url} ${server.httpPort}`);
  await restarted;
  expect([...seen]).toEqual([`${server.url} ${server.httpPort}`]);
});

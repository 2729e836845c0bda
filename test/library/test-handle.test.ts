/** The handle of `respd/test`, its control channel, and `respd/redirect`. test/package runs them under real runners. */
import { connect, Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { Redis } from 'ioredis';
import { createClient } from 'redis';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import type { CreateServerOptions } from '../../src/index.js';
import { setVariables, variablesOf } from '../../src/library/environment.js';
import { startControlled } from '../../src/testing/controls/controlled-server.js';
import { guardConnections } from '../../src/testing/remote/connection-guard.js';
import { testVariables } from '../../src/testing/remote/descriptor.js';
import { startForRunner } from '../../src/testing/runners/start.js';
import { server } from '../../src/testing/runners/test.js';
import { Opened } from '../support/opened.js';
import { useOwnEnvironment } from '../support/own-environment.js';

const opened = new Opened();
useOwnEnvironment();
afterEach(() => {
  vi.useRealTimers();
});

async function setup(options: CreateServerOptions = {}) {
  const controlled = opened.keep(await startControlled({ kind: 'server', options }));
  setVariables(testVariables(controlled.descriptor));
  return controlled;
}

test.each([
  ['redis://127.0.0.1:7', '127.0.0.1', '7', undefined],
  ['rediss://:a%40b%2F@[::1]:7', '::1', '7', 'a@b/'],
  ['unix:///a b/s?password=a%3F', undefined, undefined, 'a?'],
])('the variables for %s', (REDIS_URL, REDIS_HOST, REDIS_PORT, REDIS_PASSWORD) => {
  expect(variablesOf(REDIS_URL)).toEqual({ REDIS_URL, REDIS_HOST, REDIS_PORT, REDIS_PASSWORD });
});

test('a setup without a password deletes REDIS_PASSWORD', async () => {
  process.env['REDIS_PASSWORD'] = 'of another server';
  await setup();
  expect(process.env).not.toHaveProperty('REDIS_PASSWORD');
});

test.each([
  [{ clock: 'date' }, false, 'clock'],
  [{ appendonly: true }, true, 'appendonly'],
  [{ maxmemry: 1 }, false, 'maxmemry'],
  ['manual', false, 'respd'],
])('a runner rejects the options %j', async (options, isPerWorker, directive) => {
  const start = startForRunner(options as never, { isBesideTests: false, isPerWorker });
  await expect(start).rejects.toMatchObject({ name: 'ConfigError', directive });
});

describe('the handle', () => {
  test('names the setups if none has run, and reports a server that has ended', async () => {
    expect(() => server.url).toThrow("globalSetup: 'respd/jest'");
    await expect(server.flush()).rejects.toThrow('No respd setup has run');
    await (await setup()).close();
    await expect(server.flush()).rejects.toThrow('not reachable');
  });

  test('carries bytes, BigInts and large values, and keeps the order of calls', async () => {
    await setup();
    const bytes = Buffer.alloc(300_000, 'ff00c8', 'hex');
    void server.call('SET', 'bytes', bytes);
    const reply = await server.callWith({ buffers: true }, 'GET', 'bytes');
    expect(bytes.equals(reply as Buffer)).toBe(true);
    const big = await server.callWith({ bigints: true, db: 1 }, 'INCRBY', 'n', '9007199254740993');
    expect(big).toBe(9007199254740993n);
    expect(await server.keys(undefined, 1)).toEqual(['n']);
  });

  test("rejects with the server's errors, and for values that it cannot send", async () => {
    await setup({ data: { list: ['a'] } });
    await expect(server.call('GET', 'list')).rejects.toMatchObject({ code: 'WRONGTYPE' });
    await expect(server.fail({ command: 'gte' })).rejects.toThrow(RangeError);
    await expect(server.fail({ time: 1 } as never)).rejects.toThrow(TypeError);
    await expect(server.restore({ takenMs: 0 })).rejects.toThrow(TypeError);
    await expect(server.advance(1e16)).rejects.toThrow(RangeError);
    await expect(server.call('SET', 'a', new Date() as never)).rejects.toThrow('Argument 2 is');
  });

  test('advances, records, takes snapshots and injects faults under fake timers', async () => {
    await setup({ clock: 'manual', startMs: 1000 });
    vi.useFakeTimers();
    const redis = opened.redis(server);
    const recording = await server.record();
    await redis.set('a', 1, 'EX', 1);
    expect(await recording.commands()).toEqual([['SET', 'a', '1', 'EX', '1']]);
    const snapshot = await server.snapshot();
    expect(snapshot.takenMs).toBe(1000);
    await server.advance(1001);
    expect(await server.keys()).toEqual([]);
    await server.restore(snapshot);

    const fault = await server.hang({ command: '*', times: Infinity });
    const blocked = server.waitFor({ blocked: 1, timeoutMs: 50_000 });
    expect(await server.keys()).toEqual(['a']);
    const reply = redis.get('a');
    await blocked;
    await fault.end();
    expect(await reply).toBe('1');
  });

  test.each(['kill', 'pause'] as const)(
    'reset() undoes faults, writes and %s()',
    async (outage) => {
      await setup({ data: { a: 1 } });
      await server.call('MSET', 'a', 2, 'b', 2);
      await server.fail({ times: Infinity });
      await server.delay({ ms: 60_000, times: Infinity });
      await server[outage]();
      await server.reset();
      expect(await opened.redis(server).mget('a', 'b')).toEqual(['1', null]);
    },
  );

  test('reset() also deletes what held commands write', async () => {
    await setup();
    await server.hang();
    const reply = opened.redis(server).set('late', 1);
    await server.waitFor({ blocked: 1, timeoutMs: 50_000 });
    await server.reset();
    await reply;
    expect(await server.keys()).toEqual([]);
  });

  test('has a control port that refuses commands without the secret', async () => {
    const { controlPort } = (await setup({ data: { a: 1 } })).descriptor;
    const socket = connect(controlPort, '127.0.0.1').end(
      `RESPD FLUSH\r\nAUTH ${'0'.repeat(32)}\r\nRESPD FLUSH\r\n`,
    );
    expect((await socket.toArray()).join('')).toMatch(
      /^-NOAUTH .*\r\n-WRONGPASS .*\r\n-NOAUTH .*\r\n$/,
    );
    expect(await server.keys()).toEqual(['a']);
  });
});

describe('the redirect', () => {
  const real = Socket.prototype.connect;
  const NOT_REDIRECTED = 'not redirected';
  // Below the redirect, a guard lets only connections to the test's own server through.
  beforeEach(() => {
    Socket.prototype.connect = function (this: Socket, ...args: unknown[]) {
      const { port, path } = args.flat()[0] as { port?: number; path?: string };
      const own = JSON.parse(process.env['RESPD_TEST_SERVER'] ?? '{}');
      const isOwn = path
        ? own.url === `unix://${path}`
        : [own.port, own.tlsPort, own.controlPort].includes(port ?? -1);
      if (!isOwn) throw new Error(NOT_REDIRECTED);
      return Reflect.apply(real, this, args);
    };
    guardConnections();
  });
  afterEach(() => {
    Socket.prototype.connect = real;
  });

  test.each(['tcp', 'unix'])('takes ioredis and node-redis to a %s server', async (kind) => {
    await setup(kind === 'unix' ? { unixsocket: `${opened.folder()}/s` } : {});
    const ioredis = new Redis({ keyPrefix: 'app:' });
    await ioredis.set('a', 1);
    ioredis.disconnect();
    const nodeRedis = await createClient().connect();
    await nodeRedis.set('b', 1);
    nodeRedis.destroy();
    expect(await server.keys()).toEqual(['app:a', 'b']);
  });

  test('covers each form of connect(), and TLS', async () => {
    await setup({ tls: true });
    for (const open of [
      (done: () => void) => connect(6379, done),
      (done: () => void) => new Socket().connect(6379, '::1', done),
      (done: () => void) => connect({ host: 'LOCALHOST', port: '6379' as never }, done),
      (done: () => void) => connectTls({ port: 6379, rejectUnauthorized: false }, done),
    ]) {
      const socket = await new Promise<Socket>((resolve) => {
        const connecting: Socket = open(() => resolve(connecting));
      });
      expect(socket.remotePort).toBe(server.tlsPort);
      socket.destroy();
    }
  });

  test('leaves other addresses alone', async () => {
    await setup();
    expect(() => connect(6380)).toThrow(NOT_REDIRECTED);
  });
});

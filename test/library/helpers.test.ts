/** The test helpers of an embedded server. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { createServer } from '../../src/index.js';
import { Opened } from '../support/opened.js';

const opened = new Opened();

function fileOf(content: string | Buffer): string {
  const path = join(opened.folder(), 'data.redis');
  writeFileSync(path, content);
  return path;
}

describe('seed data', () => {
  test('gets its Redis type from the JavaScript value, and needs no password', async () => {
    const list = Array.from({ length: 150_000 }, (_, i) => i);
    const data = {
      größe: 1.5,
      list,
      hash: { a: 'b' },
      set: new Set(['x']),
      zset: new Map([['ann', 3]]),
      none: [],
    };
    const server = await opened.server({ data, requirepass: 'secret' });
    expect(server.keys().map((key) => server.call('TYPE', key))).toEqual([
      'string',
      'hash',
      'list',
      'set',
      'zset',
    ]);
    expect([
      server.call('GET', 'größe'),
      server.call('LLEN', 'list'),
      server.call('ZSCORE', 'zset', 'ann'),
    ]).toEqual(['1.5', 150_000, '3']);
    await expect(createServer({ data: { a: { b: {} } } })).rejects.toThrow(
      /^data\["a"\]: expected/,
    );
  });

  const text = '\ufeff# people\r\nset name "Zoë K"\r\n\r\nSELECT 2\r\nMULTI\r\nINCR n\r\nEXEC';
  test.each(['utf8', 'utf16le'] as const)('is loaded from a dataFile in %s', async (encoding) => {
    const server = await opened.server({ dataFile: fileOf(Buffer.from(text, encoding)) });
    expect([server.call('GET', 'name'), server.keys('*', 2)]).toEqual(['Zoë K', ['n']]);
  });

  test.each([
    ['SET a b\nINCR a', /data.redis:2: INCR a: ERR value is not an integer/],
    ['SET a "b', /:1: .*unbalanced quotes/],
    ['SET\u00a0a b', /no-break|non-breaking/i],
  ])('errors name the problem in the dataFile: %j', async (content, error) => {
    await expect(createServer({ dataFile: fileOf(content) })).rejects.toThrow(error);
  });
});

test("restore() brings back a snapshot's keys, TTLs and functions, and triggers WATCH", async () => {
  const server = await opened.server({ clock: 'manual' });
  const redis = opened.redis(server);
  await redis.function(
    'LOAD',
    "#!lua name=l\nredis.register_function('f', function() return 7 end)",
  );
  await redis
    .pipeline()
    .select(3)
    .xadd('s', '1', 'a', 'b')
    .select(0)
    .set('k', 'v', 'EX', 60)
    .exec();
  const snapshot = server.snapshot();
  server.advance(61_000);
  server.flush();
  expect(server.keys('*', 3)).toEqual([]);
  await redis.pipeline().function('FLUSH').set('later', 1).watch('later').exec();
  server.restore(snapshot);
  expect(await redis.multi().get('k').exec()).toBe(null);
  expect([
    server.keys(),
    server.keys('*', 3),
    await redis.ttl('k'),
    await redis.fcall('f', 0),
  ]).toEqual([['k'], ['s'], 60, 7]);
});

test('call() wakes blocked clients, and rejects commands that need a connection', async () => {
  const server = await opened.server({ clock: 'manual' });
  const popped = [1, 2].map(() => opened.redis(server).blpop('jobs', 5));
  await server.waitFor({ blocked: 2, connected: 2, timeoutMs: 50_000 });
  server.call('RPUSH', 'jobs', 'a');
  expect(await Promise.race(popped)).toEqual(['jobs', 'a']);
  server.advance(6000);
  expect(await Promise.all(popped)).toContain(null);
  expect(server.call('BLPOP', 'jobs', 0)).toBe(null);
  expect(() => server.call('MULTI')).toThrow('needs a connection');
  expect(() => server.call('GET')).toThrow('wrong number');
  await expect(server.waitFor({ subscribed: 1, timeoutMs: 5 })).rejects.toThrow(
    '0 of 1 clients are subscribed',
  );
  await expect(server.waitFor({ bloked: 1 })).rejects.toThrow('takes { connected');
});

test('fail() and hang() inject faults, and record() logs each command once', async () => {
  const server = await opened.server();
  const seen = server.record();
  server.fail();
  server.fail({ command: 'GET', times: 2, error: 'LOADING wait' });
  const redis = opened.redis(server);
  const replies = await redis.pipeline().incr('n').get('n').incr('n').get('n').get('n').exec();
  expect(replies.map(([error, value]) => error?.message ?? value)).toEqual([
    'ERR failed on purpose',
    'LOADING wait',
    1,
    'LOADING wait',
    '1',
  ]);
  const fault = server.hang({ command: 'incr' });
  const late = redis.incr('n');
  await server.waitFor({ blocked: 1, timeoutMs: 50_000 });
  const other = opened.redis(server);
  await other.client('UNPAUSE');
  expect(await other.incr('n')).toBe(2);
  fault.end();
  expect(await late).toBe(3);
  expect(seen.join(' ')).toBe('INCR,n GET,n INCR,n GET,n GET,n INCR,n INCR,n');
  expect(() => server.fail({ command: 'gte' })).toThrow('Unknown command "gte"');
});

test('ioredis works without a socket', async () => {
  const server = await opened.server();
  const redis = opened.redis({ url: 'redis://127.0.0.1:1' }, { Connector: server.Connector });
  const big = 'x'.repeat(1 << 20);
  await redis.set('big', big);
  expect(await redis.get('big')).toBe(big);
  expect(await redis.quit()).toBe('OK');
});

test('the tls option generates a certificate that clients can verify', async () => {
  const server = await opened.server({ tls: true });
  expect([server.url, server.port]).toEqual([
    `rediss://127.0.0.1:${server.tlsPort}`,
    server.tlsPort,
  ]);
  expect(await opened.redis(server, { tls: { ca: readFileSync(server.caFile) } }).ping()).toBe(
    'PONG',
  );
  await expect(opened.redis(server).ping()).rejects.toThrow();
});

test('the files of the tls option outlast a kill, and come back unchanged for a later server', async () => {
  const [first, second] = [await opened.server({ tls: true }), await opened.server({ tls: true })];
  const { caFile, port } = first;
  const ca = readFileSync(caFile);
  await second.close();
  await first.kill();
  expect([first.port, readFileSync(caFile)]).toEqual([port, ca]);
  await first.restart();
  expect([first.port, first.tlsPort]).toEqual([port, port]);
  await first.close();
  expect(() => readFileSync(caFile)).toThrow('ENOENT');
  const later = await opened.server({ tls: true });
  expect([later.caFile, readFileSync(caFile)]).toEqual([caFile, ca]);
});

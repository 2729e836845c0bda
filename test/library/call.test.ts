/** `call`, `callWith` and `keys`: exact replies, argument checks, and the commands that they can run. */
import { expect, test } from 'vitest';
import { createCluster } from '../../src/index.js';
import { Opened } from '../support/opened.js';

const opened = new Opened();
const BYTES = Buffer.from([0xff, 0x00, 0xc8]);

test('call() and keys() return a Buffer or a bigint only where a string or number would be wrong', async () => {
  const server = await opened.server({ data: { text: '\ufeffé\ufffd', big: 2n ** 53n } });
  server.call('SET', BYTES, BYTES);
  expect(server.call('MGET', BYTES, 'text', 'none')).toEqual([BYTES, '\ufeffé\ufffd', null]);
  expect(server.keys()).toEqual(['big', 'text', BYTES]);
  expect([0, 1].map((by) => server.call('INCRBY', 'big', by))).toEqual([2 ** 53, 2n ** 53n + 1n]);
  for (const n of [-(2n ** 63n), 2n ** 63n - 1n, 10n ** 18n, 4294967296000000001n]) {
    server.call('SET', 'n', n);
    expect(server.call('INCRBY', 'n', 0)).toBe(n);
  }
  expect(server.call('RESTORE', 'copy', 0, server.call('DUMP', 'text') as string)).toBe('OK');
});

test('callWith() chooses the types and the database', async () => {
  const server = await opened.server();
  expect(server.callWith({ db: 2, bigints: true }, 'RPUSH', 'l', 'a', BYTES)).toBe(2n);
  expect(server.callWith({ db: 2, buffers: true }, 'LRANGE', 'l', 0, -1)).toEqual([
    Buffer.from('a'),
    BYTES,
  ]);
  expect([server.call('DBSIZE'), server.keys('*', 2)]).toEqual([0, ['l']]);
  expect(() => server.callWith({ db: 99 }, 'PING')).toThrow('out of range');
  expect(() => server.callWith({ db: '1' }, 'PING')).toThrow('db must be');
  expect(() => server.callWith({ buffer: true }, 'PING')).toThrow('takes { buffers, bigints, db }');
  expect(() => server.callWith('GET', 'k')).toThrow('takes { buffers, bigints, db }');
});

test('call() rejects arguments that have no obvious form, and writes nothing', async () => {
  const server = await opened.server();
  for (const value of [
    undefined,
    null,
    Number.NaN,
    {},
    ['a'],
    new Date(0),
    new Float32Array(1),
    () => 1,
  ])
    expect(() => server.call('SET', 'k', value)).toThrow(/^Argument 2 is /);
  expect(() => server.call()).toThrow('The command is undefined');
  expect(server.keys()).toEqual([]);
  expect(server.call('ZADD', 'z', Number.POSITIVE_INFINITY, true)).toBe(1);
});

test('call() runs scripts, functions and administrative commands, and propagates their writes', async () => {
  const options = { dir: opened.folder(), appendonly: true };
  const server = await opened.server(options);
  const replica = await opened.server({ replicaof: { host: '127.0.0.1', port: server.port } });
  await expect.poll(() => replica.call('ROLE')[3], { interval: 5 }).toBe('connected');
  server.fail({ key: '*' });
  const sha = server.call('SCRIPT', 'LOAD', "return redis.call('incr', KEYS[1])") as string;
  server.call(
    'FUNCTION',
    'LOAD',
    "#!lua name=l\nredis.register_function('f', function() return redis.call('incr', 'n') end)",
  );
  // This script outlasts a time slice.
  const slow =
    "redis.call('incr', 'n') for i = 1, 2e4 do redis.call('ping') end return redis.call('incr', 'n')";
  expect([
    server.call('EVALSHA', sha, 1, 'n'),
    server.call('FCALL', 'f', 0),
    server.call('EVAL', slow, 0),
  ]).toEqual([1, 2, 4]);
  await expect.poll(() => replica.call('GET', 'n'), { interval: 5 }).toBe('4');
  expect(() => replica.call('FCALL', 'f', 0)).toThrow('READONLY');
  server.call('CONFIG', 'SET', 'maxmemory', '1gb');
  server.call('ACL', 'SETUSER', 'ann');
  expect([server.call('CONFIG', 'GET', 'maxmemory'), server.call('ACL', 'USERS')]).toEqual([
    ['maxmemory', '1073741824'],
    ['ann', 'default'],
  ]);
  await server.restart();
  expect(server.call('FCALL', 'f', 0)).toBe(5);
});

test('call() kills an endless script, and rejects commands that need a connection', async () => {
  const server = await opened.server({ 'busy-reply-threshold': 10 });
  expect(() => server.call('EVAL', 'while true do end', 0)).toThrow('busy-reply-threshold');
  for (const line of [
    'SELECT 1',
    'HELLO 3',
    'WATCH k',
    'SSUBSCRIBE c',
    'MONITOR',
    'CLIENT REPLY OFF',
    'SHUTDOWN',
    'SCRIPT DEBUG YES',
  ])
    expect(() => server.call(...line.split(' '))).toThrow('needs a connection');
  expect(server.call('EVAL', 'return 1', 0)).toBe(1);
});

test("call() and restore() do not write into another cluster node's slot", async () => {
  const cluster = opened.keep(
    await createCluster({ clock: 'manual', replicas: 0, data: { k: 1 } }),
  );
  const owner = cluster.masterOf('k');
  const { server } = cluster.masters.find((node) => node !== owner)!;
  const moved = `MOVED 7629 127.0.0.1:${owner.port}`;
  expect(() => server.call('SET', 'k', 2)).toThrow(moved);
  expect(() => server.call('EVAL', "redis.call('set', 'k', 2)", 0)).toThrow('non local key');
  expect(() => server.restore(owner.server.snapshot())).toThrow(moved);
  expect([server.call('GET', 'k'), owner.server.call('INCR', 'k')]).toEqual([null, 2]);
});

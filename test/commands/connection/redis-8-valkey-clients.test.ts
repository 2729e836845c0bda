/** Server features that Redis 8 and Valkey clients and tools rely on. */
import { expect, test } from 'vitest';
import type { CreateServerOptions } from '../../../src/index.js';
import { infoNumber } from '../../support/info.js';
import { Opened } from '../../support/opened.js';
import { text } from '../../support/resp-client.js';

const opened = new Opened();
const PATIENT = { timeout: 60_000 };

async function start(options: CreateServerOptions = {}) {
  const server = await opened.server(options);
  const connect = async () => {
    const client = await opened.client(server);
    return (request: string) => text(client, request);
  };
  return { server, one: await connect(), other: await connect() };
}

test('INFO, HELLO and scripts report the configured redis-version and availability-zone', async () => {
  const { one, server } = await start({ 'redis-version': '8.8.1', 'availability-zone': 'north' });
  expect(await one('HELLO 2')).toMatch(/version 8\.8\.1 .* availability_zone north/);
  expect(await one('INFO server')).toMatch(/redis_version:8\.8\.1.*availability_zone:north/s);
  const script = 'return {server.REDIS_VERSION, redis.REDIS_VERSION_NUM}';
  const redis = opened.redis(server);
  expect(await redis.eval(script, 0)).toEqual(['8.8.1', 0x080801]);
  expect(await one(`SCRIPT SHOW ${await redis.script('LOAD', script)}`)).toContain(script);
  expect(await one('SCRIPT SHOW 00')).toContain('NOSCRIPT');
  expect(await one('CLIENT MAINT_NOTIFICATIONS ON')).toContain(
    "unknown subcommand 'MAINT_NOTIFICATIONS'",
  );
  await expect(start({ 'redis-version': '8' })).rejects.toThrow('three numbers');
});

test.each(['allkeys-lrm', 'volatile-lrm'] as const)(
  '%s evicts the least recently modified key',
  async (policy) => {
    const { one, server } = await start({ clock: 'manual', 'maxmemory-policy': policy });
    for (const key of ['written', 'read', 'left']) {
      await one(`SETRANGE ${key} 1000000 x`);
      await one(`EXPIRE ${key} 1000`);
      server.advance(2000);
    }
    await one('SETRANGE written 0 x');
    await one('STRLEN read');
    const used = infoNumber(await one('INFO memory'), 'used_memory');
    await one(`CONFIG SET maxmemory ${used - 500_000}`);
    expect([await one('EXISTS read'), await one('EXISTS written left')]).toEqual([':0', ':2']);
  },
);

test('COMMANDLOG records large requests and replies, with secrets redacted', async () => {
  const { one } = await start({
    'commandlog-request-larger-than': 100,
    'commandlog-reply-larger-than': 1000,
  });
  await one(`SET k ${'v'.repeat(1000)}`);
  await one('GET k');
  await one(`AUTH ${'secret'.repeat(20)}`);
  expect(await one('COMMANDLOG GET -1 large-request')).toMatch(/redacted.*:1029 .*SET k/);
  expect(await one('COMMANDLOG GET 1 large-reply')).toMatch(/:1009 .*GET k/);
  await one('COMMANDLOG RESET large-reply');
  await one('CONFIG SET commandlog-reply-larger-than -1 commandlog-execution-slower-than 0');
  await one('GET k');
  expect(await one('COMMANDLOG GET 1 slow')).toContain('GET k');
  expect(await one('COMMANDLOG LEN large-reply')).toBe(':0');
  expect(await one('COMMANDLOG LEN other')).toContain('type should be one of');
});

test('CLIENT LIST and CLIENT KILL accept filters and their NOT- forms', async () => {
  const { one, other, server } = await start({ clock: 'manual' });
  await one('PING');
  expect(await one('CLIENT LIST')).toContain('tot-net-in=40 tot-net-out=7 tot-cmds=1 ');
  await one('CLIENT SETNAME one');
  for (const words of ['SETNAME other', 'CAPA x redirect', 'SETINFO LIB-NAME l', 'NO-TOUCH ON'])
    await other(`CLIENT ${words}`);
  await other('SELECT 2');
  const id = (await other('CLIENT ID')).slice(1);
  const names = async (filter: string) =>
    (await one(`CLIENT LIST ${filter}`)).match(/(?<= name=)\w+/g);
  for (const filter of [
    'NAME other',
    'CAPA r',
    'LIB-NAME l',
    'FLAGS T',
    'DB 2',
    `ID 99 ${id} IP 127.0.0.1`,
  ]) {
    expect([filter, await names(filter), await names(`NOT-${filter}`)]).toEqual([
      filter,
      ['other'],
      ['one'],
    ]);
  }
  expect(await one('CLIENT KILL MAXAGE 5')).toBe(':0');
  server.advance(6000);
  expect(await names('IDLE 5')).toEqual(['other']);
  expect(await one('CLIENT KILL NOT-MAXAGE 5')).toContain('syntax error');
  expect(await one('CLIENT KILL MAXAGE 5')).toBe(':1');
});

test('INFO counts watches, subscribers and the sizes of keys', async () => {
  const { one, other } = await start();
  for (const request of [
    'SET a 12345',
    'SETRANGE b 3000 x',
    'RPUSH l a b c',
    'SADD s a',
    'ZADD z 1 a',
    'HSET h a b',
    'WATCH a b',
  ])
    await one(request);
  expect(await other('CLIENT LIST')).toContain(' watch=2 ');
  await other('SUBSCRIBE c');
  const info = await one('INFO clients keysizes');
  expect(info).toMatch(/pubsub_clients:1.*watching_clients:1.*total_watched_keys:2/s);
  expect(info.match(/(?<=db0_distrib_)[\w:=,]+/g)).toEqual([
    'strings_sizes:4=1,2K=1',
    'lists_items:2=1',
    'sets_items:1=1',
    'zsets_items:1=1',
    'hashes_items:1=1',
  ]);
});

test('after FAILOVER, clients with CLIENT CAPA redirect get REDIRECT to the new master', async () => {
  const { one, other, server } = await start({ 'repl-diskless-sync-delay': 0 });
  const next = await start({ replicaof: `127.0.0.1 ${server.port}` });
  const redirect = `-REDIRECT 127.0.0.1:${next.server.port}`;
  await next.one('CLIENT CAPA redirect');
  await one('CLIENT CAPA redirect');
  await one('SET k v');
  await one('WAIT 1 0');
  expect(await next.one('INFO replication')).toMatch(/master_total_sync_attempts:1.*up_since/s);
  expect(await next.one('GET k')).toBe(`-REDIRECT 127.0.0.1:${server.port}`);
  const waiting = one('BLPOP list 0');
  await expect.poll(() => other('INFO clients'), PATIENT).toContain('blocked_clients:1');
  await other('FAILOVER');
  expect([await waiting, await one('EXISTS k')]).toEqual([redirect, redirect]);
  await one('READONLY');
  expect([await one('EXISTS k'), await one('DEL k')]).toEqual([':1', redirect]);
  expect(await other('DEL k')).toContain('-READONLY');
  expect(await next.one('DEL k')).toBe(':1');
});

test('the ACL rule db= restricts a user to some databases', async () => {
  const { one, other } = await start();
  await other('ACL SETUSER u on nopass ~* &* +@all db=3 db=2,1');
  expect(await other('ACL LIST')).toContain('~* &* db=1,2 +@all');
  expect(await other('ACL SETUSER u db=1,')).toContain('Syntax error');
  await one('AUTH u x');
  const expectRefused = async (...requests: string[]) => {
    for (const request of requests)
      expect(await one(request), request).toContain('No permissions to access database');
  };
  await expectRefused('GET a', 'DBSIZE', 'WATCH a', 'MOVE a 1', 'SELECT 3');
  for (const request of ['MULTI', 'SELECT 1', 'SET a v', 'EXEC']) await one(request);
  await expectRefused(
    'MOVE a 0',
    'COPY a b DB 2 DB 3',
    'SWAPDB 1 3',
    'FLUSHALL',
    "EVAL redis.call('select',0) 0",
  );
  expect(await one('MOVE a 2')).toBe(':1');
  await other('ACL SETUSER u resetdbs');
  await expectRefused('GET a');
  await other('ACL SETUSER u alldbs');
  expect(await one('FLUSHALL')).toBe('+OK');
});

test('import-mode suspends active expiry until it is turned off', async () => {
  const { one, other, server } = await start({ clock: 'manual', 'import-mode': true });
  await one('CLIENT IMPORT-SOURCE ON');
  await one('SET k v PX 100');
  await one('HSETEX h PX 100 FIELDS 1 f v');
  await server.advance(2000);
  expect([await other('GET k'), await other('DBSIZE')]).toEqual(['null-bulk', ':2']);
  expect([await one('GET k'), await one('HGETALL h')]).toEqual(['v', 'f v']);
  expect(await one('CLIENT INFO')).toContain('flags=I ');
  await one('CONFIG SET import-mode no');
  await server.advance(2000);
  expect(await other('DBSIZE')).toBe(':0');
});

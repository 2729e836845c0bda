/** Where Redis 8 is stricter than Redis 7.2 or answers differently, `redis-version` decides. */

import { describe, expect, test } from 'vitest';
import { createSentinels } from '../../../src/index.js';
import { infoField } from '../../support/info.js';
import { Opened } from '../../support/opened.js';
import { ask, run, text } from '../../support/resp-client.js';

const opened = new Opened();
const REDIS_8 = { 'redis-version': '8.8.0' } as const;

const start = opened.starter({ clock: 'manual', 'enable-debug-command': 'yes' });

test.each([
  ['HEXPIREAT h 1800000000000 FIELDS 1 f', '[:1]', "invalid expire time in 'hexpireat'"],
  ['HPEXPIREAT h 70368744177664 FIELDS 1 f', '[:1]', 'invalid expire time'],
  ['HEXPIRE h 9 XX GT FIELDS 1 f', '[:0]', 'Multiple condition flags specified'],
  ['HEXPIRE h 9 FIELDS 2 f', 'must match the number', 'ERR wrong number of arguments'],
  ['HEXPIRE h 9 FIELDS 1 f FIELDS 1 f', 'must match the number', 'specified multiple times'],
  ['HEXPIRE h 9 NX NX FIELDS', 'wrong number of arguments', 'FIELDS requires at least'],
  ['HGETEX h EX 9 EX 9 FIELDS 1 f', '["v"]', 'Only one of EX, PX, EXAT, PXAT or PERSIST'],
  ['HGETEX h NOW FIELDS 1 f', 'Mandatory argument', 'unknown argument: NOW'],
  ['HGETEX h FIELDS 0 f', 'positive integer', 'invalid number of fields'],
  ['HSETEX h FXX FXX FIELDS 1 f v', ':1', 'Only one of FXX or FNX'],
  ['HSETEX h FXX EX 9 XX', 'wrong number of arguments', 'missing FIELDS argument'],
  ['HSETEX h XX FIELDS 1 f v', ':1', ':1'],
  ['SCAN -1', '"0"', 'invalid cursor'],
  ['HSCAN h -1', '"0"', 'invalid cursor'],
  ['GEOPOS g m', '"13.36138933897018433"', '"13.361389338970184"'],
  ['XREAD STREAMS a b c', "an ID or '$'", "an ID, '+', or '$'"],
  ['CONFIG SET cluster-announce-human-nodename a,b', '+OK', 'invalid character'],
  ['CONFIG SET cluster-announce-ip 10.0.0.1\nx', 'alphanumeric', 'alphanumeric'],
  ["EVAL return(redis.acl_check_cmd('get')) 0", ':1', 'Wrong number of args'],
])('%s', async (request, asRedis7, asRedis8) => {
  for (const [options, expected] of [
    [{ 'redis-version': '7.2.6' }, asRedis7],
    [REDIS_8, asRedis8],
  ] as const) {
    const { client } = await start(options);
    expect(await run(client, 'HSET h f v', 'GEOADD g 13.361389 38.115556 m', request)).toContain(
      expected,
    );
  }
});

describe('an expiry time in the past', () => {
  test('deletes the key at once, and counts as an expiry', async () => {
    const { client, field } = await start(REDIS_8);
    expect(await run(client, 'SET k old', 'SET k new GET PXAT 1')).toBe('"old"');
    await run(client, 'SET other v EXAT 1', 'INCREX n PXAT 1');
    expect(await ask(client, 'DBSIZE')).toBe(':0');
    expect(await field('expired_keys')).toBe(3);
    expect(await field('expired_keys_active')).toBe(0);
  });

  test('stores the key by default', async () => {
    const { client } = await start();
    expect(await run(client, 'SET k v PXAT 1', 'DBSIZE')).toBe(':1');
  });
});

test('INFO tells active expiry from lazy expiry', async () => {
  const { client, field, server } = await start(REDIS_8);
  await run(client, 'SET k v PX 5', 'HSETEX h PX 5 FIELDS 2 a 1 b 2');
  server.advance(1000);
  await expect.poll(() => field('expired_subkeys_active')).toBe(2);
  expect(await field('expired_keys_active')).toBe(1);
});

test('the last field of a hash expires with only a del notification', async () => {
  const { client, server } = await start({ ...REDIS_8, 'notify-keyspace-events': 'KThg' });
  await run(client, 'DEBUG SET-ACTIVE-EXPIRE 0', 'HSETEX h PX 5 FIELDS 1 a 1');
  const events: string[] = [];
  const subscriber = opened.redis(server).on('pmessage', (_, __, event) => events.push(event));
  await subscriber.psubscribe('*');
  server.advance(10);
  await run(client, 'HGET h a', 'HSET h b 2');
  await expect.poll(() => events).toEqual(['del', 'hset', '1:h|1:b']);
});

test('HSETEX replaces the last, expired field without a del notification', async () => {
  const { client, server } = await start({ ...REDIS_8, 'notify-keyspace-events': 'Khg' });
  await run(client, 'DEBUG SET-ACTIVE-EXPIRE 0', 'HSETEX h PX 5 FIELDS 1 a 1');
  const events: string[] = [];
  await opened
    .redis(server)
    .on('pmessage', (_, __, event) => events.push(event))
    .psubscribe('*');
  server.advance(10);
  await ask(client, 'HSETEX h FNX FIELDS 1 a 2');
  await expect.poll(() => events).toEqual(['hexpired', 'hset']);
});

test('reading its history does not make a consumer a change to save', async () => {
  const { client, field } = await start(REDIS_8);
  await run(client, 'XADD s 1 f v', 'XGROUP CREATE s g 0', 'XREADGROUP GROUP g c STREAMS s >');
  const changes = await field('rdb_changes_since_last_save');
  expect(await ask(client, 'XREADGROUP GROUP g c STREAMS s 0')).toContain('1-0');
  expect(await field('rdb_changes_since_last_save')).toBe(changes);
});

test('a replica applies what a less strict master sends', async () => {
  const master = await start({ clock: 'real' });
  const { client } = await start({ ...REDIS_8, clock: 'real' });
  await ask(client, `REPLICAOF 127.0.0.1 ${master.server.port}`);
  await expect.poll(() => text(client, 'ROLE')).toContain('connected');
  await run(master.client, 'HSET h f v', 'HPEXPIREAT h 70368744177664 FIELDS 1 f', 'WAIT 1 0');
  expect(await ask(client, 'HPEXPIRETIME h FIELDS 1 f')).toBe('[:70368744177664]');
});

test('a replica gets the same fields and TTLs from the propagated forms of Redis 8', async () => {
  const master = await start({ ...REDIS_8, clock: 'real' });
  const { client, info } = await start({ clock: 'real' });
  await ask(client, `REPLICAOF 127.0.0.1 ${master.server.port}`);
  await expect.poll(() => text(client, 'ROLE')).toContain('connected');
  await run(
    master.client,
    'HSETEX h NX FNX EX 1000 FIELDS 2 a 1 b 2',
    'HSETEX h FIELDS 1 a 3 KEEPTTL FXX',
    'HINCRBYFLOAT h b 0.5',
    'HSET h c 1',
    'HEXPIRE h 2000 NX FIELDS 2 a c',
    'WAIT 1 0',
  );
  for (const request of ['HMGET h a b c', 'HPEXPIRETIME h FIELDS 3 a b c'])
    expect(await ask(client, request)).toBe(await ask(master.client, request));
  expect(infoField(await text(client, 'INFO commandstats'), 'cmdstat_hsetex')).toMatch(/^calls=3,/);
  expect(infoField(await info(), 'replica_diverged')).toBe('0');
});

test.each([
  'MONITOR a\nb 127.0.0.1 1 2',
  'SET mymaster quorum 1 notification-script a\nb',
  'SET mymaster rename-command CONFIG a\tb',
  'CONFIG SET announce-ip a\nb',
])('a Sentinel rejects the control character in %j', async (words) => {
  await using group = await createSentinels({
    ...REDIS_8,
    clock: 'manual',
    replicas: 0,
    sentinels: 1,
  });
  const client = await opened.client(group.nodes.find(({ role }) => role === 'sentinel')!);
  expect(await ask(client, `SENTINEL ${words}`)).toContain('must not contain control characters');
});

describe('with any version', () => {
  test('a request over the query buffer limit is not run', async () => {
    const { client, field, server } = await start({ 'client-query-buffer-limit': '1mb' });
    const request = ['SET', 'k', 'v'.repeat(1024 ** 2)];
    await expect((await opened.client(server)).send(...request)).rejects.toThrow();
    expect(await ask(client, 'DBSIZE')).toBe(':0');
    expect(await field('client_query_buffer_limit_disconnections')).toBe(1);
  });

  test.each([
    [['COMMAND GETKEYS PFMERGE d'], '["d"]'],
    [['COMMAND GETKEYS PFMERGE d s'], '["d" "s"]'],
    [['ACL SETUSER u %RW %R +@all', 'ACL DRYRUN u GET k'], 'no permissions to access'],
    [['ACL SETUSER u %'], 'Syntax error'],
    [['VADD v VALUES 2 1 0 x BIN Q8', 'VINFO v'], 'int8'],
  ])('%s', async (requests, expected) => {
    expect(await run((await start()).client, ...requests)).toContain(expected);
  });

  test('a small hash with field TTLs is a listpack after a reload', async () => {
    const { client } = await start({ dir: opened.folder() });
    const long = 'v'.repeat(65);
    await run(client, `HSETEX h EX 99 FIELDS 2 a 1 b ${long}`, 'COPY h long', 'HDEL h b');
    expect(await run(client, 'DEBUG RELOAD', 'OBJECT ENCODING h')).toBe('"listpackex"');
    expect(await ask(client, 'OBJECT ENCODING long')).toBe('"hashtable"');
    expect(await ask(client, 'HTTL h FIELDS 1 a')).toBe('[:99]');
  });

  test('lazyexpire-nested-arbitrary-keys no keeps SCAN in a script from deleting keys', async () => {
    const { client, server } = await start({ 'lazyexpire-nested-arbitrary-keys': 'no' });
    await run(client, 'DEBUG SET-ACTIVE-EXPIRE 0', 'SET k v PX 5');
    server.advance(10);
    expect(await ask(client, "EVAL return(redis.call('scan',0)) 0")).toBe('["0" []]');
    expect(await run(client, 'MULTI', 'RANDOMKEY', 'EXEC', 'DBSIZE')).toBe(':1');
    expect(await run(client, 'SCAN 0', 'DBSIZE')).toBe(':0');
  });

  test('DEBUG SET-ALLOW-ACCESS-EXPIRED shows what has expired', async () => {
    const { client, server } = await start();
    await run(client, 'DEBUG SET-ACTIVE-EXPIRE 0', 'SET k v PX 5', 'HSETEX h PX 5 FIELDS 1 a 1');
    server.advance(10);
    expect(await run(client, 'DEBUG SET-ALLOW-ACCESS-EXPIRED 1', 'GET k')).toBe('"v"');
    expect(await ask(client, 'HGET h a')).toBe('"1"');
    expect(await run(client, 'DEBUG SET-ALLOW-ACCESS-EXPIRED 0', 'EXISTS k')).toBe(':0');
  });
});

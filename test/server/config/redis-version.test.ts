/** What `redis-version` changes besides the reported number. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { CreateServerOptions } from '../../../src/index.js';
import { rewriteConfigText } from '../../../src/server/config/rewrite.js';
import { Opened } from '../../support/opened.js';
import { ask, run, showReply } from '../../support/resp-client.js';
import { makeConfig } from './memory-files.js';

const opened = new Opened();

async function start(version: string | undefined, options: CreateServerOptions = {}) {
  const client = await opened.start({ 'redis-version': version, ...options });
  const lua = async (script: string) => showReply(await client.send('EVAL', script, 0));
  return { client, lua };
}

test('the default version is 8.8.0, wherever it is reported', async () => {
  const client = await opened.start();
  for (const request of ['INFO server', 'HELLO', 'LOLWUT', 'CONFIG GET redis-version'])
    expect(await ask(client, request), request).toContain('8.8.0');
  expect(showReply(await client.send('EVAL', 'return redis.REDIS_VERSION', 0))).toBe('"8.8.0"');
});

const FIELD_TTL = 'HSET h f v; HEXPIRE h 100 FIELDS 1 f';

test.each<[string, CreateServerOptions?]>([
  ['SUBSCRIBE a', { maxmemory: 1 }],
  ['SCAN -1'],
  [`${FIELD_TTL}; HEXPIRE h 200 XX GT FIELDS 1 f`],
  ['HSET h f v; HEXPIREAT h 1800000000000 FIELDS 1 f'],
  ['CONFIG SET cluster-announce-human-nodename a=b'],
  [`EVAL return(redis.acl_check_cmd('get')) 0`],
  ['XADD s 1-1 f v; XINFO STREAM s'],
  ['XGROUP CREATE s g $ MKSTREAM; XINFO STREAM s FULL'],
  ['DEBUG SET-ACTIVE-EXPIRE 0; SET k v PXAT 1; DBSIZE', { 'enable-debug-command': 'yes' }],
])('by default, `%s` is answered as by 7.2 and not as by 8.8', async (requests, options) => {
  const [byDefault, old, explicit] = await Promise.all(
    [undefined, '7.2.6', '8.8.0'].map(async (version) => {
      const client = await opened.start({ 'redis-version': version, ...options });
      return run(client, ...requests.split('; '));
    }),
  );
  expect(byDefault).toEqual(old);
  expect(byDefault).not.toEqual(explicit);
});

test('by default, the files have the version and the commands of Redis 7.2', async () => {
  const dir = opened.folder();
  const client = await opened.start({ dir, appendonly: true, appendfsync: 'always' });
  await run(client, 'HSETEX h EX 100 FIELDS 1 f 1', 'HINCRBYFLOAT h f 1', 'SAVE');
  expect(readFileSync(join(dir, 'dump.rdb'), 'latin1')).toContain('redis-ver\x057.2.6');
  const log = readFileSync(join(dir, 'appendonlydir/appendonly.aof.1.incr.aof'), 'latin1');
  expect(log).toContain('HSET\r');
  expect(log).not.toContain('HSETEX');
});

test.each([
  [[], false],
  [['8.8.0'], true],
])('CONFIG REWRITE keeps redis-version %j as it was given', (given, isWritten) => {
  const config = makeConfig();
  for (const version of given) config.load('redis-version', [version]);
  for (const forceAll of [false, true])
    expect(rewriteConfigText('', config, { forceAll }).includes('redis-version "8.8.0"')).toBe(
      isWritten,
    );
});

const fieldsIn = (reply: string) => [...reply.matchAll(/([a-z-]+)=/g)].map(([, name]) => name);

test.each([
  [undefined, 30, 'lib-ver'],
  ['7.2.6', 30, 'lib-ver'],
  ['7.4.0', 31, 'lib-ver'],
  ['8.0.0', 32, 'io-thread'],
  ['8.2.0', 35, 'tot-cmds'],
  ['8.8.0', 40, 'avg-pipeline-len-cnt'],
])(
  'CLIENT INFO and ACL LOG of %s have %i fields, and CLIENT LIST adds the rest',
  async (version, count, last) => {
    const { client } = await start(version);
    const fields = fieldsIn(await ask(client, 'CLIENT INFO'));
    expect([fields.length, fields.at(-1)]).toEqual([count, last]);
    expect(fieldsIn(await run(client, 'AUTH nobody x', 'ACL LOG'))).toEqual(fields);
    const always = ['watch', 'capa', 'tot-net-in', 'tot-net-out', 'tot-cmds', 'read-events'];
    expect(fieldsIn(await ask(client, 'CLIENT LIST'))).toEqual([
      ...new Set([...fields, ...always]),
    ]);
  },
);

test.each([
  ['7.2.6', false],
  ['7.4.0', true],
])('INFO of %s has a subexpiry of 0: %s', async (version, isShown) => {
  const { client } = await start(version);
  expect((await run(client, 'SET k v', 'INFO keyspace')).includes('subexpiry=0')).toBe(isShown);
});

test('the pipeline fields count requests, and the reads that ran them', async () => {
  const { client } = await start('8.8.0');
  await client.pipeline([['PING'], ['PING'], ['PING']]);
  expect(await ask(client, 'CLIENT INFO')).toContain('len-sum=4 avg-pipeline-len-cnt=2');
});

test.each([
  ['7.2.6', undefined, 'getfenv setfenv newproxy'],
  ['7.2.6', false, ''],
  ['8.8.0', undefined, 'getfenv setfenv newproxy os'],
  ['8.8.0', false, 'os'],
])(
  'scripts of %s with lua-enable-deprecated-api %s see "%s"',
  async (version, isEnabled, names) => {
    const { lua } = await start(version, { 'lua-enable-deprecated-api': isEnabled });
    const script = `local found = {}
    for _, name in ipairs{'getfenv', 'setfenv', 'newproxy', 'os'} do
      if rawget(_G, name) then found[#found + 1] = name end
    end
    return table.concat(found, ' ')`;
    expect(await lua(script)).toBe(`"${names}"`);
  },
);

test('os.clock advances while a script runs', async () => {
  const { lua } = await start('8.8.0');
  expect(await lua('local t = os.clock() while os.clock() - t < 0.002 do end return 1')).toBe(':1');
});

test('CONFIG lists the directives of the version, and rejects behavior that respd lacks', async () => {
  const [old, { client }] = [await start('7.2.6'), await start('8.8.0')];
  expect(await ask(old.client, 'CONFIG GET lookahea?')).toBe('[]');
  expect(await run(client, 'CONFIG SET lookahead 4', 'CONFIG GET lookahea?')).toBe(
    '["lookahead" "4"]',
  );
  expect(
    await ask(client, 'CONFIG SET cluster-slot-migration-sync-buffer-drain-timeout 60000'),
  ).toBe('+OK');
  expect(
    await ask(client, 'CONFIG SET lookahead 5 cluster-slot-migration-sync-buffer-drain-timeout 1'),
  ).toContain("drain-timeout') - respd supports only the default value");
  expect(await ask(client, 'CONFIG GET lookahead')).toBe('["lookahead" "4"]');
});

test('the slowlog-entry directives limit what an entry stores', async () => {
  const { client } = await start('8.8.0', { 'slowlog-log-slower-than': 0 });
  await ask(client, 'CONFIG SET slowlog-entry-max-argc 3 slowlog-entry-max-string-len 4');
  expect(await run(client, 'SADD abcdef a b', 'SLOWLOG GET 1')).toContain(
    '["SADD" "abcd... (2 more bytes)" "... (2 more arguments)"]',
  );
});

test.each(['SUBSCRIBE', 'PSUBSCRIBE', 'SSUBSCRIBE'])(
  '%s fails above maxmemory from 8.0',
  async (name) => {
    const [old, { client }] = [
      await start('7.2.6', { maxmemory: 1 }),
      await start('8.0.0', { maxmemory: 1 }),
    ];
    expect(await ask(old.client, `${name} a`)).toContain('"a" :1');
    expect(await ask(client, `${name} a`)).toMatch(/^-OOM/);
  },
);

/** FT.ADD and FT.DEL. */
import { expect, test } from 'vitest';
import { createCluster } from '../../../src/index.js';
import { Opened } from '../../support/opened.js';
import { say } from '../../support/resp-client.js';

const opened = new Opened();
const SCHEMA = 'SCHEMA t TEXT n NUMERIC gap TEXT';
const start = opened.starter({}, [`FT.CREATE idx PREFIX 1 d: ${SCHEMA}`]);
const DESCRIBED = 'FT.ADD idx d:1 0.5 LANGUAGE german PAYLOAD p FIELDS t Kinder';
const QUERY = 'FT.SEARCH idx Kind LANGUAGE german SCORER DOCSCORE WITHSCORES WITHPAYLOADS';
const FOUND = '[:1 "d:1" "0.5" "p" ["t" "Kinder"]]';

test('FT.ADD creates, replaces and updates a hash, and FT.DEL deletes it', async () => {
  const { ask, run } = await start();
  for (const [line, reply, fields] of [
    ['FT.ADD idx d:1 1.0 FIELDS t a n 1', '+OK', '["t" "a" "n" "1"]'],
    ['FT.ADD idx d:1 1 PARTIAL FIELDS t b', '-Document already exists', '["t" "a" "n" "1"]'],
    ['FT.ADD idx d:1 1 replace partial fields n 2', '+OK', '["t" "a" "n" "2" "__score" "1"]'],
    ['FT.ADD idx d:1 1 REPLACE NOCREATE FIELDS n 3', '+OK', '["n" "3"]'],
    ['FT.DEL idx d:1', ':1', '[]'],
    ['FT.DEL idx d:1 DD', ':0', '[]'],
    ['FT.ADD idx d:1 1 REPLACE NOCREATE FIELDS n 3', '-Document does not exist', '[]'],
    ['FT.ADD idx d:1 1 REPLACE IF 0 FIELDS n 4', '+OK', '["n" "4"]'],
    ['FT.ADD idx d:1 1 REPLACE FIELDS', '+OK', '[]'],
  ]) {
    expect([await ask(line), await ask('HGETALL d:1')], line).toEqual([reply, fields]);
    expect(await ask('FT.SEARCH idx * LIMIT 0 0')).toBe(fields === '[]' ? '[:0]' : '[:1]');
  }
  await run('HSET d:1 n 1', 'EXPIRE d:1 1000', 'FT.ADD idx d:1 1 REPLACE PARTIAL FIELDS n 2');
  expect(await ask('PERSIST d:1')).toBe(':1');
  await run('EXPIRE d:1 1000', 'FT.ADD idx d:1 1 REPLACE FIELDS n 2');
  expect(await ask('PERSIST d:1')).toBe(':0');
});

test('a refused command changes neither the keys nor the index', async () => {
  const { ask, run } = await start();
  await run('SET d:s text');
  for (const [line, error] of [
    ['FT.ADD none d:1 1 FIELDS t a', 'Unknown index name'],
    ['FT.DEL none d:s', 'Unknown Index name'],
    ['FT.DEL idx d:s DD DD', "ERR wrong number of arguments for 'ft.del' command"],
    ['FT.ADD idx d:s 0.5 REPLACE FIELDS t a', 'Invalid Redis key'],
    ['FT.ADD idx d:1 FIELDS t a', 'Could not parse document score'],
    ['FT.ADD idx d:1 1.5 FIELDS t a', 'Score must be between 0 and 1'],
    ['FT.ADD idx d:1 1 NOSAVE FIELDS t a', 'Unknown keyword `NOSAVE` provided'],
    ['FT.ADD idx d:1 1 PAYLOAD FIELDS', 'No field list found'],
    ['FT.ADD idx d:1 0.5 FIELDS t', 'Fields must be specified in FIELD VALUE pairs'],
    ['FT.ADD idx d:1 1 LANGUAGE elvish FIELDS t a', 'Unsupported language'],
    [
      'FT.ADD idx d:1 1 IF',
      'Parsing error for document option IF: Expected an argument, but none provided',
    ],
  ])
    expect(await ask(line), line).toBe(`-${error}`);
  expect(await ask('KEYS *')).toBe('["d:s"]');
  expect(await ask('FT.INFO idx')).not.toContain('__');
});

test.each([
  ['@n>5', '+OK'],
  ['@n>10', '+NOADD'],
  ['@t||@gap', '+OK'],
  ['!exists(@gap)', '+OK'],
  ['!(@t==@gap)', '+NOADD'],
  ['@other', '-Property `other` not loaded nor in pipeline'],
])('IF %s replies %s', async (condition, reply) => {
  const { ask, run } = await start();
  await run('HSET d:1 t a n 10 other 1');
  expect(await ask(`FT.ADD idx d:1 1 REPLACE IF ${condition} FIELDS t b`)).toBe(reply);
  expect(await ask('HGET d:1 t')).toBe(reply === '+OK' ? '"b"' : '"a"');
});

test('a score, language and payload reach a replica, the AOF and an RDB file', async () => {
  const options = {
    dir: opened.folder(),
    appendonly: true,
    'enable-debug-command': 'yes',
  } as const;
  const master = await start(options);
  const replica = await start({}, [`REPLICAOF 127.0.0.1 ${master.port}`]);
  await expect.poll(replica.info).toContain('master_link_status:up');
  await master.run(
    'HSET d:1 n 1',
    DESCRIBED.replace('0.5', '0.5 REPLACE IF @n==1'),
    'HSET d:2 n 1',
    'MULTI',
    'FT.ADD idx d:2 0.2 REPLACE FIELDS t b',
    'FT.ADD idx d:3 1 FIELDS t c',
    'EXEC',
    `EVAL "return redis.call('FT.DEL', 'idx', KEYS[1])" 1 d:3`,
    'WAIT 1 0',
  );
  const look = async ({ ask }: typeof master) => [
    await ask(QUERY),
    await ask('HGETALL d:2'),
    await ask('DBSIZE'),
  ];
  const expected = [FOUND, '["t" "b" "__score" "0.2"]', ':2'];
  expect(await look(replica)).toEqual(expected);
  expect(await replica.ask('FT.DEL idx d:1')).toMatch(/^-READONLY/);
  for (const line of ['PING', 'DEBUG LOADAOF', 'DEBUG RELOAD']) {
    await master.run(line);
    expect(await look(master), line).toEqual(expected);
  }
});

test('the keyspace events are those of DEL and HSET', async () => {
  const { run, server } = await start({ 'notify-keyspace-events': 'KA' });
  const listener = await opened.client(server);
  await listener.send('SUBSCRIBE', '__keyspace@0__:d:1');
  await run(DESCRIBED, 'FT.ADD idx d:1 1 REPLACE FIELDS t a', 'FT.DEL idx d:1');
  for (const event of ['hset', 'del', 'hset', 'del'])
    expect(String((await listener.nextOutOfBand()).reply.items[2].bytes)).toBe(event);
});

test('both need write access to the key and to the prefixes of the index', async () => {
  const { ask, run } = await start();
  await run('ACL SETUSER u on nopass +@search ~d:*', 'ACL SETUSER v on nopass +@search ~d:1');
  await run('ACL SETUSER u +auth', 'AUTH u any', DESCRIBED);
  for (const line of ['FT.ADD idx x 1 FIELDS t a', 'FT.DEL idx x'])
    expect(await ask(line)).toMatch(/^-NOPERM/);
  await run('AUTH v any');
  for (const line of ['FT.ADD idx d:1 1 REPLACE FIELDS t a', 'FT.DEL idx d:1'])
    expect(await ask(line)).toMatch(/^-NOPERM/);
});

test('at maxmemory, only FT.DEL runs', async () => {
  const { ask, run } = await start();
  await run(DESCRIBED, 'CONFIG SET maxmemory 1');
  expect(await ask('FT.ADD idx d:2 1 FIELDS t a')).toMatch(/^-OOM/);
  expect(await ask('FT.DEL idx d:1')).toBe(':1');
});

test.each([
  ['redis 8.4 search', /^(\+OK|:1)$/],
  ['redis 7.2 search', /^(\+OK|:1)$/],
  ['redis 7.2', /^-ERR unknown command/],
  ['valkey 9.1 search', /^-ERR unknown command/],
  ['elasticache 8.1 search', /^-ERR unknown command/],
])('as %s, they reply %s', async (emulate, reply) => {
  const { ask, server } = await start({ emulate, log: { debug() {} } }, []);
  server.call('FT.CREATE', 'idx', 'SCHEMA', 't', 'TEXT');
  for (const line of [DESCRIBED, 'FT.DEL idx d:1']) expect(await ask(line)).toMatch(reply);
});

test('a cluster routes by the key, and needs the fields of the attributes in FT.CREATE', async () => {
  const { masters } = opened.keep(await createCluster({ masters: 2, replicas: 0 }));
  const clients = await Promise.all(masters.map(({ server }) => opened.client(server)));
  const everywhere = async (line: string) => {
    const replies: string[] = [];
    for (const client of clients) replies.push(await say(client, line));
    return replies.map((reply) => reply.replace(/^-MOVED.*/, 'moved')).sort();
  };
  await say(clients[0], `FT.CREATE idx ${SCHEMA}`);
  const partial = 'FT.ADD idx d:1 1 REPLACE PARTIAL FIELDS t a';
  expect(await everywhere(partial)).toEqual(['+OK', 'moved']);
  expect(await everywhere('FT.DEL idx d:1')).toEqual([':1', 'moved']);
  const options = 'SCORE_FIELD __score LANGUAGE_FIELD __language PAYLOAD_FIELD __payload';
  expect(await everywhere(DESCRIBED)).toEqual([
    `-ERR In a cluster, this FT.ADD needs an index created with ${options}`,
    'moved',
  ]);
  await say(clients[0], 'FT.DROPINDEX idx');
  await say(clients[0], `FT.CREATE idx ${options} ${SCHEMA}`);
  expect(await everywhere(DESCRIBED)).toEqual(['+OK', 'moved']);
  expect(await everywhere(QUERY)).toEqual([FOUND, FOUND]);
});

/** Replies under `emulate`. test/interchange/emulated compares them with those of real servers. */
import { expect, it } from 'vitest';
import { Opened } from '../support/opened.js';
import { say } from '../support/resp-client.js';

const opened = new Opened();
const start = opened.starter({ log: { warning() {} } });
const DATA = [
  'ZADD z 1.1 0.1',
  'XADD s 1-1 f v',
  'XGROUP CREATE s g 0',
  'XREADGROUP GROUP g a STREAMS s >',
  'XDEL s 1-1',
  'ACL SETUSER u on >p ~z +@all -@dangerous',
];

it.each([
  ['redis 7.0', 'ZRANGE z 0 0 WITHSCORES', '["0.1" "1.1000000000000001"]'],
  ['redis 7.0', 'HELLO 3; ZSCORE z 0.1', ',1.1000000000000001'],
  ['redis 7.0', `EVAL "return redis.call('ZSCORE','z','0.1')" 0`, '"1.1000000000000001"'],
  ['redis 7.0', 'XREADGROUP GROUP g b STREAMS s >; XGROUP CREATECONSUMER s g b', ':1'],
  ['redis 7.0', 'AUTH u p; GET k', 'no permissions to access one of the keys'],
  ['redis 6.2', 'XAUTOCLAIM s g b 0 0', '["0-0" [null-bulk]]'],
  ['redis 6.2', 'XAUTOCLAIM s g b 0 0; XPENDING s g', '[["b" "1"]]'],
  ['redis 6.2', 'AUTH u p; CLIENT SETNAME a', "the 'client' command or its subcommand"],
  ['redis 6.2', 'ACL GETUSER u', '"keys" ["z"]'],
  ['redis 6.2', 'OBJECT FREQ', 'Try OBJECT HELP'],
  ['redis 6.2', 'OBJECT ENCODING z', 'ziplist'],
  ['redis 6.2', 'SETEX k 0 v', 'time in setex'],
  ['redis 7.2', 'CONFIG SET maxmemory 1; MULTI; TYPE z', '-OOM'],
  ['valkey 8.0', 'EVALSHA 0000000000000000000000000000000000000000 0', /No matching script\.$/],
  ['redis 8.8', 'RPUSH l ""; SORT l', "can't be converted"],
  ['valkey 9.1', 'RPUSH l a; SET w_a " 1"; SORT l BY w_*', "can't be converted"],
  ['valkey 9.1', 'ZADD z 0x10 a', 'not a valid float'],
  ['valkey 9.1', 'CLIENT INFO', 'flags=N capa= db=0'],
])('as %s, and not for redis-version alone: %s', async (emulate, requests, expected) => {
  const lastReply = async (options) => {
    const { client } = await start(options, DATA);
    return (await Promise.all(requests.split('; ').map((line) => say(client, line)))).at(-1);
  };
  expect(await lastReply({ emulate })).toMatch(expected);
  expect(await lastReply({ 'redis-version': '6.2.0' })).not.toMatch(expected);
});

it.each([
  ['redis 6.2', '[["b" "1"]]'],
  ['redis 7.0', ':0'],
])('as %s, the AOF repeats the claim of a deleted entry', async (emulate, expected) => {
  const { client, server } = await start({ emulate, appendonly: true, dir: opened.folder() }, DATA);
  await say(client, 'XCLAIM s g b 0 1-1');
  await server.restart();
  expect(await say(await opened.client(server), 'XPENDING s g')).toContain(expected);
});

it('rewrites the reply of a client that was blocked', async () => {
  const { client, server } = await start({ emulate: 'redis 6.2' });
  const popped = say(client, 'BZPOPMIN z 0');
  await expect.poll(() => server.call('INFO', 'clients')).toContain('blocked_clients:1');
  server.call('ZADD', 'z', '1.1', 'a');
  expect(await popped).toBe('["z" "a" "1.1000000000000001"]');
});

it("names a column of Valkey's FT.AGGREGATE by its path", async () => {
  const { client } = await start({ emulate: 'valkey 9.1 json search' }, [
    'FT.CREATE i ON JSON SCHEMA $.cat AS cat TAG',
    `JSON.SET k $ '{"cat":"a"}'`,
  ]);
  const request = 'FT.AGGREGATE i @cat:{a} LOAD 1 @cat GROUPBY 1 @cat REDUCE COUNT 0 AS n';
  expect(await say(client, request)).toBe('[:1 ["$.cat" "a" "n" "1"]]');
});

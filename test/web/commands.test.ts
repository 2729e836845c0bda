/** Commands over HTTP: the Upstash-style REST API and the web UI. */

import { Redis as Upstash } from '@upstash/redis';
import { describe, expect, test } from 'vitest';
import { Opened } from '../support/opened.js';
import { Visitor } from './visitor.js';

const opened = new Opened();
const token = 'open-sesame';

async function start(options = {}) {
  const server = await opened.server({ 'http-port': 'any', ...options });
  const url = `http://127.0.0.1:${server.httpPort}`;
  const post = async (
    path: string,
    body?: string,
    headers: object = { authorization: `Bearer ${token}` },
  ) => {
    const response = await fetch(url + path, { method: 'POST', body, headers });
    return `${response.status} ${await response.text()}`;
  };
  const cookie = async () =>
    (await fetch(`${url}/api/session`)).headers.get('set-cookie')!.split(';')[0];
  return { server, url, post, cookie };
}

describe('REST', () => {
  test.each(['base64', false] as const)(
    'serves @upstash/redis, with encoding %s',
    async (responseEncoding) => {
      const { url } = await start({ 'http-token': token, requirepass: 'another' });
      const redis = new Upstash({
        url,
        token,
        responseEncoding,
        enableAutoPipelining: !responseEncoding,
      });
      expect(await redis.set('größe', { a: 'ü' }, { ex: 9 })).toBe('OK');
      expect(
        await redis.pipeline().set('k', 'OK').mget('größe', 'k', 'none').type('k').exec(),
      ).toEqual(['OK', [{ a: 'ü' }, 'OK', null], 'string']);
      expect(await redis.multi().incr('n').hset('h', { f: 1 }).hgetall('h').exec()).toEqual([
        1,
        1,
        { f: 1 },
      ]);
      await expect(redis.incr('h')).rejects.toThrow('WRONGTYPE');
    },
  );

  test('takes arguments from the path, and preserves 64-bit integers', async () => {
    const { post, server } = await start({ 'http-token': token, clock: 'manual' });
    expect(await post(`/set/a%2F%C3%BC?EX=9&_token=${token}`, 'v', {})).toBe('200 {"result":"OK"}');
    expect(server.call('TTL', 'a/ü')).toBe(9);
    expect(await post('/', '["INCRBY","n\\"1",9007199254740993]')).toBe(
      '200 {"result":9007199254740993}',
    );
  });

  test.each([
    ['/', '{'],
    ['/', '[]'],
    ['/', '["SET","a",null]'],
    ['/', '["client","reply","off"]'],
    ['/', '["subscribe","a"]'],
    ['/subscribe', ''],
    ['/', '["SET","a",01]'],
    ['/', '["SET","a","1]'],
    ['/pipeline', '["PING"]'],
    ['/multi-exec', '[["SET","a",1],["GET"]]'],
    ['/multi-exec', '[["SET","a",1],["EXEC"]]'],
  ])('refuses %s %s', async (path, body) => {
    const { post, server } = await start({ 'http-token': token });
    expect(await post(path, body)).toMatch(/^400 {"error":"ERR /);
    expect(server.keys()).toEqual([]);
  });

  test('requires http-token, and applies the ACLs of http-token-user', async () => {
    expect(await (await start()).post('/', '["PING"]', {})).toMatch(/^401 .*set http-token/);
    const { post, server } = await start({
      'http-token': token,
      'http-token-user': 'reader',
      user: 'reader on ~* +get',
    });
    expect(await post('/get/a', '', { authorization: 'Bearer guess' })).toMatch(/^401 /);
    expect(await post('/pipeline', '[["GET","a"],["DEL","a"]]')).toMatch(
      /^200 \[{"result":null},{"error":"NOPERM/,
    );
    await opened.redis(server).acl('SETUSER', 'reader', 'off');
    expect(await post('/get/a')).toMatch(/^401 /);
  });
});

describe('the web UI', () => {
  test.each([
    [['off resetpass', 'on >new'], 401],
    [['off', 'on'], 401],
    [['<old >new'], 401],
    [['>second', '-flushall'], 200],
  ])('after ACL SETUSER %j, an earlier cookie gets %i', async (changes, status) => {
    const { server } = await start({ 'http-write': true });
    const setUser = (rules: string) => server.call('ACL', 'SETUSER', 'u', ...rules.split(' '));
    setUser('on >old ~* +@all');
    const visitor = new Visitor(server.httpPort);
    await visitor.login('u', 'old');
    for (const rules of changes) setUser(rules);
    expect((await visitor.post('command', { line: 'SET k v' })).status).toBe(status);
    expect(server.keys()).toEqual(status === 200 ? ['k'] : []);
  });

  test.each([
    [{}, {}, /^403 /],
    [{ 'http-write': true }, {}, /^200 {"text":"OK"/],
    [{ 'http-write': true }, { cookie: '' }, /^401 /],
    [{ 'http-write': true }, { 'content-type': 'text/plain' }, /^415 /],
    [{ 'http-write': true }, { 'sec-fetch-site': 'same-site' }, /^403 /],
    [{ 'http-write': true, requirepass: 'secret' }, {}, /^401 /],
    [{ 'http-write': true, user: 'default on nopass ~* +@all -set' }, {}, /NOPERM/],
  ])('with %j and headers %j answers a command with %s', async (options, headers, answer) => {
    const { cookie, post } = await start(options);
    const all = { cookie: await cookie(), 'content-type': 'application/json', ...headers };
    expect(await post('/api/command', '{"line":"SET a 1"}', all)).toMatch(answer);
  });

  test('excludes its own requests from the statistics that it shows', async () => {
    const { cookie, url } = await start({ data: { a: 1 } });
    const headers = { cookie: await cookie() };
    const ask = async (name: string) => (await fetch(`${url}/api/${name}`, { headers })).json();
    const before = await ask('overview');
    for (const name of ['keys', 'key-facts?key=YQ', 'sample', 'clients']) await ask(name);
    const { info, ownClients } = await ask('overview');
    expect(info.commandstats).toEqual(before.info.commandstats);
    expect(info.stats).toMatchObject({
      total_commands_processed: '2',
      keyspace_hits: '0',
      keyspace_misses: '0',
    });
    expect(info.clients.connected_clients - ownClients).toBe(0);
  });
});

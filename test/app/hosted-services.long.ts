/** `emulate` with a hosted service. BullMQ runs under each in test/interchange/bullmq.long.ts. */
import { Redis as RestClient } from '@upstash/redis';
import { describe, expect, it } from 'vitest';
import { createCluster, createSentinels } from '../../src/index.js';
import { HOSTED_SERVICES } from '../../src/server/config/hosted-services.js';
import { Opened } from '../support/opened.js';
import { plain, say } from '../support/resp-client.js';
import { Visitor } from '../web/visitor.js';

const opened = new Opened();

function logged(emulate: string) {
  const warnings: string[] = [];
  const log = { warning: (line: string) => line.includes('emulated') && warnings.push(line) };
  return { options: { emulate, log }, warnings };
}

async function start(emulate: string, more = {}) {
  const { options, warnings } = logged(emulate);
  return Object.assign(await opened.start({ ...options, ...more }), { warnings });
}

describe('the value', () => {
  it.each([
    ['ElastiCache', 'elasticache redis 7.1.0 json shuffle'],
    ['elasticache:8.1', 'elasticache valkey 8.1.0 json bloom shuffle'],
    ['elasticache 6.0.5', 'elasticache redis 6.0.5 shuffle'],
    ['memorydb valkey:7.2 shuffle=5', 'memorydb valkey 7.2.0 json shuffle=5'],
    ['azure-managed-redis search', 'azure-managed-redis redis 7.4.0 search shuffle'],
    ['azure-managed-redis redis 8.2', 'azure-managed-redis redis 8.2.0 shuffle'],
  ])('%s', async (emulate, value) => {
    for (const text of [emulate, value])
      expect((await start(text)).server.call('CONFIG', 'GET', 'emulate')[1]).toBe(value);
  });

  it.each([
    ['azure', 'one of the services elasticache, '],
    ['azure-cache 7.2', 'known to run redis 6.0. For another'],
    ['elasticache valkey', 'name both product and version'],
    ['elasticache redis 5', 'must be one of'],
    ['upstash shuffle=x', "write 'shuffle' once"],
  ])('%s is rejected', (emulate, reason) => expect(start(emulate)).rejects.toThrow(reason));
});

it.each([
  {
    // https://github.com/spring-projects/spring-data-redis/issues/2894
    service: 'elasticache',
    program: (redis) => redis.config('GET', 'notify-keyspace-events'),
    error: "unknown command 'config', with args beginning with: 'GET' 'notify-keyspace-events'",
    warning: 'ElastiCache (Redis 7.1) refuses CONFIG GET. The service does not offer',
  },
  {
    // https://github.com/Bogdanp/dramatiq/issues/754
    service: 'elasticache-serverless',
    program: (redis) => redis.eval("return redis.call('RPUSH', ARGV[1] .. ':jobs', 1)", 0, 'app'),
    error: 'Lua scripts without any input keys',
    warning: 'ElastiCache Serverless (Redis 7.1) refuses EVAL without keys',
  },
  {
    // https://github.com/redisson/redisson/issues/4927
    service: 'memorydb',
    program: (redis) => redis.multi().del('map').hset('map', 'a', 1).del('map:lock').exec(),
    error: 'CROSSSLOT',
    warning: 'MemoryDB (Redis 7.1) refuses EXEC with keys in different hash slots',
  },
  {
    // https://github.com/chirpstack/chirpstack/issues/680
    service: 'azure-cache',
    program: (redis) => redis.getdel('frame:1'),
    error: 'unknown command `getdel`',
    warning: 'Azure Cache for Redis (Redis 6.0) refuses GETDEL. It needs Redis 6.2',
  },
  {
    // https://github.com/BerriAI/litellm/issues/30065
    service: 'azure-managed-redis',
    program: (redis) => redis.eval('return #KEYS', 2, '{key:1}:requests', '{team:1}:requests'),
    error: 'CROSSSLOT',
    warning: 'Azure Managed Redis (Redis 7.4) refuses EVAL with keys in different hash slots',
  },
  {
    // https://github.com/platformatic/undici-cache-redis/pull/26
    service: 'memorystore',
    program: (redis) => redis.config('SET', 'notify-keyspace-events', 'AKE'),
    error: "unknown command 'config'",
    warning: 'Memorystore for Redis (Redis 7.2) refuses CONFIG SET',
  },
  {
    // https://upstash.com/docs/redis/troubleshooting/max_request_size_exceeded
    service: 'upstash',
    program: (redis) => redis.set('page', Buffer.alloc(11 * 1024 * 1024)),
    error: 'max request size exceeded',
    warning: 'Upstash (Redis 8.4) refuses SET of this size',
  },
])('a program that is reported to fail on $service fails only under it', async (report) => {
  await report.program(opened.redis(await opened.server()));
  const { server, warnings } = await start(report.service);
  await expect(report.program(opened.redis(server))).rejects.toThrow(report.error);
  expect(warnings).toEqual([expect.stringContaining(report.warning)]);
  expect(server.keys()).toEqual([]);
});

const IN_SCRIPT = 'EVAL "return redis.call(unpack(ARGV))" 1 k';
const MEMBERS = ' m'.repeat(39_998);
const LONGEST_KEY = 'k'.repeat(32 * 1024);

it.each([
  ['elasticache', 'unknown subcommand', 'ACL SETUSER u', 'ACL WHOAMI'],
  ['elasticache 6.2', 'Unknown subcommand', 'ACL SETUSER u', 'SELECT 1'],
  ['elasticache valkey 7.2', 'unknown command', 'JSON.MERGE k $ 1', 'JSON.SET k $ 1'],
  ['elasticache-serverless', 'Unknown Redis command', `${IN_SCRIPT} KEYS *`, 'SCAN 0'],
  ['elasticache-serverless', 'at most 39999', `SADD s m${MEMBERS}`, `SADD s${MEMBERS}`],
  ['memorydb', 'not allowed in cluster mode', 'SELECT 1', 'SELECT 0'],
  ['memorydb', 'CROSSSLOT', 'MGET a b', 'MGET {a}1 {a}2'],
  ['memorydb', 'CROSSSLOT', `${IN_SCRIPT} DEL a b`, `${IN_SCRIPT} DEL k {k}2`],
  ['azure-managed-redis', 'CROSSSLOT', 'SUNION a b', 'MSET a 1 b 2'],
  ['azure-managed-redis', 'out of range', 'COPY a {a}2 DB 1', 'COPY a {a}2 DB 0'],
  ['azure-managed-redis-non-clustered', 'out of range', 'SELECT 1', 'SUNION a b'],
  ['elasticache:9', 'unknown command', 'FT.TAGVALS i f', 'FT.CREATE i SCHEMA t TEXT'],
  ['elasticache-serverless:9', 'unknown command', 'KEYS *', 'SELECT 1023'],
  ['azure-cache', 'wrong number', 'LPOP l 2', 'LPOP l'],
  ['azure-cache', 'wrong number', 'HELLO', 'HELLO 2'],
  ['azure-cache', 'Invalid stream ID', 'XRANGE s (1 +', 'XRANGE (s 1 +'],
  ['azure-cache', 'syntax error', 'SET k v GET', 'SET k v KEEPTTL'],
  ['azure-cache', 'syntax error', 'ZRANGE z 0 1 REV', 'ZRANGE z 0 1 WITHSCORES'],
  ['azure-cache', 'unknown command `MODULE`', 'MODULE LIST', 'PING'],
  ['memorystore', "unknown command 'MODULE'", 'MODULE LIST', 'SPUBLISH c m'],
  ['memorystore', 'unknown command', 'OBJECT HELP', 'MONITOR'],
  ['memorystore', 'unknown subcommand', 'CLIENT PAUSE 0', 'CLIENT SETNAME a'],
  ['upstash', 'out of range', `${IN_SCRIPT} SELECT 1`, 'SUNION a b'],
  ['upstash', 'unknown command', 'XNACK s g FAIL IDS 1 1-1', 'MSETEX 1 a 1'],
  ['upstash 8.2', 'unknown command', 'SORT l', 'SUNIONCARD 1 a'],
  ['upstash', 'unknown command', 'LCS a b', 'ARSET a 0 v'],
  ['upstash', 'supports only', 'CONFIG SET hz 5', 'CONFIG SET notify-keyspace-events KEA'],
  ['upstash', 'max key size', `GET k${LONGEST_KEY}`, `GET ${LONGEST_KEY}`],
])('%s replies "%s" only to the request that breaks a rule', async (service, error, bad, good) => {
  const { ask, warnings } = await start(service);
  expect(await ask(good)).not.toMatch(/^-/);
  expect(warnings).toEqual([]);
  expect(await ask(bad)).toContain(error);
  expect(warnings).toHaveLength(1);
});

it('discards a transaction across slots, and runs the next', async () => {
  const { ask, run, server } = await start('azure-managed-redis');
  await run('MULTI', 'SET a 1', 'SET b 1');
  expect(await ask('EXEC')).toContain('CROSSSLOT');
  await run('MULTI', 'SET c 1', 'PING', 'SET {c}2 1', 'EXEC');
  expect(server.keys()).toEqual(['c', '{c}2']);
});

it.each([
  ['elasticache-serverless', 'not supported inside transaction', 'EXECABORT'],
  ['elasticache-serverless:9', 'QUEUED', '[:1]'],
])('%s answers a script in a transaction with "%s"', async (service, queued, executed) => {
  const { ask, run } = await start(service);
  await run('MULTI');
  expect(await ask('EVAL "return 1" 1 k')).toContain(queued);
  expect(await ask('EXEC')).toContain(executed);
});

it('Upstash refuses KEYS in a database of more than 100,000 keys', async () => {
  const { ask, run, server } = await start('upstash', { debugArena: false });
  server.call('EVAL', "for i = 1, 100000 do redis.call('SET', i, '') end", 0);
  await run('KEYS 7', 'SET k v');
  expect(await ask('KEYS 7')).toContain('total number of keys is too large');
});

it("Upstash's flag is accepted over RESP, and is not stored", async () => {
  const { client, server } = await start('upstash');
  const script = '#!lua flags=allow-key-locking\nreturn 1';
  const library = `#!lua name=l
redis.register_function{function_name='f', flags={'allow-key-locking'}, callback=function() end}`;
  expect(plain(await client.send('EVAL', script, 0))).toBe(':1');
  const sha = plain(await client.send('SCRIPT', 'LOAD', script));
  expect(plain(await client.send('EVALSHA', sha, 0))).toBe(':1');
  expect(plain(await client.send('FUNCTION', 'LOAD', library))).toBe('l');
  expect(String(server.call('FUNCTION', 'LIST', 'WITHCODE'))).not.toContain('key-locking');
  expect((await (await start('redis 8.4')).client.send('EVAL', script, 0)).kind).toBe('error');
});

it('Valkey 7.2 keeps what Valkey 8 has changed', async () => {
  const { ask, info } = await start('valkey 7.2');
  expect(await info()).toMatch(/valkey_version:7\.2\.0.*redis_mode:/s);
  expect(await ask('SCAN 0 TYPE nosuch')).not.toContain('ERR');
});

it('applies to the REST API', async () => {
  const { server } = await start('upstash', { 'http-port': 'any', 'http-token': 't' });
  const rest = new RestClient({ url: `http://127.0.0.1:${server.httpPort}`, token: 't' });
  expect(await rest.incr('a')).toBe(1);
  await expect(rest.exec(['SORT', 'l'])).rejects.toThrow('unknown command');
});

describe.each(HOSTED_SERVICES)('under $title', (service) => {
  const emulate = `${service.name} shuffle=1`;

  it('the row names only commands that exist', async () => {
    const { server } = await start(emulate);
    const { backported = {}, disabled, kept, notInTransaction, oneSlotExcept } = service;
    const names = [disabled, kept, notInTransaction, oneSlotExcept, ...Object.values(backported)]
      .join(' ')
      .match(/[^\s*]*\w/g);
    expect(names.filter((name) => !server.call('COMMAND', 'INFO', name)[0])).toEqual([]);
  });

  it('the library and the web UI work', async () => {
    const { server, warnings } = await start(emulate, {
      data: { a: '1', b: ['x'] },
      'http-port': 'any',
    });
    const snapshot = server.snapshot();
    server.flush();
    server.restore(snapshot);
    await server.restart();
    expect(server.keys()).toEqual(['a', 'b']);
    const visitor = new Visitor(server.httpPort);
    for (const route of [
      'overview',
      'keys',
      'key-facts?key=YQ',
      'clients',
      'cluster-slowlog',
      'databases',
    ])
      expect((await visitor.ask(route)).status, route).toBe(200);
    expect(warnings).toEqual([]);
  });

  it('a cluster and Sentinels fail over', async () => {
    const { options, warnings } = logged(emulate);
    const shared = { ...options, clock: 'manual', replicas: 1 };
    const cluster = opened.keep(await createCluster({ ...shared, masters: 2, 'http-port': 'any' }));
    expect(await say(await opened.client(cluster.masterOf('a')), 'SET a 1')).toBe('+OK');
    await cluster.failover(cluster.masterOf('a'));
    const visitor = new Visitor(cluster.masterOf('b').server.httpPort);
    expect((await visitor.ask('key-facts?key=YQ')).json.type).toBe('string');
    const set = opened.keep(await createSentinels({ ...shared, sentinels: 1 }));
    const { port } = set.master;
    await set.failover();
    expect(set.master.port).not.toBe(port);
    expect(warnings).toEqual([]);
  });
});

it.each([
  ['elasticache-serverless', true],
  ['elasticache-serverless 9.1', true],
  ['elasticache', true],
  ['redis 7.1', false],
])('%s: whether a user whose rules name no channels can publish', async (emulate, can) => {
  const { server } = await start(emulate, { user: ['a on nopass +@all', 'b on nopass +@all &b'] });
  server.call('ACL', 'SETUSER', 'c', 'on', 'nopass', '+@all');
  server.call('ACL', 'SETUSER', 'd', 'on', 'nopass', '+@all', '&d');
  const client = await opened.client(server);
  const allowed: boolean[] = [];
  for (const user of 'abcd') {
    await say(client, `AUTH ${user} any`);
    allowed.push((await say(client, 'PUBLISH news x')) === ':0');
  }
  expect(allowed).toEqual([can, false, can, false]);
});

// @slow
/** `emulate` without a real server. test/interchange/emulation.long.ts compares it with them. */
import { describe, expect, it, vi } from 'vitest';
import { createCluster, createSentinels } from '../../src/index.js';
import { Opened } from '../support/opened.js';
import { say, text } from '../support/resp-client.js';
import { Visitor } from '../web/visitor.js';

const opened = new Opened();
const QUIET = { log: { warning() {} } };
const HSETEX = 'HSETEX h EX 100 FIELDS 1 f v';

async function start(emulate, options = {}) {
  const warnings = [];
  const log = { warning: (line) => line.includes('emulated') && warnings.push(line) };
  return Object.assign(await opened.start({ emulate, log, ...options }), { warnings });
}

describe('the value', () => {
  it.each([
    ['redis 7', 'redis 7.0.0'],
    ['Redis:7.2.4', 'redis 7.2.4'],
    [' valkey-9.1  search, json ', 'valkey 9.1.0 json search'],
    ['redis 8.10 modules', 'redis 8.10.0 json search bloom timeseries'],
  ])('%s', async (emulate, value) => {
    const { server } = await start(emulate);
    expect(server.call('CONFIG', 'GET', 'emulate')).toEqual(['emulate', value]);
  });

  it.each([
    ['7.2', "expected a server such as 'redis 7.2'"],
    ['redis 5.0', 'must be one of 6.0, 6.2, 7.0'],
    ['valkey 9 timeseries', "valkey has no module 'timeseries'"],
  ])('%s is rejected', (emulate, reason) => expect(start(emulate)).rejects.toThrow(reason));
});

it.each([
  [
    'redis 6.2',
    'LMPOP 1 l LEFT',
    'unknown command `LMPOP`',
    'LMPOP. It needs Redis 7.0 or Valkey 7.2',
  ],
  ['redis 6.2', 'EXPIRE k 1 nx', 'wrong number', 'EXPIRE with NX. It needs Redis 7.0'],
  ['redis 6.2', 'SET k v NX GET', 'syntax error', 'SET with both NX and GET'],
  ['redis 7.0', 'CLIENT NO-TOUCH ON', 'unknown subcommand', 'CLIENT NO-TOUCH. It needs Redis 7.2'],
  ['redis 7.2', 'XADD s ACKED * f v', 'Invalid stream ID', 'XADD with ACKED. It needs Redis 8.2.'],
  ['redis 8.2', 'SET k v IFEQ w', 'syntax error', 'Redis 8.4 or Valkey 8.1'],
  ['redis 8.12', 'DELIFEQ k v', 'unknown command', 'It needs Valkey 9.0.'],
  ['redis 8.8', 'JSON.GET k', 'unknown command', "add 'json' to emulate"],
  ['redis 6.2 json', 'JSON.MERGE k $ 1', 'unknown command', 'version 2.6.0 of the json module'],
  ['valkey 8.1', HSETEX, 'unknown command', 'It needs Redis 8.0 or Valkey 9.0.'],
  ['valkey 9.2', 'STTL k MEMBERS 1 m', 'unknown command', 'It needs Redis 8.12.'],
  ['valkey 9.1 modules', 'CF.ADD k v', 'unknown command', 'Redis with the bloom module'],
  ['valkey 9.2', 'CLUSTER EXPLAIN', 'unknown subcommand', 'Only respd has it.'],
])('%s refuses %s, and warns once', async (emulate, line, error, warning) => {
  const { ask, warnings } = await start(emulate);
  expect(await ask(line)).toContain(error);
  expect(await ask(line)).toContain(error);
  expect(warnings).toEqual([expect.stringContaining(warning)]);
  expect(await ask('DBSIZE')).toBe(':0');
});

it('takes a value that looks like a missing option as a value', async () => {
  const { run, warnings } = await start('redis 6.2');
  await run('SET IFEQ IFEQ', 'HSCAN h 0 MATCH NOVALUES', 'XADD s * ACKED 5-*', 'ZUNION 1 COUNT');
  expect(warnings).toEqual([]);
});

it('aborts a transaction for a command, and fails only the request for an option', async () => {
  const { ask, run } = await start('redis 7.2');
  await run('MULTI', 'SET a 1');
  await ask(HSETEX);
  expect(await ask('EXEC')).toContain('EXECABORT');
  await run('MULTI', 'SET a 1 IFEQ 0', 'INCR b');
  expect(await ask('EXEC')).toMatch(/syntax error.*:1/);
});

it('refuses them in scripts', async () => {
  const { ask } = await start('redis 7.2');
  const call = (line) => ask(`EVAL "return redis.call(unpack(ARGV))" 0 ${line}`);
  expect(await call(HSETEX)).toContain('Unknown Redis command');
  expect(await call('SET a 1 IFEQ 0')).toContain('syntax error');
  expect(await ask(`EVAL "return server.call('PING')" 0`)).toContain("variable 'server'");
});

it('identifies as Valkey with its modules', async () => {
  const { ask, info } = await start('valkey 8.1.3 json');
  expect(await info()).toMatch(/redis_version:7.2.4\s+server_name:valkey\s+valkey_version:8.1.3/);
  expect((await info()).match(/module:name=\w+/g)).toEqual(['module:name=json']);
  expect(await ask('HELLO')).toMatch(/valkey.*8\.1\.3.*json/);
  expect(await ask('COMMAND INFO hsetex cluster')).not.toMatch(/hsetex|migrateslots/);
});

it('gives a process warning if there is no logger, but not for a handshake', async () => {
  const emitWarning = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  opened.keep({ close: () => emitWarning.mockRestore() });
  const redis = opened.redis(await opened.server({ emulate: 'redis 6.2' }));
  await expect(redis.expiretime('k')).rejects.toThrow('unknown command');
  expect(emitWarning.mock.calls).toEqual([
    [expect.stringContaining('EXPIRETIME'), { code: 'RESPD_EMULATE' }],
  ]);
});

describe('does not restrict', () => {
  const NEWER = [
    HSETEX,
    'JSON.SET j $ 1',
    'XADD s 1 f v',
    'XGROUP CREATE s g 0 ENTRIESREAD 1',
    'XTRIM s MAXLEN 0 DELREF',
  ];
  const expectNewer = (server) => {
    expect(server.call('JSON.GET', 'j')).toBe('1');
    expect(server.call('HTTL', 'h', 'FIELDS', 1, 'f')[0]).toBeGreaterThan(0);
    expect(server.call('XINFO', 'GROUPS', 's')).toHaveLength(1);
    expect(server.call('XLEN', 's')).toBe(0);
  };

  it('the AOF', async () => {
    const options = { dir: opened.folder(), appendonly: true };
    await (await opened.start(options, NEWER)).server.close();
    expectNewer((await start('redis 6.2', options)).server);
  });

  it('a master', async () => {
    const master = await opened.start();
    const replica = await start('redis 6.2', { replicaof: `127.0.0.1 ${master.port}` });
    await expect.poll(replica.info).toContain('link_status:up');
    await master.run(...NEWER, 'WAIT 1 0');
    expectNewer(replica.server);
    expect(await replica.ask('JSON.GET j')).toContain('unknown command');
  });

  it('the web UI, or the links between cluster nodes', async () => {
    const options = { emulate: 'redis 6.2 search', masters: 2, replicas: 0, 'http-port': 'any' };
    const cluster = opened.keep(await createCluster({ ...QUIET, ...options }));
    const client = await opened.client(cluster.nodes[0]);
    expect(await say(client, 'FT.CREATE i SCHEMA f TAG')).toBe('+OK');
    const visitor = new Visitor(cluster.nodes[0].server.httpPort);
    // The tags belong to different nodes.
    for (const tag of ['{a}', '{b}']) {
      cluster.masterOf(tag).server.call('HSET', `h${tag}`, 'f', 'v');
      cluster.masterOf(tag).server.call('TS.ADD', tag, 1, 5);
      const key = Buffer.from(tag).toString('base64url');
      expect((await visitor.ask(`time-series-range?key=${key}`)).json.points).toHaveLength(1);
    }
    expect(await say(client, 'FT.SEARCH i * LIMIT 0 0')).toContain(':2');
  });

  it("a Sentinel's failover", async () => {
    const set = opened.keep(
      await createSentinels({ ...QUIET, emulate: 'redis 6.2', replicas: 1, sentinels: 1 }),
    );
    const { port } = set.master;
    await set.failover();
    expect(set.master.port).not.toBe(port);
    expect(await text(await opened.client(set.sentinels[0]), 'INFO')).toContain(
      'redis_version:6.2.0',
    );
  });
});

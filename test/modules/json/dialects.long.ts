/** Replayed JSON writes have their writer's meaning, and respd's own mean the same everywhere. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test, vi } from 'vitest';
import type { RespdServer } from '../../../src/index.js';
import { encodeRequest } from '../../../src/resp/encode-request.js';
import { JSON_DIALECTS } from '../../../src/server/config/directives/encoding.js';
import { Opened } from '../../support/opened.js';
import { aofFolder, masterWith, snapshot } from '../../support/other-server.js';
import { ask } from '../../support/resp-client.js';
import { seeded } from '../../support/seeded.js';
import { until } from '../../support/wait.js';

const opened = new Opened();
beforeEach(() => {
  const spy = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  return () => spy.mockRestore();
});
const OPTIONS = { 'enable-debug-command': 'yes', 'repl-diskless-sync-delay': 0 } as const;
const encoded = (...lines: string[]) =>
  Buffer.concat(lines.map((line) => encodeRequest(...line.split(' '))));
const LINES = [
  'JSON.SET cart $ {"pen":1}',
  'JSON.DEL cart $.pen',
  'JSON.SET u $ ["x",true,1.5,[1,2,3],[1,2,3]]',
  'JSON.CLEAR u $[0:3]',
  'JSON.ARRTRIM u $[3] 0 -1',
  'JSON.ARRTRIM u $[4] -2 1',
  'JSON.SET t $ 1',
  'PEXPIREAT t 9000000000000',
  'JSON.SET t $ 2',
];
const WRITES = encoded(...LINES);
const REDIS_8 = [null, '["x",true,0,[1,2,3],[2]]', 9000000000000];
const REDISJSON_2 = REDIS_8.with(0, '{}');
const VALKEY = ['{}', '["",false,0.0,[],[1,2]]', -1];

function stateOf(server: RespdServer) {
  return [
    server.call('JSON.GET', 'cart'),
    server.call('JSON.GET', 'u'),
    server.call('PEXPIRETIME', 't'),
  ];
}

const HISTORY = `#REPL:2:${'a'.repeat(40)}:0\r\n#POS:1:0:0\r\n`;

async function load(dir: string, options = {}) {
  let text = '';
  const log = { warning: (line: string) => (text += line) };
  const server = await opened.server({ dir, appendonly: true, save: '', log, ...options });
  expect(text).not.toContain('CRITICAL');
  return { server, text, reported: text.match(/\w+(?=" in database)/g) ?? [] };
}

async function replicaOf({ port }: { port: number }, options = {}) {
  const server = await opened.server({ ...OPTIONS, ...options, replicaof: `127.0.0.1 ${port}` });
  const client = await opened.client(server);
  await expect
    .poll(() => ask(client, 'INFO'))
    .toMatch(/aof_rewrite_in_progress:0.*aof_rewrite_scheduled:0.*master_link_status:up/);
  return server;
}

test.each([
  [{ 'valkey-ver': '9.1.0', 'aof-base': '1' }, 'auto', VALKEY],
  [{ 'redis-ver': '7.4.2', 'aof-base': '1' }, 'auto', REDISJSON_2],
  [{ 'redis-ver': '8.0.0', 'aof-base': '1' }, 'auto', REDIS_8],
  [{ 'redis-ver': '7.2.6', 'aof-base': '1' }, 'redisjson-2', REDISJSON_2],
  // respd 0.5.0: with its own base, with a copy of another server's RDB file, and with no preamble.
  [{ 'redis-ver': '7.2.6', 'aof-base': '1' }, 'auto', REDIS_8],
  [{ 'valkey-ver': '9.1.0', 'aof-base': '0' }, 'auto', REDIS_8],
  [undefined, 'auto', REDIS_8],
] as const)('an AOF with the base %j and the dialect %s', async (aux, dialect, wanted) => {
  const dir = aofFolder(opened, aux, WRITES);
  const server = await opened.server({ dir, appendonly: true, 'json-replay-dialect': dialect });
  expect(stateOf(server)).toEqual(wanted);
});

test.each([
  ['1', REDISJSON_2],
  ['true', VALKEY],
])('a single-file AOF that has cleared %s', async (value, wanted) => {
  const dir = opened.folder();
  const first = encoded(`JSON.SET k $ [${value}]`, 'JSON.CLEAR k $[0]');
  writeFileSync(join(dir, 'appendonly.aof'), Buffer.concat([first, WRITES]));
  expect(stateOf(await opened.server({ dir, appendonly: true }))).toEqual(wanted);
});

describe('an AOF that another server began', () => {
  const OF_VALKEY = { 'valkey-ver': '9.1.0', ctime: '1000', 'aof-base': '1' };
  const OF_REDIS_7 = { 'redis-ver': '7.2.4', ctime: '1000', 'aof-base': '1' };
  const SAVED = { 'redis-ver': '7.2.6', ctime: '2000' };
  const ALL = ['cart', 'u', 't'];

  test.each([
    [OF_VALKEY, {}, ALL],
    [OF_REDIS_7, {}, ['cart']],
    [undefined, {}, ALL],
    [OF_VALKEY, { 'json-replay-dialect': 'valkey' }, []],
    [OF_VALKEY, { 'hide-user-data-from-log': true }, []],
    [{ ...OF_REDIS_7, 'redis-ver': '8.0.0' }, {}, []],
    [{ ...OF_REDIS_7, 'redis-ver': '7.2.6' }, {}, []],
  ])('with %j and %j reports the keys %j', async (aux, options, keys) => {
    expect((await load(aofFolder(opened, aux, WRITES), options)).reported).toEqual(keys);
  });

  test.each([
    [{}, true],
    [{ 'json-replay-dialect': 'valkey' }, false],
  ])('with %j is kept before its first rewrite: %s', async (options, isKept) => {
    const dir = aofFolder(opened, OF_VALKEY, WRITES);
    const { server } = await load(dir, options);
    for (let i = 0; i < 2; i++) {
      await opened.redis(server).bgrewriteaof();
      await expect.poll(() => server.call('INFO')).toContain('aof_rewrite_in_progress:0');
    }
    const appenddirname = 'appendonlydir.before-rewrite';
    expect(existsSync(join(dir, appenddirname))).toBe(isKept);
    if (!isKept) return;
    const again = await load(dir, { appenddirname, 'json-replay-dialect': 'respd' });
    expect([stateOf(server), stateOf(again.server)]).toEqual([VALKEY, REDIS_8]);
  });

  test('names the directive, also to a program without a log', async () => {
    const { text } = await load(aofFolder(opened, OF_VALKEY, encoded('SELECT 3'), WRITES));
    expect(text).toMatch(/"cart" in database 3.*restart with 'json-replay-dialect respd'/);
    expect(process.emitWarning).toHaveBeenCalledWith(text, { code: 'RESPD_CHECK_DATA' });
  });

  test.each([
    [SAVED, REDIS_8],
    [{ ...SAVED, 'respd-json-dialect': 'valkey' }, VALKEY],
    [{ 'valkey-ver': '9.1.0', ctime: '2000' }, VALKEY],
    [{ ...SAVED, ctime: '999' }, VALKEY],
    [{ ...SAVED, ctime: '9000000000' }, VALKEY],
    [{}, VALKEY],
  ])('beside an RDB file with %j gives the same data at each start', async (aux, wanted) => {
    const dir = aofFolder(opened, OF_VALKEY, WRITES);
    writeFileSync(join(dir, 'dump.rdb'), snapshot(aux));
    for (let i = 0; i < 2; i++) {
      const { reported, server } = await load(dir);
      expect([stateOf(server), reported]).toEqual([wanted, ALL]);
      server.call('SAVE');
      await server.close();
    }
  });

  test.each([
    [HISTORY, '#POS:2:0:0\r\n', REDIS_8, []],
    [`#HISTORY:${'a'.repeat(40)}\r\n#AT:1:0\r\n`, '#TS:1\r\n#AT:2:0\r\n', REDIS_8, []],
    [HISTORY, HISTORY, VALKEY, ALL],
    [HISTORY, '#POS:none\r\n', VALKEY, ALL],
    ['', HISTORY, VALKEY, ALL],
  ])('with commands between %j and %j', async (before, after, wanted, keys) => {
    const many = encoded(...Array(600).fill('SET a b'));
    const dir = aofFolder(opened, OF_VALKEY, before, many, WRITES, many, after);
    const { reported, server } = await load(dir);
    expect([stateOf(server), reported]).toEqual([wanted, keys]);
  });

  test.each([
    ['JSON.SET k $ [2] NX', 'JSON.GET k', '[2]'],
    ['RPUSH k a', 'LLEN k', 1],
    ['MSETNX k a k b', 'GET k', 'b'],
    ['RENAMENX other k', 'GET k', 'x'],
    ['JSON.SET k $.b 2', 'JSON.GET k', '{"b":2}'],
    ['JSON.DEL k $.b', 'JSON.GET k', '{}'],
  ])('%s shows whether an emptied document was kept', async (write, read, wanted) => {
    const writes = encoded('SET other x', 'JSON.SET k $ {"a":1}', 'JSON.DEL k $.a', write);
    const { reported, server } = await load(aofFolder(opened, OF_REDIS_7, writes));
    expect([server.call(...read.split(' ')), reported]).toEqual([wanted, []]);
  });

  test('reports no key whose meanings agree, and none that this version has written', async () => {
    const dir = aofFolder(
      opened,
      OF_VALKEY,
      encoded('JSON.SET a $ [1,2,3]', 'JSON.ARRTRIM a $ -9 1'),
    );
    const { server } = await load(dir);
    for (const line of LINES) server.call(...line.split(' '));
    await server.close();
    const again = await load(dir);
    expect([stateOf(again.server), again.reported]).toEqual([REDIS_8, []]);
  });
});

test("Valkey's stream keeps its meaning in a replica, its AOF and its own replica", async () => {
  const master = await masterWith(opened, { 'valkey-ver': '9.1.0' });
  const replica = await replicaOf(master, { dir: opened.folder(), appendonly: true });
  const second = await replicaOf(replica);
  master.send(WRITES);
  await expect.poll(() => [replica, second].map(stateOf)).toEqual([VALKEY, VALKEY]);
  replica.call('CONFIG', 'SET', 'json-replay-dialect', 'redis-8');
  expect(await ask(await opened.client(replica), 'DEBUG LOADAOF')).toBe('+OK');
  expect(stateOf(replica)).toEqual(VALKEY);
});

describe('an index before the start', () => {
  /** A document, a write, and the results in RedisJSON, by its source, and for a client of respd. */
  type Case = [document: string, write: string, inRedis: string, inRespd?: string];
  /** respd changes nothing, so it has never propagated these. */
  const ONLY_REDIS: Case[] = [
    ['{"h":[1]}', 'DEL $.h[-2]', '{"h":[]}'],
    ['{"h":[1,2]}', 'FORGET .h[-9]', '{"h":[2]}'],
    ['[1,2,3]', 'DEL $[-5,-4]', '[3]'],
    ['[[1]]', 'CLEAR $[-2]', '[[]]'],
    ['[1]', 'SET $[-2] 5', '[5]'],
    ['[1]', 'SET $[-2] 5 XX', '[5]'],
    ['[{}]', 'SET $[-2].a 5 NX', '[{"a":5}]'],
    ['[{"a":1}]', 'MERGE $[-2] {"b":2}', '[{"a":1,"b":2}]'],
    ['[1]', 'MSET $[-2] 5 other $ 1', '[5]'],
    ['[1]', 'NUMINCRBY $[-2] 5', '[6]'],
    ['[2]', 'NUMMULTBY $..[-2] 5', '[10]'],
    ['[2]', 'NUMPOWBY $[-2] 3', '[8]'],
    ['["a"]', 'STRAPPEND $[-2] "b"', '["ab"]'],
    ['[true]', 'TOGGLE $[-2]', '[false]'],
    ['[[1]]', 'ARRAPPEND $[-2] 2', '[[1,2]]'],
    ['[[1]]', 'ARRINSERT $[-2] 0 2', '[[2,1]]'],
    ['[[1,2]]', 'ARRPOP $[-2]', '[[1]]'],
    ['[[1,2]]', 'ARRTRIM $[-2] -1 -1', '[[2]]'],
    ['[[1],[2]]', 'DEL $[?(@[-2]==1)]', '[[2]]'],
  ];
  const BOTH: Case[] = [
    ['[[1],[2,3]]', 'DEL $.*[-2]', '[[],[3]]', '[[1],[3]]'],
    ['[1,2,3]', 'DEL $[-4,0]', '[3]', '[2,3]'],
    ['[1,2]', 'CLEAR $[-3,1]', '[0,0]', '[1,0]'],
    ['[1,2]', 'SET $[-3,1] 5', '[5,5]', '[1,5]'],
    ['[1,2]', 'MERGE $[-3,1] 5', '[5,5]', '[1,5]'],
    ['[{}]', 'MSET $[-2].a 5 other $ 1', '[{"a":5}]'],
    ['[1,2]', 'NUMINCRBY $[-3,1] 5', '[6,7]', '[1,7]'],
    ['[[1,2],[3,4]]', 'ARRTRIM $[-3,1] 1 1', '[[2],[4]]', '[[1,2],[4]]'],
  ];
  const CASES = [...ONLY_REDIS, ...BOTH];
  const COMMANDS = CASES.flatMap(([document, write], k) => [
    `JSON.SET ${k} $ ${document}`,
    `JSON.${write.replace(' ', ` ${k} `)}`,
  ]);
  const IN_REDIS = CASES.map(([, , inRedis]) => inRedis);
  const IN_RESPD = CASES.map(([document, , , inRespd]) => inRespd ?? document);
  const IF_UNPROVEN = [...IN_REDIS.slice(0, -BOTH.length), ...IN_RESPD.slice(-BOTH.length)];
  const BOTH_WRITES = encoded(...COMMANDS.slice(-2 * BOTH.length));
  const AFTER_BOTH = IN_RESPD.map((document, k) => (k < ONLY_REDIS.length ? null : document));
  const BOTH_KEYS = BOTH.map((_, k) => String(ONLY_REDIS.length + k));
  const OF_REDIS = { 'redis-ver': '8.8.0', 'aof-base': '1' };
  const PASSED_ON = { 'redis-ver': '7.2.6', 'respd-json-dialect': 'redis-8' };
  const documentsOf = (server: RespdServer) => CASES.map((_, k) => server.call('JSON.GET', k));

  test.each([
    [{ 'redis-ver': '8.8.0' }, IN_REDIS],
    [{ 'redis-ver': '7.4.2' }, IN_REDIS],
    // respd 0.9.0, as a replica of Redis or as a master that has loaded Redis's data.
    [PASSED_ON, IF_UNPROVEN],
  ])('from a master with %j: in a replica, its AOF and its own replica', async (aux, wanted) => {
    const master = await masterWith(opened, aux);
    const replica = await replicaOf(master, { dir: opened.folder(), appendonly: true });
    const second = await replicaOf(replica);
    master.send(encoded(...COMMANDS));
    await expect.poll(() => [replica, second].map(documentsOf)).toEqual([wanted, wanted]);
    replica.call('CONFIG', 'SET', 'json-replay-dialect', 'respd');
    expect(await ask(await opened.client(replica), 'DEBUG LOADAOF')).toBe('+OK');
    expect(documentsOf(replica)).toEqual(wanted);
  });

  const ALL_KEYS = CASES.map((_, k) => String(k));

  /** Loads the AOF twice. @returns the documents and the reported keys of each start */
  async function loadTwice(dir: string, dialect = 'auto') {
    const results = [];
    for (let i = 0; i < 2; i++) {
      let text = '';
      const log = { warning: (line: string) => (text += line) };
      const server = await opened.server({
        dir,
        appendonly: true,
        save: '',
        log,
        'json-replay-dialect': dialect,
      });
      const reported = text.match(/\w+(?=" in database)/g) ?? [];
      expect(/dialect respd'.*restart with '\S+ redis-8'/.test(text)).toBe(reported.length > 0);
      results.push([documentsOf(server), reported]);
      server.call('SAVE');
      await server.close();
    }
    return results;
  }

  test.each([OF_REDIS, { ...PASSED_ON, 'respd-json-dialect-proven': '1', 'aof-base': '1' }])(
    'in an AOF with the base %j, a write that only Redis logs has its effect at every start',
    async (aux) => {
      const writes = encoded(...COMMANDS.slice(0, 2 * ONLY_REDIS.length));
      const wanted = [IN_REDIS.map((document, k) => (k < ONLY_REDIS.length ? document : null)), []];
      expect(await loadTwice(aofFolder(opened, aux, writes))).toEqual([wanted, wanted]);
    },
  );

  test('a write that respd may have logged is reported, and the AOF is left for another try', async () => {
    const dir = aofFolder(opened, OF_REDIS, encoded(...COMMANDS));
    expect(await loadTwice(dir)).toEqual([
      [IF_UNPROVEN, BOTH_KEYS],
      [IN_RESPD, ALL_KEYS],
    ]);
    expect(await loadTwice(dir, 'redis-8')).toEqual([
      [IN_REDIS, []],
      [IN_REDIS, []],
    ]);
  });

  test('what an older respd has built on an ignored write of Redis keeps its result', async () => {
    const dir = aofFolder(
      opened,
      OF_REDIS,
      encoded('JSON.SET k $ {"h":[1]}', 'JSON.DEL k $.h[-2]'),
    );
    const older = await load(dir, { 'json-replay-dialect': 'respd' });
    older.server.call('JSON.SET', 'k', '$.h[0]', '5');
    await older.server.close();
    const { reported, server } = await load(dir);
    expect([server.call('JSON.GET', 'k'), reported]).toEqual(['{"h":[5]}', ['k']]);
  });

  test.each([{ 'valkey-ver': '9.1.0' }, { 'redis-ver': '7.2.6' }])(
    'from a master with %j, it selects nothing',
    async (aux) => {
      const master = await masterWith(opened, aux);
      const replica = await replicaOf(master);
      master.send(BOTH_WRITES);
      await expect.poll(() => documentsOf(replica)).toEqual(AFTER_BOTH);
    },
  );

  test('between replication positions, it has the meaning of respd', async () => {
    const { reported, server } = await load(
      aofFolder(opened, OF_REDIS, HISTORY, BOTH_WRITES, '#POS:2:0:0\r\n'),
    );
    expect([documentsOf(server), reported]).toEqual([AFTER_BOTH, []]);
  });

  test("in a single-file AOF, it has Redis's meaning", async () => {
    const dir = opened.folder();
    writeFileSync(join(dir, 'appendonly.aof'), encoded(...COMMANDS));
    expect(documentsOf((await load(dir)).server)).toEqual(IN_REDIS);
  });

  test.each(['auto', 'redis-8'])(
    'from a client, it selects nothing (reloaded: %s)',
    async (dialect) => {
      const dir = aofFolder(opened, OF_REDIS);
      const { server } = await load(dir);
      await (await opened.client(server)).pipeline(COMMANDS.map((line) => line.split(' ')));
      expect(documentsOf(server)).toEqual(IN_RESPD);
      await server.close();
      const again = await load(dir, { 'json-replay-dialect': dialect });
      expect([documentsOf(again.server), again.reported]).toEqual([IN_RESPD, []]);
    },
  );
});

test.each([
  ['[0,10]', 'CLEAR k $[1]', 'SET k $[1] 0'],
  ['{"a":[1.5,2.5]}', 'CLEAR k .a[*]', 'SET k $["a"] [0,0]'],
  ['[0,10]', 'MERGE k $[1] {"a":1,"b":null}', 'SET k $[1] {"a":1}'],
  ['[0,10]', 'MERGE k $[-1] null', 'SET k $[1] null'],
  ['{"a":{"a":1},"b":{"a":2}}', 'CLEAR k $..a', 'SET k $ {"a":{},"b":{"a":0}}'],
  ['[["a"]]', 'MERGE k $..[0] [1]', 'SET k $[0] [[1]]'],
  ['[[[1],[2]]]', 'ARRPOP k $..* 0', 'SET k $[0] [[]]'],
  ['[1,2,3]', 'DEL k $[0,0]', 'SET k $ [2,3]'],
  // Redis accepts these as they are.
  ['{"a":1,"b":{"a":2}}', 'CLEAR k $..a', 'CLEAR k $..a'],
  ['[[0,10]]', 'CLEAR k $[0]', 'CLEAR k $[0]'],
  ['[{"a":1}]', 'MERGE k $[0].a 2', 'MERGE k $[0].a 2'],
  ['[0,10]', 'NUMINCRBY k $[*] 1', 'NUMINCRBY k $[*] 1'],
])('in %s, JSON.%s is propagated as JSON.%s', async (document, write, wanted) => {
  const dir = aofFolder(opened, undefined);
  const { server } = await load(dir);
  const first = `JSON.SET k $ ${document}`;
  for (const line of [first, `JSON.${write}`]) server.call(...line.split(' '));
  await server.close();
  expect(readFileSync(join(dir, 'appendonlydir', 'incr'), 'latin1')).toBe(
    String(encoded('SELECT 0', first, `JSON.${wanted}`)),
  );
});

test.each([false, true])(
  'every dialect reads what respd propagates alike (deep paths: %s)',
  async (isDeep) => {
    const master = await opened.server({ ...OPTIONS, 'json-auto-create-deep-paths': isDeep });
    const replicas = await Promise.all(
      JSON_DIALECTS.map((dialect) =>
        replicaOf(master, {
          'json-replay-dialect': dialect,
          'json-auto-create-deep-paths': dialect === 'respd',
        }),
      ),
    );
    const below = seeded(3);
    const pick = (words: string) => words.split(' ')[below(words.split(' ').length)]!;
    const value = (depth: number): string => {
      if (depth === 0 || below(4) === 0) return pick('1 2.5 "s" true {} [1,2] [1,2,3,4]');
      return pick('{"a":#} {"a":#,"é":#,"\\"":#} [#,#,#]').replaceAll('#', () => value(depth - 1));
    };
    const step = () => pick(`.a .a .b .* .* ..a [0] [-1] [-3] [-4,1] ["é"] ['"'] ["a","a"]`);
    const path = () => `$${Array.from({ length: below(3) }, step).join('')}`;
    const lines = Array.from({ length: 1500 }, (_, k) => {
      const at = `${k} ${path()}`;
      const writes = [
        ...[`DEL ${at}`, `CLEAR ${at}`, `ARRTRIM ${at} ${below(7) - 4} ${below(7) - 4}`],
        ...[`SET ${at} ${value(1)}`, `MERGE ${at} ${value(1)}`, `MSET ${at} {} ${k} ${path()} 1`],
        ...[`ARRAPPEND ${at} 1`, `NUMINCRBY ${at} 1`, `SET new${at} 1`],
      ];
      return [
        `JSON.SET ${k} $ ${value(2)}`,
        `EXPIRE ${k} 9999`,
        `JSON.${writes[k % writes.length]}`,
      ];
    });
    await (await opened.client(master)).pipeline(
      lines.flat().map((line) => line.split(' ').map((word) => Buffer.from(word))),
    );
    master.call('SET', 'done', 1);
    for (const replica of replicas) {
      await until(() => replica.call('EXISTS', 'done') === 1);
      expect(replica.call('INFO', 'stats')).toContain('unexpected_error_replies:0');
      expect(replica.call('DEBUG', 'DIGEST')).toBe(master.call('DEBUG', 'DIGEST'));
    }
  },
);

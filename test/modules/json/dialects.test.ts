/** Replayed JSON writes have their writer's meaning, and respd's own mean the same everywhere. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { beforeEach, describe, expect, test, vi } from 'vitest';
import type { RespdServer } from '../../../src/index.js';
import { encodeRequest } from '../../../src/resp/encode-request.js';
import { JSON_DIALECTS } from '../../../src/server/config/directives/encoding.js';
import { Opened } from '../../support/opened.js';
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

/** An RDB file without keys or a checksum. */
function snapshot(aux: object): Buffer {
  const string = (text: string) => String.fromCharCode(text.length) + text;
  const fields = Object.entries(aux).map((pair) => `\xfa${pair.map(string).join('')}`);
  return Buffer.from(`REDIS0009${fields.join('')}\xff${'\0'.repeat(8)}`, 'latin1');
}

function aofFolder(aux: object | undefined, ...incr: (Buffer | string)[]): string {
  const dir = opened.folder();
  const path = (name: string) => join(dir, 'appendonlydir', name);
  mkdirSync(path(''));
  writeFileSync(path('base'), aux ? snapshot(aux) : '');
  writeFileSync(path('incr'), incr.join(''));
  writeFileSync(
    path('appendonly.aof.manifest'),
    'file base seq 1 type b\nfile incr seq 1 type i\n',
  );
  return dir;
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
  const dir = aofFolder(aux, WRITES);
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
  const HISTORY = `#REPL:2:${'a'.repeat(40)}:0\r\n#POS:1:0:0\r\n`;

  async function load(dir: string, options = {}) {
    let text = '';
    const log = { warning: (line: string) => (text += line) };
    const server = await opened.server({ dir, appendonly: true, save: '', log, ...options });
    expect(text).not.toContain('CRITICAL');
    return { server, text, reported: text.match(/\w+(?=" in database)/g) ?? [] };
  }

  test.each([
    [OF_VALKEY, {}, ALL],
    [OF_REDIS_7, {}, ['cart']],
    [undefined, {}, ALL],
    [OF_VALKEY, { 'json-replay-dialect': 'valkey' }, []],
    [OF_VALKEY, { 'hide-user-data-from-log': true }, []],
    [{ ...OF_REDIS_7, 'redis-ver': '8.0.0' }, {}, []],
    [{ ...OF_REDIS_7, 'redis-ver': '7.2.6' }, {}, []],
  ])('with %j and %j reports the keys %j', async (aux, options, keys) => {
    expect((await load(aofFolder(aux, WRITES), options)).reported).toEqual(keys);
  });

  test('names the directive, also to a program without a log', async () => {
    const { text } = await load(aofFolder(OF_VALKEY, encoded('SELECT 3'), WRITES));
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
    const dir = aofFolder(OF_VALKEY, WRITES);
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
    const dir = aofFolder(OF_VALKEY, before, many, WRITES, many, after);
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
    const { reported, server } = await load(aofFolder(OF_REDIS_7, writes));
    expect([server.call(...read.split(' ')), reported]).toEqual([wanted, []]);
  });

  test('reports no key whose meanings agree, and none that this version has written', async () => {
    const dir = aofFolder(OF_VALKEY, encoded('JSON.SET a $ [1,2,3]', 'JSON.ARRTRIM a $ -9 1'));
    const { server } = await load(dir);
    for (const line of LINES) server.call(...line.split(' '));
    await server.close();
    const again = await load(dir);
    expect([stateOf(again.server), again.reported]).toEqual([REDIS_8, []]);
  });
});

test("Valkey's stream keeps its meaning in a replica, its AOF and its own replica", async () => {
  const rdb = snapshot({ 'valkey-ver': '9.1.0' });
  let link: Socket | undefined;
  const master = createServer((socket) => {
    link = socket.on('error', () => {});
    socket.on('data', (data) => {
      for (const [name] of String(data).matchAll(/PING|PSYNC|REPLCONF(?!\s+\$3\s+ACK)/g)) {
        if (name !== 'PSYNC') socket.write('+OK\r\n');
        else
          socket.write(
            `+FULLRESYNC ${'a'.repeat(40)} 0\r\n$${rdb.length}\r\n${rdb.toString('latin1')}`,
            'latin1',
          );
      }
    });
  });
  await new Promise<void>((resolve) => opened.keep(master).listen(0, '127.0.0.1', resolve));
  const replica = await replicaOf(master.address() as AddressInfo, {
    dir: opened.folder(),
    appendonly: true,
  });
  const second = await replicaOf(replica);
  link!.write(WRITES);
  await expect.poll(() => [replica, second].map(stateOf)).toEqual([VALKEY, VALKEY]);
  replica.call('CONFIG', 'SET', 'json-replay-dialect', 'redis-8');
  expect(await ask(await opened.client(replica), 'DEBUG LOADAOF')).toBe('+OK');
  expect(stateOf(replica)).toEqual(VALKEY);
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
    const step = () => pick(`.a .a .b .* .* ..a [0] [-1] ["é"] ['"'] ["a","a"]`);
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

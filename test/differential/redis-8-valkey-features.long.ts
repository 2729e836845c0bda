/**
 * What respd takes over from Redis 8.8 and Valkey 9.1 besides commands on data: the details that
 * follow `redis-version`, relaxed refusals, import mode, and their directives.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { CreateServerOptions } from '../../src/index.js';
import { DIRECTIVES, findDirective } from '../../src/server/config/directives/index.js';
import { loadConfig } from '../../src/server/config/file.js';
import { MemoryFiles, makeConfig } from '../server/config/memory-files.js';
import { Opened } from '../support/opened.js';
import {
  lacksSuccessors,
  SUCCESSORS,
  type Successor,
  startSuccessor,
} from '../support/redis-8-valkey.js';
import { ask, type RespClient, run, showReply, text } from '../support/resp-client.js';

const opened = new Opened();

type Observe = (client: RespClient, server: { readonly port: number }) => Promise<unknown>;

/** Starts both servers with the same directives, and expects the same observation on both. */
async function compare(peer: Successor, directives: Record<string, string>, observe: Observe) {
  const args = Object.entries(directives).flatMap(([name, value]) => [`--${name}`, value]);
  const options: CreateServerOptions = {
    'redis-version': peer === 'REDIS_8_SERVER' ? '8.8.0' : undefined,
    ...directives,
  };
  const seen: unknown[] = [];
  for (const server of [await opened.server(options), await startSuccessor(opened, peer, args)])
    seen.push(await observe(await opened.client(server), server));
  expect(seen[0]).toEqual(seen[1]);
}

/** The replies to requests that are separated by commas. */
function replies(requests: string): Observe {
  return async (client) => {
    const found: string[] = [];
    for (const request of requests.split(/,\s+/))
      found.push(`${request}: ${await ask(client, request)}`);
    return found;
  };
}

function scripts(...sources: string[]): Observe {
  return (client) =>
    Promise.all(sources.map(async (source) => showReply(await client.send('EVAL', source, 0))));
}

async function configOf(
  client: RespClient,
  patterns: readonly string[],
): Promise<Map<string, string>> {
  const reply = await client.send('CONFIG', 'GET', ...patterns);
  if (reply.kind !== 'array') throw new Error(showReply(reply));
  const texts = reply.items.map((item) => (item.kind === 'bulk' ? item.bytes.toString() : ''));
  return new Map(texts.flatMap((name, i) => (i % 2 === 0 ? [[name, texts[i + 1]!] as const] : [])));
}

/** Hidden directives answer only to their exact name, so every string in the program is tried. */
function allDirectives(client: RespClient, peer: Successor): Promise<Map<string, string>> {
  const strings = readFileSync(process.env[peer]!, 'latin1').match(/[a-z][a-z0-9_-]{1,70}(?=\0)/g)!;
  // The linker stores a string that ends another one only once.
  const suffixes = (name: string) => name.split('-').map((_, i, parts) => parts.slice(i).join('-'));
  return configOf(client, ['*', ...new Set(strings.flatMap(suffixes))]);
}

/** For each command and subcommand, the situations in which its flags refuse it. */
async function refusalsOf(client: RespClient): Promise<Map<string, string[]>> {
  const commands = (await ask(client, 'COMMAND')).matchAll(/\["([^"]+)" :-?\d+ \[([^\]]*)\]/g);
  return new Map(
    [...commands].map(([, name, flags]) => [
      name!,
      [
        ...['noscript', 'no_multi', 'denyoom'].filter((flag) => flags!.includes(`+${flag}`)),
        ...['loading', 'stale'].filter((flag) => !flags!.includes(`+${flag}`)),
      ],
    ]),
  );
}

describe.skipIf(lacksSuccessors())('redis-version 8.8.0 compared with Redis 8.8', () => {
  const PEER = 'REDIS_8_SERVER';

  it('has the same fields in CLIENT INFO, ACL LOG and XINFO STREAM', () =>
    compare(PEER, {}, async (client) => {
      await run(client, 'XADD s 1 a b', 'XGROUP CREATE s g 0', 'AUTH nobody x');
      const lines = [await ask(client, 'CLIENT INFO'), await ask(client, 'ACL LOG')];
      return [
        lines.map((line) => line.match(/[a-z-]+=/g)),
        await ask(client, 'XINFO STREAM s'),
        await ask(client, 'XINFO STREAM s FULL'),
      ];
    }));

  it.each(['no', 'yes'])('has the same Lua libraries with lua-enable-deprecated-api %s', (value) =>
    compare(
      PEER,
      { 'lua-enable-deprecated-api': value },
      scripts(
        `local names = {}
       for _, library in ipairs{_G, os, cjson} do
         for name in pairs(library) do
           if name ~= 'server' and name ~= '__redis__err__handler' then names[#names + 1] = name end
         end
       end
       table.sort(names)
       return names`,
        'return {type(os.clock()), pcall(function() os.clock = 1 end)}',
        'return {tostring(cjson.decode_array_with_array_mt()), cjson.encode(cjson.decode("[[],{}]"))}',
        'cjson.decode_array_with_array_mt(true) return cjson.encode(cjson.decode("[[],{}]"))',
        'local t = cjson.decode("[1,2]") t.x = 1 return cjson.encode(t)',
        'getmetatable(cjson.decode("[]")).x = 1',
        'return cjson.encode(cjson.new().decode("[]"))',
        'return cjson.encode(setmetatable({}, {__is_cjson_array = true}))',
        'return cjson.encode(setmetatable({}, {__is_cjson_array = false}))',
      ),
    ),
  );

  it('lists all its directives, and accepts CONFIG SET of their defaults', async () => {
    const theirs = await configOf(await opened.client(await startSuccessor(opened, PEER)), ['*']);
    const client = await opened.client(await opened.server({ 'redis-version': '8.8.0' }));
    const ours = await configOf(client, ['*']);
    expect([...theirs.keys()].filter((name) => !ours.has(name))).toEqual([]);
    for (const [name, value] of theirs) {
      if (findDirective(name)!.directive.since === undefined) continue;
      expect([name, ours.get(name)]).toEqual([name, value]);
      expect(await ask(client, `CONFIG SET ${name} ${value}`)).toBe('+OK');
    }
  });
});

it.skipIf(lacksSuccessors())('stability.md names each directive that only respd has', async () => {
  // The peers have no modules, and BACKUP is newer than they are.
  const isOfRedis = /^(bf|cf|ts|search)-(?!approximate)|^backup|^io-threads-do-reads$/;
  let own = Object.keys(DIRECTIVES).filter(
    (name) => !DIRECTIVES[name].since && !isOfRedis.test(name),
  );
  for (const peer of SUCCESSORS) {
    const theirs = await configOf(await opened.client(await startSuccessor(opened, peer)), own);
    own = own.filter((name) => !theirs.has(name));
  }
  const page = readFileSync('docs/stability.md', 'utf8');
  expect(own).toContain('emulate');
  expect(own.filter((name) => !page.includes(`\`${name}\``))).toEqual([]);
});

describe.skipIf(lacksSuccessors()).each(SUCCESSORS)('compared with %s', (peer) => {
  it('every directive loads, and has an effect or causes a warning', async () => {
    const all = await allDirectives(await opened.client(await startSuccessor(opened, peer)), peer);
    expect([...all.keys()]).toContain('lua-enable-deprecated-api');
    const load = (line: string) =>
      loadConfig(makeConfig(), new MemoryFiles({ '/conf': line }), { configFile: '/conf' })
        .warnings;
    for (const [name, value] of all) {
      // CONFIG GET's values of these are not valid in a file of this test.
      if (['dir', 'replicaof', 'slaveof'].includes(name)) continue;
      expect(() => load(`${name} "${value}"`), name).not.toThrow();
      // ConfigAdvice warns about respd's own directives that have no effect.
      if (findDirective(name) === undefined) expect(load(`${name} other`).join()).toContain(name);
    }
  });

  it('WAITAOF, and XREAD and XREADGROUP with BLOCK, return at once in a script', () =>
    compare(
      peer,
      {},
      scripts(
        "redis.call('XADD', 's', 1, 'a', 'b') return redis.call('XGROUP', 'CREATE', 's', 'g', 0)",
        "return redis.call('WAITAOF', 0, 1, 0)",
        ...['0', '$'].map(
          (id) => `return redis.call('XREAD', 'BLOCK', 0, 'STREAMS', 's', '${id}')`,
        ),
        ...Array<string>(2).fill(
          "return redis.call('XREADGROUP', 'GROUP', 'g', 'c', 'BLOCK', 0, 'STREAMS', 's', '>')",
        ),
      ),
    ));

  it('HEXPIRE is allowed above maxmemory', () =>
    compare(
      peer,
      {},
      replies('HSET h f v, CONFIG SET maxmemory 1, HSET h g v, HEXPIRE h 100 FIELDS 1 f'),
    ));

  it('ACL LOAD disconnects only removed users and forbidden subscribers', () => {
    const aclfile = join(opened.folder(), 'users.acl');
    const write = (...users: string[]) =>
      writeFileSync(aclfile, users.map((user) => `user ${user} on nopass\n`).join(''));
    const reset = () => write('kept +@all ~*', 'gone +@all', 'reader +@all &a &b');
    reset();
    return compare(peer, { aclfile }, async (admin, server) => {
      for (const name of ['kept:PING', 'gone:PING', 'reader:SUBSCRIBE a', 'reader:SUBSCRIBE b']) {
        const [user, request] = name.split(':');
        const client = await opened.client(server);
        await run(client, `AUTH ${user} x`, `CLIENT SETNAME ${name.replace(' ', '-')}`);
        client.write(...request!.split(' '));
        await client.nextOutOfBand();
      }
      write('kept +@all ~*', 'reader +@all &a');
      await ask(admin, 'ACL LOAD');
      reset();
      return (await ask(admin, 'CLIENT LIST')).match(/ name=\S+/g);
    });
  });

  it('INFO has the counters of buffer-limit disconnections', () =>
    compare(peer, { 'client-query-buffer-limit': '1mb' }, async (admin, server) => {
      const [writer, reader] = [await opened.client(server), await opened.client(server)];
      writer.stream.write(`*2\r\n$4\r\nECHO\r\n$4000000\r\n${'x'.repeat(2_000_000)}`);
      await writer.closed();
      await admin.send('CONFIG', 'SET', 'client-output-buffer-limit', 'normal 1mb 0 0');
      await ask(admin, 'SETRANGE big 20000000 x');
      // Not GET: Valkey 9 lets a fast reader have that reply without hitting the limit.
      reader.write('GETRANGE', 'big', 0, -1);
      await reader.closed();
      return (await text(admin, 'INFO stats')).match(/client_\w+_limit_disconnections:\d+/g);
    }));
});

it.skipIf(lacksSuccessors())('no command flag refuses what both successors accept', async () => {
  const servers: { readonly port: number }[] = [await opened.server()];
  for (const peer of SUCCESSORS) servers.push(await startSuccessor(opened, peer));
  const [ours, ...theirs] = await Promise.all(
    servers.map(async (server) => refusalsOf(await opened.client(server))),
  );
  expect(ours!.get('cluster|info')).toEqual([]);
  const stricter = [...ours!].flatMap(([name, refusals]) =>
    refusals
      .filter((refusal) => theirs.every((peer) => peer.get(name)?.includes(refusal) === false))
      .map((refusal) => `${name} ${refusal}`),
  );
  // CLUSTER SYNCSLOTS is internal, and has another protocol in each server.
  expect(stricter.filter((fact) => !fact.startsWith('cluster|syncslots'))).toEqual([]);
});

describe.skipIf(lacksSuccessors())('compared with Valkey 9.1', () => {
  const PEER = 'VALKEY_SERVER';

  it('BITCOUNT without an end, and ZSCAN NOSCORES', () =>
    compare(
      PEER,
      {},
      replies(`SET b foobar, BITCOUNT b 1, BITCOUNT b -2, BITCOUNT b -100, BITCOUNT b 100,
      BITCOUNT b x, BITCOUNT b 1 BIT, BITCOUNT none 1, ZADD z 1 a 2 b, ZSCAN z 0 NOSCORES,
      ZSCAN z 0 NOSCORES MATCH b NOSCORES, CONFIG SET zset-max-listpack-entries 0, ZADD big 1 a,
      ZSCAN big 0 COUNT 5 NOSCORES`),
    ));

  it('BGSAVE CANCEL', () =>
    compare(
      PEER,
      { dir: opened.folder(), 'rdb-key-save-delay': '10000000' },
      async (client, server) => {
        const seen =
          await replies(`BGSAVE CANCEL, BGSAVE CANCEL x, MULTI, BGSAVE, BGSAVE CANCEL, EXEC,
        BGSAVE CANCEL, SET k v, BGSAVE, BGSAVE CANCEL`)(client, server);
        await expect
          .poll(() => text(client, 'INFO persistence'), { timeout: 30_000 })
          .toContain('rdb_bgsave_in_progress:0');
        return [
          seen,
          (await text(client, 'INFO persistence')).match(/rdb_(changes|last_bgsave_status).*/g),
        ];
      },
    ));

  it('import-mode and CLIENT IMPORT-SOURCE', () =>
    compare(
      PEER,
      {},
      replies(`CLIENT IMPORT-SOURCE ON, CLIENT IMPORT-SOURCE OFF, CONFIG SET import-mode yes,
      CLIENT IMPORT-SOURCE x, CLIENT IMPORT-SOURCE ON, SET k 1 PXAT 1000, INCR k, TTL k, KEYS *, SCAN 0,
      RANDOMKEY, HSET h f 1 g 2, HPEXPIREAT h 1000 FIELDS 1 f, HINCRBY h f 1, HGET h f, HMGET h f g,
      CLIENT IMPORT-SOURCE OFF, GET k, HGETALL h, DBSIZE, CLIENT IMPORT-SOURCE ON, GET k,
      CONFIG SET maxmemory 1 maxmemory-policy allkeys-lru, SET a b, DBSIZE, CONFIG SET maxmemory 0,
      CONFIG SET import-mode no, GET k, DBSIZE`),
    ));
});

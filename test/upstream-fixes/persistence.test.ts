// @slow
/** Upstream's fixes to the AOF, loading and replication. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { CreateServerOptions } from '../../src/index.js';
import { OutputWatch } from '../../src/server/clients/output-limits.js';
import { checkAof } from '../support/check-tools.js';
import { Opened } from '../support/opened.js';
import { freePort } from '../support/ports.js';
import { ask, encodeCommand } from '../support/resp-client.js';

const opened = new Opened();

function commands(...lines: string[]): Buffer {
  return Buffer.concat(lines.map((line) => encodeCommand(line.split(' '))));
}

function folderWith(name: string, content: string | Buffer): string {
  const dir = opened.folder();
  writeFileSync(join(dir, name), content);
  return dir;
}

async function replicated(options: CreateServerOptions = {}) {
  const master = await opened.start({ 'repl-diskless-sync-delay': 0 }, ['SET k v']);
  const replica = await opened.start(options, [`REPLICAOF 127.0.0.1 ${master.port}`]);
  await expect.poll(() => master.ask('WAIT 1 10')).toBe(':1');
  return { master, replica };
}

test('an old-style AOF loads without permissions, and a cut transaction loses no later write (Redis 14545, Valkey 4342)', async () => {
  const aof = commands('MULTI', 'SET a 1', 'EXEC', 'MULTI', 'SET b 1', 'SET c 1');
  const dir = folderWith('appendonly.aof', aof.subarray(0, -3));
  const aclfile = join(dir, 'users.acl');
  writeFileSync(aclfile, 'user default off -@all\nuser u on nopass ~* +@all');
  const first = await opened.start({ aclfile, appendonly: true, dir }, ['AUTH u x', 'SET d 1']);
  await first.server.close();
  const second = await opened.start({ appendonly: true, dir });
  expect([await second.ask('MGET a d'), await second.ask('DBSIZE')]).toEqual(['["1" "1"]', ':2']);
});

test('an old-style AOF survives a load that fails (Redis 15916)', async () => {
  const aof = commands('SET a 1', 'SET b 1');
  const dir = folderWith('appendonly.aof', aof.subarray(0, -3));
  await expect(
    opened.server({ appendonly: true, dir, 'aof-load-truncated': false }),
  ).rejects.toThrow();
  expect(await (await opened.start({ appendonly: true, dir })).ask('GET a')).toBe('"1"');
});

test("a cluster node loads an AOF's transaction over two slots (Valkey 3004)", async () => {
  const dir = folderWith(
    'appendonly.aof',
    commands('MULTI', 'SET a 1', 'SET b 1', 'EXEC', 'SET b 2'),
  );
  const node = await opened.start({ appendonly: true, 'cluster-enabled': true, dir });
  expect(await node.ask('CLUSTER GETKEYSINSLOT 3300 9')).toBe('["b"]');
  expect(await node.ask('DBSIZE')).toBe(':2');
});

test("a base file's suffix fits its content if the format changes during the rewrite (Valkey 886)", async () => {
  const client = await opened.start({ appendonly: true, dir: opened.folder() }, ['SET k v']);
  await client.request('BGREWRITEAOF\r\nCONFIG SET aof-use-rdb-preamble no\r\n', 2);
  const folder = join(client.dir!, 'appendonlydir');
  const base = () => readdirSync(folder).find((name) => name.includes('.2.base'));
  await expect.poll(base).toBeDefined();
  expect(readFileSync(join(folder, base()!), 'latin1').startsWith('REDIS')).toBe(
    base()!.endsWith('.rdb'),
  );
});

test('hide-user-data-from-log covers the key of a damaged RDB file (Valkey 3872)', async () => {
  const lines: string[] = [];
  const dir = folderWith('dump.rdb', 'REDIS0011\x0b\x07user:42\x03bad');
  const log = { warning: (line: string) => void lines.push(line) };
  await expect(opened.server({ dir, 'hide-user-data-from-log': true, log })).rejects.toThrow();
  expect(lines.join()).toContain('*redacted*');
  expect(lines.join()).not.toContain('user:42');
});

test('check-aof survives a long path, and a value that looks like a manifest (CVE-2025-27151, Redis 12958)', () => {
  const dir = folderWith('a.aof', encodeCommand(['SET', 'file', 'file x seq 1 type i']));
  expect(checkAof([join(dir, 'a.aof')]).code).toBe(0);
  expect(checkAof([join(dir, 'a'.repeat(9000))]).code).toBe(1);
});

test("ACL LOAD on a replica keeps the master's link (Valkey 1842)", async () => {
  const aclfile = join(folderWith('users.acl', ''), 'users.acl');
  const { master, replica } = await replicated({ aclfile });
  await replica.run('ACL LOAD');
  await master.run('SET k new', 'WAIT 1 0');
  expect([await replica.ask('GET k'), await master.field('sync_partial_ok')]).toEqual(['"new"', 0]);
});

test('a client that has timed out before can wait in SHUTDOWN, and go on after ABORT (Valkey 1948, Redis 14420)', async () => {
  const { master, replica } = await replicated();
  await replica.run('CLIENT PAUSE 600000 WRITE');
  await master.run('CONFIG SET shutdown-timeout 600', 'SET k new', 'BLPOP l 0.001');
  const ended = master.ask('SHUTDOWN NOSAVE');
  const other = await opened.client(master);
  await expect.poll(() => ask(other, 'SHUTDOWN ABORT')).toBe('+OK');
  expect(await ended).toMatch(/^-ERR/);
  expect(await master.ask('GET k')).toBe('"new"');
  await replica.run('CLIENT UNPAUSE');
});

test.each([
  ['REDIS0999', /Can't handle/, ':1'],
  ['NOT-A-RDB', /signature/, ':1'],
  ['REDIS0011', /Failed trying/, ':0'],
])(
  'a bad snapshot with the header %s leaves the AOF on, and a bad header the data too (Valkey 926, 1001)',
  async (head, warning, keys) => {
    const port = await freePort();
    const master = createServer((socket) => {
      socket
        .on('error', () => {})
        .on('data', (data) => {
          for (const [name] of data.toString().matchAll(/PING|REPLCONF|PSYNC/g))
            socket.write(
              name === 'PSYNC'
                ? `+FULLRESYNC ${'a'.repeat(40)} 0\r\n$18\r\n${head}123456789`
                : '+OK\r\n',
            );
        });
    });
    opened.keep(master.listen(port, '127.0.0.1'));
    const lines: string[] = [];
    const log = { warning: (line: string) => void lines.push(line) };
    const replica = await opened.start({ appendonly: true, dir: opened.folder(), log }, [
      'SET k v',
      `REPLICAOF 127.0.0.1 ${port}`,
    ]);
    await expect.poll(() => lines.join()).toMatch(warning);
    await replica.run('REPLICAOF NO ONE');
    await expect.poll(replica.info).toMatch(/aof_rewrite_in_progress:0\s+aof_rewrite_scheduled:0/);
    expect([await replica.ask('DBSIZE'), await replica.field('aof_enabled')]).toEqual([keys, 1]);
  },
);

test("redis.set_repl also holds back a command's side effects (Redis 15695)", async () => {
  const { master, replica } = await replicated();
  const calls =
    "redis.call('SPOP', 's', 2) redis.call('XREADGROUP', 'GROUP', 'g', 'c', 'STREAMS', 'x', '>')";
  await master.run('SADD s a b c', 'XADD x 1 f v', 'XGROUP CREATE x g 0');
  await master.run(`EVAL "redis.set_repl(redis.REPL_NONE) ${calls}" 0`, 'SET k new', 'WAIT 1 0');
  expect([await replica.ask('SCARD s'), await replica.ask('XINFO CONSUMERS x g')]).toEqual([
    ':3',
    '[]',
  ]);
});

test('a full sync waits for a running script (CVE-2026-23631)', async () => {
  const master = await opened.start({ 'repl-diskless-sync-delay': 0 }, ['SET k new']);
  const replica = await opened.start({ 'busy-reply-threshold': 1 }, ['SET k old']);
  const script = "while redis.call('GET', 'k') == 'old' do end";
  const replies = replica.pipeline([
    ['REPLICAOF', '127.0.0.1', master.port],
    ['EVAL', script, 0],
  ]);
  await expect.poll(master.info).toContain('state=online');
  expect(await ask(await opened.client(replica), 'SCRIPT KILL')).toBe('+OK');
  expect((await replies)[1].raw.toString()).toContain('killed');
  await expect.poll(() => replica.ask('GET k')).toBe('"new"');
});

test('the size hint of a slot that does not exist is ignored (Redis 8.10.1)', async () => {
  const hint = '\xf4\x80\x00\x10\x00\x00\x01\x00';
  const rdb = Buffer.from(`REDIS0012${hint}\0\x01k\x01v\xff${'\0'.repeat(8)}`, 'latin1');
  const node = await opened.start({ 'cluster-enabled': true, dir: folderWith('dump.rdb', rdb) });
  expect(await node.ask('DBSIZE')).toBe(':1');
});

test("a former master's link leaves mem_clients_normal (Redis 15309, Valkey 4395)", async () => {
  const { master, replica } = await replicated();
  await master.run(`SET k ${'v'.repeat(2_000_000)}`, 'WAIT 1 0');
  await replica.run('REPLICAOF NO ONE');
  await expect.poll(() => replica.field('mem_clients_normal')).toBeLessThan(100_000);
});

test('an old AOF keeps its wrapped stream ID and its intersection score', async () => {
  const aof = commands(
    'XADD s 1--02 f v',
    'ZADD a 5 m',
    'ZADD b inf m',
    'ZINTERSTORE c 2 a b WEIGHTS 1 0',
  );
  const { ask } = await opened.start({ appendonly: true, dir: folderWith('appendonly.aof', aof) });
  expect(await ask('XRANGE s - +')).toContain(`"1-${2n ** 64n - 2n}"`);
  expect(await ask('ZSCORE c m')).toBe('"0"');
});

test('what PFADD adds before it finds corruption reaches the replica (Valkey 5128)', async () => {
  const { master, replica } = await replicated();
  // The only run now covers 13,056 of the 16,384 registers: that of a, but not that of b.
  await master.run('PFADD h', 'SETRANGE h 16 r');
  const before = await master.ask('GET h');
  expect(await master.ask('PFADD h a b')).toMatch(/^-INVALIDOBJ/);
  await master.run('WAIT 1 0');
  expect(await master.ask('GET h')).not.toBe(before);
  expect(await replica.ask('GET h')).toBe(await master.ask('GET h'));
});

test("a replica's soft limit is at least the backlog's size (Redis 16098)", () => {
  const limit = { hardBytes: 0, softBytes: 100, softSeconds: 1 };
  const watch = new OutputWatch();
  const isDropped = (bytes: number, nowMs: number) => watch.isExceeded(limit, bytes, nowMs, 500);
  expect([isDropped(400, 1000), isDropped(400, 3000)]).toEqual([false, false]);
  expect([isDropped(600, 4000), isDropped(600, 6000)]).toEqual([false, true]);
});

test('a replica answers pipelines while a full sync replaces its data (Redis 14848)', async () => {
  const master = await opened.start({ 'repl-diskless-sync-delay': 0 }, ['SET k new']);
  const replica = await opened.start({ 'enable-debug-command': 'yes' }, [
    'DEBUG POPULATE 50000',
    'SET k old',
    `REPLICAOF 127.0.0.1 ${master.port}`,
  ]);
  for (let last = ''; !last.includes('new');) {
    const replies = await replica.pipeline(Array(16).fill(['GET', 'k']));
    last = replies.at(-1)!.raw.toString();
    expect(last).toMatch(/old|new|^-LOADING/);
  }
});

test('a replica redirects the write of a transaction (Valkey 895)', async () => {
  const { master, replica } = await replicated();
  await replica.run('CLIENT CAPA redirect', 'MULTI');
  expect(await replica.ask('SET k v')).toBe(`-REDIRECT 127.0.0.1:${master.port}`);
  expect(await replica.ask('EXEC')).toMatch(/^-EXECABORT/);
});

test('a write during FAILOVER waits, and is then redirected (Valkey 871)', async () => {
  const { master, replica } = await replicated();
  const replies = await master.request('CLIENT CAPA redirect\r\nFAILOVER\r\nSET k v\r\n', 3);
  expect(replies[2]!.raw.toString()).toBe(`-REDIRECT 127.0.0.1:${replica.port}\r\n`);
});

test("hide-user-data-from-log covers the error of a master's command (Valkey 4815)", async () => {
  const lines: string[] = [];
  const log = { warning: (line: string) => void lines.push(line) };
  const { master, replica } = await replicated({
    'hide-user-data-from-log': true,
    'replica-read-only': false,
    log,
  });
  await master.run('XGROUP CREATE private g 0 MKSTREAM', 'WAIT 1 0');
  await replica.run('XGROUP DESTROY private g');
  await master.run('XGROUP SETID private g 1');
  await expect.poll(() => lines.join()).toContain('CRITICAL');
  expect(lines.join()).not.toContain('private');
});

test("check-aof accepts a base with Valkey's signature (Valkey 4739)", () => {
  const dir = folderWith('base.rdb', Buffer.from(`VALKEY080\xff${'\0'.repeat(8)}`, 'latin1'));
  writeFileSync(join(dir, 'a.manifest'), 'file base.rdb seq 1 type b\n');
  expect(checkAof([join(dir, 'a.manifest')]).code).toBe(0);
});

test('FLUSHALL ASYNC on a writable replica leaves no TTL behind (Redis 14583)', async () => {
  const { replica } = await replicated({ 'replica-read-only': false });
  await replica.run('SET own old PX 20', 'FLUSHALL ASYNC', 'SET own new');
  await expect.poll(() => replica.field('slave_expires_tracked_keys')).toBe(0);
  expect(await replica.ask('GET own')).toBe('"new"');
});

test('total_net_repl_output_bytes counts the replication stream (Valkey 1486)', async () => {
  const { master } = await replicated();
  await master.run(`SET k ${'v'.repeat(100_000)}`, 'WAIT 1 0');
  expect((await master.field('total_net_repl_output_bytes')) / 100_000).toBeCloseTo(1, 1);
});

// @slow
/** `respd restore` against servers of this process. */
import { appendFileSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import {
  answers,
  CORE_DATA,
  CORE_READS,
  LIBRARY,
  MODULE_DATA,
  MODULE_READS,
  restore,
} from './rig.js';

const opened = new Opened();
const run = ({ port }: { port: number }, ...args: string[]) =>
  restore(port, opened.folder(), ...args);
const contentOf = (folder: string) =>
  readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), 'latin1')]);

async function backup(lines: string[], options = {}) {
  const server = await opened.start({ dir: opened.folder(), ...options }, [...lines, 'SAVE']);
  return Object.assign(server, { file: join(server.dir, 'dump.rdb') });
}

/** The server's data and the directory for copies must stay as they are. */
async function expectRefusal(server, message: RegExp, ...args: string[]) {
  const folder = opened.folder();
  const before = await server.ask('KEYS *');
  const { status, text } = await restore(server.port, folder, ...args);
  expect(text).toMatch(message);
  expect(text).toMatch(/The server is unchanged\.$/);
  expect([status, await server.ask('KEYS *'), readdirSync(folder)]).toEqual([1, before, []]);
}

/** Forwards TCP, and drops the first connection that sends keys. */
async function forwarderTo(server: { port: number }) {
  let cuts = 1;
  const forwarder = createServer((near) => {
    const far = connect(server.port, '127.0.0.1');
    far.on('error', () => {}).pipe(near);
    near.on('error', () => {}).on('close', () => far.destroy());
    near.on('data', (bytes) => {
      if (bytes.includes('REPLACE') && cuts-- > 0) near.destroy();
      else far.write(bytes);
    });
  });
  await new Promise<void>((resolve) => opened.keep(forwarder).listen(0, '127.0.0.1', resolve));
  return forwarder.address() as { port: number };
}

describe('an RDB file', () => {
  test('returns all kinds of data to a master and its replica, and can be undone', async () => {
    const source = await backup([...CORE_DATA, ...MODULE_DATA]);
    source.server.call('FUNCTION', 'LOAD', LIBRARY);
    source.server.call('SET', 'large', 'x'.repeat(5_000_000));
    await source.run('SAVE');
    const zipped = join(opened.folder(), 'backup');
    writeFileSync(zipped, gzipSync(readFileSync(source.file)));
    const present = ['SET mine 1', 'FT.CREATE old SCHEMA a TAG', 'SELECT 3', 'SET a 1', 'SELECT 0'];
    const master = await opened.start({}, present);
    const replica = await opened.start({}, [`REPLICAOF 127.0.0.1 ${master.port}`]);
    await expect.poll(() => master.info()).toContain('state=online');
    const reads = [...CORE_READS, ...MODULE_READS, 'STRLEN large'];
    const expected = await answers(source, reads);
    expect(expected.filter((reply) => reply.startsWith('-'))).toEqual([]);

    const { saved, status, text } = await run(master, zipped, '--yes');
    expect(status, text).toBe(0);
    for (const server of [master, replica]) expect(await answers(server, reads)).toEqual(expected);
    expect(await master.info()).not.toContain('db3:');

    expect((await run(master, saved, '--yes')).status).toBe(0);
    const after = ['KEYS *', 'FT._LIST', 'FUNCTION LIST'];
    const original = await opened.start({}, present);
    expect(await answers(master, after)).toEqual(await answers(original, after));
    expect(await master.info()).toContain('db3:keys=1');
  });

  test('--merge adds only what is absent, and can be repeated', async () => {
    const source = await backup(['MSET a old b old', 'FT.CREATE idx SCHEMA a TAG']);
    source.server.call('FUNCTION', 'LOAD', LIBRARY);
    await source.run('BLESS SET a NO-EVICT', 'SAVE');
    const server = await opened.start({}, ['MSET a new c new']);
    const folder = opened.folder();
    for (const count of ['1 key', '0 keys']) {
      const { status, text } = await restore(server.port, folder, source.file, '--merge');
      expect([status, text]).toEqual([0, expect.stringContaining(`Restored ${count}`)]);
    }
    expect(server.server.call('MGET', 'a', 'b', 'c')).toEqual(['new', 'old', 'new']);
    expect(server.server.call('BLESS', 'GET', 'a')).toEqual([]);
    expect(await server.ask('FCALL one 0')).toBe(':1');
    expect(readdirSync(folder)).toHaveLength(2);
  });

  test("leaves out what has expired by the server's clock", async () => {
    const fields = ['HSET h a 1', 'HPEXPIRE h 60000 FIELDS 1 a'];
    const source = await backup(['SET short 1 EX 60', 'SET long 1 EX 6000', ...fields]);
    const server = await opened.start({ clock: 'manual' });
    await server.server.advance(120_000);
    const { status, text } = await run(server, source.file, '--yes');
    expect([status, text]).toEqual([0, expect.stringContaining('left out: 1 key')]);
    expect(await answers(server, ['EXISTS short long', 'HGET h a'])).toEqual([':1', 'null-bulk']);
  });

  test('replaces the data of a full server, and needs room only for the absent keys of a merge', async () => {
    const source = await backup(['SETRANGE a 2000000 x', 'SET b 1']);
    const server = await opened.start({}, ['SETRANGE other 9000000 x', 'CONFIG SET maxmemory 8mb']);
    expect((await run(server, source.file, '--yes')).status).toBe(0);
    await server.run('DEL b', `CONFIG SET maxmemory ${(await server.field('used_memory')) + 1e6}`);
    expect((await run(server, source.file, '--merge')).text).toContain('Restored 1 key');
  });

  test('says to repeat the command if the connection is lost half-way', async () => {
    const source = await backup(['SET a 1']);
    const server = await opened.start({}, ['SET mine 1']);
    const address = await forwarderTo(server);
    const { status, text } = await run(address, source.file, '--yes');
    expect([status, text]).toEqual([1, expect.stringMatching(/incomplete.*repeat the command\.$/)]);
    expect((await run(address, source.file, '--yes')).status).toBe(0);
    expect(server.server.keys()).toEqual(['a']);
  });
});

test('creates --save-dir', async () => {
  const source = await backup(['SET key some-value']);
  const server = await opened.start({ 'repl-diskless-sync-delay': 0 }, ['SET mine 1']);
  const saveDir = join(opened.folder(), 'new', 'backup');
  const { saved, status } = await restore(server.port, saveDir, source.file, '--yes');
  expect([status, saved?.startsWith(saveDir)]).toEqual([0, true]);
});

describe('nothing is changed', () => {
  test('without --yes, or for a source that is unusable', async () => {
    const source = await backup(['SET key some-value']);
    const server = await opened.start({}, ['SET mine 1']);
    await expectRefusal(server, /has 1 key \(database 0: 1\).*Add --yes/s, source.file);
    await expectRefusal(source, /own RDB file/, source.file, '--yes');
    await expectRefusal(server, /need an AOF directory/, source.file, '--before-flush');
    await expectRefusal(server, /0 AOF manifests/, source.dir, '--yes');
    await expectRefusal(server, /No such file/, `${source.file}.missing`, '--yes');
    const bytes = readFileSync(source.file);
    const bad = join(opened.folder(), 'bad');
    for (const content of [
      '',
      'text',
      bytes.subarray(0, -4),
      Buffer.from(bytes.toString('latin1').replace('some', 'same'), 'latin1'),
      Buffer.concat([bytes, Buffer.from('*1\r\n$8\r\nFLUSHALL\r\n')]),
      gzipSync(bytes).subarray(0, -4),
      gzipSync('text'),
    ]) {
      writeFileSync(bad, content);
      await expectRefusal(server, /no usable RDB file/, bad, '--yes');
    }
  });

  test.each([
    [{ replicaof: '127.0.0.1 0' }, /is a replica/],
    [{ 'cluster-enabled': true }, /is a cluster node/],
    [{ databases: 2 }, /refuses database 9/],
    [{ maxmemory: '2mb' }, /its maxmemory is 2/],
    [{ 'proto-max-bulk-len': '1mb' }, /"large" takes .* Raise proto-max-bulk-len/],
    [{ 'min-replicas-to-write': 1 }, /NOREPLICAS/],
  ])('in a server with %j', async (options, message) => {
    const source = await backup(['SETRANGE large 3000000 x', 'SELECT 9', 'SET a 1']);
    await expectRefusal(await opened.start(options), message, source.file, '--yes');
  });

  test.each(['-flushall', '-restore', '-function', '-sync', '-multi', '-@search', 'resetkeys ~a*'])(
    'for a user with %s',
    async (rule) => {
      const source = await backup(['SET a 1', 'FT.CREATE idx SCHEMA a TAG']);
      const user = `ACL SETUSER ann on >secret ~* +@all ${rule}`;
      const server = await opened.start({}, ['SET mine 1', user]);
      await expectRefusal(server, /NOPERM/, source.file, '--yes', '--user', 'ann', '-a', 'secret');
    },
  );

  test.each([
    [[], 'Name an RDB file'],
    [['a', 'b'], '"b" is not an option'],
    [['a', '-n', '2'], 'covers all databases'],
    [['a', '--until', '2026-11-21T10:15:00'], 'with its zone'],
    [['a', '--until', '2026-02-30T10:15:00Z'], 'with its zone'],
    [['a', '--until', '5', '--before-flush'], 'only one'],
  ])('with the arguments %j', async (args, message) => {
    const { status, text } = await run(await opened.server(), ...args);
    expect([status, text]).toEqual([1, expect.stringContaining(message)]);
  });
});

describe('an AOF', () => {
  const START = Date.parse('2026-11-21T10:00:00Z');

  /** A server that has run each group of commands a minute after the last. */
  async function history(groups: string[][], options = {}) {
    const dir = opened.folder();
    const own = {
      appendonly: true,
      'aof-timestamp-enabled': true,
      clock: 'manual',
      startMs: START,
    };
    const server = await opened.start({ dir, ...own, ...options } as never);
    for (const lines of groups) {
      await server.server.advance(60_000);
      await server.run(...lines);
    }
    const aof = join(dir, 'appendonlydir');
    const incr = join(
      aof,
      readdirSync(aof).find((name) => name.endsWith('.incr.aof')),
    );
    return Object.assign(server, { aof, incr, keys: () => server.server.keys().sort() });
  }

  test("undoes a flush from the server's own files, also twice", async () => {
    const server = await history([['SET a 1'], ['FLUSHALL'], ['SET b 1'], ['FLUSHDB', 'SET c 1']]);
    for (const [option, keys] of [
      ['--before-flush', ['b']],
      ['--before-flush', ['b']],
      ['--before-flush=1', ['a']],
    ] as const) {
      const { saved, status, text } = await run(server, server.aof, option, '--yes');
      expect(text).toMatch(
        /reaches back .* at 2026-11-21T10:00:00Z.*Flush 2: FLUSHDB at .*:04:00Z/s,
      );
      expect([status, server.keys()]).toEqual([0, keys]);
      expect(readdirSync(join(saved, '..'))).toEqual(['before.rdb']);
    }
    await expectRefusal(server, /has the number 2/, server.aof, '--before-flush=3', '--yes');
  });

  test('ends before the transaction of a flush', async () => {
    const server = await history([['SET a 1', 'MULTI', 'SET b 1', 'FLUSHALL', 'EXEC']]);
    await run(server, server.aof, '--before-flush', '--yes');
    expect(server.keys()).toEqual(['a']);
  });

  test.each([
    ['2026-11-21T10:00:00Z', []],
    ['2026-11-21T11:01:59+01:00', ['a']],
    [`${START / 1000 + 120}`, ['a', 'b']],
  ])('goes back to %s', async (time, keys) => {
    const server = await history([['SET a 1'], ['SET b 1'], ['DEL a']]);
    expect((await run(server, server.aof, '--until', time, '--yes')).status).toBe(0);
    expect(server.keys()).toEqual(keys);
  });

  test.each([true, false])('says what a rewrite has removed (RDB base: %s)', async (isRdb) => {
    const options = { 'aof-use-rdb-preamble': isRdb };
    const server = await history(
      [
        ['SET a 1', 'FLUSHALL'],
        ['SET b 1', 'BGREWRITEAOF'],
      ],
      options,
    );
    await expect.poll(() => readdirSync(server.aof).join()).not.toContain('.1.');
    await server.server.advance(60_000);
    await server.run('SET c 1');
    const { aof } = server;
    await expectRefusal(server, /10:02:00Z.*no FLUSHALL.*A rewrite/s, aof, '--before-flush');
    await expectRefusal(server, /does not reach back/, aof, '--until', '2026-11-21T10:01:59Z');
    await expectRefusal(server, /no timestamp after/, aof, '--until', '2026-11-21T10:03:00Z');
    await run(server, aof, '--until', '2026-11-21T10:02:00Z', '--yes');
    expect(server.keys()).toEqual(['b']);
  });

  test('does not guess the time of writes without a timestamp', async () => {
    const server = await history([['SET a 1']], { 'aof-timestamp-enabled': false });
    const until = ['--until', '2026-11-21T10:00:30Z'];
    await expectRefusal(server, /needs timestamps/, server.aof, ...until);
    await server.run('CONFIG SET aof-timestamp-enabled yes', 'SET b 1');
    await expectRefusal(server, /does not reach back/, server.aof, ...until);
  });

  test('leaves a torn command in its file, and refuses damage', async () => {
    const source = await history([['SET key some-value']]);
    await source.server.close();
    appendFileSync(source.incr, '*3\r\n$3\r\nSET');
    const before = contentOf(source.aof);
    const server = await opened.start();
    const { status, text } = await run(server, source.aof, '--yes');
    expect([status, text]).toEqual([0, expect.stringContaining('last 11 bytes')]);
    expect([server.server.keys(), contentOf(source.aof)]).toEqual([['key'], before]);
    const good = readFileSync(source.incr, 'latin1').slice(0, -11);
    for (const bad of [
      good.replace('some', 'same'),
      good.replace('*3', '?3'),
      `${good.replace('some', 'many')}*1\r\n$4\r\nPING\r\n`,
    ]) {
      writeFileSync(source.incr, bad, 'latin1');
      await expectRefusal(server, /damaged/, source.aof, '--yes');
    }
  });

  test('keeps its data in a file if the restore stops, because a rewrite may follow', async () => {
    const server = await history([['SET a 1', 'FLUSHALL']]);
    const { status, text } = await run(
      await forwarderTo(server),
      server.aof,
      '--before-flush',
      '--yes',
    );
    const [, kept] = /incomplete.* with (.*source\.rdb) as SOURCE/.exec(text);
    expect([status, (await run(server, kept, '--merge')).status]).toEqual([1, 0]);
    expect(server.keys()).toEqual(['a']);
  });
});

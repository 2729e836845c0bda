/** `keep-previous-files`. test/docs/operations.long.ts follows the manual's way back. */
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join, relative } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { type Disk, nodeDisk } from '../../src/formats/disk.js';
import { Generations, type Occasion } from '../../src/formats/generations.js';
import { failure } from '../support/memory-disk.js';
import { Opened } from '../support/opened.js';

const DAY_MS = 86_400_000;
const BASE = 'appendonlydir/appendonly.aof.1.base.rdb';
const INCR = 'appendonlydir/appendonly.aof.1.incr.aof';
const opened = new Opened();
let dir: string;
let kept: string;
const start = opened.starter(() => ({ dir, appendonly: true, 'keep-previous-files': true }));
const generations = () =>
  readdirSync(kept)
    .sort()
    .map((name) => join(kept, name));

beforeEach(() => {
  dir = opened.folder();
  kept = join(dir, 'dump.rdb.kept');
});

async function keysIn(generation: string, appendonly = true): Promise<unknown> {
  return (await opened.server({ dir: generation, appendonly })).call('KEYS', '*');
}

test.each([
  ['FLUSHALL', [['FLUSHALL']]],
  ['FLUSHDB', [['FLUSHDB', 'ASYNC']]],
  ['a transaction', [['MULTI'], ['SET', 'b', '1'], ['FLUSHALL'], ['EXEC']]],
  ['a script', [['EVAL', 'redis.call("SET", "b", 1) redis.call("FLUSHALL")', '0']]],
])('the kept AOF ends just before %s', async (_, commands) => {
  const { server } = await start({ 'keep-previous-files': false }, ['SET x 1', 'FLUSHALL']);
  expect(existsSync(kept)).toBe(false);
  const all = [
    ['CONFIG', 'SET', 'keep-previous-files', 'yes'],
    ['SET', 'a', '1'],
    ...commands,
    ['FLUSHALL'],
    ['SET', 'c', '1'],
  ];
  await opened
    .redis(server)
    .pipeline(all.map((words) => ['call', ...words]))
    .exec();
  expect(generations()).toHaveLength(1);
  expect(await keysIn(generations()[0]!)).toEqual(['a']);
});

test('files are copied, modes stay, and only the files of this AOF are taken', async () => {
  const { run } = await start({ save: '3600 1' }, ['SET a 1', 'SAVE']);
  const unwanted = ['other.aof.manifest', 'temp-appendonly.aof.incr', 'appendonly.aof.9.incr.aof'];
  for (const name of [...unwanted, 'appendonly.aof.extra'])
    writeFileSync(join(dir, 'appendonlydir', name), 'x');
  chmodSync(join(dir, INCR), 0o640);
  chmodSync(join(dir, 'appendonlydir'), 0o700);
  const facts = (root: string) =>
    ['appendonlydir', INCR].map((name) => statSync(join(root, name)).mode);
  const before = facts(dir);
  await run('FLUSHDB');
  for (const name of ['dump.rdb', BASE]) writeFileSync(join(dir, name), 'overwritten in place');
  const generation = generations()[0]!;
  expect(facts(generation)).toEqual(before);
  const names = readdirSync(join(generation, 'appendonlydir'));
  expect(names).toContain('appendonly.aof.extra');
  expect(names.filter((name) => unwanted.includes(name) || name.endsWith('.lock'))).toEqual([]);
  expect(await keysIn(generation, false)).toEqual(['a']);
  expect(await keysIn(generation)).toEqual(['a']);
});

test('a flush does not wait for a copy of a large file', async () => {
  await start({ rdbcompression: false }, [
    'SETRANGE a 17000000 v',
    'SAVE',
    'SELECT 1',
    'SET b 1',
    'FLUSHDB',
  ]);
  expect(statSync(join(generations()[0]!, 'dump.rdb')).nlink).toBe(2);
});

test.runIf(existsSync('/dev/shm'))('an AOF on another file system is copied', async () => {
  const elsewhere = mkdtempSync('/dev/shm/respd-test-');
  opened.keep({ close: () => rmSync(elsewhere, { recursive: true }) });
  symlinkSync(elsewhere, join(dir, 'appendonlydir'));
  await start({}, ['SET a 1', 'FLUSHALL']);
  expect(await keysIn(generations()[0]!)).toEqual(['a']);
});

test('a FLUSHALL that is loaded from the AOF keeps nothing, and leaves the RDB file alone', async () => {
  const { server } = await start({}, ['SET a 1', 'FLUSHALL', 'SET b 1', 'SAVE']);
  await server.close();
  const rdb = readFileSync(join(dir, 'dump.rdb'));
  await start({ save: '3600 1' });
  expect(generations()).toHaveLength(1);
  expect(readFileSync(join(dir, 'dump.rdb'))).toEqual(rdb);
});

test('if the files cannot be kept, a flush and a start without the AOF are refused', async () => {
  writeFileSync(kept, '');
  const { ask, field, server } = await start({}, ['SET a 1']);
  expect(await ask('FLUSHALL')).toContain('-ERR Nothing was flushed');
  expect([await ask('DBSIZE'), await field('keep_previous_files_failures')]).toEqual([':1', 1]);
  await server.close();
  await expect(start({ appendonly: false })).rejects.toThrow("Can't keep the previous data files");
});

test('an AOF that lacks a file is kept as it is', async () => {
  await (await start({}, ['SET a 1'])).server.close();
  rmSync(join(dir, BASE));
  await start({ appendonly: false });
  expect(readFileSync(join(generations().at(-1)!, INCR), 'latin1')).toContain('SET');
});

test("a replica keeps its files before its master's FLUSHALL, and follows it in any case", async () => {
  const master = await opened.start({ 'repl-diskless-sync-delay': 0 }, ['SET a 1']);
  const { ask, field } = await start({}, [`REPLICAOF 127.0.0.1 ${master.port}`]);
  await expect.poll(() => ask('DBSIZE')).toBe(':1');
  writeFileSync(kept, '');
  await master.run('FLUSHALL', 'SET b 1', 'WAIT 1 0');
  expect(await field('keep_previous_files_failures')).toBe(1);
  rmSync(kept);
  await master.run('FLUSHALL', 'WAIT 1 0');
  expect(await keysIn(generations()[0]!)).toEqual(['b']);
});

function add(occasion: Occasion, nowMs: number, disk = nodeDisk): void {
  writeFileSync(join(dir, 'dump.rdb'), 'data');
  const store = new Generations(disk, dir, 'dump.rdb');
  store.add([{ path: 'dump.rdb', needsCopy: true }], occasion, nowMs);
  store.prune(nowMs);
}

test('repeated flushes displace neither the first of the day, the largest, nor that of a start', () => {
  add('sync-5-keys', 0);
  add('sync-900-keys', 0);
  add('startup', 0);
  mkdirSync(join(kept, 'mine'));
  add('flushall-100-keys', 2 * DAY_MS);
  for (let i = 0; i < 5; i++) add('flushall-200-keys', 2 * DAY_MS + 1000);
  expect(readdirSync(kept).sort()).toEqual([
    '0002-19700101T000000Z-sync-900-keys',
    '0003-19700101T000000Z-startup',
    '0004-19700103T000000Z-flushall-100-keys',
    '0009-19700103T000001Z-flushall-200-keys',
    'mine',
  ]);
});

test('a generation is durable before it has a name, and a failure at any step leaves none', () => {
  const STEPS = ['sync', 'sync temp', 'rename', 'sync ', 'sync ..'];
  let steps: string[] = [];
  const failingAt = (at: number): Disk => {
    const step = (name: string) => {
      if (steps.push(name) === at) throw failure('EIO');
    };
    steps = [];
    return {
      ...nodeDisk,
      sync: () => step('sync'),
      syncFolder: (path) => step(`sync ${relative(kept, path)}`),
      rename(from, to) {
        step('rename');
        nodeDisk.rename(from, to);
      },
    };
  };
  for (let at = 1; at <= STEPS.length; at++) {
    expect(() => add('startup', 0, failingAt(at))).toThrow('EIO');
    expect(generations()).toEqual([]);
  }
  mkdirSync(join(kept, 'temp/left-by-a-crash'), { recursive: true });
  add('startup', 0, failingAt(0));
  expect(steps).toEqual(STEPS);
  expect(generations().map((path) => readdirSync(path))).toEqual([['dump.rdb']]);
});

// @slow
/** What a person does to the AOF of a running server outranks its memory, and refuses no write. */
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  truncateSync,
} from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { nodeDisk } from '../../../src/persistence/disk.js';
import { Opened } from '../../support/opened.js';
import { until } from '../../support/wait.js';
import { passSeconds } from './pass-seconds.js';

const INCR = 'appendonly.aof.1.incr.aof';
const RESCUE = 'rescue-appendonlydir-1';
const ALL = { recursive: true, force: true };
const opened = new Opened();
let dir: string;
let aof: string;

beforeEach(() => {
  dir = opened.folder();
  aof = join(dir, 'appendonlydir');
});
afterEach(() => vi.restoreAllMocks());

async function start(options = {}) {
  const warnings: string[] = [];
  const log = { warning: (line: string) => void warnings.push(line) };
  const defaults = { dir, appendonly: true, appendfsync: 'always', save: '', clock: 'manual', log };
  const server = await opened.server({ ...defaults, ...options });
  const client = opened.redis(server);
  const info = () => String(server.call('INFO', 'persistence'));
  const shows = (pattern: RegExp) =>
    until(() => {
      server.advance(100);
      return pattern.test(info());
    });
  /** Lets the periodic checks run, and whatever they start. */
  const waits = async () => {
    await passSeconds(server, 20);
    await shows(/aof_rewrite_in_progress:0\s+aof_rewrite_scheduled:0/);
  };
  return { client, info, server, shows, waits, warnings };
}

async function stored(options = {}) {
  const { client, server } = await start(options);
  const value = await client.get('n');
  await server.close();
  return value;
}

/** A server at n = 2, and a copy of its `dir` at n = 1. */
async function withBackup() {
  const running = await start();
  const backup = opened.folder();
  await running.client.incr('n');
  await running.client.save();
  cpSync(dir, backup, ALL);
  rmSync(join(dir, 'dump.rdb'));
  await running.client.incr('n');
  const restore = (name: string) => cpSync(join(backup, name), join(dir, name), ALL);
  return { ...running, restore };
}

describe.each([
  ['moved', () => renameSync(aof, join(dir, 'old'))],
  ['deleted', () => rmSync(aof, ALL)],
  ['emptied', () => readdirSync(aof).map((name) => rmSync(join(aof, name)))],
])('after the AOF directory has been %s', (_, remove) => {
  test.each(['dump.rdb', 'appendonlydir'])('a late restore of %s is loaded', async (name) => {
    const { client, info, restore, server, waits } = await withBackup();
    remove();
    await waits();
    expect(info()).toMatch(/aof_health:replaced\s+aof_faults:1/);
    restore(name);
    await waits();
    expect(await client.incr('n')).toBe(3);
    await server.close();
    const next = await start();
    expect(await next.client.get('n')).toBe('1');
    expect(next.warnings.join()).toContain(`${RESCUE} is from a server`);
    expect(await stored({ appenddirname: RESCUE })).toBe('3');
  });

  test('SHUTDOWN NOSAVE writes nothing', async () => {
    const { client, restore, server } = await withBackup();
    remove();
    restore('dump.rdb');
    const before = readdirSync(dir, ALL);
    client.shutdown('NOSAVE').catch(() => {});
    await new Promise((done) => client.once('close', done));
    client.disconnect();
    await server.close();
    expect(readdirSync(dir, ALL)).toEqual(before);
    expect(await stored()).toBe('1');
  });

  test('BGREWRITEAOF makes a new one, and no write is refused', async () => {
    const { client, info, server, shows } = await withBackup();
    remove();
    await shows(/aof_health:replaced/);
    await client.bgrewriteaof();
    let count = 2;
    while (!/aof_rewrite_in_progress:0.*aof_health:ok/s.test(info())) {
      server.advance(100);
      count = await client.incr('n');
    }
    await server.close();
    expect(await stored()).toBe(String(count));
  });
});

test.each(['', INCR, 'appendonly.aof.1.base.rdb', 'appendonly.aof.manifest'])(
  'no write is lost if appendonlydir/%s is moved away and back',
  async (name) => {
    const { client, server, shows, waits } = await start();
    renameSync(join(aof, name), join(dir, 'away'));
    await waits();
    await client.incr('n');
    renameSync(join(dir, 'away'), join(aof, name));
    await shows(/aof_health:ok/);
    await server.close();
    expect([await stored(), readdirSync(dir)]).toEqual(['1', ['appendonlydir']]);
  },
);

test.each([true, false])(
  'a stop during the rewrite of an older copy leaves no gap (noticed: %s)',
  async (isNoticed) => {
    const { client, info, restore, server, shows } = await withBackup();
    renameSync(aof, join(dir, 'old'));
    restore('appendonlydir');
    if (isNoticed) await shows(/aof_health:replaced/);
    await client.config('SET', 'rdb-key-save-delay', 600_000_000);
    await client.bgrewriteaof();
    await client.incr('n');
    expect(info()).toMatch(/aof_rewrite_in_progress:1.*aof_health:replaced/s);
    server.call('CONFIG', 'SET', 'rdb-key-save-delay', 0);
    await server.close();
    expect(await stored()).toBe('3');
  },
);

test('a stop during a rewrite in an older copy of dir leaves no gap', async () => {
  const { client, server } = await start({ 'enable-protected-configs': 'yes' });
  const copy = opened.folder();
  cpSync(dir, copy, { ...ALL, filter: (path) => !path.endsWith('.lock') });
  await client.incr('n');
  await client.config('SET', 'dir', copy, 'rdb-key-save-delay', 600_000_000);
  await client.bgrewriteaof();
  server.call('CONFIG', 'SET', 'rdb-key-save-delay', 0);
  await server.close();
  expect(await stored({ dir: copy })).toBe('1');
});

test('a directory that is moved to another disk during a rewrite keeps its files', async () => {
  const { client, server, shows } = await withBackup();
  await client.set('other', 1);
  await client.config('SET', 'rdb-key-save-delay', 1_000_000);
  await client.bgrewriteaof();
  await until(() => readdirSync(aof).some((name) => name.startsWith('temp-rewriteaof')));
  cpSync(aof, join(dir, 'copy'), ALL);
  rmSync(aof, ALL);
  renameSync(join(dir, 'copy'), aof);
  server.call('CONFIG', 'SET', 'rdb-key-save-delay', 0);
  await shows(/aof_last_bgrewrite_status:err/);
  await server.close();
  expect(await stored()).toBe('2');
});

test('a failed rewrite of an older copy is repeated', async () => {
  const { client, restore, server, shows } = await withBackup();
  renameSync(aof, join(dir, 'old'));
  restore('appendonlydir');
  const obstacle = join(aof, 'appendonly.aof.2.base.rdb');
  mkdirSync(obstacle);
  await client.bgrewriteaof();
  await shows(/aof_last_bgrewrite_status:err.*aof_health:(distrusted|rebuilding)/s);
  rmSync(obstacle, ALL);
  await shows(/aof_health:ok/);
  await server.close();
  expect(await stored()).toBe('2');
});

test('a backup that is copied over the files of a later rewrite is loaded', async () => {
  const { client, restore, server, shows, waits } = await withBackup();
  await client.bgrewriteaof();
  await shows(/aof_rewrite_in_progress:0/);
  await waits();
  await client.incr('n');
  restore('appendonlydir');
  await shows(/aof_health:replaced/);
  await server.close();
  expect(await stored()).toBe('1');
});

test('after a full sync, a replica no longer locks the directory that was moved away', async () => {
  const master = await opened.server({ 'repl-diskless-sync-delay': 0 });
  const { client } = await start({ clock: undefined });
  renameSync(aof, join(dir, 'old'));
  await client.replicaof('127.0.0.1', master.port);
  await expect.poll(() => existsSync(join(aof, 'appendonly.aof.lock'))).toBe(true);
  expect(await stored({ appenddirname: 'old' })).toBe(null);
});

test('a rescued server exits when another one has taken its AOF directory', async () => {
  const { server, waits, warnings } = await start();
  rmSync(aof, ALL);
  await waits();
  await start();
  await until(() => warnings.join().includes('taken over') || void server.advance(100));
});

test('a restore whose manifest arrives long before its other files is loaded', async () => {
  const { restore, server, waits } = await withBackup();
  await waits();
  rmSync(aof, ALL);
  restore('appendonlydir/appendonly.aof.manifest');
  await waits();
  for (const name of [INCR, 'appendonly.aof.1.base.rdb']) restore(`appendonlydir/${name}`);
  await server.close();
  expect(await stored()).toBe('1');
});

test('a new directory in the place of dir gets only a rescue', async () => {
  const { server, waits } = await withBackup();
  rmSync(dir, ALL);
  mkdirSync(dir);
  await waits();
  await server.close();
  expect(readdirSync(dir)).toEqual([RESCUE]);
});

test('an earlier chmod does not prevent the rebuild of a deleted incr file', async () => {
  const { server, shows, waits } = await withBackup();
  await waits();
  chmodSync(join(aof, 'appendonly.aof.manifest'), 0o600);
  await waits();
  rmSync(join(aof, INCR));
  await shows(/aof_rebuilds:1/);
  await server.close();
  expect(await stored()).toBe('2');
});

test('a shortened file is reported and left alone, and the shutdown rescues the data', async () => {
  const { client, server, shows, warnings } = await start({ 'http-port': 'any' });
  await client.incr('n');
  truncateSync(join(aof, INCR));
  await shows(/aof_health:replaced/);
  expect(warnings.join()).toContain(`${INCR} has been overwritten`);
  const metrics = await (await fetch(`http://127.0.0.1:${server.httpPort}/metrics`)).text();
  expect(metrics).toContain('redis_aof_health{state="replaced"} 1');
  await server.close();
  expect([await stored(), await stored({ appenddirname: RESCUE })]).toEqual([null, '1']);
});

test('a deleted data directory stays deleted, and fails neither writes nor the shutdown', async () => {
  const { client, info, server, waits, warnings } = await start();
  rmSync(dir, ALL);
  await waits();
  expect(info()).toContain('aof_health:replaced');
  expect(await client.incr('n')).toBe(1);
  await server.close();
  expect([existsSync(dir), warnings.join()]).toEqual([false, expect.not.stringContaining('lack')]);
});

test.each([
  ['IDs that differ by path and by descriptor', 'fileId', (file) => typeof file],
  ['IDs that change', 'fileId', () => String(Math.random())],
  ['no link counts', 'linkCount', () => 0],
])('a file system with %s causes no alarm', async (_, method, answer) => {
  const spy = vi.spyOn(nodeDisk, method).mockImplementation(answer);
  const { client, info, server, waits } = await start();
  await client.incr('n');
  await waits();
  expect(info()).toMatch(/aof_health:ok\s+aof_faults:0/);
  await server.close();
  expect(spy).toHaveBeenCalled();
  expect(readdirSync(dir)).toEqual(['appendonlydir']);
});

test.each([
  ['rebuild', /incr.aof$/, 'appendonlydir'],
  ['rescue', /./, RESCUE],
])("a replica stores each of its master's writes once during a %s", async (_, files, name) => {
  const master = await opened.server({ 'repl-diskless-sync-delay': 0 });
  const { client, info, server } = await start({ clock: undefined });
  const writer = opened.redis(master);
  await client.replicaof('127.0.0.1', master.port);
  const confirmed = () => writer.call('WAITAOF', 0, 1, 0);
  let count = await writer.incr('n');
  await confirmed();
  await client.config('RESETSTAT');
  for (const file of readdirSync(aof)) if (files.test(file)) rmSync(join(aof, file));
  while (!/aof_rewrite_in_progress:0.*aof_rewrites:1/s.test(info())) count = await writer.incr('n');
  expect(await confirmed()).toEqual([0, 1]);
  await server.close();
  expect(await stored({ appenddirname: name })).toBe(String(count));
});

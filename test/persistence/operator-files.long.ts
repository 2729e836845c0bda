/** What a person does to the AOF of a running server outranks its memory, and refuses no write. */
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { nodeDisk } from '../../src/formats/disk.js';
import { Opened } from '../support/opened.js';
import { until } from '../support/wait.js';
import { passSeconds } from './pass-seconds.js';

const INCR = 'appendonly.aof.1.incr.aof';
const MANIFEST = 'appendonly.aof.manifest';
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

test('a cleaner of old files that spares only the incr file causes a rebuild', async () => {
  const { server, shows } = await withBackup();
  for (const name of readdirSync(aof)) if (!name.startsWith(INCR)) rmSync(join(aof, name));
  await shows(/aof_health:ok.*aof_rebuilds:1/s);
  await server.close();
  expect([await stored(), readdirSync(dir)]).toEqual(['2', ['appendonlydir']]);
});

test('a start with an old manifest changes nothing', async () => {
  const { client, restore, server, shows, waits } = await withBackup();
  await client.bgrewriteaof();
  await shows(/aof_rewrite_in_progress:0/);
  await waits();
  await client.incr('n');
  await server.close();
  const manifest = readFileSync(join(aof, MANIFEST));
  const names = readdirSync(aof);
  restore(`appendonlydir/${MANIFEST}`);
  await expect(start()).rejects.toThrow('No such file');
  expect(readdirSync(aof)).toEqual(names);
  writeFileSync(join(aof, MANIFEST), manifest);
  expect(await stored()).toBe('3');
});

test.runIf(process.platform === 'linux')(
  'as in Redis, a server with save points does not exit after dir has moved to another disk',
  async () => {
    const { client, shows, warnings, server } = await start({ save: '3600 1' });
    const otherDisk = opened.folder();
    await client.incr('n');
    cpSync(dir, otherDisk, ALL);
    rmSync(dir, ALL);
    symlinkSync(otherDisk, dir);
    await client.incr('n');
    await expect(client.shutdown()).rejects.toThrow('Errors trying to SHUTDOWN');
    expect(warnings.join()).toContain('To keep them, run BGREWRITEAOF');
    await client.bgrewriteaof();
    await shows(/aof_rewrite_in_progress:0.*aof_health:ok/s);
    await server.close();
    expect(await stored()).toBe('2');
  },
);

test('a refused shutdown leaves the files of a replaced dir alone', async () => {
  const { client, server } = await start({ save: '3600 1' });
  await client.incr('n');
  await client.save();
  const backup = readFileSync(join(dir, 'dump.rdb'));
  await client.incr('n');
  rmSync(dir, ALL);
  mkdirSync(dir);
  writeFileSync(join(dir, 'dump.rdb'), backup);
  await expect(client.shutdown()).rejects.toThrow('Errors trying to SHUTDOWN');
  await server.destroy();
  expect(await stored()).toBe('1');
});

test('a dir that a teardown has emptied does not hold up the shutdown', async () => {
  const { client, server } = await start({ save: '3600 1' });
  await client.incr('n');
  rmSync(dir, ALL);
  mkdirSync(dir);
  await server.close();
  expect(await stored()).toBe('1');
});

test.each(['', 'junk\n', 'file appendonly.aof.9.incr.aof seq 9 type i\n'])(
  'the manifest %j is reported, and stored again at the shutdown',
  async (text) => {
    const { client, info, server, waits } = await start();
    await client.incr('n');
    await waits();
    writeFileSync(join(aof, MANIFEST), text);
    await waits();
    expect(info()).toContain('aof_health:replaced');
    expect(readFileSync(join(aof, MANIFEST), 'latin1')).toBe(text);
    await server.close();
    expect(await stored()).toBe('1');
  },
);

test.each([
  ['a rescue', () => rmSync(aof, ALL), RESCUE],
  ['the rescue of a shutdown', () => renameSync(aof, join(dir, 'old')), RESCUE],
  ['a rebuild', () => rmSync(join(aof, INCR)), 'appendonlydir'],
])('%s keeps the mode of the data files', async (_, remove, folder) => {
  const { server, waits } = await withBackup();
  for (const name of readdirSync(aof)) chmodSync(join(aof, name), 0o600);
  await waits();
  remove();
  await waits();
  await server.close();
  const files = readdirSync(join(dir, folder)).filter((name) => !name.endsWith('.lock'));
  const modes = files.map((name) => statSync(join(dir, folder, name)).mode & 0o777);
  expect(new Set(modes)).toEqual(new Set([0o600]));
});

test('keep-previous-files lets a replica sync although its base file is missing', async () => {
  const master = await opened.server({ 'repl-diskless-sync-delay': 0, data: { n: 7 } });
  const { client, warnings } = await start({ clock: undefined, 'keep-previous-files': true });
  await client.incr('n');
  renameSync(join(aof, 'appendonly.aof.1.base.rdb'), join(dir, 'away'));
  await client.replicaof('127.0.0.1', master.port);
  await expect.poll(() => client.get('n').catch(String)).toBe('7');
  expect(warnings.join()).toContain('lacks appendonly.aof.1.base.rdb');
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

test.each([true, false])(
  'a server keeps serving when another has taken its AOF directory (rescued: %s)',
  async (isRescued) => {
    const first = await start();
    rmSync(aof, ALL);
    if (isRescued) await first.waits();
    const second = await start();
    await first.waits();
    expect([await first.client.incrby('n', 5), await second.client.incr('n')]).toEqual([5, 1]);
    for (const { server } of [first, second]) await server.close();
    expect([await stored(), await stored({ appenddirname: RESCUE })]).toEqual(['1', '5']);
  },
);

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
  expect(info()).toContain('aof_health:missing');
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

// @slow
/** Which of the RDB file and the AOF a start loads, and what is kept of the other. */
import * as fs from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test, vi } from 'vitest';
import { nodeDisk } from '../../src/formats/disk.js';
import { isNewer } from '../../src/persistence/loading/left-out.js';
import { failure } from '../support/memory-disk.js';
import { Opened } from '../support/opened.js';

const opened = new Opened();
const AOF = { appendonly: true };
let dir: string;
let warnings: string[];

beforeEach(() => {
  dir = opened.folder();
  warnings = [];
});

const at = (...names: string[]) => join(dir, ...names);
const copies = () =>
  fs.readdirSync(dir).filter((name) => /^(dump\.rdb|appendonlydir)\./.test(name));

async function start(options = {}, lines: readonly string[] = []) {
  const log = { warning: (line: string) => void warnings.push(line) };
  const server = await opened.start({ dir, save: '3600 1', log, ...options });
  const settled = () =>
    expect
      .poll(server.info)
      .toMatch(/bgsave_in_progress:0.*rewrite_in_progress:0\s+aof_rewrite_scheduled:0/s);
  for (const line of lines) {
    await server.run(line);
    await settled();
  }
  /** Leaves the files as a kill does. */
  async function crash() {
    await server.send('SHUTDOWN', 'NOSAVE').catch(() => {});
    await server.server.close();
  }
  return Object.assign(server, {
    crash,
    keys: () => server.server.call('KEYS', '*').sort().join(''),
  });
}

/** One life of a server. @returns the keys that it has started with */
async function live(options = {}, ...lines: string[]) {
  const server = await start(options);
  const keys = server.keys();
  await server.crash();
  if (lines.length > 0) await (await start(options, lines)).crash();
  return keys;
}

/** The keys in a side copy, which is loaded in another directory. */
async function keysIn(name: string) {
  const other = opened.folder();
  const original = name.replace(/\.[a-z-]+$/, '');
  fs.cpSync(at(name), join(other, original), { recursive: true });
  return live({ dir: other, appendonly: original === 'appendonlydir' });
}

/** Waits until a file that is written now counts as newer than those before it. */
async function later() {
  const sinceMs = Date.now() + 20;
  await expect.poll(() => isNewer(Date.now(), sinceMs), { interval: 10 }).toBe(true);
}

describe('a start that leaves a newer file out', () => {
  test('keeps the RDB file through later saves and restarts', async () => {
    await live(AOF, 'SET a 1');
    await later();
    await live({}, 'MSET x 1 y 2', 'SAVE');
    fs.rmSync(at('appendonlydir.unloaded'), { recursive: true });
    await later();
    fs.utimesSync(at('dump.rdb'), new Date(), new Date());
    expect(await live(AOF, 'SET b 1', 'BGSAVE')).toBe('a');
    expect(await live(AOF, 'SAVE')).toBe('ab');
    expect([copies(), await keysIn('dump.rdb.unloaded')]).toEqual([['dump.rdb.unloaded'], 'xy']);
    expect(warnings.join()).toContain('dump.rdb.unloaded keeps');
  });

  test('keeps the AOF through later rewrites', async () => {
    await live(AOF, 'SET a 1', 'SAVE');
    await later();
    await live(AOF, 'SET b 1');
    expect(await live({}, 'DEL a', 'CONFIG SET appendonly yes', 'BGREWRITEAOF')).toBe('a');
    expect(await keysIn('appendonlydir.unloaded')).toBe('ab');
  });

  test('still loads that file if it is started again with the other setting', async () => {
    await live(AOF, 'SET a 1');
    expect([await live(), await live(AOF)]).toEqual(['', 'a']);
  });

  test('keeps it after a chown of all files', async () => {
    await live(AOF, 'SET a 1', 'SAVE');
    await later();
    await live(AOF, 'SET b 1');
    for (const name of ['appendonlydir/appendonly.aof.1.incr.aof', 'dump.rdb'])
      fs.chmodSync(at(name), 0o600);
    expect([await live(), await keysIn('appendonlydir.unloaded')]).toEqual(['a', 'ab']);
  });

  test('keeps nothing if it fails', async () => {
    await live(AOF, 'SET a 1', 'SAVE');
    fs.appendFileSync(at('appendonlydir', 'appendonly.aof.1.incr.aof'), 'rubbish\r\n');
    await later();
    fs.utimesSync(at('dump.rdb'), new Date(), new Date());
    await expect(start(AOF)).rejects.toThrow('Bad file format');
    expect(copies()).toEqual([]);
  });

  test('starts even if it cannot keep it', async () => {
    await live(AOF, 'SET a 1');
    fs.mkdirSync(at('appendonlydir.unloaded', 'obstacle'), { recursive: true });
    expect(await live()).toBe('');
    expect(warnings.join()).toContain("Can't write appendonlydir.unloaded");
  });
});

describe('an RDB file that another process has put there', () => {
  test.each(['SAVE', 'BGSAVE', 'FLUSHALL', 'SHUTDOWN'])('is kept by %s', async (command) => {
    const server = await start({}, ['SET a 1']);
    await live({}, 'SET other 1', 'SAVE');
    if (command === 'SHUTDOWN') await server.server.close();
    else await server.run(command);
    await expect.poll(() => warnings.join()).toContain('dump.rdb.foreign keeps');
    expect(await keysIn('dump.rdb.foreign')).toBe('other');
  });

  test('is kept by a full sync', async () => {
    const master = await opened.server();
    const server = await start();
    await live({}, 'SET other 1', 'SAVE');
    await server.run(`REPLICAOF 127.0.0.1 ${master.port}`);
    await expect.poll(server.info).toContain('master_link_status:up');
    await server.run('SAVE');
    expect(await keysIn('dump.rdb.foreign')).toBe('other');
  });

  test('does not replace a larger copy from before the start', async () => {
    const [a, b] = [await start({}, ['MSET x 1 y 2 z 3']), await start({}, ['SET b 1'])];
    for (const { server } of [a, b]) await server.close();
    for (const { server } of [await start(), await start()]) await server.close();
    expect([await live(), await keysIn('dump.rdb.foreign')]).toEqual(['b', 'xyz']);
  });

  test('so two servers in one directory both have their last save', async () => {
    const [a, b] = [await start({}, ['SET a 1']), await start({}, ['SET bb 1'])];
    for (const server of [a, b, b, a, a, b]) await server.run('SAVE');
    expect([await live(), await keysIn('dump.rdb.foreign')]).toEqual(['bb', 'a']);
  });
});

test('an AOF that was restored under the running server is kept by its next rewrite', async () => {
  const backup = opened.folder();
  await live({ ...AOF, dir: backup }, 'SET restored 1');
  const server = await start(AOF, ['SET a 1']);
  fs.renameSync(at('appendonlydir'), at('moved'));
  fs.renameSync(join(backup, 'appendonlydir'), at('appendonlydir'));
  for (let i = 0; i < 2; i++) {
    await server.run('BGREWRITEAOF');
    await expect.poll(() => server.field('aof_rewrite_in_progress')).toBe(0);
  }
  await server.crash();
  expect([await live(AOF), await keysIn('appendonlydir.foreign')]).toEqual(['a', 'restored']);
});

test.each([{}, AOF])('ordinary use with %j keeps nothing', async (options) => {
  for (let i = 0; i < 2; i++) {
    const server = await start(
      { ...options, 'enable-debug-command': 'yes', 'enable-protected-configs': 'yes' },
      [
        'SET a 1',
        'BGSAVE',
        'BGREWRITEAOF',
        'FLUSHALL',
        'SET b 1',
        'DEBUG RELOAD',
        'CONFIG SET dbfilename other.rdb',
        'SAVE',
        'CONFIG SET dbfilename dump.rdb',
      ],
    );
    fs.chmodSync(at('dump.rdb'), 0o600);
    await server.server.close();
  }
  expect([copies(), warnings.filter((line) => / keeps |Loading/.test(line))]).toEqual([[], []]);
});

describe('after CONFIG SET appendonly yes, a start with appendonly no', () => {
  const SWITCH = ['SET a 1', 'SAVE', 'CONFIG SET appendonly yes', 'SET b 1'];

  test.each([
    [[], 'ab'],
    [['BGSAVE', 'SET c 1'], 'abc'],
    [['BGREWRITEAOF', 'SET c 1'], 'abc'],
  ])('loads the AOF, also after %j, and leaves it off', async (lines, keys) => {
    await live({}, ...SWITCH, ...lines);
    const server = await start();
    expect([server.keys(), await server.field('aof_enabled')]).toEqual([keys, 0]);
    expect(copies()).toEqual([]);
  });

  test('loads it until the next save has its data', async () => {
    await live({}, ...SWITCH);
    expect([await live(), await live({}, 'SET c 1', 'SAVE'), await live()]).toEqual([
      'ab',
      'ab',
      'abc',
    ]);
    expect(await live(AOF)).toBe('abc');
  });

  test('loads it each time that an operator configures the server anew', async () => {
    for (const key of 'abc') await live({ save: '' }, 'CONFIG SET appendonly yes', `SET ${key} 1`);
    expect([await live({ save: '' }), copies()]).toEqual(['abc', []]);
  });

  test('loads it after tar has cut the times to whole seconds', async () => {
    await live({}, ...SWITCH);
    const seconds = Math.floor(fs.statSync(at('dump.rdb')).mtimeMs / 1000);
    fs.utimesSync(at('dump.rdb'), seconds, seconds);
    expect(await live()).toBe('ab');
  });

  test('loads it after a chown', async () => {
    await live({}, ...SWITCH);
    await later();
    fs.chmodSync(at('dump.rdb'), 0o600);
    expect(await live()).toBe('ab');
  });

  test('loads an RDB file that has been restored, even a copy of the same one', async () => {
    await live({}, ...SWITCH);
    await later();
    fs.writeFileSync(at('dump.rdb'), fs.readFileSync(at('dump.rdb')));
    expect(await live()).toBe('a');
  });

  test('keeps the AOF if the directory was copied without its times', async () => {
    await live({}, ...SWITCH);
    const copy = opened.folder();
    await later();
    fs.cpSync(dir, copy, { recursive: true });
    dir = copy;
    expect([await live(), await keysIn('appendonlydir.unloaded')]).toEqual(['a', 'ab']);
  });

  test.each(['FLUSHALL', 'FLUSHDB'])(
    'does not undo a %s of a server that saves nothing',
    async (flush) => {
      const cache = { save: '' };
      await live(cache, 'CONFIG SET appendonly yes', 'SET a 1');
      expect([await live(cache, flush), await live(cache)]).toEqual(['a', '']);
    },
  );

  test('loads the RDB file if the AOF was turned off again', async () => {
    await live({}, ...SWITCH, 'CONFIG SET appendonly no');
    expect(await live()).toBe('a');
  });

  test('loads the RDB file if a start in between had the AOF on', async () => {
    await live({}, ...SWITCH);
    expect([await live(AOF), await live()]).toEqual(['ab', 'a']);
  });

  test('loads the RDB file, and nothing of the AOF, if that is damaged', async () => {
    await live({}, ...SWITCH, 'FT.CREATE index SCHEMA name TEXT');
    fs.appendFileSync(at('appendonlydir', 'appendonly.aof.1.incr.aof'), 'rubbish\r\n');
    const server = await start();
    expect([server.keys(), server.server.call('FT._LIST')]).toEqual(['a', []]);
  });

  test('loads the RDB file while the first server still has the AOF', async () => {
    await start({}, SWITCH);
    expect(await live()).toBe('a');
  });
});

describe('after CONFIG SET appendonly no, a start with appendonly yes', () => {
  const SWITCH = ['SET a 1', 'CONFIG SET appendonly no', 'SET b 1'];

  test('loads the later save, makes the AOF from it, and keeps the old AOF', async () => {
    await live(AOF, ...SWITCH, 'BGSAVE', 'SET c 1', 'SAVE');
    expect([await live(AOF, 'SET d 1'), await live(AOF)]).toEqual(['abc', 'abcd']);
    expect([copies(), await keysIn('appendonlydir.unloaded')]).toEqual([
      ['appendonlydir.unloaded'],
      'a',
    ]);
  });

  test('loads the AOF if nothing was saved since', async () => {
    await live(AOF, 'SAVE', ...SWITCH);
    expect(await live(AOF)).toBe('a');
  });

  test('loads the AOF if the last save began before', async () => {
    const server = await start(AOF, ['SET a 1', 'CONFIG SET rdb-key-save-delay 200000']);
    await server.run('BGSAVE', 'SET b 1', 'CONFIG SET appendonly no');
    await expect.poll(() => server.field('rdb_bgsave_in_progress')).toBe(0);
    await server.crash();
    expect(await live(AOF)).toBe('ab');
  });

  test('loads an AOF that has been restored', async () => {
    await live(AOF, ...SWITCH, 'SAVE');
    await later();
    const incr = at('appendonlydir', 'appendonly.aof.1.incr.aof');
    fs.writeFileSync(incr, fs.readFileSync(incr));
    expect(await live(AOF)).toBe('a');
  });

  test('loads the AOF if the RDB file is damaged', async () => {
    await live(AOF, ...SWITCH, 'SAVE');
    fs.truncateSync(at('dump.rdb'), fs.statSync(at('dump.rdb')).size - 9);
    expect(await live(AOF)).toBe('a');
  });
});

describe('on a full disk', () => {
  /** Writes fail while the side copy exists. */
  function fillWith(name: string): void {
    fs.writeFileSync(at(name), Buffer.alloc(2048));
    const { writeAt } = nodeDisk;
    const spy = vi.spyOn(nodeDisk, 'writeAt').mockImplementation((...args) => {
      if (fs.existsSync(at(name))) throw failure('ENOSPC');
      return writeAt(...args);
    });
    opened.keep({ close: () => spy.mockRestore() });
  }

  test.each(['SAVE', 'SHUTDOWN', 'a full sync'])(
    '%s takes the room of a side copy',
    async (how) => {
      const master = await opened.server();
      master.call('SET', 'a', 1);
      fillWith('dump.rdb.before-sync');
      const server = await start({}, ['SET a 1']);
      if (how === 'SAVE') await server.run('SAVE');
      else if (how === 'SHUTDOWN') await server.server.close();
      else {
        await server.run(`REPLICAOF 127.0.0.1 ${master.port}`);
        await expect.poll(server.info).toContain('master_link_status:up');
      }
      expect(warnings).toContain(
        'The disk is full, so dump.rdb.before-sync (2.00K) has been deleted.',
      );
      expect(await live()).toBe('a');
    },
  );

  test('a copy that is only a link to the present file stays', async () => {
    await live({}, 'SET a 1', 'SAVE');
    fs.linkSync(at('dump.rdb'), at('dump.rdb.unloaded'));
    fillWith('other');
    const server = await start({ save: '3600 1' });
    expect([await server.ask('SAVE'), copies()]).toEqual([
      expect.stringMatching(/^-ERR/),
      ['dump.rdb.unloaded'],
    ]);
    await server.run('CONFIG SET save ""');
  });
});

/** Startup with an RDB file, an AOF or both: which one is loaded, and what is logged. */
import { existsSync, readFileSync, realpathSync, rmSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { type Disk, nodeDisk } from '../../src/formats/disk.js';
import type { DirectiveOptions } from '../../src/server/config/directives/index.js';
import { silentLog } from '../../src/server/log/silent-log.js';
import { FakeDisk, failure } from '../formats/aof/fake-disk.js';
import { Opened } from '../support/opened.js';
import { WaitingRig } from '../support/waiting-rig.js';

const opened = new Opened();
const AOF: DirectiveOptions = { appendonly: true };
const HOUR_MS = 3_600_000;
let lines: string[] = [];

function make(dir: string, directives: DirectiveOptions, disk: Disk = nodeDisk) {
  lines = [];
  const note = (line: string) => void lines.push(line);
  const log = { ...silentLog, notice: note, warning: note };
  return opened.keep(new WaitingRig({ dir, save: [], ...directives }, { disk, log }));
}

/** Starts a server, sends it requests, and stops it. @returns the replies */
async function once(
  dir: string,
  directives: DirectiveOptions,
  requests: readonly string[],
  disk?: Disk,
  afterMs = 0,
): Promise<string> {
  const rig = make(dir, directives, disk);
  rig.clock.advance(afterMs);
  expect(await rig.server.load()).toBe(true);
  rig.server.begin();
  const answer = await rig.ask(rig.connect(), ...requests);
  await opened.closeLast();
  return answer;
}

/** Creates a directory with an RDB file of a thousand keys. */
async function withDump(): Promise<string> {
  const dir = opened.folder();
  const keys = Array.from({ length: 1000 }, (_, i) => `key:${i} value:${i}`).join(' ');
  expect(await once(dir, {}, [`MSET ${keys}`, 'SET brief 1 PX 1000', 'SAVE'])).toBe('+OK +OK +OK');
  return dir;
}

describe('with appendonly yes, an RDB file and no AOF', () => {
  it('the RDB file becomes the base of the AOF, and that is logged', async () => {
    const dir = await withDump();
    expect(await once(dir, AOF, ['GET key:7', 'DEL key:8', 'SET new 1'])).toBe('$7 value:7 :1 +OK');
    expect(lines).toContain(
      'No AOF exists yet. Creating one from dump.rdb, as ' + 'appendonly.aof.1.base.rdb',
    );
    rmSync(join(dir, 'dump.rdb'));
    expect(await once(dir, AOF, ['DBSIZE', 'GET new', 'EXISTS key:8'], undefined, 1001)).toBe(
      ':1001 $1 1 :0',
    );
  });

  it('an expired key of the RDB file gets a DEL in the AOF, so that later writes replay cleanly', async () => {
    const dir = await withDump();
    expect(await once(dir, AOF, ['HSET brief field value'], undefined, HOUR_MS)).toBe(':1');
    expect(await once(dir, AOF, ['HGET brief field'], undefined, HOUR_MS)).toBe('$5 value');
    expect(lines.filter((line) => line.includes('CRITICAL'))).toEqual([]);
  });

  it('a power failure at any moment keeps all keys, with either no AOF or a complete one', async () => {
    // The server resolves symlinks in `dir`, and the in-memory disk has none.
    const dir = realpathSync(await withDump());
    const dump = join(dir, 'dump.rdb');
    const ends = new Set<string>();
    for (let at = 1, isOver = false; !isOver; at++) {
      const disk = new FakeDisk();
      disk.put(dump, readFileSync(dump));
      let operations = 0;
      disk.before = () => {
        if (++operations >= at) throw failure('EIO');
      };
      const { server } = make(dir, AOF, disk);
      const hasLoaded = await server.load().catch(() => false);
      isOver = hasLoaded && operations < at;
      await opened.closeLast();
      disk.before = () => {};
      disk.crash();
      ends.add(disk.paths().some((path) => path.endsWith('manifest')) ? 'log' : 'dump');
      expect(await once(dir, AOF, ['DBSIZE', 'GET key:999'], disk)).toBe(':1001 $9 value:999');
    }
    expect([...ends].sort()).toEqual(['dump', 'log']);
  });

  it('a corrupt RDB file aborts startup, and no manifest is created', async () => {
    const dir = await withDump();
    truncateSync(join(dir, 'dump.rdb'), 5000);
    await expect(make(dir, AOF).server.load()).rejects.toThrow(/dump.rdb is damaged/);
    expect(existsSync(join(dir, 'appendonlydir', 'appendonly.aof.manifest'))).toBe(false);
  });
});

describe('with both an RDB file and an AOF', () => {
  /** A disk on which files with `part` in their name appear an hour newer. */
  const laterFor = (part: string): Disk => ({
    ...nodeDisk,
    changedMs: (path) => nodeDisk.changedMs(path) + (path.includes(part) ? HOUR_MS : 0),
  });
  const told = () => lines.filter((line) => line.includes('SHUTDOWN NOSAVE'));

  it('the server logs that the file it did not load is newer, and how to load it', async () => {
    const dir = await withDump();
    await once(dir, AOF, ['SET new 1']);
    expect(await once(dir, AOF, ['GET new'], laterFor('dump.rdb'))).toBe('$1 1');
    expect(told()).toEqual([
      'dump.rdb is newer than the append only file (appendonlydir), which was loaded, and will be ' +
        'overwritten by the next save. To load dump.rdb instead: SHUTDOWN NOSAVE, move appendonlydir ' +
        'away, and start again.',
    ]);
    expect(await once(dir, {}, ['EXISTS new'], laterFor('.aof'))).toBe(':0');
    expect(told()).toEqual([
      'There is an append only file (appendonlydir), but appendonly is off: dump.rdb was loaded, ' +
        'which is older. To load the append only file instead: SHUTDOWN NOSAVE, and start again with ' +
        'appendonly yes.',
    ]);
    rmSync(join(dir, 'dump.rdb'));
    await once(dir, {}, ['PING']);
    expect(told()).toEqual([expect.stringContaining('but appendonly is off: nothing was loaded.')]);
  });

  it('an RDB file that the server saved itself causes no warning', async () => {
    const dir = opened.folder();
    const touched: string[] = [];
    const files = { ...nodeDisk, touch: (path: string) => void touched.push(path) };
    await once(dir, AOF, ['SET k v', 'SAVE'], files);
    expect(touched).toEqual([
      join(realpathSync(dir), 'appendonlydir', 'appendonly.aof.1.incr.aof'),
    ]);
    await once(dir, AOF, ['SAVE']);
    await once(dir, AOF, ['GET k']);
    expect(told()).toEqual([]);
  });
});

it.each([1, 7, 1000])('SAVE survives a power failure, with writes of %i bytes', async (bytes) => {
  const [dir, disk] = [opened.folder(), new FakeDisk()];
  disk.nextWrites.push(...Array(1000).fill(bytes));
  expect(await once(dir, {}, ['SET k v', 'SAVE'], disk)).toBe('+OK +OK');
  disk.crash();
  expect(await once(dir, {}, ['GET k'], disk)).toBe('$1 v');
});

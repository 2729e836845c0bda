// @slow
/** Two servers on the same data files. */
import {
  cpSync,
  existsSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { LEASE_MS } from '../../src/formats/lock-file.js';
import { Opened } from '../support/opened.js';
import { passSeconds } from './pass-seconds.js';

const opened = new Opened();
let dir: string;
let lock: string;

beforeEach(() => {
  dir = opened.folder();
  lock = join(dir, 'appendonlydir', 'appendonly.aof.lock');
});
afterEach(() => void vi.unstubAllEnvs());

const start = opened.serverStarter(() => ({
  dir,
  appendonly: true,
  'enable-protected-configs': 'yes',
}));
const holderAt = (port: number) => `(process ${process.pid}, at 127.0.0.1:${port})`;

describe.each(['with', 'without'])('%s flock', (kind) => {
  beforeEach(() => {
    if (kind === 'without') vi.stubEnv('PATH', opened.folder());
  });

  it('a second server on an AOF is refused until the first has closed', async () => {
    const first = await start();
    for (let i = 0; i < 2; i++) await expect(start()).rejects.toThrow(holderAt(first.port));
    await start({ appendfilename: 'other.aof' });
    first.call('SET', 'k', 'v');
    await first.close();
    expect(existsSync(lock)).toBe(false);
    expect((await start()).call('GET', 'k')).toBe('v');
  });

  it('CONFIG SET and BGREWRITEAOF cannot take an AOF that is in use', async () => {
    const first = await start();
    const second = await start({ appendonly: false });
    const third = await start({ dir: opened.folder() });
    expect(() => second.call('CONFIG', 'SET', 'appendonly', 'yes')).toThrow(holderAt(first.port));
    expect(() => second.call('BGREWRITEAOF')).toThrow("Can't execute an AOF background rewriting");
    expect(() => third.call('CONFIG', 'SET', 'dir', dir)).toThrow(holderAt(first.port));
    first.call('CONFIG', 'SET', 'appendonly', 'no');
    third.call('CONFIG', 'SET', 'dir', dir);
    await expect(start()).rejects.toThrow(holderAt(third.port));
  });

  it('a copied lock, or one left under the same PID, blocks nothing', async () => {
    const first = await start();
    const copy = opened.folder();
    cpSync(dir, copy, { recursive: true });
    await start({ dir: copy });
    // A server leaves a file with another token in place.
    writeFileSync(lock, readFileSync(lock, 'latin1').replace(/ (flock|lease) /, '$&x'));
    await first.close();
    expect(existsSync(lock)).toBe(true);
    await start();
  });
});

it('a server that cannot listen releases the AOF, and leaves no directory', async () => {
  const { port } = await start({ appendonly: false });
  await expect(start({ port })).rejects.toMatchObject({ name: 'ListenError' });
  expect(readdirSync(dir)).toEqual([]);
  await start();
});

it('servers may share an RDB file, which has no lock', async () => {
  const options = { appendonly: false, save: [{ seconds: 3600, changes: 1 }] };
  await start(options);
  await start(options);
  expect(readdirSync(dir)).toEqual([]);
});

it('CONFIG SET dir away and back leaves the other directory as it was', async () => {
  const [server, other] = [await start(), opened.folder()];
  server.call('CONFIG', 'SET', 'dir', other);
  server.call('CONFIG', 'SET', 'dir', dir);
  expect(readdirSync(other)).toEqual([]);
  await expect(start()).rejects.toThrow(holderAt(server.port));
});

it("CONFIG SET dir accepts the new name of the server's own directory", async () => {
  const [server, renamed] = [await start(), join(opened.folder(), 'renamed')];
  renameSync(dir, renamed);
  expect(server.call('CONFIG', 'SET', 'dir', renamed)).toBe('OK');
  await expect(start({ dir: renamed })).rejects.toThrow(holderAt(server.port));
  await server.close();
  expect(readdirSync(join(renamed, 'appendonlydir')).join()).not.toContain('.lock');
});

it('a deleted lock file is replaced, unless another server has been quicker', async () => {
  const first = await start({ clock: 'manual' });
  rmSync(lock);
  await passSeconds(first, 2);
  await expect(start()).rejects.toThrow(holderAt(first.port));
  rmSync(lock);
  await start();
  await passSeconds(first, 2);
  expect(first.core.isStopped).toBe(true);
});

it('a server that was frozen while its lease was taken over appends nothing more', async () => {
  const server = await start();
  writeFileSync(lock, '1 127.0.0.1 0 elsewhere lease token 1\n');
  // No timer runs between the freeze and the write.
  const now = vi.spyOn(performance, 'now').mockReturnValue(performance.now() + LEASE_MS);
  opened.keep({ close: () => now.mockRestore() });
  server.call('SET', 'late', '1');
  server.core.turn.beforeSleep();
  const incr = join(dir, 'appendonlydir', 'appendonly.aof.1.incr.aof');
  expect(readFileSync(incr, 'latin1')).not.toContain('late');
});

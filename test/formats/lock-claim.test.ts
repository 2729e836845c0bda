/** Lock files where the kernel's lock is missing, the holder stalls, or the file is hard to read. */
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { type Disk, nodeDisk } from '../../src/formats/disk.js';
import { LockClaim } from '../../src/formats/lock-claim.js';
import { LEASE_MS, LockFile } from '../../src/formats/lock-file.js';
import { silentLog } from '../../src/server/log/silent-log.js';
import { Opened } from '../support/opened.js';
import { manualStopwatch } from '../support/work-time.js';

const opened = new Opened();
let path: string;
let pass: (ms: number) => void;
let lost: string[];

beforeEach(() => {
  path = join(opened.folder(), 'lock');
  pass = manualStopwatch();
  lost = [];
  // No flock program.
  vi.stubEnv('PATH', opened.folder());
});
afterEach(() => {
  vi.unstubAllEnvs();
});

function claim(name: string, overrides: Partial<Disk> = {}): LockClaim {
  const disk = { ...nodeDisk, ...overrides };
  const address = () => ({ host: name, port: 1 });
  return new LockClaim({ disk, log: silentLog, randomHex: () => name, address }, path, () =>
    lost.push(name),
  );
}

function take(from: LockClaim): LockFile {
  const file = from.attempt();
  expect(file).toBeInstanceOf(LockFile);
  opened.keep({ close: () => (file as LockFile).release() });
  return file as LockFile;
}

/** Makes the holder look like a process in another container. */
function moveHolderAway(): void {
  writeFileSync(path, readFileSync(path, 'latin1').replace(/ \S+ lease /, ' elsewhere lease '));
}

describe.skipIf(process.platform !== 'linux')('without a kernel lock', () => {
  test('a holder writes only when it is asked, and its answer keeps the lock', () => {
    const holder = take(claim('a'));
    const { mtimeMs } = statSync(path);
    pass(LEASE_MS);
    expect([holder.isHeld, statSync(path).mtimeMs]).toEqual([true, mtimeMs]);
    moveHolderAway();
    const rival = claim('b');
    expect(rival.attempt()).toMatchObject({ kind: 'asked' });
    pass(LEASE_MS);
    expect(holder.isHeld).toBe(true);
    moveHolderAway();
    expect(rival.attempt()).toMatchObject({ kind: 'taken', holder: { host: 'a' } });
  });

  test('a stalled holder learns of a takeover, even if the rival has left again', () => {
    const holder = take(claim('a'));
    moveHolderAway();
    const rival = claim('b');
    expect(rival.attempt()).toMatchObject({ kind: 'asked' });
    pass(LEASE_MS - 1);
    expect(rival.attempt()).toMatchObject({ kind: 'asked' });
    pass(1);
    take(rival).release();
    expect(existsSync(path)).toBe(false);
    expect([holder.isHeld, holder.isHeld, lost]).toEqual([false, false, ['a']]);
  });

  test('a holder is not taken for dead if the runtime forbids looking for it', () => {
    take(claim('a'));
    writeFileSync(path, readFileSync(path, 'latin1').replace(/^\d+/, '1'));
    const kill = vi.spyOn(process, 'kill').mockImplementation(() => {
      throw new Error('Requires run access');
    });
    opened.keep({ close: () => kill.mockRestore() });
    expect(claim('b').attempt()).toMatchObject({ kind: 'asked' });
  });
});

describe('a file that another user has left', () => {
  /** The first file that is opened is read-only. */
  function readOnly(isLocked: boolean): Partial<Disk> {
    const openLock = vi.fn(nodeDisk.openLock);
    const fd = nodeDisk.open(path, 'read');
    return { openLock: openLock.mockReturnValueOnce({ fd, isWritable: false, isLocked }) };
  }

  test('is replaced if its holder is certainly gone', () => {
    writeFileSync(path, '1 host 1 elsewhere flock token 7\n');
    take(claim('b', readOnly(true)));
    expect(readFileSync(path, 'latin1')).toMatch(new RegExp(`^${process.pid} b 1 `));
  });

  test('is refused if its holder cannot be asked, or it cannot be opened', () => {
    writeFileSync(path, '1 host 1 elsewhere lease token 7\n');
    expect(claim('b', readOnly(false)).attempt()).toMatchObject({ kind: 'unusable' });
    const openLock = () => {
      throw Object.assign(new Error(), { code: 'EACCES' });
    };
    expect(claim('b', { openLock }).attempt()).toEqual({
      kind: 'unusable',
      why: 'Permission denied',
    });
  });
});

test('a locked file is read through no other descriptor, which SMB would refuse', () => {
  const open = () => {
    throw Object.assign(new Error(), { code: 'EACCES' });
  };
  writeFileSync(path, '1 host 1 elsewhere flock token 7\n');
  const openLock = (at: string) => ({ ...(nodeDisk.openLock!(at) as object), isLocked: true });
  const holder = take(claim('a', { open, openLock }));
  expect(holder.isHeld).toBe(true);
  expect(claim('b', { open, openLock: () => 'busy' }).attempt()).toMatchObject({ kind: 'taken' });
  holder.release();
  expect(existsSync(path)).toBe(false);
});

test('a holder reads in the background, and trusts a read from when it began', async () => {
  const read = vi.fn(nodeDisk.read);
  let holder!: LockFile;
  await new Promise<void>((resolve) => {
    const readLater: Disk['readLater'] = (fd, buf, done) => {
      pass(1500);
      done(null, nodeDisk.read(fd, buf, 0, buf.length, 0));
      resolve();
    };
    holder = take(claim('a', { read, readLater }));
    read.mockClear();
  });
  expect([holder.isHeld, read.mock.calls.length]).toEqual([true, 0]);
  pass(1000);
  expect([holder.isHeld, read.mock.calls.length]).toEqual([true, 1]);
});

/** The permissions and owner of a file that replaces or continues another. */
import { chmodSync, chownSync, closeSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { openNewFile } from '../../src/formats/new-file.js';
import { Opened } from '../support/opened.js';

const isRoot = process.getuid?.() === 0;

describe.skipIf(process.platform === 'win32')('a new file', () => {
  const opened = new Opened();

  /** Creates a world-writable directory that holds a file with this mode. */
  function folderWith(mode: number, uid = process.getuid!(), gid = process.getgid!()): string {
    const dir = opened.folder();
    chmodSync(dir, 0o777);
    const old = join(dir, 'old');
    writeFileSync(old, '');
    chownSync(old, uid, gid);
    chmodSync(old, mode);
    return dir;
  }

  /** Creates the successor of that file, and returns its owner and mode. */
  function follow(dir: string, needs?: number, isPublic?: boolean) {
    const path = join(dir, 'new');
    closeSync(openNewFile(path, 'w', { like: join(dir, 'old'), needs, isPublic }));
    const { uid, gid, mode } = statSync(path);
    return { uid, gid, mode: mode & 0o777 };
  }

  it('inherits the mode of its predecessor, regardless of the umask, but is closed to others', () => {
    for (const mode of [0o600, 0o640, 0o644, 0o666, 0o440]) {
      expect(follow(folderWith(mode))).toMatchObject({ mode: mode & 0o770 });
      expect(follow(folderWith(mode), 0, true)).toMatchObject({ mode });
    }
    expect(follow(folderWith(0o440), 0o600)).toMatchObject({ mode: 0o640 });
  });

  it('obeys the umask if it has no predecessor', () => {
    expect(follow(opened.folder())).toMatchObject({ mode: 0o660 & ~process.umask() });
  });

  it.runIf(isRoot)('inherits the owner and group of its predecessor', () => {
    expect(follow(folderWith(0o640, 1234, 2345))).toEqual({ uid: 1234, gid: 2345, mode: 0o640 });
  });

  it.runIf(isRoot)('does not pass group permissions on to a different group', () => {
    const dir = folderWith(0o664, 1234, 2345);
    process.setegid!(3456);
    process.seteuid!(4567);
    try {
      expect(follow(dir, 0, true)).toEqual({ uid: 4567, gid: 3456, mode: 0o644 });
      expect(follow(dir)).toEqual({ uid: 4567, gid: 3456, mode: 0o600 });
    } finally {
      process.seteuid!(0);
      process.setegid!(0);
    }
  });
});

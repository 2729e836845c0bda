/**
 * What platforms and file systems can't do, for all that write files which have to outlast a crash:
 *
 *     sync a folder              Windows; SMB, 9p, some FUSE: a new name is on disk when the system
 *                                sees fit, and nothing can be done about it
 *     cut back what is appended  Windows, for a file that was opened to append
 *     free an open file's name   Windows, before it is closed
 *     modes and owners           Windows; FAT: all files have the same
 *
 * None of it is a reason for a save to fail.
 */

import {
  close,
  closeSync,
  constants,
  fchmodSync,
  fchownSync,
  fstatSync,
  fsync,
  fsyncSync,
  openSync,
  unlinkSync,
  writeSync,
} from 'node:fs';
import { IS_NODE } from '../platform/runtime.js';
import { setImmediate } from '../platform/timers.js';

/** Says how something that was left to other threads has ended. */
export type Done = (error: unknown) => void;

const CANT_SYNC_FOLDERS = process.platform === 'win32';
/** What else a folder that can't be synced answers, when it is opened and when it is synced. */
const NO_FOLDER_SYNC = new Set([
  'EACCES',
  'EBADF',
  'EINVAL',
  'EISDIR',
  'ENOSYS',
  'ENOTSUP',
  'EPERM',
]);

function isFolderSyncUnknown(error: unknown): boolean {
  return NO_FOLDER_SYNC.has((error as NodeJS.ErrnoException | null)?.code ?? '');
}

/** Has a folder's entries on the disk, where that can be had: files that are new, or have another name. */
export function syncFolder(path: string): void {
  if (CANT_SYNC_FOLDERS) return;
  let fd = -1;
  try {
    fd = openSync(path, constants.O_RDONLY);
    fsyncSync(fd);
  } catch (error) {
    if (!isFolderSyncUnknown(error)) throw error;
  } finally {
    if (fd >= 0) closeSync(fd);
  }
}

/** The same on another thread. */
export function syncFolderLater(path: string, done: Done): void {
  const told: Done = (error) => done(isFolderSyncUnknown(error) ? null : error);
  if (CANT_SYNC_FOLDERS) {
    setImmediate(told, null);
    return;
  }
  let fd: number;
  try {
    fd = openSync(path, constants.O_RDONLY);
  } catch (error) {
    setImmediate(told, error);
    return;
  }
  fsync(fd, (error) => close(fd, () => told(error)));
}

const FREES_OPEN_NAMES = process.platform !== 'win32';

/**
 * Removes a file. Its name is free at once, for the next file may have it; what it takes on the disk, which
 * may take long, is given back on another thread, when it is closed.
 */
export function removeLater(path: string, done: Done): void {
  let fd = -1;
  if (FREES_OPEN_NAMES) {
    isPossible(() => {
      fd = openSync(path, constants.O_RDONLY);
    });
  }
  let error: unknown = null;
  try {
    unlinkSync(path);
  } catch (thrown) {
    error = thrown;
  }
  if (fd < 0) setImmediate(done, error);
  else close(fd, () => done(error));
}

/** How to append to a file that may have to be cut back. */
export interface Appending {
  /** To open it with. */
  readonly flags: number;
  /** Writes to its end, wherever that is. @returns how many bytes were written */
  write(fd: number, buf: Uint8Array, off: number, len: number): number;
}

export function appendingOn(platform: NodeJS.Platform): Appending {
  const flags = constants.O_WRONLY | constants.O_CREAT;
  // Deno refuses O_APPEND together with O_TRUNC.
  if (platform !== 'win32' && IS_NODE)
    return { flags: flags | constants.O_APPEND, write: writeSync };
  return {
    flags,
    write: (fd, buf, off, len) => writeSync(fd, buf, off, len, fstatSync(fd).size),
  };
}

const HAS_MODES = process.platform !== 'win32';

/** @returns whether an open file has that mode: some file systems have one for all */
export function setMode(fd: number, mode: number): boolean {
  return HAS_MODES && isPossible(() => fchmodSync(fd, mode));
}

/** @returns whether an open file belongs to them: only some processes may give files away */
export function setOwner(fd: number, uid: number, gid: number): boolean {
  return HAS_MODES && isPossible(() => fchownSync(fd, uid, gid));
}

function isPossible(act: () => void): boolean {
  try {
    act();
    return true;
  } catch {
    return false;
  }
}

/**
 * File operations that are not available on every platform or file system:
 *
 *     fsync a directory             not on Windows, SMB, 9p or some FUSE file systems. A new name then
 *                                   becomes durable whenever the system decides.
 *     truncate in append mode       not on Windows
 *     reuse an open file's name     not on Windows, until the file is closed
 *     modes and owners              not on Windows or FAT
 *
 * None of these limits makes a save fail.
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
  renameSync,
  unlinkSync,
  writeSync,
} from 'node:fs';
import { IS_NODE } from '../platform/runtime.js';
import { sleepSync } from '../platform/sleep.js';
import { setImmediate } from '../platform/timers.js';

/** The callback of a background operation. `error` is null on success. */
export type Done = (error: unknown) => void;

/**
 * Closes a file, and ignores errors. The descriptor is released even then, and a file that must be durable
 * has been fsynced before, which reports the same errors.
 */
export function closeFile(fd: number): void {
  isPossible(() => closeSync(fd));
}

const CANT_SYNC_FOLDERS = process.platform === 'win32';
/** Errors from open or fsync that mean "directories cannot be fsynced here". */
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

/** Fsyncs a directory where that is supported, which makes new and renamed entries durable. */
export function syncFolder(path: string): void {
  if (CANT_SYNC_FOLDERS) return;
  let fd = -1;
  try {
    fd = openSync(path, constants.O_RDONLY);
    fsyncSync(fd);
  } catch (error) {
    if (!isFolderSyncUnknown(error)) throw error;
  } finally {
    if (fd >= 0) closeFile(fd);
  }
}

/** Like `syncFolder`, in the thread pool. */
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

/** What Windows reports while a program, such as a virus scanner, has either file open. */
const IN_USE = new Set(['EACCES', 'EBUSY', 'EPERM']);
/** Half a second in all. */
const RENAME_PAUSES_MS = [1, 4, 15, 30, 50, 100, 100, 100, 100];

/** Renames a file or directory. On Windows, it blocks briefly while that is in use. */
export function renameFile(from: string, to: string): void {
  for (const pauseMs of process.platform === 'win32' ? RENAME_PAUSES_MS : []) {
    try {
      renameSync(from, to);
      return;
    } catch (error) {
      if (!IN_USE.has((error as NodeJS.ErrnoException).code ?? '')) throw error;
    }
    sleepSync(pauseMs);
  }
  renameSync(from, to);
}

const FREES_OPEN_NAMES = process.platform !== 'win32';

/**
 * Unlinks a file at once, so that its name can be reused. The file is held open and then closed in
 * the thread pool, because freeing its blocks can take long. Redis: `bg_unlink`.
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

/** How to append to a file that may have to be truncated. */
export interface Appending {
  /** Flags for open. */
  readonly flags: number;
  /** Writes at the current end of the file. @returns how many bytes were written */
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

/** @returns whether the mode was set. Some file systems do not support modes. */
export function setMode(fd: number, mode: number): boolean {
  return HAS_MODES && isPossible(() => fchmodSync(fd, mode));
}

/** @returns whether the owner was set, which needs privileges */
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

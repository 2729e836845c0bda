/**
 * The file operations behind RDB files and the AOF. They are an interface so that tests can
 * substitute a disk that fails, tears writes, and loses data that was not fsynced.
 *
 * All operations are synchronous, except those named "…Later". They throw Node's errors, which have
 * a `code` such as 'ENOSPC'; `systemErrorText` gives the text for users.
 */

import {
  type BigIntStats,
  constants,
  fdatasync,
  fdatasyncSync,
  fstatSync,
  ftruncateSync,
  mkdirSync,
  read,
  readdirSync,
  readSync,
  rmdirSync,
  rmSync,
  statSync,
  utimes,
  utimesSync,
  writeSync,
} from 'node:fs';
import { dateNow } from '../platform/timers.js';
import { trySystem } from '../platform/try-system.js';
import { fileError } from '../text/system-error.js';
import { statInBackground } from './background-stat.js';
import {
  type Appending,
  appendingOn,
  closeFile,
  type Done,
  removeLater,
  renameFile,
  syncFolder,
  syncFolderLater,
} from './file-system.js';
import { type OpenedLock, openLock } from './kernel-lock.js';
import { FOLDER_MODE, openNewFile } from './new-file.js';

export type { Done };

export type OpenMode =
  | 'read'
  /** Read, overwrite and truncate an existing file. */
  | 'repair'
  /** Writes go to the current end of the file, also after a truncation. */
  | 'append'
  /** Like 'append', but empties the file first. */
  | 'fresh'
  /** For `writeAt`; empties the file first. */
  | 'whole';

export interface FileStat {
  /** As from `fileId`. */
  readonly id: string | undefined;
  readonly size: number;
  /** As from `changedMs`, in whole ms. */
  readonly changedMs: number;
}

export interface Disk {
  /** Creates a directory unless it exists. */
  makeFolder(path: string): void;
  isFolder(path: string): boolean;
  /** The entries of a directory, in any order. */
  list(path: string): string[];
  /** Whether there is a regular file. */
  isFile(path: string): boolean;
  /** Size of a file in bytes. */
  sizeOf(path: string): number;
  /** Looks up a file or directory in the thread pool. `done` gets undefined after any error. */
  statLater(path: string, done: (stat: FileStat | undefined) => void): void;
  /** When a file was last written or renamed (its ctime), in Unix ms; 0 if it does not exist. */
  changedMs(path: string): number;
  /** Sets a file's timestamps to now. */
  touch(path: string): void;
  /** @param like the path or descriptor of a file whose mode and owner a new file inherits (new-file.ts) */
  open(path: string, mode: OpenMode, like?: string | number): number;
  /** Size of an open file in bytes. */
  size(fd: number): number;
  /** How many names an open file has; 0 once it is deleted. */
  linkCount(fd: number): number;
  /** @returns how many bytes were read; 0 at the end */
  read(fd: number, buf: Uint8Array, off: number, len: number, position: number): number;
  /** @returns how many bytes were written, which may be fewer */
  write(fd: number, buf: Uint8Array, off: number, len: number): number;
  /** Like `write`, at `position`. */
  writeAt(fd: number, buf: Uint8Array, off: number, len: number, position: number): number;
  truncate(fd: number, size: number): void;
  /** Flushes the file's data to disk (fdatasync). */
  sync(fd: number): void;
  syncLater(fd: number, done: Done): void;
  /** See kernel-lock.ts. Absent on a disk that no other process can see, like all optional methods. */
  openLock?(path: string): OpenedLock | 'busy';
  /** Like `touch`, in the thread pool. It ignores errors. */
  touchLater?(path: string): void;
  /** Reads the start of a file in the thread pool. */
  readLater?(fd: number, buf: Uint8Array, done: (error: unknown, count: number) => void): void;
  /** The device and inode of a path or an open file; undefined if there is none. */
  fileId?(file: number | string): string | undefined;
  /** When a file's content was last changed (its mtime), in Unix ms; 0 if it does not exist. */
  modifiedMs?(path: string): number;
  /**
   * A file's size and time of modification, which a chown, a new link and `cp -a` leave as they are.
   * @returns an empty string if there is no file
   */
  stampOf?(path: string): string;
  /** Where a path leads now, if its directory has been moved. For paths that go to another process. */
  locate?(path: string): string;
  /** Removes a directory if it is empty. Never throws. */
  removeIfEmpty?(path: string): void;
  /** Never fails: see `closeFile`. */
  close(fd: number): void;
  rename(from: string, to: string): void;
  /** Fsyncs a directory, which makes new and renamed entries durable. */
  syncFolder(path: string): void;
  syncFolderLater(path: string, done: Done): void;
  /** Removes a file, if it is there. */
  remove(path: string): void;
  /** Like `remove`, for large files: unlinks at once, and frees the space in the background. */
  removeLater(path: string, done: Done): void;
}

/** The next startup must be able to append to the file, whatever mode it inherits. */
const OWNER_MODE = 0o600;

/** The real disk. */
export const nodeDisk = diskWith(appendingOn(process.platform));

export function diskWith(appending: Appending): Disk {
  const flags: Readonly<Record<OpenMode, number>> = {
    read: constants.O_RDONLY,
    repair: constants.O_RDWR,
    append: appending.flags,
    fresh: appending.flags | constants.O_TRUNC,
    whole: constants.O_WRONLY | constants.O_CREAT | constants.O_TRUNC,
  };
  return {
    makeFolder(path) {
      try {
        mkdirSync(path, { mode: FOLDER_MODE });
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
        if (!this.isFolder(path)) throw fileError('ENOTDIR', path);
      }
    },
    isFolder: (path) => statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false,
    list: (path) => readdirSync(path),
    isFile: (path) => statSync(path, { throwIfNoEntry: false })?.isFile() ?? false,
    sizeOf: (path) => statSync(path).size,
    statLater: (path, done) =>
      statInBackground(path, (stats) =>
        done(
          stats && { id: idOf(stats), size: Number(stats.size), changedMs: Number(stats.ctimeMs) },
        ),
      ),
    changedMs: (path) => statSync(path, { throwIfNoEntry: false })?.ctimeMs ?? 0,
    touch(path) {
      const seconds = dateNow() / 1000;
      utimesSync(path, seconds, seconds);
    },
    touchLater: (path) => utimes(path, dateNow() / 1000, dateNow() / 1000, () => {}),
    open(path, mode, like) {
      if (mode === 'whole') return openNewFile(path, flags.whole, { like });
      return openNewFile(path, flags[mode], { like, needs: OWNER_MODE });
    },
    size: (fd) => fstatSync(fd).size,
    linkCount: (fd) => fstatSync(fd).nlink,
    read: (fd, buf, off, len, position) => readSync(fd, buf, off, len, position),
    write: appending.write,
    writeAt: (fd, buf, off, len, position) => writeSync(fd, buf, off, len, position),
    truncate: (fd, size) => ftruncateSync(fd, size),
    sync: (fd) => fdatasyncSync(fd),
    syncLater: (fd, done) => fdatasync(fd, done),
    openLock,
    readLater: (fd, buf, done) => read(fd, buf, 0, buf.length, 0, done),
    removeIfEmpty,
    fileId,
    modifiedMs: (path) => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0,
    stampOf,
    close: closeFile,
    rename: renameFile,
    syncFolder,
    syncFolderLater,
    remove: (path) => rmSync(path, { force: true }),
    removeLater,
  };
}

function removeIfEmpty(path: string): void {
  // It fails if the folder is in use.
  trySystem(() => rmdirSync(path));
}

function stampOf(path: string): string {
  const stats = statSync(path, { bigint: true, throwIfNoEntry: false });
  return stats?.isFile() ? `${stats.size}@${stats.mtimeMs}` : '';
}

function idOf({ dev, ino }: BigIntStats): string {
  return `${dev}:${ino}`;
}

function fileId(file: number | string): string | undefined {
  try {
    return idOf(
      typeof file === 'number'
        ? fstatSync(file, { bigint: true })
        : statSync(file, { bigint: true }),
    );
  } catch {
    return undefined;
  }
}

/**
 * The file operations that saved data need (dumps and the append-only file), so that tests can have a disk
 * of their own: one that fails, tears writes, and forgets what was not synced.
 *
 * All of them are synchronous, but those whose name says "later". They throw what Node throws: an error
 * with `code` ('ENOSPC'); text for users: systemErrorText.
 */
import {
  closeSync,
  constants,
  fdatasync,
  fdatasyncSync,
  fstatSync,
  ftruncateSync,
  mkdirSync,
  readdirSync,
  readSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
  writeSync,
} from 'node:fs';
import { type FlockResult, tryFlock } from '../platform/flock.js';
import { fileError } from '../text/system-error.js';
import {
  type Appending,
  appendingOn,
  type Done,
  removeLater,
  syncFolder,
  syncFolderLater,
} from './file-system.js';
import { openNewFile } from './new-file.js';

export type { Done };

export type OpenMode =
  | 'read'
  /** To read and to cut off. */
  | 'repair'
  /** Writes go to the end, whatever was cut off before. */
  | 'append'
  /** As append, to a file that is empty at first. */
  | 'fresh'
  /** For `writeAt`, to a file that is empty at first. */
  | 'whole';

export interface Disk {
  /** Makes a folder unless it is there. */
  makeFolder(path: string): void;
  isFolder(path: string): boolean;
  /** Names of what is in a folder, in any order. */
  list(path: string): string[];
  /** Whether there is a regular file. */
  isFile(path: string): boolean;
  /** Size of a file in bytes. */
  sizeOf(path: string): number;
  /** When a file was last written to, or put where it is; Unix ms, 0: there is none. */
  changedMs(path: string): number;
  /** Has it been changed now. */
  touch(path: string): void;
  /** @param like the file that a new one follows: who may read that may read this */
  open(path: string, mode: OpenMode, like?: string): number;
  /** Size of an open file in bytes. */
  size(fd: number): number;
  /** @returns how many bytes were read; 0 at the end */
  read(fd: number, buf: Uint8Array, off: number, len: number, position: number): number;
  /** @returns how many bytes were written, which may be fewer */
  write(fd: number, buf: Uint8Array, off: number, len: number): number;
  /** As `write`, from `position` on. */
  writeAt(fd: number, buf: Uint8Array, off: number, len: number, position: number): number;
  truncate(fd: number, size: number): void;
  /** Has the file's content on the disk. */
  sync(fd: number): void;
  syncLater(fd: number, done: Done): void;
  /** Takes an exclusive lock that lasts until `close`. A disk that no other process sees has none. */
  tryLock?(fd: number): FlockResult;
  close(fd: number): void;
  rename(from: string, to: string): void;
  /** Has a folder's entries on the disk: files that are new, or have another name. */
  syncFolder(path: string): void;
  syncFolderLater(path: string, done: Done): void;
  /** Removes a file, if it is there. */
  remove(path: string): void;
  /** The same for large files: the name is free at once. */
  removeLater(path: string, done: Done): void;
}

const AOF_MODE = 0o644;
const RDB_MODE = 0o666;
const FOLDER_MODE = 0o755;
/** The next start has to go on with the file, whatever the mode of the one before it. */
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
    changedMs: (path) => statSync(path, { throwIfNoEntry: false })?.ctimeMs ?? 0,
    touch(path) {
      const now = new Date();
      utimesSync(path, now, now);
    },
    open(path, mode, like) {
      if (mode === 'whole') return openNewFile(path, flags.whole, { mode: RDB_MODE, like });
      return openNewFile(path, flags[mode], { mode: AOF_MODE, like, needs: OWNER_MODE });
    },
    size: (fd) => fstatSync(fd).size,
    read: (fd, buf, off, len, position) => readSync(fd, buf, off, len, position),
    write: appending.write,
    writeAt: (fd, buf, off, len, position) => writeSync(fd, buf, off, len, position),
    truncate: (fd, size) => ftruncateSync(fd, size),
    sync: (fd) => fdatasyncSync(fd),
    syncLater: (fd, done) => fdatasync(fd, done),
    tryLock: tryFlock,
    close: (fd) => closeSync(fd),
    rename: (from, to) => renameSync(from, to),
    syncFolder,
    syncFolderLater,
    remove: (path) => rmSync(path, { force: true }),
    removeLater,
  };
}

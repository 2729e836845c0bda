/** Hard links and durable copies of data files, which must be on the real disk. */

import { constants, copyFileSync, linkSync } from 'node:fs';
import type { Disk } from './disk.js';
import { openFile } from './open-file.js';

/** @returns false if the file is on another file system, or on one without hard links */
export function tryLink(from: string, to: string): boolean {
  try {
    linkSync(from, to);
    return true;
  } catch {
    return false;
  }
}

/** Copies a file with its owner, and fsyncs the copy. @throws the file system's errors */
export function copyFile(disk: Disk, from: string, to: string): void {
  // This gives it the original's owner. Some systems replace the file, so it is opened again below.
  disk.close(disk.open(to, 'fresh', from));
  copyFileSync(from, to, constants.COPYFILE_FICLONE);
  // The copy may be read-only, but Windows fsyncs only a file that is open for writing.
  using copy = openFile(disk, to, process.platform === 'win32' ? 'repair' : 'read');
  disk.sync(copy.fd);
}

/**
 * Gives a file a second name, which replaces any file of that name. It is a hard link where possible,
 * and otherwise a copy. The caller fsyncs the directory.
 * @throws the file system's errors
 */
export function keepFile(disk: Disk, path: string, keptPath: string): void {
  const [from, to] = [disk.locate?.(path) ?? path, disk.locate?.(keptPath) ?? keptPath];
  const temporary = `${to}.tmp`;
  disk.remove(temporary);
  try {
    if (!tryLink(from, temporary)) copyFile(disk, from, temporary);
    disk.rename(temporary, to);
  } finally {
    // A rename does nothing if both names are links to one file.
    disk.remove(temporary);
  }
}

/**
 * Reads and atomically replaces small files, such as config files. All functions throw the disk's
 * errors.
 */

import { dirname } from 'node:path';
import { fileError } from '../text/system-error.js';
import type { Disk, Done } from './disk.js';
import { openFile } from './open-file.js';

/** Errors that mean that the file is a mount point, or that its directory is not writable. */
const NOT_REPLACEABLE = new Set(['EBUSY', 'EXDEV', 'EACCES', 'EPERM', 'EROFS']);

/** Whether the file exists. Throws if the path is a directory, or its parent is a file. */
export function hasFile(disk: Disk, path: string): boolean {
  if (disk.isFile(dirname(path))) throw fileError('ENOTDIR', dirname(path));
  if (disk.isFolder(path)) throw fileError('EISDIR', path);
  return disk.isFile(path);
}

export function readSmallFile(disk: Disk, path: string, maxBytes = Infinity): Buffer {
  using file = openFile(disk, path, 'read');
  const bytes = Buffer.alloc(Math.min(disk.size(file.fd), maxBytes));
  let length = 0;
  for (let count = -1; count !== 0 && length < bytes.length; length += count)
    count = disk.read(file.fd, bytes, length, bytes.length - length, length);
  return bytes.subarray(0, length);
}

/**
 * Replaces a file atomically. The new content is durable only after the caller has fsynced the
 * directory.
 */
export function replaceSmallFile(disk: Disk, path: string, bytes: Uint8Array): void {
  const temporary = `${path}.tmp`;
  {
    using file = openFile(disk, temporary, 'whole', path);
    writeAll(disk, file.fd, bytes);
    disk.sync(file.fd);
  }
  disk.rename(temporary, path);
}

/**
 * Like `replaceSmallFile`, but asynchronous, and it fsyncs the directory. A file that cannot be
 * replaced is overwritten in place.
 */
export async function replaceSmallFileLater(
  disk: Disk,
  path: string,
  bytes: Uint8Array,
): Promise<'replaced' | 'in place'> {
  const temporary = `${path}.tmp`;
  try {
    await fillLater(disk, disk.open(temporary, 'whole', path), bytes);
    disk.rename(temporary, path);
  } catch (error) {
    if (disk.isFile(temporary)) disk.remove(temporary);
    if (!NOT_REPLACEABLE.has((error as NodeJS.ErrnoException).code ?? '')) throw error;
    await fillLater(disk, disk.open(path, 'repair'), bytes);
    return 'in place';
  }
  await finished((done) => disk.syncFolderLater(dirname(path), done));
  return 'replaced';
}

async function fillLater(disk: Disk, fd: number, bytes: Uint8Array): Promise<void> {
  try {
    writeAll(disk, fd, bytes);
    disk.truncate(fd, bytes.length);
    await finished((done) => disk.syncLater(fd, done));
  } finally {
    disk.close(fd);
  }
}

export function writeAll(disk: Disk, fd: number, bytes: Uint8Array, position = 0): void {
  for (let at = 0; at < bytes.length;) {
    at += disk.writeAt(fd, bytes, at, bytes.length - at, position + at);
  }
}

function finished(begin: (done: Done) => void): Promise<void> {
  return new Promise((resolve, reject) => begin((error) => (error ? reject(error) : resolve())));
}

/** Files that are read and written whole. All functions throw what the disk throws. */
import { dirname } from 'node:path';
import type { Disk } from './disk.js';

export function readSmallFile(disk: Disk, path: string): Buffer {
  const fd = disk.open(path, 'read');
  try {
    const bytes = Buffer.alloc(disk.size(fd));
    return bytes.subarray(0, disk.read(fd, bytes, 0, bytes.length, 0));
  } finally {
    disk.close(fd);
  }
}

/** After a crash the file is the old one or the new one; once this has returned, the new one. */
export function replaceSmallFile(disk: Disk, path: string, bytes: Uint8Array): void {
  const temporary = `${path}.tmp`;
  const fd = disk.open(temporary, 'whole', path);
  try {
    for (let at = 0; at < bytes.length; ) at += disk.writeAt(fd, bytes, at, bytes.length - at, at);
    disk.sync(fd);
  } finally {
    disk.close(fd);
  }
  disk.rename(temporary, path);
  disk.syncFolder(dirname(path));
}

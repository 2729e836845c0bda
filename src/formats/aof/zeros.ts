/** Finds the zeros that a file has where its size has reached the disk, but its data has not. */
import { readRange } from './file-digest.js';
import type { ReadAt } from './reader.js';

const SECTOR_BYTES = 512;
const PAGE_BYTES = 4096;

/** The size of a file without the zeros at its end. No command ends with a zero. */
export function sizeBeforeZeros(read: ReadAt, size: number): number {
  const page = Buffer.allocUnsafe(PAGE_BYTES);
  for (let end = size; end > 0; end -= PAGE_BYTES) {
    const start = Math.max(0, end - PAGE_BYTES);
    if (read(page, 0, end - start, start) < end - start) return end;
    for (let at = end; at > start; at--) if (page[at - start - 1] !== 0) return at;
  }
  return 0;
}

/** The offset of the first sector within a range that has only zeros. */
export function findZeroSector(read: ReadAt, from: number, to: number): number | undefined {
  const zeros = Buffer.alloc(SECTOR_BYTES);
  let offset = Math.ceil(from / SECTOR_BYTES) * SECTOR_BYTES;
  let found: number | undefined;
  readRange(read, offset, to, (bytes) => {
    for (let at = 0; found === undefined && at < bytes.length; at += SECTOR_BYTES)
      if (bytes[at] === 0 && zeros.equals(bytes.subarray(at, at + SECTOR_BYTES)))
        found = offset + at;
    offset += bytes.length;
  });
  return found;
}

/**
 * Whether a run of zeros begins within a range, and consists of whole sectors. The zeros of a value,
 * such as a sparse bitmap, begin and end anywhere.
 */
export function hasZeroedSectors(read: ReadAt, from: number, to: number, size: number): boolean {
  let offset = Math.max(0, from - 1);
  let start = offset;
  let isFound = false;
  while (!isFound && start < to && offset < size) {
    const end = Math.min(offset + PAGE_BYTES, size);
    readRange(read, offset, end, (bytes) => {
      for (const byte of bytes) {
        if (byte !== 0) {
          const isAligned = start % SECTOR_BYTES === 0 && offset % SECTOR_BYTES === 0;
          isFound ||= isAligned && start < Math.min(offset, to);
          start = offset + 1;
        }
        offset++;
      }
    });
    offset = end;
  }
  return isFound;
}

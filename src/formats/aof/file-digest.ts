/**
 * The size and running CRC-32 of an AOF file, and the CRC's value at the end of each block. One digest
 * serves both the checksum file (sums-file.ts) and the replication positions (position-annotations.ts).
 */

import { bufferPool } from '../../datastructs/memory/buffer-pool.js';
import { crc32 } from '../crc32.js';
import type { Disk } from '../disk.js';
import { openFile } from '../open-file.js';
import type { ReadAt } from './reader.js';

/** By file name. A file whose digest is unknown has no entry. */
export type Digests = Map<string, FileDigest>;

export interface DigestData {
  readonly size: number;
  readonly crc: number;
  readonly blockBytes: number;
  /** Element i is the CRC of the first i + 1 blocks. */
  readonly marks: readonly number[];
}

export const BLOCK_BYTES = 4096;
/** A finished file gets larger blocks rather than more, so that its digest fits a worker's answer. */
const FINISHED_BLOCKS_MAX = 1024;
const READ_BYTES = 256 * 1024;

export class FileDigest implements DigestData {
  size = 0;
  crc = 0;
  marks: number[] = [];
  /** False if loading the file may not give the data that was served. It then backs no position. */
  isExact = true;
  /** As in FileVerifier. The stored checksums then stay as they are, so that each start finds that again. */
  isSuspect = false;

  constructor(readonly blockBytes = BLOCK_BYTES) {}

  static from({ blockBytes, crc, marks, size }: DigestData): FileDigest {
    return Object.assign(new FileDigest(blockBytes), { crc, marks: [...marks], size });
  }

  /** Reads a finished file. @returns undefined if that fails */
  static ofFile(disk: Disk, path: string): FileDigest | undefined {
    try {
      using file = openFile(disk, path, 'read');
      const size = disk.size(file.fd);
      const scale = Math.ceil(size / (BLOCK_BYTES * FINISHED_BLOCKS_MAX)) || 1;
      return new FileDigest(BLOCK_BYTES * scale).resized(readerOf(disk, file.fd), size);
    } catch {
      return undefined;
    }
  }

  /** One CRC of a sequence of files, as text. @returns undefined if any digest is unknown or inexact */
  static combine(
    files: readonly { readonly name: string }[],
    digests: Digests,
  ): string | undefined {
    const all = new FileDigest();
    for (const { name } of files) {
      const digest = digests.get(name);
      if (!digest?.isExact) return undefined;
      all.update(Buffer.from(`${digest.size}:${digest.crc >>> 0} `));
    }
    return all.hex;
  }

  get hex(): string {
    return (this.crc >>> 0).toString(16);
  }

  update(bytes: Uint8Array, from = 0, to = bytes.length): void {
    for (let at = from; at < to;) {
      const capacity = (this.marks.length + 1) * this.blockBytes - this.size;
      const count = Math.min(capacity, to - at);
      this.crc = crc32(bytes, at, at + count, this.crc);
      this.size += count;
      at += count;
      if (count === capacity) this.marks.push(this.crc);
    }
  }

  /** Like `update`, but faster if the bytes have the expected marks: only the last one is computed. */
  updateExpecting(bytes: Uint8Array, expected: readonly number[]): void {
    const { blockBytes, marks, size } = this;
    const blocks = Math.min(expected.length, Math.floor((size + bytes.length) / blockBytes));
    const count = blocks * blockBytes - size;
    if (count > 0 && crc32(bytes, 0, count, this.crc) === expected[blocks - 1]) {
      while (marks.length < blocks) marks.push(expected[marks.length]!);
      this.crc = expected[blocks - 1]!;
      this.size += count;
    }
    this.update(bytes, this.size - size);
  }

  /** The digest of the same file's first `size` bytes. @throws the file system's error */
  resized(read: ReadAt, size: number): FileDigest {
    if (size === this.size) return this;
    const digest = new FileDigest(this.blockBytes);
    digest.marks = this.marks.slice(0, Math.floor(size / this.blockBytes));
    digest.size = digest.marks.length * this.blockBytes;
    digest.crc = digest.marks.at(-1) ?? 0;
    readRange(read, digest.size, size, (bytes) => digest.update(bytes));
    return digest;
  }
}

export function readerOf(disk: Disk, fd: number): ReadAt {
  return (buf, off, len, position) => disk.read(fd, buf, off, len, position);
}

/** Passes the part of a range that the file has to `take`, in chunks. */
export function readRange(
  read: ReadAt,
  from: number,
  to: number,
  take: (bytes: Buffer) => void,
): void {
  if (from >= to) return;
  const chunk = bufferPool.take(READ_BYTES);
  try {
    for (let at = from; at < to;) {
      const got = read(chunk, 0, Math.min(chunk.length, to - at), at);
      if (got === 0) break;
      take(chunk.subarray(0, got));
      at += got;
    }
  } finally {
    bufferPool.give(chunk);
  }
}

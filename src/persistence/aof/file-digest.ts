/** The size and CRC-32 of an AOF file, by which a change to it is detected (position-annotations.ts). */
import { crc32 } from 'node:zlib';
import { bufferPool } from '../../datastructs/memory/buffer-pool.js';
import { onDemand } from '../../platform/on-demand.js';
import type { Disk } from '../disk.js';

/** By file name. A file whose digest is unknown has no entry. */
export type Digests = Map<string, FileDigest>;

/** An AOF up to this size is digested even without replication, since a replica may attach later. */
export const ALWAYS_DIGESTED_BYTES = 16 * 1024 * 1024;
const READ_BYTES = 256 * 1024;

let compute: typeof crc32 | undefined;

export class FileDigest {
  private constructor(
    public size: number,
    public crc: number,
  ) {}

  /** @returns undefined on Node.js before 20.15, which has no CRC-32 */
  static of(size = 0, crc = 0): FileDigest | undefined {
    compute ??= onDemand(crc32);
    return compute === undefined ? undefined : new FileDigest(size, crc);
  }

  /** Reads a whole file. @returns undefined if that fails */
  static ofFile(disk: Disk, path: string): FileDigest | undefined {
    const digest = FileDigest.of();
    let fd: number | undefined;
    try {
      fd = disk.open(path, 'read');
      return digest?.readUpTo(disk, fd, disk.size(fd)) ? digest : undefined;
    } catch {
      return undefined;
    } finally {
      if (fd !== undefined) disk.close(fd);
    }
  }

  /** One CRC of a sequence of files, as text. @returns undefined if any digest is unknown */
  static combine(
    files: readonly { readonly name: string }[],
    digests: Digests,
  ): string | undefined {
    const all = FileDigest.of();
    for (const { name } of files) {
      const digest = digests.get(name);
      if (digest === undefined) return undefined;
      all?.update(Buffer.from(`${digest.size}:${digest.crc} `));
    }
    return all?.hex;
  }

  get hex(): string {
    return this.crc.toString(16);
  }

  update(bytes: Uint8Array): void {
    // zlib takes an empty buffer as a request for the initial value.
    if (bytes.length === 0) return;
    this.crc = compute!(bytes, this.crc);
    this.size += bytes.length;
  }

  /** Extends the digest to the file's first `end` bytes. @returns whether it covers exactly those */
  readUpTo(disk: Disk, fd: number, end: number): boolean {
    const chunk = bufferPool.take(READ_BYTES);
    try {
      while (this.size < end) {
        const got = disk.read(fd, chunk, 0, Math.min(chunk.length, end - this.size), this.size);
        if (got === 0) break;
        this.update(chunk.subarray(0, got));
      }
    } catch {
      // The caller treats the digest as unknown.
    }
    bufferPool.give(chunk);
    return this.size === end;
  }
}

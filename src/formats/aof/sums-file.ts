/**
 * The checksum file `<name>.sums` beside a file of the AOF: a stored digest (file-digest.ts).
 * Numbers are little-endian, and the CRC-32 is zlib's. A file of an unknown version counts as damaged.
 *
 *     offset     bytes  content
 *     0          8      "AOFSUMS1", where 1 is the version
 *     8          4      the block size: 4,096, or a multiple for a large base file
 *     12         4      the CRC-32 of all covered bytes
 *     16         6      how many bytes of the file are covered
 *     22         6      how many of them are known to be fsynced
 *     28         4      the CRC-32 of the 28 bytes above
 *     32 + 8 i   4 + 4  the mark of block i: the CRC-32 of the first i + 1 blocks, and its complement
 *
 * As the AOF grows, marks are appended and the header is overwritten. Nothing waits for an fsync of this
 * file, so any earlier header and any subset of the marks must be usable. Each has a check of its own.
 */

import { systemErrorText } from '../../text/system-error.js';
import { crc32 } from '../crc32.js';
import { CRC64_BYTES } from '../crc64.js';
import type { Disk } from '../disk.js';
import { openFile } from '../open-file.js';
import { readSmallFile, writeAll } from '../small-file.js';
import type { DigestData } from './file-digest.js';

export const SUMS_SUFFIX = '.sums';

/** Its last character is the format's version. */
const MAGIC = 'AOFSUMS1';
const BLOCK_AT = 8;
const CRC_AT = 12;
const SIZE_AT = 16;
const SYNCED_AT = 22;
const CHECK_AT = 28;
const HEADER_BYTES = 32;
const SIZE_BYTES = 6;
const MARK_BYTES = 8;

export interface Sums extends Omit<DigestData, 'marks'> {
  /** Undefined where a mark is damaged or has not reached the disk. */
  readonly marks: readonly (number | undefined)[];
  /** This many bytes are known to have been fsynced, so no power failure can have changed them. */
  readonly syncedSize: number;
}

/**
 * @param path of the AOF's file
 * @returns undefined if there are none, or after a warning if they are unusable
 */
export function readSums(disk: Disk, path: string, warn: (text: string) => void): Sums | undefined {
  const sumsPath = path + SUMS_SUFFIX;
  let why = 'it is incomplete, damaged or of a later version';
  try {
    if (!disk.isFile(sumsPath)) return undefined;
    const sums = parse(readSmallFile(disk, sumsPath));
    if (sums !== undefined) return sums;
  } catch (error) {
    why = systemErrorText(error);
  }
  warn(`Can't use the checksum file ${sumsPath}: ${why}. The file beside it is not verified.`);
  return undefined;
}

function parse(bytes: Buffer): Sums | undefined {
  if (bytes.length < HEADER_BYTES || bytes.toString('latin1', 0, BLOCK_AT) !== MAGIC)
    return undefined;
  const blockBytes = bytes.readUInt32LE(BLOCK_AT);
  if (blockBytes === 0 || bytes.readInt32LE(CHECK_AT) !== crc32(bytes, 0, CHECK_AT))
    return undefined;
  const size = bytes.readUIntLE(SIZE_AT, SIZE_BYTES);
  const end = Math.min(bytes.length, markOffset(Math.floor(size / blockBytes)));
  const words = new DataView(bytes.buffer, bytes.byteOffset);
  const marks: (number | undefined)[] = [];
  for (let at = HEADER_BYTES; at + MARK_BYTES <= end; at += MARK_BYTES) {
    const mark = words.getInt32(at, true);
    marks.push(mark === ~words.getInt32(at + 4, true) ? mark : undefined);
  }
  const syncedSize = bytes.readUIntLE(SYNCED_AT, SIZE_BYTES);
  return { blockBytes, crc: bytes.readInt32LE(CRC_AT), marks, size, syncedSize };
}

/** Whether a file is an RDB file that ends with a CRC-64. It then needs no checksum file. */
export function hasOwnChecksum(disk: Disk, path: string): boolean {
  if (!path.endsWith('.rdb')) return false;
  using file = openFile(disk, path, 'read');
  const end = Buffer.alloc(CRC64_BYTES);
  disk.read(file.fd, end, 0, end.length, Math.max(0, disk.size(file.fd) - end.length));
  return end.some((byte) => byte !== 0);
}

/** Writes a checksum file, and keeps it up with a growing digest. Methods throw the disk's errors. */
export class SumsWriter {
  private readonly header = Buffer.alloc(HEADER_BYTES, MAGIC);
  private fd = -1;
  // What the file says so far.
  private marks = 0;
  private size = -1;
  private syncedSize = -1;

  /** @param path of the AOF's file */
  constructor(
    private readonly disk: Disk,
    readonly path: string,
    readonly digest: DigestData,
  ) {}

  /** Writes the checksums of a file that is fsynced. @returns a closed writer, which can continue them */
  static store(disk: Disk, path: string, digest: DigestData): SumsWriter {
    const writer = new SumsWriter(disk, path, digest);
    try {
      writer.write(digest.size);
      return writer;
    } finally {
      writer.close();
    }
  }

  isBehind(syncedSize: number): boolean {
    return this.digest.size !== this.size || syncedSize !== this.syncedSize;
  }

  write(syncedSize: number): void {
    const { digest, disk, header } = this;
    if (!this.isBehind(syncedSize)) return;
    if (this.fd < 0 && this.size < 0) this.open();
    else if (this.fd < 0) this.fd = disk.open(this.path + SUMS_SUFFIX, 'repair');
    if (this.marks < digest.marks.length) this.writeMarks();
    header.writeUInt32LE(digest.blockBytes, BLOCK_AT);
    header.writeInt32LE(digest.crc, CRC_AT);
    header.writeUIntLE(digest.size, SIZE_AT, SIZE_BYTES);
    header.writeUIntLE(syncedSize, SYNCED_AT, SIZE_BYTES);
    header.writeInt32LE(crc32(header, 0, CHECK_AT), CHECK_AT);
    writeAll(disk, this.fd, header);
    this.size = digest.size;
    this.syncedSize = syncedSize;
  }

  close(): void {
    if (this.fd >= 0) this.disk.close(this.fd);
    this.fd = -1;
  }

  /** Continues a checksum file that has this digest, and replaces any other. */
  private open(): void {
    const { digest, disk, path } = this;
    const old = readSums(disk, path, () => {});
    const isSame =
      old?.size === digest.size &&
      old.crc === digest.crc &&
      old.blockBytes === digest.blockBytes &&
      digest.marks.every((mark, i) => mark === old.marks[i]);
    if (!isSame) disk.remove(path + SUMS_SUFFIX);
    this.fd = disk.open(path + SUMS_SUFFIX, isSame ? 'repair' : 'whole', path);
    if (isSame) this.marks = digest.marks.length;
  }

  private writeMarks(): void {
    const marks = this.digest.marks.slice(this.marks);
    const bytes = Buffer.allocUnsafe(marks.length * MARK_BYTES);
    for (let i = 0; i < marks.length; i++) {
      bytes.writeInt32LE(marks[i]!, i * MARK_BYTES);
      bytes.writeInt32LE(~marks[i]!, i * MARK_BYTES + 4);
    }
    writeAll(this.disk, this.fd, bytes, markOffset(this.marks));
    this.marks += marks.length;
  }
}

function markOffset(index: number): number {
  return HEADER_BYTES + index * MARK_BYTES;
}

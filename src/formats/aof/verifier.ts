/**
 * Digests a file of the AOF while it is read, and compares it with its checksums. To its reader, the file
 * seems to end where damage begins, so no damaged command is executed. Methods throw the disk's errors.
 */
import { BLOCK_BYTES, FileDigest, readRange } from './file-digest.js';
import { explainMismatch, type Mismatch } from './mismatch.js';
import type { ReadAt } from './reader.js';
import { SUMS_SUFFIX, type Sums } from './sums-file.js';
import { findZeroSector, sizeBeforeZeros } from './zeros.js';

export class FileVerifier {
  /** The first damage that has been found so far. */
  damage: Mismatch | undefined = undefined;
  private edit: Mismatch | undefined = undefined;
  private hasZeros = false;
  private readonly digest: FileDigest;
  /** Without a tail of zeros. */
  private readonly size: number;
  /** The checksums, while the file has matched them and has not reached their end. */
  private pending: Sums | undefined;
  /** Their marks, if none is missing. */
  private readonly marks: readonly number[];
  private verified = 0;

  /** @param isRdb whether the file begins with RDB data, which may end with zeros */
  constructor(
    private readonly source: ReadAt,
    private readonly sizeWithZeros: number,
    isRdb: boolean,
    private readonly sums: Sums | undefined,
  ) {
    this.digest = new FileDigest(sums?.blockBytes);
    this.size = isRdb ? sizeWithZeros : sizeBeforeZeros(source, sizeWithZeros);
    this.pending = sums?.size === 0 ? undefined : sums;
    this.marks = sums?.marks.includes(undefined) === false ? (sums.marks as number[]) : [];
  }

  readonly read: ReadAt = (buf, off, len, position) => {
    const { digest } = this;
    this.readUpTo(position);
    const end = position + this.source(buf, off, len, position);
    const last = Math.min(end, this.size);
    if (last > digest.size && digest.size >= position)
      this.take(buf.subarray(off + digest.size - position, off + last - position));
    if (this.pending !== undefined) this.readUpTo(Math.ceil(end / BLOCK_BYTES) * BLOCK_BYTES);
    return Math.max(0, Math.min(end, this.damage?.from ?? end) - position);
  };

  /**
   * Whether the part that the checksums cover has other bytes, but still ends where a command does, and no
   * damage is proven. @param size of the file, after any truncation
   */
  isSuspect(size = this.size): boolean {
    if (this.edit === undefined || size < this.sums!.size) return false;
    const seam = Buffer.alloc(3);
    this.source(seam, 0, seam.length, this.sums!.size - 2);
    return this.size === this.sums!.size || /^\r\n[*#]/.test(seam.toString('latin1'));
  }

  /** Verifies what has not been read. @returns a warning, if a part is in doubt but not known to be damaged */
  finish(name: string): string | undefined {
    const { size, source, sums } = this;
    if (sums === undefined) return undefined;
    if (this.pending !== undefined) this.readUpTo(sums.size);
    this.explain();
    if (this.damage !== undefined) return undefined;
    if (this.edit !== undefined) {
      const { from, to } = this.edit;
      if (this.isSuspect()) {
        return (
          `The AOF file ${name} is damaged or edited: bytes from offset ${from} on do not match the ` +
          `checksums. To accept it, delete ${name}${SUMS_SUFFIX}.`
        );
      }
      return (
        `The AOF file ${name} has been truncated, edited or replaced: it has ${size} bytes, and had ` +
        `${sums.size}. Its checksums cannot verify the ${to - from} bytes from offset ${from}. ` +
        'Unless someone has copied, restored or changed the file, it may be damaged.'
      );
    }
    const zeros = findZeroSector(source, sums.size, size);
    if (zeros === undefined) return undefined;
    this.hasZeros = true;
    return (
      `The AOF file ${name} has a sector of zeros at offset ${zeros}, which no checksum covers. ` +
      'Unless a value has such zeros, a power failure has damaged it.'
    );
  }

  /** After `finish`: whether the file lacks at most a tail that was not fsynced, as after a power failure. */
  get isSound(): boolean {
    const { size, sums } = this;
    if (this.damage !== undefined || this.hasZeros) return false;
    return this.edit === undefined || (size >= sums!.syncedSize && size < sums!.size);
  }

  /** The digest of the file's first `size` bytes. */
  digestOf(size: number): FileDigest {
    return this.digest.resized(this.source, size);
  }

  private readUpTo(end: number): void {
    readRange(this.source, this.digest.size, Math.min(end, this.size), (bytes) => this.take(bytes));
  }

  private take(bytes: Uint8Array): void {
    const { digest, pending } = this;
    const covered = pending === undefined ? 0 : pending.size - digest.size;
    if (pending !== undefined && !this.matches(bytes.subarray(0, covered), pending)) this.explain();
    digest.update(bytes, covered);
  }

  private matches(bytes: Uint8Array, sums: Sums): boolean {
    const { digest } = this;
    const first = digest.marks.length;
    digest.updateExpecting(bytes, this.marks);
    for (let i = first; i < digest.marks.length; i++) {
      if (sums.marks[i] === digest.marks[i]) this.verified = (i + 1) * sums.blockBytes;
      else if (sums.marks[i] !== undefined) return false;
    }
    if (digest.size < sums.size) return true;
    if (this.verified < sums.size && digest.crc !== sums.crc) return false;
    this.pending = undefined;
    return true;
  }

  private explain(): void {
    const { pending, size, sizeWithZeros, source, verified } = this;
    if (pending === undefined) return;
    const hasSyncedZeros = size < pending.syncedSize && sizeWithZeros >= pending.syncedSize;
    const found: Mismatch =
      explainMismatch(source, size, pending, verified) ??
      (hasSyncedZeros
        ? { kind: 'damage', from: size, to: sizeWithZeros }
        : { kind: 'edit', from: verified, to: size });
    this.pending = undefined;
    // A copy, a restore or another server would hardly leave exactly the recorded size.
    const hasRecordedSize = size === pending.size && sizeWithZeros === size;
    if (found.kind === 'damage' || hasRecordedSize) this.damage = { ...found, kind: 'damage' };
    else this.edit = found;
  }
}

/**
 * Finds the end of the snapshot in the bytes from the master. The preceding line selects one of two
 * framings:
 *
 *     $<bytes>                    a known length; the replication stream follows directly
 *     $EOF:<40 characters>        diskless sync: the snapshot ends with these characters
 *
 * The EOF marker is random for each snapshot, so it does not occur in the data.
 */

const LENGTH = /^\$(\d+)$/;
const MARK = /^\$EOF:(.{40})$/s;

export interface SnapshotBounds {
  /** Snapshot size, or 0 if unknown. */
  readonly totalBytes: number;
  /**
   * Passes the snapshot's part of `chunk` to `give`.
   * @returns the bytes after the snapshot, or undefined if it has not ended yet
   */
  take(chunk: Buffer, give: (bytes: Buffer) => void): Buffer | undefined;
}

/** @returns undefined if the line is not a snapshot header */
export function boundsOf(line: string): SnapshotBounds | undefined {
  const length = LENGTH.exec(line)?.[1];
  if (length !== undefined) return new KnownLength(Number(length));
  const mark = MARK.exec(line)?.[1];
  return mark === undefined ? undefined : new EndMark(Buffer.from(mark, 'latin1'));
}

class KnownLength implements SnapshotBounds {
  private left: number;

  constructor(readonly totalBytes: number) {
    this.left = totalBytes;
  }

  take(chunk: Buffer, give: (bytes: Buffer) => void): Buffer | undefined {
    const own = Math.min(this.left, chunk.length);
    this.left -= own;
    if (own > 0) give(chunk.subarray(0, own));
    return this.left === 0 ? chunk.subarray(own) : undefined;
  }
}

class EndMark implements SnapshotBounds {
  readonly totalBytes = 0;
  /** The last bytes received, held back because they may be the start of the marker. */
  private tail: Buffer = Buffer.alloc(0);

  constructor(private readonly mark: Buffer) {}

  take(chunk: Buffer, give: (bytes: Buffer) => void): Buffer | undefined {
    const bytes = this.tail.length === 0 ? chunk : Buffer.concat([this.tail, chunk]);
    const found = bytes.indexOf(this.mark);
    const end = found >= 0 ? found : Math.max(0, bytes.length - this.mark.length + 1);
    if (end > 0) give(bytes.subarray(0, end));
    if (found >= 0) return bytes.subarray(found + this.mark.length);
    this.tail = bytes.subarray(end);
    return undefined;
  }
}

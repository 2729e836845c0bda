/** An in-memory file that tracks what would survive a power failure. */
const FIRST_BYTES = 256;

export class MemoryFile {
  size = 0;
  private data = Buffer.alloc(FIRST_BYTES);
  /** The length of the durable prefix of `data`. Not used while `before` is set. */
  private syncedSize = 0;
  /** The durable content, if it has been overwritten or truncated since the last sync. */
  private before: Buffer | undefined = undefined;
  /** The first byte that a failed fsync has left unwritten. No later fsync writes it. */
  private holeAt = Number.POSITIVE_INFINITY;

  get content(): Buffer {
    return this.data.subarray(0, this.size);
  }

  get synced(): Buffer {
    return this.before ?? this.data.subarray(0, this.syncedSize);
  }

  write(buf: Uint8Array, off: number, len: number, position: number): void {
    const end = position + len;
    if (position < this.syncedSize) this.keepSynced();
    if (end > this.data.length) {
      const longer = Buffer.alloc(Math.max(end, 2 * this.data.length));
      this.data.copy(longer, 0, 0, this.size);
      this.data = longer;
    }
    this.data.set(buf.subarray(off, off + len), position);
    this.size = Math.max(this.size, end);
  }

  truncate(size: number): void {
    if (size < this.syncedSize) this.keepSynced();
    if (size <= this.holeAt) this.holeAt = Number.POSITIVE_INFINITY;
    // A hole left by a later write must read as zeros.
    this.data.fill(0, size, this.size);
    this.size = size;
  }

  /** @param size the length of the prefix that becomes durable */
  sync(size = this.size): void {
    this.before = undefined;
    this.syncedSize = Math.min(Math.max(size, this.syncedSize), this.size, this.holeAt);
  }

  /** What lies behind a hole is useless, so a power failure ends the file there. */
  failSync(): void {
    if (this.size > this.syncedSize) this.holeAt = this.syncedSize;
  }

  /** @param kept given a number of unsynced bytes, returns how many survive */
  crash(kept: (count: number) => number): void {
    const { before, size, syncedSize } = this;
    if (before !== undefined && kept(1) === 0) {
      this.size = 0;
      this.before = undefined;
      this.syncedSize = 0;
      this.write(before, 0, before.length, 0);
    } else {
      this.truncate(Math.min(this.holeAt, syncedSize + kept(size - syncedSize)));
      // The size may have reached the disk before the data.
      this.size += kept(size - this.size);
    }
    this.holeAt = Number.POSITIVE_INFINITY;
    this.sync();
  }

  private keepSynced(): void {
    this.before ??= Buffer.from(this.data.subarray(0, this.syncedSize));
    this.syncedSize = 0;
  }
}

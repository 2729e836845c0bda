/**
 * Diskless load: a `LoadSource` that parses the master's snapshot as it arrives from the socket.
 * The loader waits whenever the received bytes are used up.
 */
import type { LoadOutcome, LoadSource } from '../../persistence/loading/loading.js';
import { RdbIntake, type RdbLoadParts } from '../../persistence/loading/rdb-source.js';

export interface StreamedSnapshotOptions {
  /** Snapshot size, or 0 if unknown. */
  readonly totalBytes: number;
  /** Whether clients are served from the old data set meanwhile. */
  readonly isAsync: boolean;
  /** Backpressure: called with false when the buffer is full, and with true when it has drained. */
  onRoom(hasRoom: boolean): void;
}

/** Buffered bytes above which reading from the master pauses. */
const WAITING_MAX = 1024 * 1024;

export class StreamedSnapshot implements LoadSource {
  readonly totalBytes: number;
  readonly isAsync: boolean;
  onBytes: () => void = () => {};
  readonly intake: RdbIntake;
  private readonly chunks: Buffer[] = [];
  private waitingBytes = 0;
  private hasEnded = false;
  private isCut = false;

  constructor(
    private readonly parts: RdbLoadParts,
    private readonly options: StreamedSnapshotOptions,
  ) {
    this.totalBytes = options.totalBytes;
    this.isAsync = options.isAsync;
    this.intake = new RdbIntake(parts, {
      totalBytes: options.totalBytes || undefined,
      keepsExpired: true,
      replaces: false,
    });
  }

  // ---- input

  push(bytes: Buffer): void {
    this.chunks.push(bytes);
    this.waitingBytes += bytes.length;
    if (this.waitingBytes > WAITING_MAX) this.options.onRoom(false);
    this.onBytes();
  }

  /** The snapshot has arrived completely. */
  end(): void {
    this.hasEnded = true;
    this.onBytes();
  }

  /** The connection ended before the snapshot was complete. */
  cut(): void {
    if (this.hasEnded) return;
    this.isCut = true;
    this.chunks.length = 0;
    this.end();
  }

  // ---- LoadSource

  get isWaiting(): boolean {
    return this.chunks.length === 0 && !this.hasEnded;
  }

  get bytesRead(): number {
    return this.intake.reader.offset;
  }

  get itemsRead(): number {
    return this.keysLoaded + this.keysExpired;
  }

  get keysLoaded(): number {
    return this.intake.reader.keys;
  }

  get keysExpired(): number {
    return this.intake.reader.expired;
  }

  get usedMemory(): number {
    return this.intake.usedMemory;
  }

  step(maxBytes: number): LoadOutcome | undefined {
    const { reader } = this.intake;
    const piece = this.takePiece(maxBytes);
    if (piece !== undefined) reader.read(piece);
    else if (this.hasEnded) reader.end();
    if (reader.fault !== undefined) return this.failed(this.intake.describe(reader.fault));
    // A truncated transfer fails even if all keys were read, since more data may have followed.
    if (this.isCut) return this.failed(`offset ${this.bytesRead} -> the connection has ended`);
    if (piece !== undefined || !this.hasEnded) return undefined;
    this.intake.done();
    return { kind: 'loaded' };
  }

  private failed(what: string): LoadOutcome {
    this.parts.log.warning(`Internal error in RDB reading ${what}`);
    return { kind: 'failed', reason: `the master's data can't be loaded: ${what}` };
  }

  close(): void {
    this.chunks.length = 0;
    this.waitingBytes = 0;
  }

  private takePiece(maxBytes: number): Buffer | undefined {
    const chunk = this.chunks[0];
    if (chunk === undefined) return undefined;
    if (chunk.length > maxBytes) this.chunks[0] = chunk.subarray(maxBytes);
    else this.chunks.shift();
    const piece = chunk.subarray(0, maxBytes);
    const wasFull = this.waitingBytes > WAITING_MAX;
    this.waitingBytes -= piece.length;
    if (wasFull && this.waitingBytes <= WAITING_MAX) this.options.onRoom(true);
    return piece;
  }
}

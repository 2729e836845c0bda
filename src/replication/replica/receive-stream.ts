/**
 * A master's snapshot that is loaded as it comes in, without a file: a source for `Loading`, which waits
 * for it where a file would have more.
 */
import type { LoadOutcome, LoadSource } from '../../server/persistence/loading/loading.js';
import {
  describeFault,
  RdbIntake,
  type RdbLoadParts,
} from '../../server/persistence/loading/rdb-source.js';

export interface StreamedSnapshotOptions {
  /** 0: not known. */
  readonly totalBytes: number;
  /** Whether clients are served from other data meanwhile. */
  readonly isBeside: boolean;
  /** Told when so little waits to be loaded that more may come, and when it is too much. */
  onRoom(hasRoom: boolean): void;
}

/** So many bytes may wait to be loaded; then the master has to. */
const WAITING_MAX = 1024 * 1024;

export class StreamedSnapshot implements LoadSource {
  readonly totalBytes: number;
  readonly isBeside: boolean;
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
    this.isBeside = options.isBeside;
    this.intake = new RdbIntake(parts, {
      totalBytes: options.totalBytes || undefined,
      keepsExpired: true,
      replaces: false,
    });
  }

  // ---- what comes

  push(bytes: Buffer): void {
    this.chunks.push(bytes);
    this.waitingBytes += bytes.length;
    if (this.waitingBytes > WAITING_MAX) this.options.onRoom(false);
    this.onBytes();
  }

  /** That was all. */
  end(): void {
    this.hasEnded = true;
    this.onBytes();
  }

  /** No more will come, though that was not all. */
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
    if (reader.fault !== undefined) return this.failed(describeFault(reader.fault));
    // The end may be missing though no key is: the master may have had more to say.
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

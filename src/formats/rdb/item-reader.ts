/**
 * The driver for incremental RDB parsing. walker.ts knows what the items are.
 *
 *     read(chunk) ─> item, item, item … SHORT: the item is restarted when more bytes have arrived
 *
 * A subclass reads one item per `readItem` call, and sets `isDone` after the last. It must have no
 * lasting side effects before an item's last byte has been read. A compressed file is decompressed
 * on the way, and the offset of a fault in an item then counts decompressed bytes.
 */
import { onDemand } from '../../platform/on-demand.js';
import { CompressedFile } from './compressed-file.js';
import { RdbFault, SHORT } from './fault.js';
import { isCompressedRdb } from './format.js';
import { RdbInput } from './input.js';

export type RdbProgress = 'more' | 'done' | 'fault';

export abstract class ItemReader {
  /** The error that ended reading, if any. */
  fault: RdbFault | undefined = undefined;
  protected isDone = false;
  private compressed: CompressedFile | undefined = undefined;

  constructor(protected input: RdbInput) {}

  /** Bytes read, as they are stored. */
  get offset(): number {
    return (this.compressed?.input ?? this.input).offset;
  }

  /** The received bytes that follow the end of the RDB data. */
  get rest(): Uint8Array {
    return (this.compressed?.input ?? this.input).rest();
  }

  /** If so, the checksums of the compression replace the CRC64. */
  protected get isCompressed(): boolean {
    return this.compressed !== undefined;
  }

  private get progress(): RdbProgress {
    if (this.fault !== undefined) return 'fault';
    return this.isDone && (this.compressed?.isDone ?? true) ? 'done' : 'more';
  }

  /** Consumes a chunk. The caller may reuse its buffer afterwards. */
  read(chunk: Uint8Array): RdbProgress {
    if (this.progress !== 'more') return this.progress;
    try {
      if (this.compressed === undefined) this.parse(chunk);
      else this.compressed.read(chunk);
    } catch (error) {
      return this.fail(error);
    }
    return this.compressed?.isDone ? this.end() : this.progress;
  }

  /** Signals the end of the input. */
  end(): RdbProgress {
    if (this.progress === 'done') return 'done';
    if (this.fault === undefined) this.fail(this.input.cutShort('unexpected end of data'));
    return 'fault';
  }

  /** @throws SHORT, RdbFault */
  protected abstract readItem(): void;

  /**
   * Called when a chunk is used up. No references into it may remain afterwards. @throws RdbFault
   */
  protected releaseInput(): void {}

  /** Called on a fault, to attach the current key to it. */
  protected blame(_fault: RdbFault): void {}

  /** @throws RdbFault */
  private parse(chunk: Uint8Array): void {
    const { input } = this;
    if (this.isDone) return;
    input.feed(chunk);
    if (input.available < input.wanted) input.keep();
    else if (input.offset === 0 && !this.isCompressed && isCompressedRdb(input.rest())) {
      this.input = new RdbInput(undefined, false);
      this.compressed = new (onDemand(CompressedFile))((bytes) => this.parse(bytes));
      this.compressed.read(input.rest());
    } else this.readItems(input);
  }

  private readItems(input: RdbInput): void {
    input.wanted = 0;
    try {
      while (!this.isDone) {
        input.mark();
        this.readItem();
      }
      input.mark();
    } catch (error) {
      if (error !== SHORT) throw error;
      input.keep();
      this.releaseInput();
    }
  }

  private fail(error: unknown): 'fault' {
    if (!(error instanceof RdbFault)) throw error;
    this.blame(error);
    this.fault = error;
    return 'fault';
  }
}

/**
 * The driver for incremental RDB parsing, shared by the loader and the check tool.
 *
 *     read(chunk) ─> item, item, item … SHORT: the item is restarted when more bytes have arrived
 *
 * A subclass reads one item per `readItem` call, and sets `isDone` after the last. It must have no
 * lasting side effects before an item's last byte has been read.
 */
import { RdbFault, SHORT } from './fault.js';
import type { RdbInput } from './input.js';

export type RdbProgress = 'more' | 'done' | 'fault';

export abstract class ItemReader {
  /** The error that ended reading, if any. */
  fault: RdbFault | undefined = undefined;
  protected isDone = false;

  constructor(protected readonly input: RdbInput) {}

  /** Bytes read. */
  get offset(): number {
    return this.input.offset;
  }

  /** The received bytes that follow the end of the RDB data. */
  get rest(): Uint8Array {
    return this.input.rest();
  }

  /** Consumes a chunk. The caller may reuse its buffer afterwards. */
  read(chunk: Uint8Array): RdbProgress {
    const { input } = this;
    if (this.isDone) return 'done';
    if (this.fault !== undefined) return 'fault';
    input.feed(chunk);
    if (input.available < input.wanted) {
      input.keep();
      return 'more';
    }
    input.wanted = 0;
    try {
      while (!this.isDone) {
        input.mark();
        this.readItem();
      }
      input.mark();
      return 'done';
    } catch (error) {
      return error === SHORT ? this.pause() : this.fail(error);
    }
  }

  /** Signals the end of the input. */
  end(): RdbProgress {
    if (this.isDone) return 'done';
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

  private pause(): RdbProgress {
    this.input.keep();
    try {
      this.releaseInput();
    } catch (error) {
      return this.fail(error);
    }
    return 'more';
  }

  private fail(error: unknown): 'fault' {
    if (!(error instanceof RdbFault)) throw error;
    this.blame(error);
    this.fault = error;
    return 'fault';
  }
}

/**
 * The buffers (blocks) that replies are written into, on their way from and to the buffer pool.
 *
 *     take ──> the writer fills it ──> lend ──> it waits for a socket ──> sent ──> take …
 */
import {
  borrowCopy,
  bufferPool,
  returnBuffer,
  SPARE_MIN_BYTES,
} from '../datastructs/memory/buffer-pool.js';
import { withView } from '../datastructs/memory/views.js';

/** Large enough for the replies of a turn, and small enough to stay in the L2 cache. */
export const REPLY_BLOCK_BYTES = 256 * 1024;

export class ReplyBlocks {
  /** Maps each lent chunk to its block, or to itself if it came from `copy`. */
  private readonly lent = new WeakMap<Buffer, Buffer>();

  /** Returns a block with arbitrary content. */
  take(): Buffer {
    return withView(bufferPool.take(REPLY_BLOCK_BYTES));
  }

  /** Lends out the first `length` bytes of a block as a chunk, for a single consumer. */
  lend(block: Buffer, length: number): Buffer {
    const chunk = block.subarray(0, length);
    this.lent.set(chunk, block);
    return chunk;
  }

  /** Lends out a copy of `buf[start..end)` that does not occupy a whole block. */
  copy(buf: Buffer, start: number, end: number): Buffer {
    if (end - start < SPARE_MIN_BYTES) return Buffer.from(buf.subarray(start, end));
    const chunk = borrowCopy(buf, start, end);
    this.lent.set(chunk, chunk);
    return chunk;
  }

  /** Called when a chunk has been written. Returns its block to the pool if the chunk was lent. */
  sent(chunk: Buffer): void {
    const block = this.lent.get(chunk);
    if (block === undefined) return;
    this.lent.delete(chunk);
    if (block === chunk) returnBuffer(chunk);
    else bufferPool.give(block);
  }
}

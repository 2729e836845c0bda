/**
 * A pool of the buffers (blocks) that replies are written into.
 *
 *     take ──> the writer fills it ──> lend ──> it waits for a socket ──> sent ──> take …
 *
 * A new buffer costs several times as much as copying into it, because the kernel must map and zero
 * each page and the garbage collector runs more often. A block that is never returned is simply
 * collected. The pool is held weakly, so its memory is freed when the server stops sending long
 * replies.
 */
import { borrowCopy, returnBuffer, SPARE_MIN_BYTES } from '../datastructs/memory/spare-buffers.js';
import { withView } from '../datastructs/memory/views.js';

/** Large enough for the replies of a turn, and small enough to stay in the L2 cache. */
export const REPLY_BLOCK_BYTES = 256 * 1024;
const FREE_BLOCKS_MAX = 64;

export class ReplyBlocks {
  private free: WeakRef<Buffer[]> | undefined = undefined;
  /** Maps each lent chunk to its block, or to itself if it came from `copy`. */
  private readonly lent = new WeakMap<Buffer, Buffer>();

  /** Returns a block with arbitrary content. */
  take(): Buffer {
    return this.free?.deref()?.pop() ?? withView(Buffer.allocUnsafeSlow(REPLY_BLOCK_BYTES));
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
    else this.giveBack(block);
  }

  /** @param block must no longer be in use */
  giveBack(block: Buffer): void {
    const free = this.free?.deref();
    if (free === undefined) this.free = new WeakRef([block]);
    else if (free.length < FREE_BLOCKS_MAX) free.push(block);
  }
}

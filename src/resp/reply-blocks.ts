/**
 * The buffers that replies are written into, used again and again.
 *
 *     take ──> the writer fills it ──> lend ──> it waits for a socket ──> sent ──> take …
 *
 * Fresh memory costs several times as much as the copy into it: the kernel has to find and clear each
 * page, and the garbage collector runs more often. A block that does not come back is just garbage.
 * Free blocks are held weakly, so a server that sends no more long replies loses them, too.
 */
import { withView } from '../datastructs/memory/views.js';

/** Many turns' replies fit, and it stays in the L2 cache. */
export const REPLY_BLOCK_BYTES = 256 * 1024;
const FREE_BLOCKS_MAX = 64;

export class ReplyBlocks {
  private free: WeakRef<Buffer[]> | undefined = undefined;
  /** The block of each chunk that was lent. */
  private readonly lent = new WeakMap<Buffer, Buffer>();

  /** A block with any bytes in it. */
  take(): Buffer {
    return this.free?.deref()?.pop() ?? withView(Buffer.allocUnsafeSlow(REPLY_BLOCK_BYTES));
  }

  /** The first bytes of a block, as a chunk for one reader. */
  lend(block: Buffer, length: number): Buffer {
    const chunk = block.subarray(0, length);
    this.lent.set(chunk, block);
    return chunk;
  }

  /** Its reader is done with a chunk, which need not be a lent one. */
  sent(chunk: Buffer): void {
    const block = this.lent.get(chunk);
    if (block === undefined) return;
    this.lent.delete(chunk);
    this.giveBack(block);
  }

  /** @param block to which nobody refers any more */
  giveBack(block: Buffer): void {
    const free = this.free?.deref();
    if (free === undefined) this.free = new WeakRef([block]);
    else if (free.length < FREE_BLOCKS_MAX) free.push(block);
  }
}

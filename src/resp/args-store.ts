/**
 * Stores copies of many requests that are freed together: the queued commands of a transaction.
 *
 * Creating a typed array costs more than running a command. The copies therefore share chunks of
 * bytes and of argument tables, and the last chunk is reused after `clear`. Guarded by `npm run
 * bench -- multi`.
 */
import { copyBytes } from '../datastructs/memory/move-bytes.js';
import { withView } from '../datastructs/memory/views.js';
import { Args } from './args.js';

const CHUNK_BYTES = 2048;
const CHUNK_ARGS = 128;
/** A request that needs more than this fraction of a chunk gets its own arrays. */
const SHARED_PART = 1 / 4;

export class ArgsStore {
  /** The total size of the arguments of all copies. */
  bytes = 0;
  private buf = withView(Buffer.allocUnsafeSlow(CHUNK_BYTES));
  private offs = new Int32Array(CHUNK_ARGS);
  private lens = new Int32Array(CHUNK_ARGS);
  private hashes = new Int32Array(CHUNK_ARGS);
  private usedBytes = 0;
  private usedArgs = 0;

  /** @returns a copy that is valid until `clear` */
  keep(args: Args): Args {
    const { count } = args;
    let size = 0;
    for (let i = 0; i < count; i++) size += args.len(i);
    this.bytes += size;
    if (size > CHUNK_BYTES * SHARED_PART || count > CHUNK_ARGS * SHARED_PART) return args.copy();
    this.reserve(size, count);
    const { buf, hashes, lens, offs, usedArgs } = this;
    let at = this.usedBytes;
    for (let i = 0; i < count; i++) {
      const len = args.len(i);
      copyBytes(args.buf, args.off(i), len, buf, at);
      offs[usedArgs + i] = at;
      lens[usedArgs + i] = len;
      hashes[usedArgs + i] = args.hash(i);
      at += len;
    }
    this.usedBytes = at;
    this.usedArgs += count;
    const copy = new Args(buf, offs, lens, hashes);
    copy.base = usedArgs;
    copy.count = count;
    return copy;
  }

  clear(): void {
    this.bytes = 0;
    this.usedBytes = 0;
    this.usedArgs = 0;
  }

  private reserve(size: number, count: number): void {
    if (this.usedBytes + size > CHUNK_BYTES) {
      this.buf = withView(Buffer.allocUnsafeSlow(CHUNK_BYTES));
      this.usedBytes = 0;
    }
    if (this.usedArgs + count > CHUNK_ARGS) {
      this.offs = new Int32Array(CHUNK_ARGS);
      this.lens = new Int32Array(CHUNK_ARGS);
      this.hashes = new Int32Array(CHUNK_ARGS);
      this.usedArgs = 0;
    }
  }
}

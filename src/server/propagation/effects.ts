/**
 * A queue of executed commands that will be propagated together, in order (`also_propagate` in
 * Redis).
 *
 * Their arguments are packed into a few reused arrays:
 *
 *     bytes  SETk1vDELk2 …      offs, lens  of each argument     first, counts  of each command
 *
 * `at` returns one command as Args, without a copy; the result is valid until the next call. Memory
 * beyond KEPT_BYTES is released when the queue is cleared.
 */

import { borrowBuffer, returnBuffer } from '../../datastructs/memory/buffer-pool.js';
import { copyBytes } from '../../datastructs/memory/move-bytes.js';
import { Args } from '../../resp/args.js';

const FIRST_BYTES = 4096;
const FIRST_ARGS = 64;
const KEPT_BYTES = 1024 * 1024;
const KEPT_ARGS = 64 * 1024;
/** Up to this length a loop is faster than a call into Node.js. */
const SHORT_TEXT = 48;

export class EffectQueue {
  /** The number of queued commands. */
  count = 0;
  private readonly dbs: number[] = [];
  private readonly targets: number[] = [];
  private readonly first: number[] = [];
  private readonly counts: number[] = [];
  private args = emptyArgs();
  private usedBytes = 0;
  private usedArgs = 0;

  /** @param to bits of PropagateTo */
  add(db: number, to: number, request: Args): void {
    const { count } = request;
    this.begin(db, to, count);
    for (let i = 0; i < count; i++) {
      const off = request.off(i);
      this.addArg(request.buf, off, off + request.len(i));
    }
  }

  addWords(db: number, to: number, words: readonly (string | Uint8Array)[]): void {
    this.begin(db, to, words.length);
    for (const word of words) {
      if (typeof word === 'string') this.addText(word);
      else this.addArg(word, 0, word.length);
    }
  }

  dbOf(i: number): number {
    return this.dbs[i]!;
  }

  targetsOf(i: number): number {
    return this.targets[i]!;
  }

  at(i: number): Args {
    const { args } = this;
    args.base = this.first[i]!;
    args.count = this.counts[i]!;
    return args;
  }

  clear(): void {
    this.count = 0;
    this.usedBytes = 0;
    this.usedArgs = 0;
    const { buf, offs } = this.args;
    if (buf.length <= KEPT_BYTES && offs.length <= KEPT_ARGS) return;
    returnBuffer(buf);
    this.args = emptyArgs();
  }

  private begin(db: number, to: number, count: number): void {
    const i = this.count++;
    this.dbs[i] = db;
    this.targets[i] = to;
    this.first[i] = this.usedArgs;
    this.counts[i] = count;
    const { args } = this;
    const needed = this.usedArgs + count;
    if (needed <= args.offs.length) return;
    const size = Math.max(needed, args.offs.length * 2);
    args.offs = grown(args.offs, size);
    args.lens = grown(args.lens, size);
    args.hashes = grown(args.hashes, size);
  }

  private addArg(from: Uint8Array, start: number, end: number): void {
    const at = this.reserve(end - start);
    copyBytes(from, start, end - start, this.args.buf, at);
  }

  /** @param text latin1 */
  private addText(text: string): void {
    const at = this.reserve(text.length);
    const { buf } = this.args;
    if (text.length > SHORT_TEXT) buf.write(text, at, 'latin1');
    else for (let i = 0; i < text.length; i++) buf[at + i] = text.charCodeAt(i);
  }

  /** Adds an argument whose bytes are still to be written. @returns its offset */
  private reserve(length: number): number {
    const { args, usedBytes } = this;
    const needed = usedBytes + length;
    if (needed > args.buf.length) {
      // The slack is for the options after a large value, which would otherwise double the buffer.
      const bigger = borrowBuffer(Math.max(needed + FIRST_BYTES, args.buf.length * 2));
      args.buf.copy(bigger, 0, 0, usedBytes);
      returnBuffer(args.buf);
      args.buf = bigger;
    }
    args.offs[this.usedArgs] = usedBytes;
    args.lens[this.usedArgs] = length;
    this.usedArgs++;
    this.usedBytes = needed;
    return usedBytes;
  }
}

function emptyArgs(): Args {
  const words = () => new Int32Array(FIRST_ARGS);
  return new Args(borrowBuffer(FIRST_BYTES), words(), words(), words());
}

function grown(old: Int32Array, size: number): Int32Array {
  const bigger = new Int32Array(size);
  bigger.set(old);
  return bigger;
}

/**
 * A string that does not share a block with its key, because it is long or keeps spare capacity for appends. Up to
 * ARENA_STRING_MAX it is a block of the database's arena. A longer one has a buffer of its own.
 *
 * A block can move between two commands, so `buf` must be read again after a pause.
 */
import { type Arena, blockBytes } from '../datastructs/memory/arena.js';
import { MAX_BUFFER_BYTES } from '../datastructs/memory/buffer-limit.js';
import { fitsWell } from '../datastructs/memory/buffer-pool.js';
import { copyBytes } from '../datastructs/memory/move-bytes.js';
import type { Work } from '../datastructs/work.js';
import type { BigArray, OwnedObject } from './object-table.js';

/** Moving a block of this size takes about 2 ms. */
export const ARENA_STRING_MAX = 8 * 1024 * 1024;
/** The heap size of this object and its view. */
const OBJECT_BYTES = 184;
const EMPTY = new Uint8Array(0);

export class LargeString implements OwnedObject {
  accountedBytes = 0;
  /** Undefined for a buffer of its own, whose bytes after `length` are always zero. */
  arena: Arena | undefined = undefined;
  private address = 0;

  /** Takes over a buffer. */
  constructor(
    public buf: Uint8Array,
    public length: number,
  ) {}

  static copyOf(arena: Arena, value: Uint8Array, off: number, len: number): LargeString {
    const large = new LargeString(value.subarray(off, off + len), len);
    large.reallocate(arena, Math.max(len, 1));
    return large;
  }

  /** The bytes of `start`, followed by zeros. It has spare capacity unless `start` is empty. */
  static padded(arena: Arena, length: number, start: Uint8Array = EMPTY): LargeString {
    const large = new LargeString(start, start.length);
    large.reallocate(arena, start.length > 0 ? grownCapacity(length) : length);
    large.resize(arena, length);
    return large;
  }

  get memoryBytes(): number {
    return this.arena === undefined ? this.buf.length : OBJECT_BYTES;
  }

  get sharedBytes(): number {
    return this.arena === undefined ? 0 : this.buf.length;
  }

  /** Overwrites the string in place if the new length suits its capacity. @returns whether it did */
  overwrite(value: Uint8Array, off: number, len: number): boolean {
    if (!fitsWell(len, this.buf)) return false;
    copyBytes(value, off, len, this.buf, 0);
    if (this.arena === undefined) this.buf.fill(0, len, this.length);
    this.length = len;
    return true;
  }

  /** Truncates the string, or pads it with zeros. */
  resize(arena: Arena, length: number): void {
    if (length > this.buf.length)
      this.reallocate(arena, Math.max(length, grownCapacity(this.length)));
    if (this.arena !== undefined) {
      if (length > this.length) this.buf.fill(0, this.length, length);
    } else if (length < this.length) this.buf.fill(0, length, this.length);
    this.length = length;
  }

  copy(arena: Arena): LargeString {
    return LargeString.copyOf(arena, this.buf, 0, this.length);
  }

  moveTo(arena: Arena): void {
    if (this.arena !== undefined) this.reallocate(arena, this.buf.length);
  }

  // biome-ignore lint/correctness/useYield: one block is one step
  *evacuate(): Work {
    if (this.arena?.isLeaving(this.address)) this.moveTo(this.arena);
  }

  dispose(): readonly BigArray[] {
    this.arena?.free(this.address, this.buf.length);
    return this.abandon();
  }

  abandon(): readonly BigArray[] {
    return this.arena === undefined ? [this.buf] : [];
  }

  private reallocate(target: Arena, capacity: number): void {
    const { address, arena, buf, length } = this;
    if (capacity > ARENA_STRING_MAX) {
      this.buf = capacity === length ? Buffer.allocUnsafeSlow(capacity) : Buffer.alloc(capacity);
      this.arena = undefined;
    } else {
      this.address = target.alloc(capacity);
      this.buf = target.view(this.address, blockBytes(capacity));
      this.arena = target;
    }
    copyBytes(buf, 0, length, this.buf, 0);
    arena?.free(address, buf.length);
  }
}

/** Geometric growth makes appends amortized O(1) per byte. An eighth keeps the spare part small. */
function grownCapacity(length: number): number {
  return Math.min(length + (length >>> 3), MAX_BUFFER_BYTES);
}

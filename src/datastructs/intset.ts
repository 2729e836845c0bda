/**
 * Intset: a set of 64-bit integers, stored as a sorted array of equal-width elements. It is the
 * encoding of small sets whose members are all integers.
 *
 *     [ width: 4 | members: 4 | member | member | … ]        ascending, little-endian
 *
 * The width is 2, 4 or 8 bytes, the most that any member has ever needed. Adding a wider member
 * upgrades all others. That member lies outside their range, so it becomes the first or the last.
 * Removal never downgrades the width. Lookup is a binary search. The format is byte for byte that
 * of Redis's intset.c, because RDB files contain it verbatim.
 *
 * Members are passed in and out as decimal strings. `load` parses one, and `has`, `add` and
 * `remove` operate on the number last loaded. None of them allocates.
 */

import { INT64_TEXT_BYTES, Int64Words } from './intset-value.js';
import type { ByteRange, ByteStore } from './memory/byte-store.js';
import { moveBytes } from './memory/move-bytes.js';
import { readUint32, writeUint32 } from './memory/uint32.js';

const HEADER_BYTES = 8;
const COUNT = 4;
const WIDTH16 = 2;
const WIDTH32 = 4;
const WIDTH64 = 8;

/** The maximum number of members (Redis's limit). */
export const INTSET_MAX_MEMBERS = 1 << 30;

/** An empty intset. */
export const EMPTY_INTSET = Uint8Array.of(WIDTH16, 0, 0, 0, 0, 0, 0, 0);

export class Intset {
  /** The intset's bytes, which belong to `store`. */
  range: ByteRange;

  // The result of `read`: a member in decimal.
  readonly buf = new Uint8Array(INT64_TEXT_BYTES);
  readonly off = 0;
  len = 0;

  private readonly value = new Int64Words();
  private readonly found = new Int64Words();
  /** The index of the loaded number, or its insertion point. Set by `search`. */
  private index = 0;

  constructor(private store: ByteStore) {
    this.range = store.range;
  }

  /** Attaches to another intset. */
  attach(store: ByteStore): this {
    this.store = store;
    this.range = store.range;
    return this;
  }

  /** Initializes the store as an empty intset. */
  static init(store: ByteStore): void {
    store.resize(HEADER_BYTES);
    store.range.buf.set(EMPTY_INTSET, store.range.off);
  }

  /** Number of members. */
  get count(): number {
    const { buf, off } = this.range;
    return readUint32(buf, off + COUNT);
  }

  /** Bytes per member. */
  get width(): number {
    return this.range.buf[this.range.off]!;
  }

  /** Sets `buf`, `off` and `len` to the decimal form of the member at `index`, which must exist. */
  read(index: number): void {
    const { buf, off } = this.range;
    const width = buf[off]!;
    const at = off + HEADER_BYTES + index * width;
    const { found } = this;
    if (width === WIDTH16) found.low = readInt16(buf, at);
    else found.low = readUint32(buf, at);
    found.high = width === WIDTH64 ? readUint32(buf, at + 4) : found.low >> 31;
    this.len = found.write(this.buf, 0);
  }

  /**
   * Parses the operand for `has`, `add` and `remove`.
   * @returns false if the bytes are not the canonical form of a 64-bit integer
   */
  load(bytes: Uint8Array, off: number, len: number): boolean {
    return this.value.parse(bytes, off, len);
  }

  /** Whether the loaded number is a member. */
  has(): boolean {
    return this.neededWidth() <= this.width && this.search();
  }

  /** Adds the loaded number. @returns false if it was a member already */
  add(): boolean {
    const needed = this.neededWidth();
    const width = this.width;
    if (needed > width) {
      this.widen(needed);
      return true;
    }
    if (this.search()) return false;
    const { index, range, store } = this;
    const end = range.len;
    store.resize(end + width);
    const at = HEADER_BYTES + index * width;
    moveBytes(range.buf, range.off + at + width, range.off + at, range.off + end);
    this.write(index, width, this.value.low, this.value.high);
    writeUint32(range.buf, range.off + COUNT, this.count + 1);
    return true;
  }

  /** Removes the loaded number. @returns false if it was not a member */
  remove(): boolean {
    if (!this.has()) return false;
    this.removeAt(this.index);
    return true;
  }

  /** Removes the member at `index`, which must exist. */
  removeAt(index: number): void {
    const { range, store } = this;
    const { buf, off } = range;
    const width = buf[off]!;
    const at = off + HEADER_BYTES + index * width;
    moveBytes(buf, at, at + width, off + range.len);
    writeUint32(buf, off + COUNT, this.count - 1);
    store.resize(range.len - width);
  }

  private neededWidth(): number {
    const { low, high } = this.value;
    if (high !== low >> 31) return WIDTH64;
    return low === (low << 16) >> 16 ? WIDTH16 : WIDTH32;
  }

  /** Searches for the loaded number, and sets `index` to its position or insertion point. */
  private search(): boolean {
    const { buf, off } = this.range;
    const { low, high } = this.value;
    const width = buf[off]!;
    let from = 0;
    let to = this.count;
    // Start with the last member, because members often arrive in ascending order.
    for (let middle = to - 1; from < to; middle = (from + to) >> 1) {
      const at = off + HEADER_BYTES + middle * width;
      const order = compare(buf, at, width, low, high);
      if (order === 0) {
        this.index = middle;
        return true;
      }
      if (order < 0) from = middle + 1;
      else to = middle;
    }
    this.index = from;
    return false;
  }

  /** Upgrades all members to `width`, then prepends or appends the loaded number. */
  private widen(width: number): void {
    const { count, range, store, value } = this;
    const before = this.width;
    const shift = value.high < 0 ? 1 : 0;
    store.resize(HEADER_BYTES + (count + 1) * width);
    const { buf, off } = range;
    // From the last to the first, so that none is overwritten before it is read.
    for (let i = count - 1; i >= 0; i--) {
      const at = off + HEADER_BYTES + i * before;
      const low = before === WIDTH16 ? readInt16(buf, at) : readUint32(buf, at);
      this.write(i + shift, width, low, low >> 31);
    }
    this.write(shift === 1 ? 0 : count, width, value.low, value.high);
    writeUint32(buf, off, width);
    writeUint32(buf, off + COUNT, count + 1);
  }

  private write(index: number, width: number, low: number, high: number): void {
    const { buf, off } = this.range;
    const at = off + HEADER_BYTES + index * width;
    buf[at] = low;
    buf[at + 1] = low >>> 8;
    if (width === WIDTH16) return;
    buf[at + 2] = low >>> 16;
    buf[at + 3] = low >>> 24;
    if (width === WIDTH64) writeUint32(buf, at + 4, high);
  }
}

/** Compares the member at `at` with a number that fits its width: negative, 0 or positive. */
function compare(buf: Uint8Array, at: number, width: number, low: number, high: number): number {
  if (width === WIDTH16) return readInt16(buf, at) - low;
  if (width === WIDTH32) return readUint32(buf, at) - low;
  return readUint32(buf, at + 4) - high || (readUint32(buf, at) >>> 0) - (low >>> 0);
}

function readInt16(buf: Uint8Array, at: number): number {
  return ((buf[at]! | (buf[at + 1]! << 8)) << 16) >> 16;
}

/**
 * A slice of a sparse array: consecutive elements, stored as a sorted array of their indexes and a
 * listpack of their values. Both share one block (../module/pieces.ts).
 */

import { Listpack } from '../../datastructs/listpack.js';
import { ByteRange, type ByteStore, HeapBytes } from '../../datastructs/memory/byte-store.js';
import { scratch } from '../../datastructs/memory/scratch.js';
import type { Piece, PieceStore } from '../module/pieces.js';

export const SLICE_ELEMENTS = 128;
const SLICE_BYTES = 8192;
/** Approximate size on the JavaScript heap. */
const OBJECT_BYTES = 480;
const FIRST_INDEXES = 2;
const FIRST_VALUE_BYTES = 64;

export class Slice implements Piece, ByteStore {
  address = 0;
  count = 0;
  /** May have spare capacity beyond `count`. */
  indexes: BigUint64Array = new BigUint64Array(FIRST_INDEXES);
  /** The listpack. */
  readonly range = new ByteRange();
  /** The length of `indexes` after the next move. */
  private indexCapacity = FIRST_INDEXES;

  constructor(private readonly store: PieceStore) {
    this.range.buf = new Uint8Array(FIRST_VALUE_BYTES);
    Listpack.init(this);
  }

  get capacityBytes(): number {
    return 8 * this.indexes.length + this.range.buf.length;
  }

  get memoryBytes(): number {
    return OBJECT_BYTES + this.capacityBytes;
  }

  get last(): bigint {
    return this.indexes[this.count - 1]!;
  }

  hasRoom(elements: number, bytes: number): boolean {
    return this.count + elements <= SLICE_ELEMENTS && this.range.len + bytes <= SLICE_BYTES;
  }

  /** Whether both slices together would fill at most half of one. */
  canJoin(other: Slice): boolean {
    return this.hasRoom(other.count + SLICE_ELEMENTS / 2, other.range.len + SLICE_BYTES / 2);
  }

  /** The number of elements whose index is less than `index`. */
  rank(index: bigint): number {
    let low = 0;
    for (let high = this.count; low < high; ) {
      const middle = (low + high) >>> 1;
      if (this.indexes[middle]! < index) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** The result is valid until the next call on any slice. */
  valueAt(rank: number): Uint8Array {
    lp.read(lp.attach(this).seek(rank));
    return lp.buf.subarray(lp.off, lp.off + lp.len);
  }

  allValues(): Buffer[] {
    return lp.attach(this).copies();
  }

  /** Visits each element in place, without copying. `visit` must not use any slice. */
  forEach(visit: (index: bigint, buf: Uint8Array, off: number, len: number) => void): void {
    let rank = 0;
    for (let p = lp.attach(this).first(); p !== 0; p = lp.next(p)) {
      lp.read(p);
      visit(this.indexes[rank++]!, lp.buf, lp.off, lp.len);
    }
  }

  set(index: bigint, value: Uint8Array): void {
    const { count } = this;
    const rank = this.rank(index);
    lp.attach(this);
    if (rank < count && this.indexes[rank] === index) {
      lp.replace(lp.seek(rank), value, 0, value.length);
      this.shrinkToFit();
      return;
    }
    if (rank === count) lp.append(value, 0, value.length);
    else lp.insertBefore(lp.seek(rank), value, 0, value.length);
    if (count === this.indexes.length) this.reserve(2 * count, this.range.buf.length);
    this.indexes.copyWithin(rank + 1, rank, count)[rank] = index;
    this.count++;
  }

  /** Removes the elements with ranks in [from, to). */
  remove(from: number, to: number): void {
    if (from === to) return;
    lp.attach(this).removeRange(from, to - from);
    this.indexes.copyWithin(from, to, this.count);
    this.count -= to - from;
    this.shrinkToFit();
  }

  /** Splits the slice in two. @returns the upper half */
  split(): Slice {
    const half = this.count >>> 1;
    const upper = this.copy();
    upper.remove(0, half);
    this.remove(half, this.count);
    return upper;
  }

  copy(store = this.store): Slice {
    const copy = new Slice(store);
    copy.count = this.count;
    copy.indexes = this.indexes;
    Object.assign(copy.range, this.range);
    copy.reserve(this.indexCapacity, this.range.len);
    return copy;
  }

  resize(len: number): void {
    const { length } = this.range.buf;
    if (len > length)
      this.reserve(
        this.indexCapacity,
        Math.max(len, Math.min(length + (length >>> 2), SLICE_BYTES)),
      );
    this.range.len = len;
  }

  moveInto(block: Uint8Array | undefined, capacityBytes: number): void {
    const { indexCapacity, indexes, range } = this;
    const { buf } = range;
    this.indexes = block
      ? new BigUint64Array(block.buffer, block.byteOffset, indexCapacity)
      : new BigUint64Array(indexCapacity);
    this.indexes.set(indexes.length > indexCapacity ? indexes.subarray(0, indexCapacity) : indexes);
    range.buf =
      block?.subarray(8 * indexCapacity) ?? new Uint8Array(capacityBytes - 8 * indexCapacity);
    range.buf.set(buf.length > range.buf.length ? buf.subarray(0, range.len) : buf);
  }

  private reserve(indexes: number, valueBytes: number): void {
    this.indexCapacity = indexes;
    this.store.reallocate(this, 8 * indexes + valueBytes);
  }

  private shrinkToFit(): void {
    const { count, indexCapacity, range } = this;
    if (range.buf.length > 2 * range.len + OBJECT_BYTES || indexCapacity > 3 * count)
      this.reserve(Math.min(count + 1, indexCapacity), range.len);
  }
}

// Scratch listpack, shared by all slices.
const lp = scratch(new Listpack(new HeapBytes()));

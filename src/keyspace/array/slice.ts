/**
 * A slice of a sparse array: consecutive elements, stored as a sorted array of their indexes and a
 * listpack of their values.
 */

import { Listpack } from '../../datastructs/listpack.js';
import { HeapBytes } from '../../datastructs/memory/byte-store.js';

export const SLICE_ELEMENTS = 128;
const SLICE_BYTES = 8192;
/** Approximate size on the JavaScript heap. */
const OBJECT_BYTES = 480;

export class Slice {
  constructor(
    /** May have spare capacity beyond `count`. */
    public indexes = new BigUint64Array(2),
    private values = new HeapBytes(),
    public count = 0,
  ) {
    if (count === 0) Listpack.init(values);
  }

  get memoryBytes(): number {
    return OBJECT_BYTES + this.indexes.byteLength + this.values.range.buf.length;
  }

  get last(): bigint {
    return this.indexes[this.count - 1]!;
  }

  hasRoom(elements: number, bytes: number): boolean {
    return this.count + elements <= SLICE_ELEMENTS && this.values.range.len + bytes <= SLICE_BYTES;
  }

  /** Whether both slices together would fill at most half of one. */
  canJoin(other: Slice): boolean {
    return this.hasRoom(other.count + SLICE_ELEMENTS / 2, other.values.range.len + SLICE_BYTES / 2);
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
    lp.read(lp.attach(this.values).seek(rank));
    return lp.buf.subarray(lp.off, lp.off + lp.len);
  }

  allValues(): Buffer[] {
    return lp.attach(this.values).copies();
  }

  /** Visits each element in place, without copying. `visit` must not use any slice. */
  forEach(visit: (index: bigint, buf: Uint8Array, off: number, len: number) => void): void {
    let rank = 0;
    for (let p = lp.attach(this.values).first(); p !== 0; p = lp.next(p)) {
      lp.read(p);
      visit(this.indexes[rank++]!, lp.buf, lp.off, lp.len);
    }
  }

  set(index: bigint, value: Uint8Array): void {
    const { count } = this;
    const rank = this.rank(index);
    lp.attach(this.values);
    if (rank < count && this.indexes[rank] === index) {
      lp.replace(lp.seek(rank), value, 0, value.length);
      this.shrinkToFit();
      return;
    }
    if (rank === count) lp.append(value, 0, value.length);
    else lp.insertBefore(lp.seek(rank), value, 0, value.length);
    if (count === this.indexes.length) {
      const longer = new BigUint64Array(2 * count);
      longer.set(this.indexes);
      this.indexes = longer;
    }
    this.indexes.copyWithin(rank + 1, rank, count)[rank] = index;
    this.count++;
  }

  /** Removes the elements with ranks in [from, to). */
  remove(from: number, to: number): void {
    if (from === to) return;
    lp.attach(this.values).removeRange(from, to - from);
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

  copy(): Slice {
    return new Slice(this.indexes.slice(), new HeapBytes(this.values.view()), this.count);
  }

  private shrinkToFit(): void {
    const { buf, len } = this.values.range;
    if (buf.length > 2 * len + OBJECT_BYTES) this.values = new HeapBytes(this.values.view());
    if (this.indexes.length > 3 * this.count) this.indexes = this.indexes.slice(0, this.count + 1);
  }
}

// Scratch listpack, shared by all slices.
const lp = new Listpack(new HeapBytes());

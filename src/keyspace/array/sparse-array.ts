/**
 * The array type of Redis 8.8: strings at indexes from 0 to 2^64 - 2. Gaps take no memory.
 *
 *     slices   | 0 1 2 … 127 | 128 129 5000 | 2^40 2^63 |      found by binary search
 *
 * Invariant: no slice is empty, and indexes increase from one slice to the next.
 */

import type { Work } from '../../datastructs/work.js';
import { UINT64_MAX } from '../../text/uint64.js';
import type { ModuleWriter } from '../module/module-value.js';
import { ModuleValue } from '../module/module-value.js';
import { ARRAY_TYPE } from '../type-of.js';
import { Slice } from './slice.js';

export const INDEX_MAX = UINT64_MAX - 1n;

export type ArrayElement = readonly [index: bigint, value: Buffer];

const ARRAY_BYTES = 380;

export class SparseArray extends ModuleValue {
  readonly typeName = ARRAY_TYPE;
  readonly version = 0;
  readonly needsRedis8 = true;
  memoryBytes = ARRAY_BYTES;
  count = 0;
  /** The index at which ARINSERT and ARRING write next; at most INDEX_MAX + 1. */
  next = 0n;
  readonly slices: Slice[] = [];

  /** The highest index plus one. */
  get length(): bigint {
    return (this.slices.at(-1)?.last ?? -1n) + 1n;
  }

  /** The result is valid until the next call on any array. */
  get(index: bigint): Uint8Array | undefined {
    const slice = this.slices[this.placeOf(index)];
    if (slice === undefined) return undefined;
    const rank = slice.rank(index);
    return slice.indexes[rank] === index ? slice.valueAt(rank) : undefined;
  }

  set(index: bigint, value: Uint8Array): void {
    const { slices } = this;
    let place = this.placeOf(index);
    if (place === slices.length) {
      if (slices.at(-1)?.hasRoom(1, value.length)) place--;
      else this.insert(place, new Slice());
    }
    const slice = slices[place]!;
    this.tally(slice, -1);
    slice.set(index, value);
    if (slice.count > 1 && !slice.hasRoom(0, 0)) this.insert(place + 1, slice.split());
    this.tally(slice, 1);
  }

  /** Deletes an inclusive range. The bounds may be given in either order. */
  delete(from: bigint, to: bigint): void {
    const [low, high] = from <= to ? [from, to] : [to, from];
    const first = this.placeOf(low);
    const touched = this.slices.slice(first, this.placeOf(high) + 1);
    const kept = touched.filter((slice) => {
      this.tally(slice, -1);
      if (slice.indexes[0]! >= low && slice.last <= high) return false;
      slice.remove(slice.rank(low), slice.rank(high + 1n));
      this.tally(slice, 1);
      return true;
    });
    if (kept.length < touched.length) this.slices.splice(first, touched.length, ...kept);
  }

  /**
   * Iterates over an inclusive range, in descending order if `from` > `to`. The array may be
   * modified during iteration.
   */
  *elements(from = 0n, to = INDEX_MAX): Generator<ArrayElement> {
    const isUp = from <= to;
    let [low, high] = isUp ? [from, to] : [to, from];
    while (low <= high) {
      let place = this.placeOf(isUp ? low : high);
      if (!isUp && (this.slices[place]?.indexes[0] ?? UINT64_MAX) > high) place--;
      const slice = this.slices[place];
      if (slice === undefined) return;
      const found = slice
        .allValues()
        .map((value, rank): ArrayElement => [slice.indexes[rank]!, value])
        .slice(slice.rank(low), slice.rank(high + 1n));
      if (isUp) low = slice.last + 1n;
      else high = slice.indexes[0]! - 1n;
      yield* isUp ? found : found.reverse();
    }
  }

  /**
   * Prepares the array for use as a ring buffer of `size` elements. A ring that shrinks, or grows
   * after it has wrapped around, is rebuilt from index 0 with its newest elements, back to the
   * first gap.
   */
  fitRing(size: bigint): void {
    const { length, next } = this;
    const hasComeRound = next > 0n && next < length;
    if (size === length || (size > length && !hasComeRound)) return;
    const newest = (next + length - 1n) % length;
    const values: Buffer[] = [];
    for (let age = 0n; age < size && age < length; age++) {
      const value = this.get((newest + length - age) % length);
      if (value === undefined) break;
      values.push(Buffer.from(value));
    }
    this.delete(0n, INDEX_MAX);
    this.next = 0n;
    for (const value of values.reverse()) this.set(this.next++, value);
  }

  copy(): SparseArray {
    const copy = new SparseArray();
    for (const slice of this.slices) copy.insert(copy.slices.length, slice.copy());
    copy.next = this.next;
    return copy;
  }

  /** Used only for the digest: arrays have their own type in RDB files. */
  *save(out: ModuleWriter): Work {
    out.unsigned(this.next);
    for (const [index, value] of this.elements()) {
      out.unsigned(index);
      yield* out.longString(value);
    }
  }

  /** The position of the first slice whose last index is >= `index`; `slices.length` if none. */
  private placeOf(index: bigint): number {
    let low = 0;
    for (let high = this.slices.length; low < high; ) {
      const middle = (low + high) >>> 1;
      if (this.slices[middle]!.last < index) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  private insert(place: number, slice: Slice): void {
    this.slices.splice(place, 0, slice);
    this.tally(slice, 1);
  }

  private tally(slice: Slice, sign: 1 | -1): void {
    this.count += sign * slice.count;
    this.memoryBytes += sign * slice.memoryBytes;
  }
}

/**
 * The array type of Redis 8.8: strings at indexes from 0 to 2^64 - 2. Gaps take no memory.
 *
 *     slices   | 0 1 2 … 127 | 128 129 5000 | 2^40 2^63 |      found by binary search
 *
 * Invariant: no slice is empty, and indexes increase from one slice to the next.
 *
 * While `elements` is being iterated, the list and its slices are copied on write.
 */

import type { Arena } from '../../datastructs/memory/arena.js';
import type { Work } from '../../datastructs/work.js';
import { UINT64_MAX } from '../../text/uint64.js';
import type { ModuleWriter } from '../module/module-value.js';
import { PiecedValue } from '../module/pieced-value.js';
import { PieceStore } from '../module/pieces.js';
import { ARRAY_TYPE } from '../type-of.js';
import { BUFFER_BYTES, Slice } from './slice.js';

export const INDEX_MAX = UINT64_MAX - 1n;

export type ArrayElement = readonly [index: bigint, value: Buffer];

/** Measured heap size of an array without its slices. */
const ARRAY_BYTES = 256;

export class SparseArray extends PiecedValue {
  totalBytes = ARRAY_BYTES;
  count = 0;
  /** The index at which ARINSERT and ARRING write next; at most INDEX_MAX + 1. */
  next = 0n;
  slices: Slice[] = [];
  /** The slices that no reader has. Undefined until the list itself has been copied. */
  private unshared: WeakSet<Slice> | undefined = undefined;
  readonly store: PieceStore;

  /** @param arena if given, the array must be stored or disposed of */
  constructor(arena?: Arena) {
    super();
    this.store = new PieceStore(arena);
  }

  get typeName(): string {
    return ARRAY_TYPE;
  }

  get version(): number {
    return 0;
  }

  get needsRedis8(): boolean {
    return true;
  }

  override get memoryBytes(): number {
    return super.memoryBytes - BUFFER_BYTES * this.store.placedCount;
  }

  protected get pieces(): readonly Slice[] {
    return this.slices;
  }

  /** The highest index plus one. */
  get length(): bigint {
    return (this.slices.at(-1)?.last ?? -1n) + 1n;
  }

  /** The result is valid until the next call on any array. */
  get(index: bigint): Uint8Array | undefined {
    const slice = this.slices[Slice.placeOf(this.slices, index)];
    if (slice === undefined) return undefined;
    const rank = slice.rank(index);
    return slice.indexAt(rank) === index ? slice.valueAt(rank) : undefined;
  }

  set(index: bigint, buf: Uint8Array, off = 0, len = buf.length): void {
    const slices = this.writableSlices();
    let place = Slice.placeOf(this.slices, index);
    if (place === slices.length) {
      if (slices.at(-1)?.hasRoom(1, len)) place--;
      else this.insert(place, new Slice(this.store));
    }
    this.tally(this.slices[place]!, -1);
    const slice = this.writableAt(place);
    slice.set(index, buf, off, len);
    if (slice.count > 1 && !slice.hasRoom(0, 0)) this.insert(place + 1, slice.split());
    this.tally(slice, 1);
  }

  /** Deletes an inclusive range. The bounds may be given in either order. */
  delete(from: bigint, to: bigint): void {
    const low = from <= to ? from : to;
    const end = (from <= to ? to : from) + 1n;
    const slices = this.writableSlices();
    const first = Slice.placeOf(slices, low);
    let kept = first;
    let place = first;
    for (let hasMore = true; hasMore && place < slices.length; place++) {
      const old = slices[place]!;
      const fromRank = old.rank(low);
      const toRank = old.rank(end);
      hasMore = toRank === old.count;
      this.tally(old, -1);
      if (hasMore && fromRank === 0) this.store.drop(old);
      else {
        const slice = this.writableAt(place);
        slice.remove(fromRank, toRank);
        this.tally(slice, 1);
        slices[kept++] = slice;
      }
    }
    if (kept < place) slices.splice(kept, place - kept);
    this.joinIfSmall(first);
    if (first > 0) this.joinIfSmall(first - 1);
  }

  /**
   * Iterates over an inclusive range, in descending order if `from` > `to`. It sees the array as it
   * was at the first step, even if the array is modified meanwhile.
   */
  *elements(from = 0n, to = INDEX_MAX): Generator<ArrayElement> {
    const { slices } = this;
    const isUp = from <= to;
    const [low, high] = isUp ? [from, to] : [to, from];
    let place = Slice.placeOf(this.slices, from);
    if (!isUp && (slices[place]?.first ?? UINT64_MAX) > high) place--;
    this.store.addReaders(1);
    this.unshared = undefined;
    try {
      for (; ; place += isUp ? 1 : -1) {
        const slice = slices[place];
        if (slice === undefined || slice.first > high || slice.last < low) return;
        const values = slice.allValues();
        const [start, end] = [slice.rank(low), slice.rank(high + 1n)];
        for (let i = start; i < end; i++) {
          const rank = isUp ? i : start + end - 1 - i;
          yield [slice.indexAt(rank), values[rank]!];
        }
      }
    } finally {
      this.store.addReaders(-1);
      if (this.store.readers === 0) this.unshared = undefined;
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

  copy(arena: Arena): SparseArray {
    const copy = new SparseArray(arena);
    for (const slice of this.slices) copy.insert(copy.slices.length, slice.copy(copy.store));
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

  private writableSlices(): Slice[] {
    if (this.store.readers > 0 && this.unshared === undefined) {
      this.slices = this.slices.slice();
      this.unshared = new WeakSet();
    }
    return this.slices;
  }

  /** Call `writableSlices` first. */
  private writableAt(place: number): Slice {
    const { slices, unshared } = this;
    if (unshared?.has(slices[place]!) === false) {
      this.store.drop(slices[place]!);
      slices[place] = slices[place]!.copy();
      unshared.add(slices[place]);
    }
    return slices[place]!;
  }

  /** Merges the next slice into the one at `place` if both are small. Call `writableSlices` first. */
  private joinIfSmall(place: number): void {
    const { slices } = this;
    const next = slices.at(place + 1);
    if (next === undefined || !slices[place]!.canJoin(next)) return;
    this.tally(slices[place]!, -1);
    this.tally(next, -1);
    const slice = this.writableAt(place);
    for (const [rank, value] of next.allValues().entries()) slice.set(next.indexAt(rank), value);
    slices.splice(place + 1, 1);
    this.store.drop(next);
    this.tally(slice, 1);
  }

  private insert(place: number, slice: Slice): void {
    // The first `splice` would reserve space for 17 elements.
    if (this.slices.length === 0) this.slices = [slice];
    else this.slices.splice(place, 0, slice);
    this.tally(slice, 1);
  }

  private tally(slice: Slice, sign: 1 | -1): void {
    this.count += sign * slice.count;
    this.totalBytes += sign * slice.memoryBytes;
  }
}

/**
 * The array type of Redis 8.8: strings at indexes from 0 to 2^64 - 2. Gaps take no memory.
 *
 *     slices   | 0 1 2 … 127 | 128 129 5000 | 2^40 2^63 |      found by binary search
 *
 * Invariant: no slice is empty, and indexes increase from one slice to the next.
 *
 * During a `longRead`, the list and its slices are copied on write.
 */

import type { Arena } from '../../datastructs/memory/arena.js';
import type { ByteRange } from '../../datastructs/memory/byte-store.js';
import type { RecordReader, RecordWriter } from '../../datastructs/record.js';
import type { Work } from '../../datastructs/work.js';
import type { ModuleWriter } from '../module/module-value.js';
import { PiecedValue } from '../module/pieced-value.js';
import { PieceStore } from '../module/pieces.js';
import { Packer, RdbNeed } from '../packing/packer.js';
import { ARRAY_TYPE } from '../type-of.js';
import {
  type ArrayIndex,
  INDEX_MAX,
  packIndex,
  shifted,
  unpackIndex,
  wrapped,
} from './array-index.js';
import { ArrayCursor } from './cursor.js';
import { BUFFER_BYTES, Slice } from './slice.js';

/** Measured heap size of an array without its slices. */
const ARRAY_BYTES = 256;
/** Unpacking takes time for each slice, although most commands use only one. */
const PACKED_MAX_SLICES = 8;

export class SparseArray extends PiecedValue {
  private static readonly packer = new (class extends Packer<SparseArray> {
    pack({ next, slices, store }: SparseArray, out: RecordWriter): boolean {
      const { length } = slices;
      if (!store.isPackable || length > PACKED_MAX_SLICES || store.placedCount < length)
        return false;
      packIndex(next, out);
      out.int(length);
      for (const slice of slices) slice.pack(out);
      return true;
    }

    unpack(input: RecordReader, arena: Arena): SparseArray {
      const array = new SparseArray(arena);
      array.next = unpackIndex(input);
      const slices = new Array<Slice>(input.int());
      for (let i = 0; i < slices.length; i++) {
        slices[i] = Slice.unpack(input, array.store);
        array.tally(slices[i]!, 1);
      }
      array.slices = slices;
      return array;
    }

    override needOf(): number {
      return RdbNeed.Arrays;
    }
  })();

  totalBytes = ARRAY_BYTES;
  count = 0;
  /** The index at which ARINSERT and ARRING write next; at most INDEX_MAX + 1. */
  next: ArrayIndex = 0;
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

  override get packer(): Packer {
    return SparseArray.packer;
  }

  override get memoryBytes(): number {
    return super.memoryBytes - BUFFER_BYTES * this.store.placedCount;
  }

  protected get pieces(): readonly Slice[] {
    return this.slices;
  }

  /** The highest index plus one. */
  get length(): ArrayIndex {
    return shifted(this.slices.at(-1)?.last ?? -1, 1);
  }

  /** The result is valid until the next call on any array. */
  get(index: ArrayIndex): ByteRange | undefined {
    const slice = this.slices[Slice.placeOf(this.slices, index)];
    if (slice === undefined) return undefined;
    const rank = slice.find(index);
    return rank < 0 ? undefined : slice.valueAt(rank);
  }

  set(index: ArrayIndex, buf: Uint8Array, off = 0, len = buf.length): void {
    const slices = this.writableSlices();
    let place = Slice.placeOf(this.slices, index);
    if (place === slices.length) {
      if (slices.at(-1)?.hasRoom(1, len)) place--;
      else this.insert(place, Slice.empty(this.store));
    }
    this.tally(this.slices[place]!, -1);
    const slice = this.writableAt(place);
    slice.set(index, buf, off, len);
    if (slice.count > 1 && !slice.hasRoom(0, 0)) this.insert(place + 1, slice.split());
    this.tally(slice, 1);
  }

  /** Writes at `next`, and advances it. */
  setNext(buf: Uint8Array, off: number, len: number): void {
    this.set(this.next, buf, off, len);
    this.next = shifted(this.next, 1);
  }

  /** Deletes an inclusive range. The bounds may be given in either order. */
  delete(from: ArrayIndex, to: ArrayIndex): void {
    const low = from <= to ? from : to;
    const end = shifted(from <= to ? to : from, 1);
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

  /** For a reader that sees no write before it ends. */
  cursor(from: ArrayIndex = 0, to: ArrayIndex = INDEX_MAX): ArrayCursor {
    return new ArrayCursor(this.slices, from, to);
  }

  /** Runs a reader that yields. It sees the array as it was at the first step. */
  *longRead(from: ArrayIndex, to: ArrayIndex, read: (cursor: ArrayCursor) => Work): Work {
    this.store.addReaders(1);
    this.unshared = undefined;
    try {
      yield* read(this.cursor(from, to));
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
  fitRing(size: ArrayIndex): void {
    const { length, next } = this;
    const hasComeRound = next > 0 && next < length;
    if (size === length || (size > length && !hasComeRound)) return;
    const values: Buffer[] = [];
    let index = wrapped(next, length);
    while (values.length < size && values.length < length) {
      index = shifted(index === 0 ? length : index, -1);
      const value = this.get(index);
      if (value === undefined) break;
      values.push(Buffer.from(value.buf.subarray(value.off, value.off + value.len)));
    }
    this.delete(0, INDEX_MAX);
    this.next = values.length;
    for (const [i, value] of values.reverse().entries()) this.set(i, value);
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
    yield* this.longRead(0, INDEX_MAX, function* (cursor) {
      while (cursor.next()) {
        out.unsigned(cursor.index);
        yield* out.longString(cursor.copyValue());
      }
    });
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
    for (const cursor = new ArrayCursor([next], 0, next.last); cursor.next();) {
      const { buf, off, len } = cursor.value();
      slice.set(cursor.index, buf, off, len);
    }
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

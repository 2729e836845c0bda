/**
 * Reads a range of an array in place. The slices must not change meanwhile, but their blocks may move.
 */
import { Listpack } from '../../datastructs/listpack.js';
import { type ByteRange, HeapBytes } from '../../datastructs/memory/byte-store.js';
import { copyBytes } from '../../datastructs/memory/move-bytes.js';
import { type ArrayIndex, shifted } from './array-index.js';
import { Slice } from './slice.js';

const NO_BYTES = new HeapBytes();

export class ArrayCursor {
  /** The current value is at `position` of this listpack. */
  readonly values = new Listpack(NO_BYTES);
  position = 0;
  private place: number;
  private rank = 0;
  /** The elements of the range that follow in this slice. */
  private left = 0;
  private readonly step: 1 | -1;
  private readonly low: ArrayIndex;
  private readonly end: ArrayIndex;

  /** The range is inclusive, and descending if `from` > `to`. The cursor starts before it. */
  constructor(
    private readonly slices: readonly Slice[],
    from: ArrayIndex,
    to: ArrayIndex,
  ) {
    const isUp = from <= to;
    this.step = isUp ? 1 : -1;
    this.low = isUp ? from : to;
    this.end = shifted(isUp ? to : from, 1);
    let first = Slice.placeOf(slices, from);
    if (!isUp && (first === slices.length || slices[first]!.indexAt(0) > from)) first--;
    this.place = first - this.step;
  }

  get index(): ArrayIndex {
    return this.slices[this.place]!.indexAt(this.rank);
  }

  /** @returns false at the end of the range */
  next(): boolean {
    if (this.left === 0) return this.nextSlice();
    const { position, step, values } = this;
    this.left--;
    this.rank += step;
    this.position = step > 0 ? values.next(position) : values.prev(position);
    return true;
  }

  /** The result is valid until the next step or yield. */
  value(): ByteRange {
    this.values.read(this.position);
    return this.values;
  }

  copyValue(): Buffer {
    const { buf, off, len } = this.value();
    const copy = Buffer.allocUnsafe(len);
    copyBytes(buf, off, len, copy, 0);
    return copy;
  }

  private nextSlice(): boolean {
    const place = this.place + this.step;
    if (place < 0 || place >= this.slices.length) return false;
    const slice = this.slices[place]!;
    const from = slice.rank(this.low);
    const to = slice.rank(this.end);
    if (from === to) return false;
    this.place = place;
    this.left = to - from - 1;
    this.rank = this.step > 0 ? from : to - 1;
    this.position = this.values.attach(slice).seek(this.rank);
    return true;
  }
}

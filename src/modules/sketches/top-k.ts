/**
 * The most frequent items of a stream, by HeavyKeeper (Gong and others, 2018).
 *
 * An item hashes to one cell in each row, which holds a fingerprint and a count. If the cell
 * belongs to another item, its count is decremented with probability decay^count, and at 0 the new
 * item takes the cell. So frequent items keep their cells. The top k are kept in a min-heap.
 *
 * Random numbers come from a counter that is saved with the value, in bytes that Redis's layout
 * leaves unused. So a replica and an AOF replay draw the same numbers.
 */

import { murmur32 } from '../../datastructs/hashing/murmur32.js';
import { readUint32, writeUint32 } from '../../datastructs/memory/uint32.js';
import type { Work } from '../../datastructs/work.js';
import type { ModuleLoad, ModuleReader, ModuleWriter } from '../../keyspace/module/module-value.js';
import { ArraySketch } from './array-sketch.js';
import { MAX_COUNTER } from './count-min.js';
import { copyOf, isCount, OBJECT_BYTES, wordsOf } from './sizes.js';

export const CELL_BYTES = 8;
const PRINT_SEED = 1919;
/**
 * The layout of a heap slot in an RDB file: its size and the offsets of its fields. The fingerprint
 * is at 0.
 */
const Place = { Bytes: 24, Length: 4, Count: 16, Unused: 20 } as const;

export interface TopKShape {
  readonly k: number;
  readonly width: number;
  readonly depth: number;
  readonly decay: number;
}

export class TopK extends ArraySketch {
  private cells: Uint32Array;
  /** The heap. Items are latin1. */
  private readonly prints: Int32Array;
  private readonly counts: Uint32Array;
  private items: (string | undefined)[];
  private itemBytes = 0;
  /** The number of random draws so far. Its bytes are hashed to make the next one. */
  private readonly draws = new Uint8Array(4);

  constructor(
    readonly shape: TopKShape,
    bytes: Uint8Array,
  ) {
    super();
    this.cells = wordsOf(bytes);
    this.pushArray(bytes);
    this.prints = new Int32Array(shape.k);
    this.counts = new Uint32Array(shape.k);
    this.items = new Array(shape.k).fill(undefined);
  }

  get typeName(): string {
    return 'TopK-TYPE';
  }

  get version(): number {
    return 0;
  }

  get memoryBytes(): number {
    return 4 * OBJECT_BYTES + this.outsideBytes + Place.Bytes * this.shape.k + this.itemBytes;
  }

  /** An estimate of the most random draws that `add` makes for one row. */
  drawsFor(amount: number): number {
    const { decay } = this.shape;
    return decay === 1 || amount <= 1
      ? 1
      : Math.min(amount, 1 - Math.log(amount) / Math.log(decay));
  }

  /** @returns the item that this one has expelled from the list */
  add(src: Buffer, off: number, len: number, amount: number): string | undefined {
    const { cells } = this;
    const print = murmur32(src, off, len, PRINT_SEED);
    let best = 0;
    for (let row = 0; row < this.shape.depth; row++) {
      const at = this.cellAt(src, off, len, row);
      const isOthers = cells[at + 1] !== 0 && (cells[at]! | 0) !== print;
      const gain = isOthers ? this.wearDown(at + 1, amount) : amount;
      if (isOthers && gain === 0) continue;
      cells[at] = print;
      cells[at + 1] = Math.min(cells[at + 1]! + gain, MAX_COUNTER);
      best = Math.max(best, cells[at + 1]!);
    }
    if (best < this.counts[0]!) return undefined;
    const item = src.toString('latin1', off, off + len);
    const place = this.placeOf(print, item);
    const expelled = place < 0 ? this.items[0] : undefined;
    if (place < 0) this.itemBytes += len - (expelled?.length ?? 0);
    this.sink(Math.max(place, 0), print, best, item);
    return expelled;
  }

  has(src: Buffer, off: number, len: number): boolean {
    return (
      this.placeOf(murmur32(src, off, len, PRINT_SEED), src.toString('latin1', off, off + len)) >= 0
    );
  }

  count(src: Buffer, off: number, len: number): number {
    const print = murmur32(src, off, len, PRINT_SEED);
    let best = 0;
    for (let row = 0; row < this.shape.depth; row++) {
      const at = this.cellAt(src, off, len, row);
      if ((this.cells[at]! | 0) === print) best = Math.max(best, this.cells[at + 1]!);
    }
    return best < this.counts[0]! && this.has(src, off, len) ? 0 : best;
  }

  /** Sorted by descending count. */
  list(): { item: string; count: number }[] {
    return this.items
      .map((item = '', place) => ({ item, count: this.counts[place]! }))
      .filter(({ count }) => count > 0)
      .sort((a, b) => b.count - a.count);
  }

  copy(): TopK {
    const copy = new TopK(this.shape, copyOf(this.view(0)));
    copy.prints.set(this.prints);
    copy.counts.set(this.counts);
    copy.draws.set(this.draws);
    copy.items = this.items.slice();
    copy.itemBytes = this.itemBytes;
    return copy;
  }

  *save(out: ModuleWriter): Work {
    const { decay, depth, k, width } = this.shape;
    for (const n of [k, width, depth]) out.unsigned(n);
    out.double(decay);
    yield* out.longString(this.view(0));
    const heap = new Uint8Array(k * Place.Bytes);
    for (let place = 0, at = 0; place < k; place++, at += Place.Bytes) {
      writeUint32(heap, at, this.prints[place]!);
      writeUint32(heap, at + Place.Length, this.items[place]?.length ?? 0);
      writeUint32(heap, at + Place.Count, this.counts[place]!);
    }
    heap.set(this.draws, Place.Unused);
    yield* out.longString(heap);
    for (const item of this.items) {
      yield* out.longString(Buffer.from(`${item ?? ''}\0`, 'latin1'));
      if (out.isFull) yield;
    }
  }

  /** @param input positioned at the first item */
  loadHeap(heap: Buffer, input: ModuleReader): void {
    heap.copy(this.draws, 0, Place.Unused);
    for (let place = 0, at = 0; at < heap.length; place++, at += Place.Bytes) {
      const item = input.string().toString('latin1').slice(0, -1);
      const print = readUint32(heap, at);
      const isFree = item === '' && print === 0;
      this.put(place, print, readUint32(heap, at + Place.Count), isFree ? undefined : item);
      this.itemBytes += item.length;
    }
  }

  protected override moved(array: Uint8Array): void {
    this.cells = wordsOf(array);
  }

  private cellAt(src: Uint8Array, off: number, len: number, row: number): number {
    const { width } = this.shape;
    return 2 * (row * width + ((murmur32(src, off, len, row) >>> 0) % width));
  }

  /**
   * Makes up to `tries` attempts to decay a count. @returns the tries left, including the one that
   * took it to 0; 0 if it survived
   */
  private wearDown(at: number, tries: number): number {
    const { cells } = this;
    const { decay } = this.shape;
    if (decay === 1) {
      const count = cells[at]!;
      cells[at] = Math.max(0, count - tries);
      return Math.max(0, tries - count + 1);
    }
    for (let left = tries; left > 0; left--) {
      // One draw from a geometric distribution gives the number of failures before the next
      // success.
      left -= Math.floor(Math.log(this.draw()) / Math.log1p(-(decay ** cells[at]!)));
      if (left > 0 && --cells[at]! === 0) return left;
    }
    return 0;
  }

  /** A uniform random number in (0, 1). */
  private draw(): number {
    const { draws } = this;
    writeUint32(draws, 0, readUint32(draws, 0) + 1);
    return ((murmur32(draws, 0, 4, 0) >>> 0) + 0.5) / 2 ** 32;
  }

  private placeOf(print: number, item: string): number {
    let place = this.prints.indexOf(print);
    while (place >= 0 && this.items[place] !== item) place = this.prints.indexOf(print, place + 1);
    return place;
  }

  /**
   * Sifts an item down from `from`. As in Redis, it moves past an equal count only in its first
   * step.
   */
  private sink(from: number, print: number, count: number, item: string): void {
    const { counts } = this;
    let place = from;
    for (let child = 2 * place + 1; child < counts.length; child = 2 * place + 1) {
      if (child + 1 < counts.length && counts[child + 1]! < counts[child]!) child++;
      if (counts[child]! > count || (counts[child] === count && place !== from)) break;
      this.put(place, this.prints[child]!, counts[child]!, this.items[child]);
      place = child;
    }
    this.put(place, print, count, item);
  }

  private put(place: number, print: number, count: number, item: string | undefined): void {
    this.prints[place] = print;
    this.counts[place] = count;
    this.items[place] = item;
  }
}

export const loadTopK: ModuleLoad = (input, version) => {
  if (version !== 0) return undefined;
  const k = input.unsigned();
  const width = input.unsigned();
  const depth = input.unsigned();
  const decay = input.double();
  const cells = copyOf(input.view());
  const heap = input.string();
  if (!(decay > 0 && decay <= 1)) throw input.fault('its decay is not between 0 and 1');
  if (cells.length === 0 || cells.length !== CELL_BYTES * width * depth)
    throw input.fault('the number of buckets does not match the width and depth');
  if (!isCount(k, 1, input.remaining) || heap.length !== Place.Bytes * k)
    throw input.fault('the item list does not have its declared length');
  const topK = new TopK({ k, width, depth, decay }, cells);
  topK.loadHeap(heap, input);
  return topK;
};

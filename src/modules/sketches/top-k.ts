/**
 * The most frequent items of a stream, by HeavyKeeper (Gong and others, 2018).
 *
 * An item hashes to one cell in each row, which holds a fingerprint and a count. If the cell
 * belongs to another item, its count is decremented with probability decay^count, and at 0 the new
 * item takes the cell. So frequent items keep their cells. The top k are kept in a min-heap.
 *
 * The cells are one array. The heap is another, with k words for each field of its slots:
 *
 *     | fingerprints | counts | item lengths | item offsets | items, without gaps | spare |
 *
 * Removing an item moves those after it. So the items of a long list, and those that do not fit, are
 * strings instead.
 *
 * Random numbers come from a counter that is saved with the value, in bytes that Redis's layout
 * leaves unused. So a replica and an AOF replay draw the same numbers.
 */

import { murmur32 } from '../../datastructs/hashing/murmur32.js';
import { blockBytes } from '../../datastructs/memory/arena.js';
import { copyBytes, moveBytes, sameBytes } from '../../datastructs/memory/move-bytes.js';
import { readUint32, writeUint32 } from '../../datastructs/memory/uint32.js';
import type { RecordReader, RecordWriter } from '../../datastructs/record.js';
import type { Work } from '../../datastructs/work.js';
import type { ModuleLoad, ModuleReader, ModuleWriter } from '../../keyspace/module/module-value.js';
import type { Packer } from '../../keyspace/packing/packer.js';
import { ArraySketch, SketchPacker } from './array-sketch.js';
import { MAX_COUNTER } from './count-min.js';
import { copyOf, isCount, OBJECT_BYTES, zeroed } from './sizes.js';

export const CELL_BYTES = 8;
const PRINT_SEED = 1919;
/**
 * The layout of a heap slot in an RDB file: its size and the offsets of its fields. The fingerprint
 * is at 0.
 */
const Place = { Bytes: 24, Length: 4, Count: 16, Unused: 20 } as const;
const CELLS = 0;
const HEAP = 1;
const Field = { Print: 0, Count: 1, Length: 2, Offset: 3 } as const;
const SLOT_BYTES = 16;
/** The offsets of slots whose item is not in the array. All others are positive. */
const FREE = 0;
const IN_STRINGS = -1;
const INLINE_MAX_K = 1024;
const INLINE_MAX_BYTES = 32 * 1024;
const MAX_SPARE_BYTES = 256;
/** From here on, a native search is worth the view that it needs. */
const NATIVE_SEARCH_WORDS = 256;
const EXPELLED = { buf: new Uint8Array(INLINE_MAX_BYTES), off: 0, len: 0 };
const DRAW = new Uint8Array(4);

/** Bytes, or a latin1 string. */
export type Item =
  string | { readonly buf: Uint8Array; readonly off: number; readonly len: number };

export interface TopKShape {
  readonly k: number;
  readonly width: number;
  readonly depth: number;
  readonly decay: number;
}

export class TopK extends ArraySketch {
  /** Each array is in these words, from its start on. */
  private cells: Int32Array = undefined!;
  private cellsStart = 0;
  private heap: Int32Array = undefined!;
  private heapStart = 0;
  private inlineBytes = 0;
  /** By place, in latin1. Undefined while there are none. */
  private strings: (string | undefined)[] | undefined = undefined;
  private stringCount = 0;
  private stringBytes = 0;
  /** The number of random draws so far. Its bytes are hashed to make the next one. */
  private draws = 0;

  /** @param cells undefined only for unpacking */
  constructor(
    readonly shape: TopKShape,
    cells: Uint8Array | undefined,
    heap?: Uint8Array,
  ) {
    super();
    if (cells === undefined) return;
    this.pushArray(cells);
    this.pushArray(heap ?? zeroed(SLOT_BYTES * shape.k));
    this.moved();
  }

  get typeName(): string {
    return 'TopK-TYPE';
  }

  get version(): number {
    return 0;
  }

  get memoryBytes(): number {
    return OBJECT_BYTES + this.outsideBytes + 8 * (this.strings?.length ?? 0) + this.stringBytes;
  }

  override get packer(): Packer {
    return PACKER;
  }

  /** An estimate of the most random draws that `add` makes for one row. */
  drawsFor(amount: number): number {
    const { decay } = this.shape;
    return decay === 1 || amount <= 1
      ? 1
      : Math.min(amount, 1 - Math.log(amount) / Math.log(decay));
  }

  /** @returns the item that this one has expelled from the list, valid until the next call */
  add(src: Buffer, off: number, len: number, amount: number): Item | undefined {
    const { cells } = this;
    const print = murmur32(src, off, len, PRINT_SEED);
    let best = 0;
    for (let row = 0; row < this.shape.depth; row++) {
      const at = this.cellAt(src, off, len, row);
      const isOthers = cells[at + 1] !== 0 && cells[at] !== print;
      const gain = isOthers ? this.wearDown(at + 1, amount) : amount;
      if (isOthers && gain === 0) continue;
      cells[at] = print;
      cells[at + 1] = Math.min((cells[at + 1]! >>> 0) + gain, MAX_COUNTER);
      best = Math.max(best, cells[at + 1]! >>> 0);
    }
    if (best < this.countAt(0)) return undefined;
    const place = this.placeOf(print, src, off, len);
    const expelled = place < 0 ? this.copyOfItem(0) : undefined;
    if (place < 0) this.setItem(0, print, src, off, len);
    this.sink(Math.max(place, 0), best);
    return expelled;
  }

  has(src: Buffer, off: number, len: number): boolean {
    return this.placeOf(murmur32(src, off, len, PRINT_SEED), src, off, len) >= 0;
  }

  count(src: Buffer, off: number, len: number): number {
    const print = murmur32(src, off, len, PRINT_SEED);
    let best = 0;
    for (let row = 0; row < this.shape.depth; row++) {
      const at = this.cellAt(src, off, len, row);
      if (this.cells[at] === print) best = Math.max(best, this.cells[at + 1]! >>> 0);
    }
    return best < this.countAt(0) && this.has(src, off, len) ? 0 : best;
  }

  /** Sorted by descending count. The items are valid until a change or a pause. */
  list(): { item: Item; count: number }[] {
    const all = [];
    for (let place = 0; place < this.shape.k; place++) {
      const count = this.countAt(place);
      if (count > 0) all.push({ item: this.itemAt(place) ?? '', count });
    }
    return all.sort((a, b) => b.count - a.count);
  }

  copy(): TopK {
    const copy = new TopK(this.shape, copyOf(this.view(CELLS)), copyOf(this.view(HEAP)));
    copy.draws = this.draws;
    copy.inlineBytes = this.inlineBytes;
    copy.strings = this.strings?.slice();
    copy.stringCount = this.stringCount;
    copy.stringBytes = this.stringBytes;
    return copy;
  }

  *save(out: ModuleWriter): Work {
    const { decay, depth, k, width } = this.shape;
    for (const n of [k, width, depth]) out.unsigned(n);
    out.double(decay);
    yield* out.longString(this.view(CELLS));
    const heap = new Uint8Array(k * Place.Bytes);
    for (let place = 0, at = 0; place < k; place++, at += Place.Bytes) {
      writeUint32(heap, at, this.get(Field.Print, place));
      writeUint32(heap, at + Place.Length, this.get(Field.Length, place));
      writeUint32(heap, at + Place.Count, this.countAt(place));
    }
    writeUint32(heap, Place.Unused, this.draws);
    yield* out.longString(heap);
    for (let place = 0; place < k; place++) {
      yield* out.longString(terminated(this.itemAt(place) ?? ''));
      if (out.isFull) yield;
    }
  }

  /** @param input positioned at the first item */
  loadHeap(heap: Buffer, input: ModuleReader): void {
    this.draws = readUint32(heap, Place.Unused);
    for (let place = 0, at = 0; at < heap.length; place++, at += Place.Bytes) {
      const item = input.view();
      const len = Math.max(0, item.length - 1);
      const print = readUint32(heap, at);
      if (len > 0 || print !== 0) this.setItem(place, print, item, 0, len);
      this.set(Field.Count, place, readUint32(heap, at + Place.Count));
    }
  }

  packFields(out: RecordWriter): boolean {
    const { shape } = this;
    out.int(shape.k);
    out.int(shape.width);
    out.int(shape.depth);
    out.double(shape.decay);
    out.int(this.draws);
    out.int(this.inlineBytes);
    return this.strings === undefined;
  }

  static unpackFields(input: RecordReader): TopK {
    const shape = { k: input.int(), width: input.int(), depth: input.int(), decay: input.double() };
    const topK = new TopK(shape, undefined);
    topK.draws = input.int();
    topK.inlineBytes = input.int();
    return topK;
  }

  protected override moved(): void {
    this.cells = this.wordsOf(CELLS);
    this.cellsStart = this.offsetOf(CELLS) >>> 2;
    this.heap = this.wordsOf(HEAP);
    this.heapStart = this.offsetOf(HEAP) >>> 2;
  }

  private cellAt(src: Uint8Array, off: number, len: number, row: number): number {
    const { width } = this.shape;
    return this.cellsStart + 2 * (row * width + ((murmur32(src, off, len, row) >>> 0) % width));
  }

  /**
   * Makes up to `tries` attempts to decay a count. @returns the tries left, including the one that
   * took it to 0; 0 if it survived
   */
  private wearDown(at: number, tries: number): number {
    const { cells } = this;
    const { decay } = this.shape;
    if (decay === 1) {
      const count = cells[at]! >>> 0;
      cells[at] = Math.max(0, count - tries);
      return Math.max(0, tries - count + 1);
    }
    for (let left = tries; left > 0; left--) {
      // One draw from a geometric distribution gives the number of failures before the next
      // success.
      left -= Math.floor(Math.log(this.draw()) / Math.log1p(-(decay ** (cells[at]! >>> 0))));
      if (left > 0 && --cells[at]! === 0) return left;
    }
    return 0;
  }

  /** A uniform random number in (0, 1). */
  private draw(): number {
    this.draws = (this.draws + 1) | 0;
    writeUint32(DRAW, 0, this.draws);
    return ((murmur32(DRAW, 0, 4, 0) >>> 0) + 0.5) / 2 ** 32;
  }

  private get(field: number, place: number): number {
    return this.heap[this.heapStart + field * this.shape.k + place]!;
  }

  private set(field: number, place: number, word: number): void {
    this.heap[this.heapStart + field * this.shape.k + place] = word;
  }

  private countAt(place: number): number {
    return this.get(Field.Count, place) >>> 0;
  }

  private itemAt(place: number): Item | undefined {
    const offset = this.get(Field.Offset, place);
    if (offset <= FREE) return this.strings?.[place];
    const len = this.get(Field.Length, place);
    return { buf: this.bufferOf(HEAP), off: this.offsetOf(HEAP) + offset, len };
  }

  private copyOfItem(place: number): Item | undefined {
    const item = this.itemAt(place);
    if (typeof item !== 'object') return item;
    copyBytes(item.buf, item.off, item.len, EXPELLED.buf, 0);
    EXPELLED.len = item.len;
    return EXPELLED;
  }

  private placeOf(print: number, src: Buffer, off: number, len: number): number {
    const { heap, heapStart } = this;
    const end = heapStart + this.shape.k;
    for (let at = heapStart; ; at++) {
      at = indexOfWord(heap, print, at, end);
      if (at < 0) return -1;
      const item = this.itemAt(at - heapStart);
      const isSame =
        typeof item === 'object'
          ? item.len === len && sameBytes(item.buf, item.off, src, off, len)
          : item === src.toString('latin1', off, off + len);
      if (isSame) return at - heapStart;
    }
  }

  private setItem(place: number, print: number, src: Buffer, off: number, len: number): void {
    if (this.get(Field.Offset, place) <= FREE || this.get(Field.Length, place) !== len) {
      this.removeItem(place);
      this.set(Field.Offset, place, this.reserveItem(len));
    }
    this.set(Field.Print, place, print);
    this.set(Field.Length, place, len);
    const offset = this.get(Field.Offset, place);
    if (offset === IN_STRINGS) {
      this.strings ??= new Array(this.shape.k).fill(undefined);
      this.strings[place] = src.toString('latin1', off, off + len);
      this.stringCount++;
      this.stringBytes += len;
    } else copyBytes(src, off, len, this.bufferOf(HEAP), this.offsetOf(HEAP) + offset);
    if (this.stringCount > 0 || this.strings === undefined) return;
    this.strings = undefined;
    this.offerPacking();
  }

  /** @returns the offset of a new item */
  private reserveItem(len: number): number {
    const { k } = this.shape;
    if (k > INLINE_MAX_K || this.inlineBytes + len > INLINE_MAX_BYTES) return IN_STRINGS;
    const offset = SLOT_BYTES * k + this.inlineBytes;
    const bytes = blockBytes(offset + len);
    const spare = this.lengthOf(HEAP) - bytes;
    if (spare < 0 || spare > MAX_SPARE_BYTES + (bytes >>> 3)) this.resizeArray(HEAP, bytes);
    this.inlineBytes += len;
    return offset;
  }

  private removeItem(place: number): void {
    const offset = this.get(Field.Offset, place);
    const len = this.get(Field.Length, place);
    this.set(Field.Offset, place, FREE);
    this.set(Field.Length, place, 0);
    if (offset === IN_STRINGS) {
      this.strings![place] = undefined;
      this.stringCount--;
      this.stringBytes -= len;
    } else if (offset !== FREE) {
      const { heap } = this;
      const { k } = this.shape;
      const start = this.offsetOf(HEAP);
      const end = start + SLOT_BYTES * k + this.inlineBytes;
      moveBytes(this.bufferOf(HEAP), start + offset, start + offset + len, end);
      this.inlineBytes -= len;
      // Lowers the greater offsets, without a branch that would be unpredictable.
      const first = this.heapStart + Field.Offset * k;
      for (let at = first; at < first + k; at++) heap[at]! -= len & ((offset - heap[at]!) >> 31);
    }
  }

  /**
   * Gives the item at `from` a count, and sifts it down. As in Redis, it moves past an equal count
   * only in its first step.
   */
  private sink(from: number, count: number): void {
    const { k } = this.shape;
    let place = from;
    this.set(Field.Count, place, count);
    for (let child = 2 * place + 1; child < k; child = 2 * place + 1) {
      if (child + 1 < k && this.countAt(child + 1) < this.countAt(child)) child++;
      const least = this.countAt(child);
      if (least > count || (least === count && place !== from)) break;
      this.swap(place, child);
      place = child;
    }
  }

  private swap(a: number, b: number): void {
    for (let field = 0; field <= Field.Offset; field++) {
      const word = this.get(field, a);
      this.set(field, a, this.get(field, b));
      this.set(field, b, word);
    }
    const { strings } = this;
    if (strings !== undefined) [strings[a], strings[b]] = [strings[b], strings[a]];
  }
}

const PACKER = new SketchPacker(TopK.unpackFields);

function indexOfWord(words: Int32Array, word: number, from: number, end: number): number {
  if (end - from >= NATIVE_SEARCH_WORDS) {
    const found = words.subarray(from, end).indexOf(word);
    return found < 0 ? -1 : from + found;
  }
  for (let at = from; at < end; at++) if (words[at] === word) return at;
  return -1;
}

/** A copy with a zero byte at its end. */
function terminated(item: Item): Buffer {
  if (typeof item === 'string') return Buffer.from(`${item}\0`, 'latin1');
  const bytes = Buffer.allocUnsafe(item.len + 1);
  copyBytes(item.buf, item.off, item.len, bytes, 0);
  bytes[item.len] = 0;
  return bytes;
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

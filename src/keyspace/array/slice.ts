/**
 * A slice of a sparse array: consecutive elements, stored as a sorted array of their indexes and a
 * listpack of their values. Both share one block (../module/pieces.ts):
 *
 *     | indexes | spare | listpack | spare |
 *
 * It keeps no typed array of the block, because that would take more memory than a small slice.
 */
import { endianness } from 'node:os';
import { LISTPACK_HEADER_BYTES, Listpack } from '../../datastructs/listpack.js';
import { blockBytes, SEGMENT_MASK, SEGMENT_SHIFT } from '../../datastructs/memory/arena.js';
import { ByteRange, type ByteStore, HeapBytes } from '../../datastructs/memory/byte-store.js';
import { copyBytes } from '../../datastructs/memory/move-bytes.js';
import { scratch } from '../../datastructs/memory/scratch.js';
import { readUint32, writeUint32 } from '../../datastructs/memory/uint32.js';
import type { RecordReader, RecordWriter } from '../../datastructs/record.js';
import type { Piece, PieceStore } from '../module/pieces.js';
import { type ArrayIndex, packIndex, unpackIndex, WORD } from './array-index.js';

export const SLICE_ELEMENTS = 128;
const SLICE_BYTES = 8192;
const MIN_BYTES = 88;
/** Measured heap sizes: of a slice, and of the buffer of one that is outside the arena. */
const OBJECT_BYTES = 136;
export const BUFFER_BYTES = 200;
/** V8 allocates a larger index. */
const MAX_UNBOXED = 2 ** 31 - 1;
const BOXED_BYTES = 24;
const INDEX_BYTES = 8;
/** The upper word of a safe integer has this many bits. */
const SAFE_HIGH_BITS = 21;
const FIRST_INDEXES = 2;
/** A listpack may have this much spare capacity beyond its own length. */
const SPARE_BYTES = 256;

/** Converts an index to and from two words. Searches compare words, because bigints are allocated. */
const INDEX = new BigUint64Array(1);
const INDEX_WORDS = new Uint32Array(INDEX.buffer);
const [LOW, HIGH] = endianness() === 'LE' ? [0, 1] : [1, 0];

export class Slice implements Piece, ByteStore {
  address = 0;
  capacityBytes = 0;
  count = 0;
  /** A copy of the highest index, so that a search among slices need not read their blocks. */
  last: ArrayIndex = 0;
  /** The listpack. */
  readonly range = new ByteRange();
  /** Where the block starts in `range.buf`. */
  private start = 0;
  private indexCapacity = FIRST_INDEXES;

  private constructor(private readonly store: PieceStore) {}

  static empty(store: PieceStore): Slice {
    const slice = new Slice(store);
    slice.reserve(FIRST_INDEXES, 0);
    Listpack.init(slice);
    return slice;
  }

  static unpack(input: RecordReader, store: PieceStore): Slice {
    const slice = new Slice(store);
    const { range } = slice;
    const address = input.address();
    slice.capacityBytes = input.int();
    slice.count = input.int();
    slice.indexCapacity = input.int();
    slice.last = unpackIndex(input);
    slice.start = (address & SEGMENT_MASK) << 3;
    range.buf = store.arena!.bytes[address >>> SEGMENT_SHIFT]!;
    range.off = slice.start + INDEX_BYTES * slice.indexCapacity;
    range.len = input.int();
    store.place(slice, address, slice.capacityBytes);
    return slice;
  }

  /** The slice must be in the arena. */
  pack(out: RecordWriter): void {
    out.address(this.address);
    out.int(this.capacityBytes);
    out.int(this.count);
    out.int(this.indexCapacity);
    packIndex(this.last, out);
    out.int(this.range.len);
  }

  /** As if it were outside the arena. */
  get memoryBytes(): number {
    const boxed = this.last > MAX_UNBOXED ? BOXED_BYTES : 0;
    return OBJECT_BYTES + BUFFER_BYTES + boxed + this.capacityBytes;
  }

  indexAt(rank: number): ArrayIndex {
    const at = this.start + INDEX_BYTES * rank;
    const low = readUint32(this.range.buf, at) >>> 0;
    const high = readUint32(this.range.buf, at + 4);
    if (high === 0) return low;
    if (high >>> SAFE_HIGH_BITS === 0) return high * WORD + low;
    INDEX_WORDS[LOW] = low;
    INDEX_WORDS[HIGH] = high;
    return INDEX[0]!;
  }

  hasRoom(elements: number, bytes: number): boolean {
    return this.count + elements <= SLICE_ELEMENTS && this.range.len + bytes <= SLICE_BYTES;
  }

  /** Whether both slices together would fill at most half of one. */
  canJoin(other: Slice): boolean {
    return this.hasRoom(other.count + SLICE_ELEMENTS / 2, other.range.len + SLICE_BYTES / 2);
  }

  /** The position of the first slice whose last index is >= `index`; `slices.length` if none. */
  static placeOf(slices: readonly Slice[], index: ArrayIndex): number {
    let low = 0;
    // The last one comes first, for appending.
    for (let high = slices.length, at = high - 1; low < high; at = (low + high) >>> 1) {
      if (slices[at]!.last < index) low = at + 1;
      else high = at;
    }
    return low;
  }

  /** The number of elements whose index is less than `index`. */
  rank(index: ArrayIndex): number {
    const found = this.find(index);
    return found < 0 ? ~found : found;
  }

  /** The rank of the element with this index. If there is none, the complement of `rank`. */
  find(index: ArrayIndex): number {
    setIndex(index);
    let low = 0;
    let high = this.count;
    // The first guess is right for a slice without gaps, and for an index outside it.
    const ahead = (INDEX_WORDS[LOW]! - readUint32(this.range.buf, this.start)) | 0;
    for (let at = Math.max(0, Math.min(ahead, high - 1)); low < high; at = (low + high) >>> 1) {
      const order = this.compare(at);
      if (order === 0) return at;
      if (order < 0) low = at + 1;
      else high = at;
    }
    return ~low;
  }

  /** Compares an element's index with INDEX: negative, 0 or positive. */
  private compare(rank: number): number {
    const { buf } = this.range;
    const at = this.start + INDEX_BYTES * rank;
    return (
      (readUint32(buf, at + 4) >>> 0) - INDEX_WORDS[HIGH]! ||
      (readUint32(buf, at) >>> 0) - INDEX_WORDS[LOW]!
    );
  }

  /** The result is valid until the next call on any slice. */
  valueAt(rank: number): ByteRange {
    lp.read(this.seek(rank));
    return lp;
  }

  set(index: ArrayIndex, buf: Uint8Array, off: number, len: number): void {
    const { count } = this;
    const found = this.find(index);
    if (found >= 0) {
      lp.replace(this.seek(found), buf, off, len);
      this.shrinkToFit();
      return;
    }
    const rank = ~found;
    if (rank === count) this.attach().append(buf, off, len);
    else lp.insertBefore(this.seek(rank), buf, off, len);
    if (count === this.indexCapacity) this.reserve(moreIndexes(count), this.valueCapacity);
    if (rank < count) this.shiftIndexes(rank, rank + 1);
    else this.last = index;
    const at = this.start + INDEX_BYTES * rank;
    setIndex(index);
    writeUint32(this.range.buf, at, INDEX_WORDS[LOW]!);
    writeUint32(this.range.buf, at + 4, INDEX_WORDS[HIGH]!);
    this.count++;
  }

  /** Removes the elements with ranks in [from, to). At least one must remain. */
  remove(from: number, to: number): void {
    if (from === to) return;
    lp.remove(this.seek(from), to - from);
    this.shiftIndexes(to, from);
    this.count -= to - from;
    if (from === this.count) this.last = this.indexAt(from - 1);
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
    copy.last = this.last;
    copy.start = this.start;
    Object.assign(copy.range, this.range);
    copy.reserve(this.indexCapacity, this.range.len);
    return copy;
  }

  resize(len: number): void {
    const { indexCapacity, valueCapacity } = this;
    const grown = Math.min(valueCapacity + (valueCapacity >>> 3), SLICE_BYTES);
    if (len > valueCapacity) this.reserve(indexCapacity, Math.max(len, grown));
    this.range.len = len;
  }

  moveInto(capacityBytes: number, buf: Uint8Array = new Uint8Array(capacityBytes), at = 0): void {
    const { range } = this;
    const off = at + INDEX_BYTES * this.indexCapacity;
    copyBytes(range.buf, this.start, INDEX_BYTES * this.count, buf, at);
    copyBytes(range.buf, range.off, range.len, buf, off);
    this.capacityBytes = capacityBytes;
    this.start = at;
    range.buf = buf;
    range.off = off;
  }

  private get valueCapacity(): number {
    return this.capacityBytes - INDEX_BYTES * this.indexCapacity;
  }

  private attach(): Listpack {
    if (lp.range === this.range) return lp;
    recent.rank = 0;
    recent.position = LISTPACK_HEADER_BYTES;
    return lp.attach(this);
  }

  /**
   * Attaches `lp`, and returns the position of a value. Every change except an append starts here,
   * and moves only later values, so `recent` stays true.
   */
  private seek(rank: number): number {
    this.attach();
    const ahead = rank - recent.rank;
    if (ahead < -1 || ahead > this.count - rank) recent.position = lp.seek(rank);
    else recent.position = ahead < 0 ? lp.prev(recent.position) : lp.skip(recent.position, ahead);
    recent.rank = rank;
    return recent.position;
  }

  /** Moves the indexes that start at one rank to another. */
  private shiftIndexes(from: number, to: number): void {
    const { count, range, start } = this;
    const end = start + INDEX_BYTES * count;
    range.buf.copyWithin(start + INDEX_BYTES * to, start + INDEX_BYTES * from, end);
  }

  private reserve(indexes: number, valueBytes: number): void {
    this.indexCapacity = indexes;
    const bytes = Math.max(INDEX_BYTES * indexes + valueBytes, MIN_BYTES);
    this.store.reallocate(this, blockBytes(bytes));
  }

  private shrinkToFit(): void {
    const { count, indexCapacity, range } = this;
    if (this.valueCapacity > 2 * range.len + SPARE_BYTES || indexCapacity > 3 * count)
      this.reserve(Math.min(count + 1, indexCapacity), range.len);
  }
}

function setIndex(index: ArrayIndex): void {
  if (typeof index === 'bigint') INDEX[0] = index;
  else {
    INDEX_WORDS[LOW] = index;
    INDEX_WORDS[HIGH] = index / WORD;
  }
}

/** A slice exceeds SLICE_ELEMENTS by one just before it is split. */
function moreIndexes(count: number): number {
  return Math.max(Math.min(count + (count >>> 1) + 1, SLICE_ELEMENTS), count + 1);
}

// Scratch listpack, shared by all slices.
const lp = scratch(new Listpack(new HeapBytes()));
/** The value of `lp` that was sought last. A command often continues with its neighbour. */
const recent = { rank: 0, position: LISTPACK_HEADER_BYTES };

/**
 * The expiry times of a database's keys, in one dense table. It replaces Redis's `expires` dict.
 *
 *     slot   0: { low, high, entry }   1: { low, high, entry }   …      (12 bytes each)
 *     bounds [ earliest of slots 0..1023 | earliest of slots 1024..2047 | … ]
 *
 * The value of a volatile key starts with its slot number, and the slot points back to the key's
 * dict entry. A freed slot is filled with the last one, so the table has no holes.
 *
 * Each block of 1024 slots has a lower bound on its expiry times. Writes can only lower the bound,
 * and a scan of the block makes it exact again. Active expiry therefore needs no sampling: it reads
 * one bound per 1024 keys and scans only the blocks that may contain an expired key. Checking 10
 * million unexpired keys takes about 10 microseconds.
 *
 * Times are Unix milliseconds stored as signed 64-bit integers, because PEXPIREAT accepts that
 * whole range and PEXPIRETIME must return the exact value.
 */
import type { MemoryMeter } from '../datastructs/memory/memory-meter.js';
import { release } from '../datastructs/memory/release.js';
import { SlabTables } from '../datastructs/memory/slab.js';
import {
  mapSegments,
  type TableMap,
  type TableMemory,
} from '../datastructs/memory/table-memory.js';

const SLOT_SHIFT = 16;
const SLOT_MASK = (1 << SLOT_SHIFT) - 1;
const WORDS = 3;
const SEGMENT_WORDS = (SLOT_MASK + 1) * WORDS;
const FIRST_SLOTS = 16;
/** log2 of the number of slots per block. */
const BLOCK_SHIFT = 10;
export const BLOCK_SLOTS = 1 << BLOCK_SHIFT;
const BLOCK_MASK = BLOCK_SLOTS - 1;
/** V8 keeps a typed array of this length on its heap, which costs less than a buffer. */
const FIRST_BLOCKS = 8;
const BOUND_BYTES = 8;

export class ExpiryTable {
  /** Slots in use. */
  size = 0;
  /** Memory used by the table. */
  bytes = FIRST_BLOCKS * BOUND_BYTES;
  private segments: Int32Array[] = [];
  private bounds = new Float64Array(FIRST_BLOCKS);
  /** The meter that includes `bytes` in its total. */
  private meter: MemoryMeter | undefined = undefined;

  constructor(public tables: TableMemory = new SlabTables(release)) {}

  /** Moves the accounting of `bytes` to `meter`; undefined stops the accounting. */
  setMeter(meter: MemoryMeter | undefined): void {
    this.meter?.add(-this.bytes);
    this.meter = meter;
    meter?.add(this.bytes);
  }

  /** @returns the new slot's number */
  add(entry: number, atMs: number | bigint): number {
    const slot = this.size++;
    const segment = slot >>> SLOT_SHIFT;
    const words = this.segments[segment];
    if (words === undefined || (slot & SLOT_MASK) * WORDS >= words.length) this.grow();
    this.segments[segment]![(slot & SLOT_MASK) * WORDS + 2] = entry;
    if ((slot & BLOCK_MASK) === 0) this.beginBlock(slot >>> BLOCK_SHIFT);
    this.set(slot, atMs);
    return slot;
  }

  set(slot: number, atMs: number | bigint): void {
    const words = this.segments[slot >>> SLOT_SHIFT]!;
    const at = (slot & SLOT_MASK) * WORDS;
    if (typeof atMs === 'bigint') {
      words[at] = Number(BigInt.asIntN(32, atMs));
      words[at + 1] = Number(BigInt.asIntN(32, atMs >> 32n));
      this.lower(slot, Number(atMs));
    } else {
      words[at] = atMs | 0;
      words[at + 1] = Math.floor(atMs / 0x100000000);
      this.lower(slot, atMs);
    }
  }

  /** A slot's expiry time, exact within ±2^53 ms. */
  get(slot: number): number {
    const words = this.segments[slot >>> SLOT_SHIFT]!;
    const at = (slot & SLOT_MASK) * WORDS;
    return words[at + 1]! * 0x100000000 + (words[at]! >>> 0);
  }

  getExact(slot: number): bigint {
    const words = this.segments[slot >>> SLOT_SHIFT]!;
    const at = (slot & SLOT_MASK) * WORDS;
    return (BigInt(words[at + 1]!) << 32n) | BigInt(words[at]! >>> 0);
  }

  /** The dict entry that this slot belongs to. */
  entryOf(slot: number): number {
    return this.segments[slot >>> SLOT_SHIFT]![(slot & SLOT_MASK) * WORDS + 2]!;
  }

  /** Updates a slot after its entry has been renumbered. */
  setEntry(slot: number, entry: number): void {
    this.segments[slot >>> SLOT_SHIFT]![(slot & SLOT_MASK) * WORDS + 2] = entry;
  }

  /**
   * Frees a slot by moving the last slot into it.
   * @returns the entry whose slot moved and now has this number, or 0
   */
  remove(slot: number): number {
    const last = --this.size;
    const from = this.segments[last >>> SLOT_SHIFT]!;
    const fromAt = (last & SLOT_MASK) * WORDS;
    const moved = from[fromAt + 2]!;
    if (slot !== last) {
      const to = this.segments[slot >>> SLOT_SHIFT]!;
      const at = (slot & SLOT_MASK) * WORDS;
      to[at] = from[fromAt]!;
      to[at + 1] = from[fromAt + 1]!;
      to[at + 2] = moved;
      this.lower(slot, this.get(slot));
    }
    const spare = (last >>> SLOT_SHIFT) + 2;
    if (this.segments.length > spare) {
      const unused = this.segments.pop()!;
      this.account(-unused.byteLength);
      this.tables.free(unused);
    } else if (
      this.segments.length === 1 &&
      from.length > Math.max(4 * last, FIRST_SLOTS) * WORDS
    ) {
      const { byteLength, length } = from;
      this.segments[0] = this.tables.resized(from, ((length / WORDS) >>> 1) * WORDS);
      this.account(this.segments[0].byteLength - byteLength);
    }
    return slot === last ? 0 : moved;
  }

  /** Blocks in use. */
  get blocks(): number {
    return (this.size + BLOCK_MASK) >>> BLOCK_SHIFT;
  }

  /** The last block before `below` that may hold a time earlier than `atMs`, or -1. */
  expiredBlockBelow(below: number, atMs: number): number {
    const { bounds } = this;
    let block = Math.min(below, this.blocks) - 1;
    while (block >= 0 && bounds[block]! >= atMs) block--;
    return block;
  }

  /** A lower bound on all expiry times; Infinity if the table is empty. */
  earliest(): number {
    const { bounds, blocks } = this;
    let earliest = Number.POSITIVE_INFINITY;
    for (let block = 0; block < blocks; block++) {
      if (bounds[block]! < earliest) earliest = bounds[block]!;
    }
    return earliest;
  }

  /** Sets a block's lower bound. No time in the block may be earlier than `atMs`. */
  setBound(block: number, atMs: number): void {
    this.bounds[block] = atMs;
  }

  /** Empties the table. @returns its former memory, for the caller to free */
  clear(): Int32Array[] {
    this.size = 0;
    this.bounds = new Float64Array(FIRST_BLOCKS);
    this.account(FIRST_BLOCKS * BOUND_BYTES - this.bytes);
    return this.segments.splice(0).filter((segment) => this.tables.hasOwnBuffer(segment));
  }

  /** Visits each segment, and may replace it. */
  mapTables(map: TableMap): void {
    mapSegments(this.segments, map);
  }

  private grow(): void {
    if (this.segments.length > 0) {
      this.account(this.tables.extend(this.segments, SEGMENT_WORDS, WORDS));
      return;
    }
    this.segments = [this.tables.zeroed(FIRST_SLOTS * WORDS)];
    this.account(this.segments[0]!.byteLength);
  }

  private lower(slot: number, atMs: number): void {
    const block = slot >>> BLOCK_SHIFT;
    if (atMs < this.bounds[block]!) this.bounds[block] = atMs;
  }

  private account(bytes: number): void {
    this.bytes += bytes;
    if (this.meter !== undefined) this.meter.add(bytes);
  }

  private beginBlock(block: number): void {
    if (block === this.bounds.length) {
      const bigger = new Float64Array(block * 2);
      bigger.set(this.bounds);
      this.account(this.bounds.byteLength);
      this.bounds = bigger;
    }
    this.bounds[block] = Number.POSITIVE_INFINITY;
  }
}

/**
 * The page allocator of a skip list: pages of 512 bytes, in a table in the arena of its dict.
 *
 * An address counts units of 8 bytes, and a unit is accessed as one double or two 32-bit words.
 *
 * Freed pages join a free list. Page 0 is never freed, so address 0 can mean "none".
 */

import { DOUBLE_FIELD } from '../double-field.js';
import type { Arena } from '../memory/arena.js';
import { packTable } from '../memory/arena-tables.js';
import type { TableMap } from '../memory/table-memory.js';
import type { RecordReader, RecordWriter } from '../record.js';

export const PAGE_UNITS = 64;
/** log2 of the units per segment: 2^17 units are 1 MiB. */
export const SEGMENT_SHIFT = 17;
const SEGMENT_UNITS = 1 << SEGMENT_SHIFT;
export const SEGMENT_MASK = SEGMENT_UNITS - 1;
const SEGMENT_WORDS = 2 * SEGMENT_UNITS;

export function pageOf(address: number): number {
  return address & -PAGE_UNITS;
}

export class Pages {
  /** Bytes of all segments. */
  bytes = DOUBLE_FIELD;
  readonly doubles: Float64Array[];
  /** The same memory as 32-bit words. */
  readonly words: Int32Array[];

  /** The first unit never allocated. */
  private top = 0;
  private freed = 0;

  private constructor(
    private readonly dict: { readonly arena: Arena },
    first: Int32Array,
  ) {
    this.bytes = first.byteLength;
    this.words = [first];
    this.doubles = [asDoubles(first)];
  }

  /** @param pages the initial capacity */
  static create(dict: { readonly arena: Arena }, pages: number): Pages {
    return new Pages(
      dict,
      dict.arena.tables.zeroed(2 * Math.min(pages * PAGE_UNITS, SEGMENT_UNITS)),
    );
  }

  /** There must be only one segment. */
  pack(out: RecordWriter): void {
    packTable(this.words[0]!, out);
    out.int(this.top);
    out.int(this.freed);
  }

  static unpack(input: RecordReader, dict: { readonly arena: Arena }): Pages {
    const pages = new Pages(dict, dict.arena.tables.unpack(input));
    pages.top = input.int();
    pages.freed = input.int();
    return pages;
  }

  double(address: number): number {
    return this.doubles[address >>> SEGMENT_SHIFT]![address & SEGMENT_MASK]!;
  }

  setDouble(address: number, value: number): void {
    this.doubles[address >>> SEGMENT_SHIFT]![address & SEGMENT_MASK] = value;
  }

  /** Reads word `i` after `address`, which must be in the same page. */
  word(address: number, i: number): number {
    return this.words[address >>> SEGMENT_SHIFT]![((address & SEGMENT_MASK) << 1) + i]!;
  }

  setWord(address: number, i: number, value: number): void {
    this.words[address >>> SEGMENT_SHIFT]![((address & SEGMENT_MASK) << 1) + i] = value;
  }

  /** Allocates an uninitialized page. */
  take(): number {
    const page = this.freed;
    if (page === 0) return this.allocFresh(1);
    this.freed = this.word(page, 0);
    return page;
  }

  free(page: number): void {
    this.setWord(page, 0, this.freed);
    this.freed = page;
  }

  /** Allocates `count` contiguous pages that were never used before. */
  allocFresh(count: number): number {
    const units = count * PAGE_UNITS;
    // The pages must be in one segment, so a few at the end of a segment may be skipped.
    const isSplit = (this.top & SEGMENT_MASK) + units > SEGMENT_UNITS;
    const page = isSplit ? (this.top | SEGMENT_MASK) + 1 : this.top;
    while (8 * (page + units) > this.bytes) this.grow();
    this.top = page + units;
    return page;
  }

  /** Makes new pages a copy of `other`. */
  copyFrom(other: Pages): void {
    const { tables } = this.dict.arena;
    tables.free(this.words[0]!);
    for (const [i, words] of other.words.entries()) this.setSegment(i, tables.copyOf(words));
    this.bytes = other.bytes;
    this.top = other.top;
    this.freed = other.freed;
  }

  /** Visits each segment, and may replace it. */
  mapTables(map: TableMap): void {
    for (let i = 0; i < this.words.length; i++) {
      const words = map(this.words[i]!);
      if (words !== this.words[i]) this.setSegment(i, words);
    }
  }

  private grow(): void {
    const { dict, words } = this;
    this.bytes += dict.arena.tables.extend(words, SEGMENT_WORDS, 2 * PAGE_UNITS);
    this.setSegment(words.length - 1, words.at(-1)!);
  }

  private setSegment(i: number, words: Int32Array): void {
    this.words[i] = words;
    this.doubles[i] = asDoubles(words);
  }
}

function asDoubles({ buffer, byteOffset, length }: Int32Array): Float64Array {
  return new Float64Array(buffer, byteOffset, length / 2);
}

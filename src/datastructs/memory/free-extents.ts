/**
 * The free ranges of an arena's segments. This is two-level segregated fit (TLSF; Masmano et al., 2004): finding a
 * range that fits well, and merging a freed one with its neighbors, take constant time.
 *
 *     a free extent   [ size | next | previous |      …      | size ]      in its own first and last bytes
 *     edges             1    0    0    0    0    0    0    0    1          one bit per grain of the segment
 *
 * An extent in use has no header: the bits say whether a neighbor is free. Free extents are listed by size, with
 * 32 sizes per doubling. Each size has a second list for the extents that contain a whole, aligned page.
 *
 * Sizes and offsets are in units of 8 bytes. Invariant: no two free extents are adjacent.
 */
import { invariant } from '../../platform/invariant.js';
import { GRAIN_SHIFT, PAGE_UNITS, pageAligned, SEGMENT_MASK, SEGMENT_SHIFT } from './address.js';

/** log2 of the number of sizes per doubling. */
export const SIZES_SHIFT = 5;
const NEXT = 1;
const PREVIOUS = 2;
const LISTS = listOf(1 << SEGMENT_SHIFT) + 2;
const ALL_LISTS = -1;
const PAGE_LISTS = 0xaaaaaaaa | 0;

/** The first of the two lists for a size, rounded down. */
function listOf(units: number): number {
  const grains = units >>> GRAIN_SHIFT;
  const shift = Math.max(31 - Math.clz32(grains) - SIZES_SHIFT, 0);
  return ((shift << SIZES_SHIFT) + (grains >>> shift)) << 1;
}

function lowestBit(bits: number): number {
  return 31 - Math.clz32(bits & -bits);
}

export class FreeExtents {
  private readonly heads = new Int32Array(LISTS);
  /** One bit for each list that is not empty. */
  private readonly filled = new Int32Array(Math.ceil(LISTS / 32));
  private readonly edges: (Int32Array | undefined)[] = [];

  /** @param closed 1 for each segment whose free extents are in no list */
  constructor(
    private readonly words: readonly Int32Array[],
    private readonly closed: Uint8Array,
  ) {}

  /** @param units one of the listed sizes @returns the address, or 0 if no extent is large enough */
  take(units: number, isPage: boolean): number {
    const start = this.first(listOf(units), isPage ? PAGE_LISTS : ALL_LISTS);
    if (start === 0) return 0;
    const size = this.remove(start);
    const gap = isPage ? -start & (PAGE_UNITS - 1) : 0;
    if (gap > 0) this.insert(start, gap);
    if (gap + units < size) this.insert(start + gap + units, size - gap - units);
    return start + gap;
  }

  add(address: number, units: number): void {
    const segment = address >>> SEGMENT_SHIFT;
    const offset = address & SEGMENT_MASK;
    invariant(!this.isEdge(segment, offset), 'an extent is freed once');
    const after = this.isEdge(segment, offset + units) ? this.remove(address + units) : 0;
    const before = this.sizeBefore(segment, offset);
    if (before > 0) this.remove(address - before);
    this.insert(address - before, before + units + after);
  }

  /** The size of the free extent that ends at an offset, or 0. */
  sizeBefore(segment: number, offset: number): number {
    return offset > 0 && this.isEdge(segment, offset - 1)
      ? this.words[segment]![2 * offset - 1]!
      : 0;
  }

  /** Takes the whole free extent that starts at an address. @returns its size */
  remove(address: number): number {
    const units = this.word(address, 0);
    this.flipEdges(address, units);
    if (this.closed[address >>> SEGMENT_SHIFT] === 0) this.unlink(address, units);
    return units;
  }

  /** Must be called when a segment's entry in `closed` has changed. */
  relist(segment: number): void {
    const edges = this.edges[segment];
    for (let grain = 0; edges !== undefined && grain >>> 5 < edges.length;) {
      const bits = edges[grain >>> 5]! >>> (grain & 31);
      if (bits === 0) {
        grain = (grain | 31) + 1;
        continue;
      }
      grain += lowestBit(bits);
      const address = (segment << SEGMENT_SHIFT) + (grain << GRAIN_SHIFT);
      const units = this.word(address, 0);
      if (this.closed[segment] === 1) this.unlink(address, units);
      else this.link(address, units);
      grain += units >>> GRAIN_SHIFT;
    }
  }

  /** For a segment that is released, and has no free extent any more. */
  forget(segment: number): void {
    this.edges[segment] = undefined;
  }

  private insert(address: number, units: number): void {
    this.setWord(address, 0, units);
    this.setWord(address, 2 * units - 1, units);
    this.flipEdges(address, units);
    if (this.closed[address >>> SEGMENT_SHIFT] === 0) this.link(address, units);
  }

  /** The head of the first list from `list` on that is in `mask` and not empty, or 0. */
  private first(list: number, mask: number): number {
    const { filled } = this;
    for (let i = list >>> 5, from = -1 << (list & 31); i < filled.length; i++, from = -1) {
      const bits = filled[i]! & from & mask;
      if (bits !== 0) return this.heads[(i << 5) + lowestBit(bits)]!;
    }
    return 0;
  }

  private listFor(address: number, units: number): number {
    const offset = address & SEGMENT_MASK;
    return listOf(units) + (pageAligned(offset) + PAGE_UNITS <= offset + units ? 1 : 0);
  }

  private link(address: number, units: number): void {
    const list = this.listFor(address, units);
    const next = this.heads[list]!;
    this.setWord(address, NEXT, next);
    this.setWord(address, PREVIOUS, 0);
    if (next !== 0) this.setWord(next, PREVIOUS, address);
    this.heads[list] = address;
    this.filled[list >>> 5]! |= 1 << (list & 31);
  }

  private unlink(address: number, units: number): void {
    const next = this.word(address, NEXT);
    const previous = this.word(address, PREVIOUS);
    if (next !== 0) this.setWord(next, PREVIOUS, previous);
    if (previous !== 0) {
      this.setWord(previous, NEXT, next);
      return;
    }
    const list = this.listFor(address, units);
    this.heads[list] = next;
    if (next === 0) this.filled[list >>> 5]! &= ~(1 << (list & 31));
  }

  private isEdge(segment: number, offset: number): boolean {
    const edges = this.edges[segment];
    const grain = offset >>> GRAIN_SHIFT;
    return edges !== undefined && ((edges[grain >>> 5]! >>> (grain & 31)) & 1) !== 0;
  }

  private flipEdges(address: number, units: number): void {
    const segment = address >>> SEGMENT_SHIFT;
    // One spare word, for the grain after the last.
    this.edges[segment] ??= new Int32Array((this.words[segment]!.length >>> (GRAIN_SHIFT + 6)) + 1);
    const edges = this.edges[segment];
    const first = (address & SEGMENT_MASK) >>> GRAIN_SHIFT;
    const last = first + (units >>> GRAIN_SHIFT) - 1;
    edges[first >>> 5]! ^= 1 << (first & 31);
    if (last !== first) edges[last >>> 5]! ^= 1 << (last & 31);
  }

  private word(address: number, i: number): number {
    return this.words[address >>> SEGMENT_SHIFT]![((address & SEGMENT_MASK) << 1) + i]!;
  }

  private setWord(address: number, i: number, value: number): void {
    this.words[address >>> SEGMENT_SHIFT]![((address & SEGMENT_MASK) << 1) + i] = value;
  }
}

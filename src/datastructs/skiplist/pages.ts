/**
 * The page allocator of a skip list: pages of 512 bytes, in segments that the list owns.
 *
 * An address counts units of 8 bytes, and a unit is accessed as one double or two 32-bit words. All
 * segments have the same size, except that the first starts small and grows (see memory/slab.ts).
 *
 * Freed pages join a free list. Page 0 is never freed, so address 0 can mean "none".
 */
import { DOUBLE_FIELD } from '../double-field.js';
import { beginsSlab, lengthened, segmentAfter } from '../memory/slab.js';

export const PAGE_UNITS = 64;
/** log2 of the units per segment: 2^18 units are 2 MiB. */
export const SEGMENT_SHIFT = 18;
const SEGMENT_UNITS = 1 << SEGMENT_SHIFT;
export const SEGMENT_MASK = SEGMENT_UNITS - 1;
const SEGMENT_WORDS = 2 * SEGMENT_UNITS;

export function pageOf(address: number): number {
  return address & -PAGE_UNITS;
}

export class Pages {
  /** Bytes of all segments. */
  bytes = DOUBLE_FIELD;
  readonly doubles: Float64Array[] = [];
  /** The same memory as 32-bit words. */
  readonly words: Int32Array[] = [];

  /** The first unit never allocated. */
  private top = 0;
  private freed = 0;

  /** @param pages the initial capacity */
  constructor(pages: number) {
    this.bytes = 0;
    this.setSegment(0, new Int32Array(2 * Math.min(pages * PAGE_UNITS, SEGMENT_UNITS)));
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
    const segment = page >>> SEGMENT_SHIFT;
    if (segment === this.words.length) this.addSegment(segment);
    else if ((page & SEGMENT_MASK) + units > this.doubles[segment]!.length) {
      this.growFirst(page + units);
    }
    this.top = page + units;
    return page;
  }

  /** Copies all pages from `other`. */
  copyFrom(other: Pages): void {
    this.setSegment(0, other.words[0]!.slice());
    for (let i = 1; i < other.words.length; i++) {
      this.addSegment(i);
      this.words[i]!.set(other.words[i]!);
    }
    this.top = other.top;
    this.freed = other.freed;
  }

  /** Hands over the buffers to a caller that discards them. The pages are unusable afterwards. */
  takeMemory(): Int32Array[] {
    this.doubles.length = 0;
    return this.words.splice(0).filter(beginsSlab);
  }

  /** Grows the first segment by half, or to `units` if that is more. */
  private growFirst(units: number): void {
    const pages = this.doubles[0]!.length / PAGE_UNITS;
    const wanted = Math.max(units, (pages + (pages >>> 1)) * PAGE_UNITS);
    const words = 2 * Math.min(wanted, SEGMENT_UNITS);
    this.setSegment(0, lengthened(this.words[0]!, words, SEGMENT_WORDS));
  }

  private addSegment(i: number): void {
    this.setSegment(i, segmentAfter(this.words[i - 1]!, SEGMENT_WORDS));
  }

  private setSegment(i: number, words: Int32Array<ArrayBuffer>): void {
    this.bytes += words.byteLength - (this.words[i]?.byteLength ?? 0);
    this.words[i] = words;
    this.doubles[i] = new Float64Array(words.buffer, words.byteOffset, words.length / 2);
  }
}

/**
 * The arena: a slab allocator (Bonwick, 1994) for small objects outside the JavaScript heap. It
 * takes the place of Redis's zmalloc and jemalloc.
 *
 * Keys, short values, listpacks and intsets are stored in blocks, whose sizes are rounded up to a
 * size class. Blocks are carved from pages of 64 KiB, and pages from segments: large ArrayBuffers
 * whose content the garbage collector never scans. A page holds blocks of one size class only. A
 * freed block therefore fits the next request of its class exactly, and an empty page can be reused
 * for any class.
 *
 *     segment  [ page 0: 40-byte blocks | page 1: 16-byte blocks | … ]
 *     address  = segment * 2^22 + offset / 8         (0 is "no block")
 *
 * Block sizes are multiples of 8, so a positive 32-bit address covers 16 GiB. Each page has a free
 * list, linked through the first four bytes of its free blocks. Blocks that were never used are
 * bump-allocated, so memory is touched (and becomes resident) only when it is needed.
 *
 * Invariants:
 * - Every block has one owner, which knows its size and passes that size to `free`.
 * - `usedBytes` is exactly the sum of the rounded sizes of all live blocks.
 * - A page in the free pool has no live block.
 *
 * With `debug`, every `free` is checked for a wrong size class and a double free, and `leaks()`
 * lists the live blocks.
 */
import { DOUBLE_FIELD } from '../double-field.js';
import type { MemoryMeter } from './memory-meter.js';
import { type BigArray, RELEASE_MIN, release } from './release.js';
import { withView } from './views.js';

/**
 * log2 of the 8-byte units per segment: 2^22 units are 32 MiB, glibc's maximum mmap threshold. A C
 * library keeps smaller allocations in its heap, zeroes them in a loop on reuse, and rarely returns
 * them to the system. A segment of this size is mapped and unmapped as a whole.
 */
export const SEGMENT_SHIFT = 22;
export const SEGMENT_MASK = (1 << SEGMENT_SHIFT) - 1;
export const SEGMENT_BYTES = 1 << (SEGMENT_SHIFT + 3);
const PAGE_SHIFT = 13;
const PAGE_UNITS = 1 << PAGE_SHIFT;
const PAGE_BYTES = PAGE_UNITS * 8;
const PAGES_PER_SEGMENT = SEGMENT_BYTES / PAGE_BYTES;
const SEGMENT_PAGES_SHIFT = SEGMENT_SHIFT - PAGE_SHIFT;
/** The first segments are short, so that an idle server stays small. They are never released. */
const FIRST_SEGMENTS_BYTES: readonly number[] = [256 * 1024, 768 * 1024, 3 * 1024 * 1024];
/** The largest size class, in bytes. A larger block takes whole pages. */
const MAX_SMALL = 32768;
/** Defragmentation skips a segment with at least this many bytes in use. */
const MOST_TO_MOVE = SEGMENT_BYTES * 0.75;
/** Longer blocks are copied by a native call, whose fixed cost equals copying this many words. */
const NATIVE_COPY_WORDS = 128;
/** The number of addressable segments. */
const MAX_SEGMENTS = 1 << (31 - SEGMENT_SHIFT);

/** The size classes in bytes: multiples of 8 up to 128, then eight classes per doubling. */
const CLASS_BYTES: readonly number[] = (() => {
  const sizes: number[] = [0];
  for (let size = 8; size <= 128; size += 8) sizes.push(size);
  for (let base = 128; base < MAX_SMALL; base *= 2) {
    for (let i = 1; i <= 8; i++) sizes.push(base + (base / 8) * i);
  }
  return sizes;
})();

const CLASS_SIZE = Int32Array.from(CLASS_BYTES);
/** The size class, indexed by (size + 7) >> 3. */
const CLASS_OF = (() => {
  const table = new Uint8Array(MAX_SMALL / 8 + 1);
  let cls = 1;
  for (let units = 1; units < table.length; units++) {
    while (CLASS_BYTES[cls]! < units * 8) cls++;
    table[units] = cls;
  }
  return table;
})();

/** Marks the pages of a large block. */
const LARGE = 255;

/** The actual size of a block for `size` bytes: its size class, or whole pages. */
export function blockBytes(size: number): number {
  if (size > MAX_SMALL) return pagesFor(size) * PAGE_BYTES;
  return CLASS_SIZE[CLASS_OF[(size + 7) >>> 3]!]!;
}

/** Whether two sizes round up to the same block size, so that a block can be resized in place. */
export function sameClass(a: number, b: number): boolean {
  if (a > MAX_SMALL || b > MAX_SMALL) {
    return a > MAX_SMALL && b > MAX_SMALL && pagesFor(a) === pagesFor(b);
  }
  return CLASS_OF[(a + 7) >>> 3] === CLASS_OF[(b + 7) >>> 3];
}

function pagesFor(size: number): number {
  return Math.ceil(size / PAGE_BYTES);
}

export class ArenaFullError extends Error {
  constructor() {
    super('the arena has no address left: 16 GiB of small values are in use');
    this.name = 'ArenaFullError';
  }
}

export interface ArenaOptions {
  /** Validates every `free`. Slow; for tests. */
  debug?: boolean;
  /** The queue for arrays passed to `discard`. Without it, they are released immediately. */
  discarded?: BigArray[];
}

export class Arena {
  /** The segments, indexed by address >>> SEGMENT_SHIFT. Read them again after every `alloc`. */
  readonly bytes: Uint8Array[] = [];
  /** The same memory as 32-bit words. */
  readonly words: Int32Array[] = [];
  /** Bytes of all blocks in use. */
  usedBytes = DOUBLE_FIELD;
  /** Bytes of all segments. */
  capacityBytes = DOUBLE_FIELD;
  /** Bytes of the pages that were ever used, which is the resident part of the segments. */
  touchedBytes = DOUBLE_FIELD;
  /** Blocks in use. */
  blocks = 0;
  private readonly discarded: BigArray[] | undefined;
  /** The meter that includes `usedBytes` in its total. */
  private meter: MemoryMeter | undefined = undefined;

  // Per page: size class (0 if free), live blocks, head of the free list, and bump offset in units.
  private pageClass = new Uint8Array(0);
  private pageUsed = new Int32Array(0);
  private pageFreeList = new Int32Array(0);
  private pageBump = new Int32Array(0);
  private pageTouched = new Uint8Array(0);
  // Doubly linked lists of each class's partly full pages, and of free pages (class 0); -1 ends.
  private pageNext = new Int32Array(0);
  private pagePrev = new Int32Array(0);
  private readonly listHead = new Int32Array(CLASS_BYTES.length).fill(-1);
  /** For each size class, the page that serves allocations, or -1. */
  private readonly current = new Int32Array(CLASS_BYTES.length).fill(-1);
  /** The numbers of released segments, for reuse. */
  private readonly releasedSegments: number[] = [];
  /** 1 for each segment that is being emptied. Its pages are in no list. */
  private readonly leaving = new Uint8Array(MAX_SEGMENTS);
  /** The segment that `trim` examined last. */
  private trimAt = 0;
  /** How many times the arena has run out of free pages. */
  private growths = 0;
  private readonly live: Map<number, number> | undefined;

  constructor(options: ArenaOptions = {}) {
    this.usedBytes = 0;
    this.capacityBytes = 0;
    this.touchedBytes = 0;
    this.live = options.debug ? new Map() : undefined;
    this.discarded = options.discarded;
  }

  /** Moves the accounting of `usedBytes` to `meter`; undefined stops the accounting. */
  setMeter(meter: MemoryMeter | undefined): void {
    this.meter?.add(-this.usedBytes);
    this.meter = meter;
    meter?.add(this.usedBytes);
  }

  /**
   * Allocates an uninitialized block of at least `size` bytes (1 to 2^31).
   * @returns its address, never 0
   * @throws ArenaFullError
   */
  alloc(size: number): number {
    if (size > MAX_SMALL) return this.allocLarge(size);
    const cls = CLASS_OF[(size + 7) >>> 3]!;
    const page = this.current[cls]!;
    let address: number;
    if (page >= 0) {
      address = this.pageFreeList[page]!;
      if (address !== 0) {
        this.pageFreeList[page] =
          this.words[address >>> SEGMENT_SHIFT]![(address & SEGMENT_MASK) << 1]!;
        this.pageUsed[page]!++;
        this.account(cls, 1);
        if (this.live !== undefined) this.noteAlloc(address, cls);
        return address;
      }
      const units = CLASS_SIZE[cls]! >>> 3;
      const bump = this.pageBump[page]!;
      if (bump + units <= PAGE_UNITS) {
        this.pageBump[page] = bump + units;
        this.pageUsed[page]!++;
        this.account(cls, 1);
        address = (page << PAGE_SHIFT) + bump;
        if (this.live !== undefined) this.noteAlloc(address, cls);
        return address;
      }
    }
    this.nextPage(cls);
    return this.alloc(size);
  }

  /** Frees a block. @param size the size that it was allocated with, or any of the same class */
  free(address: number, size: number): void {
    if (size > MAX_SMALL) {
      this.freeLarge(address, size);
      return;
    }
    const cls = CLASS_OF[(size + 7) >>> 3]!;
    const page = address >>> PAGE_SHIFT;
    if (this.live !== undefined) this.checkFree(address, cls, page);
    const head = this.pageFreeList[page]!;
    this.words[address >>> SEGMENT_SHIFT]![(address & SEGMENT_MASK) << 1] = head;
    this.pageFreeList[page] = address;
    const used = this.pageUsed[page]! - 1;
    this.pageUsed[page] = used;
    this.account(cls, -1);
    if (this.current[cls] === page) return;
    const wasFull = head === 0 && this.pageBump[page]! + (CLASS_SIZE[cls]! >>> 3) > PAGE_UNITS;
    if (used === 0) {
      if (!wasFull) this.unlink(page, cls); // a full page is in no list
      this.releasePage(page);
    } else if (wasFull) this.link(page, cls);
  }

  /**
   * Copies a block of `size` bytes from the arena `from` to a block of this arena. Small blocks are
   * copied word by word, because defragmentation copies millions and must not create garbage.
   */
  copyBlock(from: Arena, source: number, target: number, size: number): void {
    const fromAt = (source & SEGMENT_MASK) << 1;
    const toAt = (target & SEGMENT_MASK) << 1;
    const fromWords = from.words[source >>> SEGMENT_SHIFT]!;
    const toWords = this.words[target >>> SEGMENT_SHIFT]!;
    const words = ((size + 7) >>> 3) << 1;
    if (words > NATIVE_COPY_WORDS) {
      toWords.set(fromWords.subarray(fromAt, fromAt + words), toAt);
      return;
    }
    for (let i = 0; i < words; i++) toWords[toAt + i] = fromWords[fromAt + i]!;
  }

  /** Creates a separate arena for a single owner, with the same discard queue. */
  sibling(): Arena {
    return new Arena({ discarded: this.discarded });
  }

  /**
   * Discards a large array that is no longer used, such as an outgrown table. Releasing it can take
   * milliseconds, so that is left to the owner of the `discarded` queue.
   */
  discard(array: BigArray): void {
    if (this.discarded === undefined) release(array);
    else if (array.byteLength >= RELEASE_MIN) this.discarded.push(array);
  }

  /** The addresses and size classes of all live blocks (debug only). */
  leaks(): { address: number; cls: number }[] {
    return [...(this.live ?? [])].map(([address, cls]) => ({ address, cls }));
  }

  /**
   * Releases one empty segment, which takes 1 or 2 ms. Must be called periodically, because `free`
   * keeps all ordinary segments.
   * @param give receives the segment; by default it is released immediately
   * @returns whether there was one
   */
  trim(give: (array: BigArray) => void = release): boolean {
    for (let cls = 1; cls < CLASS_BYTES.length; cls++) {
      const page = this.current[cls]!;
      if (page < 0 || this.pageUsed[page] !== 0) continue;
      this.current[cls] = -1;
      this.releasePage(page);
    }
    const others = this.bytes.length - 1;
    for (let i = 0; i < others; i++) {
      // Resume where the last call stopped, because `trim` may be called many times in a row.
      this.trimAt = this.trimAt < others ? this.trimAt + 1 : 1;
      if (this.bytes[this.trimAt]!.length < SEGMENT_BYTES || !this.isEmptySegment(this.trimAt))
        continue;
      this.dropSegment(this.trimAt, give);
      return true;
    }
    return false;
  }

  // ---- defragmentation: see keyspace/defragmenter.ts

  /** An exclusive upper bound on segment numbers, including released segments. */
  get segments(): number {
    return this.bytes.length;
  }

  /** The bytes in use in a segment, or -1 if it is not a candidate for emptying. */
  sparseBytes(segment: number): number {
    if (this.leaving[segment] === 1 || this.bytes[segment]!.length !== SEGMENT_BYTES) return -1;
    const used = this.usedOf(segment);
    return used < MOST_TO_MOVE ? used : -1;
  }

  /** Starts emptying a segment: nothing is allocated in it until `endEmptying`. */
  beginEmptying(segment: number): void {
    if (this.sparseBytes(segment) < 0) return; // filled or released in the meantime
    const first = segment * PAGES_PER_SEGMENT;
    for (let page = first; page < first + PAGES_PER_SEGMENT; page++) {
      const cls = this.pageClass[page]!;
      if (cls === LARGE) continue;
      if (cls !== 0 && this.current[cls] === page) this.current[cls] = -1;
      else if (this.isListed(page, cls)) this.unlink(page, cls);
    }
    this.leaving[segment] = 1;
  }

  /** Whether a block is in a segment that is being emptied. */
  isLeaving(address: number): boolean {
    return this.leaving[address >>> SEGMENT_SHIFT] === 1;
  }

  /** Allows allocation in a segment again. An empty segment stays closed and waits for `trim`. */
  endEmptying(segment: number): void {
    if (this.leaving[segment] === 0 || this.isEmptySegment(segment)) return;
    this.leaving[segment] = 0;
    const first = segment * PAGES_PER_SEGMENT;
    for (let page = first; page < first + PAGES_PER_SEGMENT; page++) {
      const cls = this.pageClass[page]!;
      if (cls !== LARGE && this.isListed(page, cls)) this.link(page, cls);
    }
  }

  /** Whether a page that is not a class's current one belongs in a list: it is free or not full. */
  private isListed(page: number, cls: number): boolean {
    if (cls === 0 || this.pageFreeList[page] !== 0) return true;
    return this.pageBump[page]! + (CLASS_SIZE[cls]! >>> 3) <= PAGE_UNITS;
  }

  /** Bytes of a segment's blocks in use. */
  private usedOf(segment: number): number {
    let used = 0;
    const first = segment * PAGES_PER_SEGMENT;
    for (let page = first; page < first + PAGES_PER_SEGMENT; page++) {
      const cls = this.pageClass[page]!;
      if (cls === LARGE) used += PAGE_BYTES;
      else if (cls !== 0) used += this.pageUsed[page]! * CLASS_SIZE[cls]!;
    }
    return used;
  }

  /** Hands over all segments to a caller that discards the arena, which is unusable afterwards. */
  takeMemory(): Uint8Array[] {
    this.words.length = 0;
    return this.bytes.splice(0);
  }

  /** Allocates contiguous pages, or a dedicated segment for a block that exceeds a segment. */
  private allocLarge(size: number): number {
    if (this.bytes.length === 0) this.addPages();
    const pages = pagesFor(size);
    let page = pages < PAGES_PER_SEGMENT ? this.findRun(pages) : -1;
    if (page < 0) {
      const segment = this.addSegment(Math.max(pages * PAGE_BYTES, SEGMENT_BYTES));
      page = segment * PAGES_PER_SEGMENT;
    }
    const marked = Math.min(pages, PAGES_PER_SEGMENT);
    for (let p = page; p < page + marked; p++) {
      this.unlink(p, 0);
      this.pageClass[p] = LARGE;
      this.touch(p);
    }
    this.accountBytes(1, pages * PAGE_BYTES);
    const address = page << PAGE_SHIFT;
    this.live?.set(address, LARGE);
    return address;
  }

  private freeLarge(address: number, size: number): void {
    const page = address >>> PAGE_SHIFT;
    const pages = pagesFor(size);
    if (this.live !== undefined && !this.live.delete(address)) {
      throw new Error(`arena: block ${address} is freed but not in use`);
    }
    this.accountBytes(-1, -pages * PAGE_BYTES);
    const marked = Math.min(pages, PAGES_PER_SEGMENT);
    for (let p = page; p < page + marked; p++) {
      this.pageClass[p] = 0;
      this.link(p, 0);
    }
    const segment = Math.floor(page / PAGES_PER_SEGMENT);
    // An oversized segment served only this block, so release it.
    if (this.bytes[segment]!.length <= SEGMENT_BYTES) return;
    this.dropSegment(segment, (array) => this.discard(array));
  }

  /** First page of a run of free pages within one segment, or -1. */
  private findRun(pages: number): number {
    for (let segment = 0; segment < this.bytes.length; segment++) {
      const first = segment * PAGES_PER_SEGMENT;
      const end = first + Math.min(this.bytes[segment]!.length / PAGE_BYTES, PAGES_PER_SEGMENT);
      let run = 0;
      for (let p = Math.max(first, 1); p < end; p++) {
        run = this.pageClass[p] === 0 && this.leaving[segment] === 0 ? run + 1 : 0;
        if (run === pages) return p - pages + 1;
      }
    }
    return -1;
  }

  private account(cls: number, blocks: number): void {
    this.accountBytes(blocks, blocks * CLASS_SIZE[cls]!);
  }

  private accountBytes(blocks: number, bytes: number): void {
    this.blocks += blocks;
    this.usedBytes += bytes;
    if (this.meter !== undefined) this.meter.add(bytes);
  }

  private noteAlloc(address: number, cls: number): void {
    this.live!.set(address, cls);
    // Poison the block, to expose reads of uninitialized memory.
    const at = (address & SEGMENT_MASK) << 3;
    this.bytes[address >>> SEGMENT_SHIFT]!.fill(0xcd, at, at + CLASS_SIZE[cls]!);
  }

  private checkFree(address: number, cls: number, page: number): void {
    const known = this.live!.get(address);
    if (known === undefined) throw new Error(`arena: block ${address} is freed but not in use`);
    if (known !== cls || this.pageClass[page] !== cls) {
      throw new Error(
        `arena: block ${address} of ${CLASS_SIZE[known]} bytes is freed as ${CLASS_SIZE[cls]}`,
      );
    }
    this.live!.delete(address);
    // Poison the block, to expose use after free.
    const at = (address & SEGMENT_MASK) << 3;
    this.bytes[address >>> SEGMENT_SHIFT]!.fill(0xdb, at, at + CLASS_SIZE[cls]!);
  }

  /**
   * Makes a page with free space the class's current page. The previous, full page is in no list.
   */
  private nextPage(cls: number): void {
    let page = this.listHead[cls]!;
    if (page >= 0) {
      this.unlink(page, cls);
    } else {
      page = this.listHead[0]!;
      if (page < 0) {
        this.addPages();
        page = this.listHead[0]!;
      }
      this.unlink(page, 0);
      this.touch(page);
      this.pageClass[page] = cls;
      this.pageUsed[page] = 0;
      this.pageFreeList[page] = 0;
      // Address 0 must stay unused.
      this.pageBump[page] = page === 0 ? CLASS_SIZE[cls]! >>> 3 : 0;
    }
    this.current[cls] = page;
  }

  private touch(page: number): void {
    if (this.pageTouched[page] === 1) return;
    this.pageTouched[page] = 1;
    this.touchedBytes += PAGE_BYTES;
  }

  /** Returns an empty page to the free pool. */
  private releasePage(page: number): void {
    this.pageClass[page] = 0;
    this.link(page, 0);
  }

  private isEmptySegment(segment: number): boolean {
    const first = segment * PAGES_PER_SEGMENT;
    for (let p = first; p < first + PAGES_PER_SEGMENT; p++) {
      if (this.pageClass[p] !== 0) return false;
    }
    return true;
  }

  private dropSegment(segment: number, give: (array: BigArray) => void): void {
    const first = segment * PAGES_PER_SEGMENT;
    for (let p = first; p < first + PAGES_PER_SEGMENT; p++) {
      this.unlink(p, 0);
      this.touchedBytes -= this.pageTouched[p]! * PAGE_BYTES;
      this.pageTouched[p] = 0;
    }
    this.leaving[segment] = 0;
    this.capacityBytes -= this.bytes[segment]!.length;
    give(this.bytes[segment]!);
    this.bytes[segment] = NO_BYTES;
    this.words[segment] = NO_WORDS;
    this.releasedSegments.push(segment);
  }

  private link(page: number, list: number): void {
    if (this.leaving[page >>> SEGMENT_PAGES_SHIFT] === 1) return;
    const head = this.listHead[list]!;
    this.pageNext[page] = head;
    this.pagePrev[page] = -1;
    if (head >= 0) this.pagePrev[head] = page;
    this.listHead[list] = page;
  }

  private unlink(page: number, list: number): void {
    if (this.leaving[page >>> SEGMENT_PAGES_SHIFT] === 1) return;
    const next = this.pageNext[page]!;
    const prev = this.pagePrev[page]!;
    if (prev >= 0) this.pageNext[prev] = next;
    else this.listHead[list] = next;
    if (next >= 0) this.pagePrev[next] = prev;
    this.pageNext[page] = -1;
    this.pagePrev[page] = -1;
  }

  private addPages(): void {
    this.addSegment(FIRST_SEGMENTS_BYTES[this.growths++] ?? SEGMENT_BYTES);
  }

  /**
   * @param size in bytes; exceeds SEGMENT_BYTES only for a single oversized block
   * @returns the segment's number
   */
  private addSegment(size: number): number {
    const segment = this.releasedSegments.at(-1) ?? this.bytes.length;
    if (segment >= MAX_SEGMENTS) throw new ArenaFullError();
    const bytes = withView(new Uint8Array(size));
    this.releasedSegments.pop();
    this.setSegment(segment, bytes);
    this.capacityBytes += size;
    return segment;
  }

  /** Installs a segment and adds its pages to the free pool. */
  private setSegment(segment: number, bytes: Uint8Array): void {
    this.bytes[segment] = bytes;
    this.words[segment] = new Int32Array(bytes.buffer);
    const firstPage = segment * PAGES_PER_SEGMENT;
    if (firstPage + PAGES_PER_SEGMENT > this.pageClass.length) {
      const pages = Math.max(firstPage + PAGES_PER_SEGMENT, this.pageClass.length * 2);
      this.pageClass = enlarge(this.pageClass, new Uint8Array(pages));
      this.pageUsed = enlarge(this.pageUsed, new Int32Array(pages));
      this.pageFreeList = enlarge(this.pageFreeList, new Int32Array(pages));
      this.pageBump = enlarge(this.pageBump, new Int32Array(pages));
      this.pageTouched = enlarge(this.pageTouched, new Uint8Array(pages));
      this.pageNext = enlarge(this.pageNext, new Int32Array(pages).fill(-1));
      this.pagePrev = enlarge(this.pagePrev, new Int32Array(pages).fill(-1));
    }
    // Link in reverse, so that pages are used in ascending order.
    const pages = Math.min(bytes.length / PAGE_BYTES, PAGES_PER_SEGMENT);
    for (let page = pages - 1; page >= 0; page--) {
      this.link(firstPage + page, 0);
    }
  }
}

const NO_BYTES = new Uint8Array(0);
const NO_WORDS = new Int32Array(0);

function enlarge<T extends Uint8Array | Int32Array>(from: T, to: T): T {
  to.set(from);
  return to;
}

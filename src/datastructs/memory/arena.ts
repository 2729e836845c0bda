/**
 * The arena: an allocator for data outside the JavaScript heap. It takes the place of Redis's zmalloc and jemalloc.
 *
 * Keys, values and the parts of collections are stored in blocks, whose sizes are rounded up to a size class. The
 * memory comes from segments: large ArrayBuffers whose content the garbage collector never scans.
 *
 *     segment  [ page: 40-byte blocks | a block of 9 KB | free | page: 16-byte blocks | … ]
 *
 * This file is a slab allocator (Bonwick, 1994) for blocks of up to 4 KiB. A page of 64 KiB holds blocks of one
 * size class, so a freed block fits the next request of its class exactly. Each page has a free list, linked
 * through the first four bytes of its free blocks. Pages and larger blocks are extents (segments.ts), so the memory
 * that either frees can serve the other.
 *
 * A page for each class would make a small arena mostly empty, and a server can have thousands of databases. The first
 * 256 KiB therefore hold loose blocks: blocks of any class in a row, with one free list for each class.
 *
 * Invariants:
 * - Every block has one owner, which knows its size and passes that size to `free`.
 * - The rounded sizes of all blocks add up to `usedBytes + heldBytes + lazyFree.bytes`.
 *
 * With `debug`, every `free` is checked for a wrong size class and a double free, and `leaks()`
 * lists the live blocks.
 */

import { invariant } from '../../platform/invariant.js';
import { DOUBLE_FIELD } from '../double-field.js';
import {
  GRAIN_BYTES,
  PAGE_BYTES,
  PAGE_SHIFT,
  PAGE_UNITS,
  SEGMENT_BYTES,
  SEGMENT_MASK,
  SEGMENT_SHIFT,
} from './address.js';
import { ArenaTables } from './arena-tables.js';
import { LazyFree } from './lazy-free.js';
import type { MemoryMeter } from './memory-meter.js';
import { type BigArray, RELEASE_MIN, release } from './release.js';
import type { SegmentPool } from './segment-pool.js';
import { Segments } from './segments.js';
import {
  blockBytes,
  CLASS_BYTES,
  CLASS_OF,
  CLASS_SIZE,
  extentBytes,
  MAX_SMALL,
  sameClass,
} from './size-classes.js';

export { blockBytes, SEGMENT_BYTES, SEGMENT_MASK, SEGMENT_SHIFT, sameClass };

const PAGES_PER_SEGMENT = SEGMENT_BYTES / PAGE_BYTES;
const SEGMENT_PAGES_SHIFT = SEGMENT_SHIFT - PAGE_SHIFT;
/** Longer blocks are copied by a native call, whose fixed cost equals copying this many words. */
const NATIVE_COPY_WORDS = 128;

export interface ArenaOptions {
  /** Validates every `free`. Slow; for tests. */
  debug?: boolean;
  /** The queue for arrays passed to `discard`. Without it, they are released immediately. */
  discarded?: BigArray[];
  pool?: SegmentPool | undefined;
  /** Called after a segment has been added. */
  onGrown?(): void;
}

export class Arena {
  /** The segments, indexed by address >>> SEGMENT_SHIFT. Read them again after every `alloc`. */
  readonly bytes: Uint8Array[];
  /** The same memory as 32-bit words. */
  readonly words: Int32Array[];
  /** Bytes of all blocks in use. */
  usedBytes = DOUBLE_FIELD;
  /** Bytes of values without a key: those that a snapshot still needs, or that RESTORE is building. */
  heldBytes = 0;
  /** Blocks that have not been freed. */
  blocks = 0;
  readonly tables: ArenaTables = new ArenaTables(this);
  readonly lazyFree: LazyFree = new LazyFree(this);
  /** Long reads that hold views of blocks, which must outlast a flush. */
  readers = 0;
  private isLeftToReaders = false;
  private readonly discarded: BigArray[] | undefined;
  /** The meter that includes `usedBytes` in its total. */
  private meter: MemoryMeter | undefined = undefined;

  // Per page: size class (0 if it is no page), live blocks, head of the free list, and bump offset in units.
  private pageClass = new Uint8Array(0);
  private pageUsed = new Int32Array(0);
  private pageFreeList = new Int32Array(0);
  private pageBump = new Int32Array(0);
  // Doubly linked lists of each class's partly full pages; -1 ends.
  private pageNext = new Int32Array(0);
  private pagePrev = new Int32Array(0);
  private readonly listHead = new Int32Array(CLASS_BYTES.length).fill(-1);
  /** For each size class, the page that serves allocations, or -1. */
  private readonly current = new Int32Array(CLASS_BYTES.length).fill(-1);
  /** For each size class, the first free loose block, or 0. */
  private readonly looseFreeList = new Int32Array(CLASS_BYTES.length);
  /** The addresses from which new loose blocks come. */
  private looseAt = 0;
  private looseEnd = 0;
  private readonly memory: Segments;
  /** 1 for each segment that is being emptied. Its pages are in no list. */
  private readonly leaving: Uint8Array;
  /** The sizes of the live blocks, by address. */
  private readonly live: Map<number, number> | undefined;

  constructor(options: ArenaOptions = {}) {
    this.usedBytes = 0;
    this.live = options.debug ? new Map() : undefined;
    this.discarded = options.discarded;
    this.memory = new Segments(options.pool, () => {
      if (!this.memory.isSmall) this.fitPages();
      options.onGrown?.();
    });
    this.bytes = this.memory.bytes;
    this.words = this.memory.words;
    this.leaving = this.memory.closed;
  }

  /** Bytes of all segments. */
  get capacityBytes(): number {
    return this.memory.capacityBytes;
  }

  /** The resident part of the segments. */
  get touchedBytes(): number {
    return this.memory.touchedBytes;
  }

  /** Resident bytes that no value needs. */
  get wastedBytes(): number {
    return this.memory.touchedBytes - this.usedBytes - this.heldBytes;
  }

  /** The part of `wastedBytes` that is outside pages and loose blocks. */
  get gapBytes(): number {
    return this.memory.touchedBytes - this.memory.usedBytes;
  }

  /** The share of its addresses that its segments take, from 0 to 1. */
  get load(): number {
    return this.memory.load;
  }

  /** Moves the accounting of `usedBytes` to `meter`; undefined stops the accounting. */
  setMeter(meter: MemoryMeter | undefined): void {
    this.meter?.add(-this.usedBytes);
    this.meter = meter;
    meter?.add(this.usedBytes);
  }

  /** Changes `usedBytes` and the meter. */
  count(bytes: number): void {
    this.usedBytes += bytes;
    if (this.meter !== undefined) this.meter.add(bytes);
  }

  /** Moves bytes from `usedBytes` to `heldBytes`, or back if negative. */
  hold(bytes: number): void {
    this.heldBytes += bytes;
    this.count(-bytes);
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
        if (this.live !== undefined) this.noteAlloc(address, CLASS_SIZE[cls]!);
        return address;
      }
      const units = CLASS_SIZE[cls]! >>> 3;
      const bump = this.pageBump[page]!;
      if (bump + units <= PAGE_UNITS) {
        this.pageBump[page] = bump + units;
        this.pageUsed[page]!++;
        this.account(cls, 1);
        address = (page << PAGE_SHIFT) + bump;
        if (this.live !== undefined) this.noteAlloc(address, CLASS_SIZE[cls]!);
        return address;
      }
    }
    address = this.takeLoose(cls);
    if (address === 0) {
      this.nextPage(cls);
      return this.alloc(size);
    }
    this.account(cls, 1);
    if (this.live !== undefined) this.noteAlloc(address, CLASS_SIZE[cls]!);
    return address;
  }

  /** The first `length` bytes of a block. */
  view(address: number, length: number): Uint8Array {
    const at = (address & SEGMENT_MASK) << 3;
    return this.bytes[address >>> SEGMENT_SHIFT]!.subarray(at, at + length);
  }

  /** Frees a block. @param size the size that it was allocated with, or any of the same class */
  free(address: number, size: number): void {
    if (size > MAX_SMALL) {
      this.freeLarge(address, size);
      return;
    }
    const cls = CLASS_OF[(size + 7) >>> 3]!;
    const page = address >>> PAGE_SHIFT;
    if (this.live !== undefined) this.checkFree(address, CLASS_SIZE[cls]!);
    this.account(cls, -1);
    if (page >= this.pageClass.length || this.pageClass[page] === 0) {
      this.words[address >>> SEGMENT_SHIFT]![(address & SEGMENT_MASK) << 1] =
        this.looseFreeList[cls]!;
      this.looseFreeList[cls] = address;
      return;
    }
    const head = this.pageFreeList[page]!;
    invariant(
      this.pageClass[page] === cls && head !== address,
      'a block is freed once, with its size',
    );
    this.words[address >>> SEGMENT_SHIFT]![(address & SEGMENT_MASK) << 1] = head;
    this.pageFreeList[page] = address;
    const used = this.pageUsed[page]! - 1;
    this.pageUsed[page] = used;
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

  /**
   * Discards a large array that is no longer used, such as an outgrown table. Releasing it can take
   * milliseconds, so that is left to the owner of the `discarded` queue.
   */
  discard(array: BigArray): void {
    if (this.discarded === undefined) release(array);
    else if (array.byteLength >= RELEASE_MIN) this.discarded.push(array);
  }

  /** The addresses and sizes of all live blocks (debug only). */
  leaks(): { address: number; bytes: number }[] {
    while (this.lazyFree.length > 0) this.lazyFree.step();
    return [...(this.live ?? [])].map(([address, bytes]) => ({ address, bytes }));
  }

  /**
   * Releases one empty segment, which takes 1 or 2 ms. Must be called periodically, because `free`
   * keeps all ordinary segments.
   * @param give receives the segment; by default it is released immediately
   * @returns whether there was one
   */
  trim(give: (array: BigArray) => void = release): boolean {
    if (this.memory.isSmall) return false;
    for (let cls = 1; cls < CLASS_BYTES.length; cls++) {
      const page = this.current[cls]!;
      if (page < 0 || this.pageUsed[page] !== 0) continue;
      this.current[cls] = -1;
      this.releasePage(page);
    }
    return this.memory.trim(give);
  }

  // ---- defragmentation: see keyspace/defrag/pass.ts

  /** An exclusive upper bound on segment numbers, including released segments. */
  get segments(): number {
    return this.bytes.length;
  }

  /** The bytes in use in a segment, or -1 if it is not a candidate for emptying. */
  sparseBytes(segment: number): number {
    if (this.leaving[segment] === 1 || !this.memory.isReleasable(segment)) return -1;
    let used = this.memory.used[segment]!;
    const first = segment * PAGES_PER_SEGMENT;
    for (let page = first; page < first + PAGES_PER_SEGMENT; page++) {
      const cls = this.pageClass[page]!;
      if (cls !== 0) used -= PAGE_BYTES - this.pageUsed[page]! * CLASS_SIZE[cls]!;
    }
    return used;
  }

  /** The resident bytes of a segment. */
  touchedIn(segment: number): number {
    return this.memory.touched[segment]!;
  }

  /** Starts emptying a segment: nothing is allocated in it until `endEmptying`. */
  beginEmptying(segment: number): void {
    if (this.sparseBytes(segment) < 0) return; // released in the meantime
    const first = segment * PAGES_PER_SEGMENT;
    for (let page = first; page < first + PAGES_PER_SEGMENT; page++) {
      const cls = this.pageClass[page]!;
      if (cls === 0) continue;
      if (this.current[cls] === page) this.current[cls] = -1;
      else if (this.hasRoom(page, cls)) this.unlink(page, cls);
      if (this.pageUsed[page] === 0) this.releasePage(page);
    }
    this.memory.setClosed(segment, true);
  }

  /** Whether a block is in a segment that is being emptied. */
  isLeaving(address: number): boolean {
    return this.leaving[address >>> SEGMENT_SHIFT] === 1;
  }

  /** Allows allocation in a segment again. An empty segment stays closed and waits for `trim`. */
  endEmptying(segment: number): void {
    if (this.leaving[segment] === 0 || this.memory.used[segment] === 0) return;
    this.memory.setClosed(segment, false);
    const first = segment * PAGES_PER_SEGMENT;
    for (let page = first; page < first + PAGES_PER_SEGMENT; page++) {
      const cls = this.pageClass[page]!;
      if (cls !== 0 && this.hasRoom(page, cls)) this.link(page, cls);
    }
  }

  private hasRoom(page: number, cls: number): boolean {
    if (this.pageFreeList[page] !== 0) return true;
    return this.pageBump[page]! + (CLASS_SIZE[cls]! >>> 3) <= PAGE_UNITS;
  }

  /** Hands over all segments to a caller that discards the arena, which is unusable afterwards. */
  takeMemory(): Uint8Array[] {
    this.lazyFree.clear();
    this.isLeftToReaders = this.readers > 0;
    if (this.isLeftToReaders) return [];
    this.words.length = 0;
    this.leaving.fill(0);
    return this.bytes.splice(0);
  }

  /** Changes `readers`. The last one discards the segments that `takeMemory` has left to them. */
  addReaders(count: number): void {
    this.readers += count;
    if (this.isLeftToReaders) for (const segment of this.takeMemory()) this.discard(segment);
  }

  private allocLarge(size: number): number {
    const bytes = extentBytes(size);
    this.reserveAddressZero();
    this.lazyFree.beforeGrowth(bytes);
    const address = this.memory.alloc(bytes, false);
    this.accountBytes(1, bytes);
    if (this.live !== undefined) this.noteAlloc(address, bytes);
    return address;
  }

  private freeLarge(address: number, size: number): void {
    const bytes = extentBytes(size);
    if (this.live !== undefined) this.checkFree(address, bytes);
    this.accountBytes(-1, -bytes);
    const segment = this.memory.free(address, bytes);
    if (segment !== undefined) this.discard(segment);
  }

  /** No block may have the address 0. */
  private reserveAddressZero(): void {
    if (this.bytes.length > 0) return;
    this.memory.alloc(GRAIN_BYTES, false);
    this.looseAt = 1;
    this.looseEnd = GRAIN_BYTES >>> 3;
  }

  /** @returns 0 if the block must come from a page */
  private takeLoose(cls: number): number {
    const freed = this.looseFreeList[cls]!;
    if (freed !== 0) {
      this.looseFreeList[cls] = this.words[freed >>> SEGMENT_SHIFT]![(freed & SEGMENT_MASK) << 1]!;
      return freed;
    }
    if (!this.memory.isSmall) return 0;
    this.reserveAddressZero();
    const units = CLASS_SIZE[cls]! >>> 3;
    if (this.looseAt + units > this.looseEnd) {
      const bytes = extentBytes(Math.max(8 * units, GRAIN_BYTES));
      const start = this.memory.alloc(bytes, false);
      if (start !== this.looseEnd) this.looseAt = start;
      this.looseEnd = start + (bytes >>> 3);
    }
    this.looseAt += units;
    return this.looseAt - units;
  }

  private account(cls: number, blocks: number): void {
    this.accountBytes(blocks, blocks * CLASS_SIZE[cls]!);
  }

  private accountBytes(blocks: number, bytes: number): void {
    this.blocks += blocks;
    this.count(bytes);
  }

  private noteAlloc(address: number, bytes: number): void {
    this.live!.set(address, bytes);
    // Poison the block, to expose reads of uninitialized memory.
    const at = (address & SEGMENT_MASK) << 3;
    this.bytes[address >>> SEGMENT_SHIFT]!.fill(0xcd, at, at + bytes);
  }

  private checkFree(address: number, bytes: number): void {
    const known = this.live!.get(address);
    if (known === undefined) throw new Error(`arena: block ${address} is freed but not in use`);
    if (known !== bytes)
      throw new Error(`arena: block ${address} of ${known} bytes is freed as ${bytes}`);
    this.live!.delete(address);
    // Poison the block, to expose use after free.
    const at = (address & SEGMENT_MASK) << 3;
    this.bytes[address >>> SEGMENT_SHIFT]!.fill(0xdb, at, at + bytes);
  }

  /**
   * Makes a page with free space the class's current page. The previous, full page is in no list.
   */
  private nextPage(cls: number): void {
    if (this.listHead[cls]! < 0) {
      this.lazyFree.beforeGrowth(PAGE_BYTES);
      if (this.current[cls]! >= 0 && this.hasRoom(this.current[cls]!, cls)) return;
    }
    let page = this.listHead[cls]!;
    if (page >= 0) {
      this.unlink(page, cls);
    } else {
      page = this.memory.alloc(PAGE_BYTES, true) >>> PAGE_SHIFT;
      this.pageClass[page] = cls;
      this.pageUsed[page] = 0;
      this.pageFreeList[page] = 0;
      this.pageBump[page] = 0;
    }
    this.current[cls] = page;
  }

  private releasePage(page: number): void {
    invariant(this.pageUsed[page] === 0, 'only an empty page is released');
    this.pageClass[page] = 0;
    this.memory.free(page << PAGE_SHIFT, PAGE_BYTES);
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

  /** Extends the page tables to all segments. */
  private fitPages(): void {
    const needed = this.bytes.length * PAGES_PER_SEGMENT;
    if (needed <= this.pageClass.length) return;
    const pages = Math.max(needed, this.pageClass.length * 2);
    this.pageClass = enlarge(this.pageClass, new Uint8Array(pages));
    this.pageUsed = enlarge(this.pageUsed, new Int32Array(pages));
    this.pageFreeList = enlarge(this.pageFreeList, new Int32Array(pages));
    this.pageBump = enlarge(this.pageBump, new Int32Array(pages));
    this.pageNext = enlarge(this.pageNext, new Int32Array(pages));
    this.pagePrev = enlarge(this.pagePrev, new Int32Array(pages));
  }
}

function enlarge<T extends Uint8Array | Int32Array>(from: T, to: T): T {
  to.set(from);
  return to;
}

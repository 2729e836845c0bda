/**
 * The lower half of an arena (arena.ts): its segments, and the extents that are carved from them. An extent is a
 * page or a large block. It comes from the free extents if one fits, and otherwise from the top of the open
 * segment, so memory becomes resident only when it is needed.
 *
 *     segment   [ page | block | free | page | block ]    untouched    ]
 *                                                    top
 *
 * A block of a segment's size or more gets one of its own.
 */

import { invariant } from '../../platform/invariant.js';
import { DOUBLE_FIELD } from '../double-field.js';
import { MAX_SEGMENTS, pageAligned, SEGMENT_BYTES, SEGMENT_SHIFT } from './address.js';
import { FreeExtents } from './free-extents.js';
import type { BigArray } from './release.js';
import type { SegmentPool } from './segment-pool.js';
import { newSegment } from './segment-reserve.js';
import { withView } from './views.js';

/** The first segments are short, so that an arena's memory is in proportion to its data. They are never released. */
const FIRST_SEGMENTS_KIB: readonly number[] = [4, 12, 48, 192, 768, 3072];
/** An arena that has no more than these counts as small. */
const SMALL_SEGMENTS = 4;
/** A smaller arena takes no spare segment, most of which it would waste. In segments. */
const POOLED_FROM = 2;
/** Of the arena. Otherwise one command that goes far beyond `maxmemory` could use up the addresses. */
const SEGMENT_MIN_SHARE = 1 / 96;
const NO_BYTES = new Uint8Array(0);
const NO_WORDS = new Int32Array(0);

export class ArenaFullError extends Error {
  constructor() {
    super('a single collection or search index has reached its limit of 16 GiB');
    this.name = 'ArenaFullError';
  }
}

export class Segments {
  readonly bytes: Uint8Array[] = [];
  readonly words: Int32Array[] = [];
  /** 1 for each segment that is being emptied. Nothing is allocated in it. */
  readonly closed = new Uint8Array(MAX_SEGMENTS);
  /** Per segment: the bytes up to its top, and those of its extents in use. */
  readonly touched: number[] = [];
  readonly used: number[] = [];
  // The totals of all segments.
  capacityBytes = DOUBLE_FIELD;
  touchedBytes = DOUBLE_FIELD;
  usedBytes = DOUBLE_FIELD;
  /** Created on first use: many arenas only grow. */
  private freeExtents: FreeExtents | undefined = undefined;
  /** The segment whose top may rise, or -1. */
  private open = -1;
  /** The numbers of released segments, for reuse. */
  private readonly released: number[] = [];
  /** The numbers of the first segments, and the index of the next one's size. */
  private readonly first: number[] = [];
  private nextFirst = 0;

  constructor(
    private readonly pool: SegmentPool | undefined,
    private readonly onAdded: () => void,
  ) {
    this.capacityBytes = 0;
    this.touchedBytes = 0;
    this.usedBytes = 0;
  }

  /** The share of the segment numbers that are in use. */
  get load(): number {
    return (this.bytes.length - this.released.length) / (this.pool?.maxSegments ?? MAX_SEGMENTS);
  }

  /** While this holds, a short extent comes from a segment that is never released. */
  get isSmall(): boolean {
    return this.nextFirst <= SMALL_SEGMENTS;
  }

  private get gaps(): FreeExtents {
    this.freeExtents ??= new FreeExtents(this.words, this.closed);
    return this.freeExtents;
  }

  /** The first extent has the address 0, and must never be freed. @throws ArenaFullError */
  alloc(bytes: number, isPage: boolean): number {
    const address =
      bytes >= SEGMENT_BYTES
        ? this.add(withView(new Uint8Array(bytes)), bytes) << SEGMENT_SHIFT
        : this.freeExtents?.take(bytes >>> 3, isPage) || this.fromTop(bytes, isPage);
    invariant(this.closed[address >>> SEGMENT_SHIFT] === 0, 'a closed segment gets no extent');
    this.used[address >>> SEGMENT_SHIFT]! += bytes;
    this.usedBytes += bytes;
    return address;
  }

  /** @returns the segment if it has served only this block, and must be released */
  free(address: number, bytes: number): BigArray | undefined {
    invariant(this.used[address >>> SEGMENT_SHIFT]! >= bytes, 'a freed extent was in use');
    this.used[address >>> SEGMENT_SHIFT]! -= bytes;
    this.usedBytes -= bytes;
    if (bytes >= SEGMENT_BYTES) return this.remove(address >>> SEGMENT_SHIFT);
    this.gaps.add(address, bytes >>> 3);
    return undefined;
  }

  /** Whether emptying a segment could release it, and would not just make another take its place. */
  isReleasable(segment: number): boolean {
    const { open, pool, touched } = this;
    const isFilling =
      segment === open && this.usesPool && touched[segment]! < POOLED_FROM * pool!.segmentBytes;
    return this.isOrdinary(segment) && !isFilling;
  }

  setClosed(segment: number, isClosed: boolean): void {
    this.closed[segment] = Number(isClosed);
    if (segment === this.open) this.open = -1;
    this.freeExtents?.relist(segment);
  }

  /** Hands an empty segment to the pool, or else to `give`. @returns whether there was one */
  trim(give: (array: BigArray) => void): boolean {
    for (let segment = 1; segment < this.bytes.length; segment++) {
      if (this.used[segment] !== 0 || !this.isOrdinary(segment)) continue;
      const touchedBytes = this.touched[segment]!;
      const freeBytes = 8 * this.gaps.remove(segment << SEGMENT_SHIFT);
      invariant(freeBytes === touchedBytes, 'an empty segment is one free extent');
      const bytes = this.remove(segment);
      if (!this.pool?.offer({ bytes, touchedBytes })) give(bytes);
      return true;
    }
    return false;
  }

  private isOrdinary(segment: number): boolean {
    const { length } = this.bytes[segment]!;
    return length > 0 && length <= SEGMENT_BYTES && !this.first.includes(segment);
  }

  private get usesPool(): boolean {
    const { pool } = this;
    if (pool === undefined || pool.limitBytes === 0) return false;
    return this.usedBytes >= POOLED_FROM * pool.segmentBytes;
  }

  /** Allocates at the end of the open segment, together with the free extent there. */
  private fromTop(bytes: number, isPage: boolean): number {
    if (this.open < 0) this.openSegment(bytes);
    const { open } = this;
    const top = this.touched[open]! >>> 3;
    const from = top - (this.freeExtents?.sizeBefore(open, top) ?? 0);
    const start = isPage ? pageAligned(from) : from;
    const end = start + (bytes >>> 3);
    const { length } = this.bytes[open]!;
    // A segment of the full size may date from before `maxmemory` was set.
    if (8 * end > length || (length === SEGMENT_BYTES && 8 * start >= this.segmentBytes)) {
      this.leaveOpenSegment();
      return this.fromTop(bytes, isPage);
    }
    const base = open << SEGMENT_SHIFT;
    if (from < top) this.gaps.remove(base + from);
    if (from < start) this.gaps.add(base + from, start - from);
    if (end < top) this.gaps.add(base + end, top - end);
    else this.touch(open, 8 * (end - top));
    return base + start;
  }

  /** The rest of a short segment becomes a gap: the C library may have made it resident already. */
  private leaveOpenSegment(): void {
    const { open } = this;
    const { length } = this.bytes[open]!;
    const top = this.touched[open]!;
    this.open = -1;
    if (top === length || length === SEGMENT_BYTES || !this.isOrdinary(open)) return;
    this.gaps.add((open << SEGMENT_SHIFT) + (top >>> 3), (length - top) >>> 3);
    this.touch(open, length - top);
  }

  private get segmentBytes(): number {
    return Math.max(this.pool?.segmentBytes ?? SEGMENT_BYTES, SEGMENT_MIN_SHARE * this.usedBytes);
  }

  private openSegment(neededBytes: number): void {
    const spare = this.usesPool && !this.isSmall ? this.pool!.take(neededBytes) : undefined;
    if (spare !== undefined) {
      this.open = this.add(spare.bytes, spare.touchedBytes);
      this.gaps.add(this.open << SEGMENT_SHIFT, spare.touchedBytes >>> 3);
      return;
    }
    const sizes = FIRST_SEGMENTS_KIB;
    const index = sizes.findIndex((kib, i) => i >= this.nextFirst && kib * 1024 >= neededBytes);
    const size =
      index >= 0
        ? sizes[index]! * 1024
        : Math.min(Math.ceil(this.segmentBytes / neededBytes) * neededBytes, SEGMENT_BYTES);
    this.nextFirst = index >= 0 ? index + 1 : sizes.length;
    this.open = this.add(withView(newSegment(size, this.capacityBytes)), 0);
    if (index >= 0) this.first.push(this.open);
  }

  private add(bytes: Uint8Array, touchedBytes: number): number {
    if (this.load >= 1) throw new ArenaFullError();
    const segment = this.released.pop() ?? this.bytes.length;
    this.bytes[segment] = bytes;
    this.words[segment] = new Int32Array(bytes.buffer);
    this.used[segment] = 0;
    this.touched[segment] = 0;
    this.capacityBytes += bytes.length;
    this.touch(segment, touchedBytes);
    this.onAdded();
    return segment;
  }

  private touch(segment: number, bytes: number): void {
    this.touched[segment]! += bytes;
    this.touchedBytes += bytes;
    this.pool?.onGrowth(bytes);
  }

  private remove(segment: number): Uint8Array {
    const bytes = this.bytes[segment]!;
    this.capacityBytes -= bytes.length;
    this.touchedBytes -= this.touched[segment]!;
    this.bytes[segment] = NO_BYTES;
    this.words[segment] = NO_WORDS;
    this.closed[segment] = 0;
    this.freeExtents?.forget(segment);
    this.released.push(segment);
    if (segment === this.open) this.open = -1;
    return bytes;
  }
}

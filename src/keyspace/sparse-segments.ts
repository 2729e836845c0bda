/** Chooses the segments of an arena that defragmentation should empty (see defragmenter.ts). */
import { type Arena, SEGMENT_BYTES } from '../datastructs/memory/arena.js';

/** The share of free space that relocated blocks can be expected to fill. */
const FILL_FACTOR = 0.9;

/** A segment that may be worth emptying, and the bytes that would have to move. */
export interface SparseSegment {
  readonly segment: number;
  readonly used: number;
}

/**
 * Chooses the segments to empty, so that as many segments as possible can be released.
 * @param capacity the free bytes in all segments
 */
export function chooseSegments(sparse: readonly SparseSegment[], capacity: number): number[] {
  const total = sparse.reduce((sum, { used }) => sum + used, 0);
  // If the sparse segments are at most half full, empty them all: their blocks can go to new
  // segments, whose unused pages are not resident. Otherwise the remaining segments must have
  // enough free space.
  if (total <= (sparse.length * SEGMENT_BYTES) / 2) return sparse.map(({ segment }) => segment);
  const chosen: number[] = [];
  let moving = 0;
  let left = capacity;
  for (const { segment, used } of [...sparse].sort((a, b) => a.used - b.used)) {
    left -= SEGMENT_BYTES - used;
    moving += used;
    if (moving > left * FILL_FACTOR) break;
    chosen.push(segment);
  }
  return chosen;
}

/** Like `chooseSegments`, for an arena that is small enough to measure in one step. */
export function chooseSegmentsOf(arena: Arena): number[] {
  const sparse: SparseSegment[] = [];
  // Skip the first segment: it is small and never released.
  for (let segment = 1; segment < arena.segments; segment++) {
    const used = arena.sparseBytes(segment);
    if (used >= 0) sparse.push({ segment, used });
  }
  return chooseSegments(sparse, arena.capacityBytes - arena.usedBytes);
}

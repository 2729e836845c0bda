/** Chooses the segments of an arena that a pass should empty (pass.ts). */
import type { Arena } from '../../datastructs/memory/arena.js';
import type { Work } from '../../datastructs/work.js';

/** The share of free space that relocated blocks can be expected to fill. */
const FILL_FACTOR = 0.75;
/** A segment that is at most this full is always worth emptying, and one above DENSE never is. */
const SPARSE = 0.5;
const DENSE = 0.97;
/** Less free space than this is not worth a pass. */
export const GAIN_MIN = 1024 * 1024;

export interface SegmentUsage {
  readonly segment: number;
  readonly used: number;
  readonly touched: number;
}

/**
 * Takes the emptiest segments, about as many as the free space of the others can replace.
 * @param maxMovedBytes limits all but the first, because moved blocks may need new memory until the pass ends
 */
export function chooseSegments(usages: readonly SegmentUsage[], maxMovedBytes: number): number[] {
  const density = ({ touched, used }: SegmentUsage) => used / touched;
  let gain = FILL_FACTOR * usages.reduce((sum, { touched, used }) => sum + touched - used, 0);
  let moved = 0;
  const chosen: number[] = [];
  for (const usage of usages.toSorted((a, b) => density(a) - density(b))) {
    moved += usage.used;
    if (density(usage) > (gain > 0 ? DENSE : SPARSE)) break;
    if (moved > maxMovedBytes && chosen.length > 0) break;
    gain -= usage.touched;
    chosen.push(usage.segment);
  }
  return chosen;
}

/** Measures an arena, one segment per step, and chooses. */
export function* chooseSegmentsOf(arena: Arena, maxMovedBytes: number): Work<number[]> {
  const usages: SegmentUsage[] = [];
  if (arena.wastedBytes < GAIN_MIN) return [];
  for (let segment = 0; segment < arena.segments; segment++) {
    const used = arena.sparseBytes(segment);
    if (used >= 0) usages.push({ segment, used, touched: arena.touchedIn(segment) });
    yield;
  }
  return chooseSegments(usages, maxMovedBytes);
}

/** Untouched segments that were allocated ahead of need, for all arenas of the process. cli/large-heap.ts adds them. */
import { SEGMENT_BYTES } from './address.js';

export const segmentReserve = {
  segments: [] as Uint8Array[],
  /** Called when a full-sized segment had to be allocated on demand. */
  onMiss(): void {},
};

/** A zeroed segment. */
export function newSegment(bytes: number): Uint8Array {
  if (bytes !== SEGMENT_BYTES) return new Uint8Array(bytes);
  if (segmentReserve.segments.length === 0) segmentReserve.onMiss();
  return segmentReserve.segments.pop() ?? new Uint8Array(bytes);
}

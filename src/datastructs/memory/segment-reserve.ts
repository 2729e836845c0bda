/** Untouched segments that were allocated ahead of need, for all arenas of the process. cli/full-collections.ts adds them. */
import { SEGMENT_BYTES } from './address.js';

export const segmentReserve = {
  segments: [] as Uint8Array[],
  /** Called when a full-sized segment had to be allocated on demand. */
  onMiss(_arenaBytes: number): void {},
};

/** A zeroed segment, for an arena of this size. */
export function newSegment(bytes: number, arenaBytes: number): Uint8Array {
  if (bytes !== SEGMENT_BYTES) return new Uint8Array(bytes);
  if (segmentReserve.segments.length === 0) segmentReserve.onMiss(arenaBytes);
  return segmentReserve.segments.pop() ?? new Uint8Array(bytes);
}

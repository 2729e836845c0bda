/**
 * Keeps full garbage collections rare while the data grows.
 *
 * V8 starts one whenever buffers have grown by 32 to 96 MiB, whatever the heap's size. It counts plain
 * and resizable ArrayBuffers and WebAssembly memories, touched or not. Only SharedArrayBuffers are
 * exempt, but they cannot be freed on demand. So when an arena needs a full-sized segment, the next ones are
 * allocated too, during the same collection. They take only address space.
 */
import { SEGMENT_BYTES } from '../datastructs/memory/address.js';
import { segmentReserve } from '../datastructs/memory/segment-reserve.js';
import { softLimit } from '../platform/resource-limits.js';
import { IS_NODE } from '../platform/runtime.js';
import { setImmediate } from '../platform/timers.js';
import { generationSizes, v8Heap } from '../platform/v8-heap.js';

const MIB = 1024 * 1024;
/** The reserve is as large as the arena, within these bounds. */
const RESERVE_MIN_BYTES = 128 * MIB;
const RESERVE_BYTES = 512 * MIB;
/** It is also at least this multiple of the heap, which keeps the cost of growth linear. */
const HEAP_FACTOR = 4;
/** At half of the heap limit, V8 would collect in one pause. */
const RESERVE_MAX_SHARE = 0.25;

let missingSegments = 0;

export function tuneFullCollections(): void {
  if (IS_NODE) segmentReserve.onMiss = fillReserve;
}

function fillReserve(arenaBytes: number): void {
  if (missingSegments > 0) return;
  const heapBytes = generationSizes().oldBytes;
  const wanted = Math.max(
    Math.min(arenaBytes, RESERVE_BYTES),
    RESERVE_MIN_BYTES,
    HEAP_FACTOR * heapBytes,
  );
  const bytes = Math.min(wanted, RESERVE_MAX_SHARE * v8Heap.limitBytes);
  if (bytes < RESERVE_MIN_BYTES) return;
  if ((softLimit('address space') ?? softLimit('data size')) !== undefined) return;
  missingSegments = Math.floor(bytes / SEGMENT_BYTES);
  setImmediate(reserveSegment);
}

/** One per turn, because each allocation pays for a step of marking. */
function reserveSegment(): void {
  try {
    segmentReserve.segments.push(new Uint8Array(SEGMENT_BYTES));
    if (--missingSegments > 0) setImmediate(reserveSegment);
  } catch {
    // The system does not overcommit, and others may need the rest.
    segmentReserve.segments.length = 0;
    segmentReserve.onMiss = () => {};
  }
}

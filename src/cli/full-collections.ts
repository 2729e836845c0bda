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
/** V8 marks a heap below this size within a few turns of the event loop. */
const SMALL_HEAP_BYTES = 32 * MIB;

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
  setImmediate(reserveSegments, heapBytes < SMALL_HEAP_BYTES ? missingSegments : 1);
}

/**
 * Each allocation pays for a step of marking, so a large heap gets one segment per turn. A small one gets all at once:
 * its steps are short, and its collection would end before the reserve is full.
 */
function reserveSegments(perTurn: number): void {
  try {
    for (let i = 0; i < perTurn; i++) segmentReserve.segments.push(new Uint8Array(SEGMENT_BYTES));
    missingSegments -= perTurn;
    if (missingSegments > 0) setImmediate(reserveSegments, perTurn);
  } catch {
    // The system does not overcommit, and others may need the rest.
    segmentReserve.segments.length = 0;
    segmentReserve.onMiss = () => {};
  }
}

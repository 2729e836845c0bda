/**
 * Garbage collection for a heap that is large after all, as with many long lists or cached scripts.
 * Marking takes over a millisecond per MiB, so it moves back to a helper thread (see collector.ts).
 *
 * V8 also starts a full collection whenever buffers have grown by 64 MiB, whatever the heap's size.
 * It counts plain and resizable ArrayBuffers and WebAssembly memories, touched or not. Only
 * SharedArrayBuffers are exempt, but they cannot be freed on demand. So once an arena's growth starts
 * a collection, the next segments are allocated during that one. They use only address space.
 */
import { setFlagsFromString } from 'node:v8';
import { SEGMENT_BYTES } from '../datastructs/memory/address.js';
import { segmentReserve } from '../datastructs/memory/segment-reserve.js';
import { IS_NODE } from '../platform/runtime.js';
import { clearInterval, setInterval } from '../platform/timers.js';
import { generationSizes, v8Heap } from '../platform/v8-heap.js';

const LARGE_BYTES = 100 * 1024 * 1024;
const CHECK_MS = 1000;
/** The reserve's size as a multiple of the heap's, which keeps the cost of growth linear. */
const RESERVE_FACTOR = 4;
/** At half of the heap limit, V8 would collect in one pause. */
const RESERVE_MAX_SHARE = 0.25;
/** Each allocation pays for up to 5 ms of marking, so they are spread out. */
const FILL_MS = 10;

let filling: NodeJS.Timeout | undefined;

export function watchForLargeHeap(): void {
  if (!IS_NODE) return;
  segmentReserve.onMiss = fillReserve;
  const timer = setInterval(() => {
    if (generationSizes().oldBytes < LARGE_BYTES) return;
    // Unlike turning it off, this is safe during a collection. So it stays on.
    setFlagsFromString('--concurrent-marking');
    clearInterval(timer);
  }, CHECK_MS).unref();
}

function fillReserve(): void {
  const heapBytes = generationSizes().oldBytes;
  if (heapBytes < LARGE_BYTES) return;
  let left = Math.min(RESERVE_FACTOR * heapBytes, RESERVE_MAX_SHARE * v8Heap.limitBytes);
  filling ??= setInterval(() => {
    left -= SEGMENT_BYTES;
    if (left >= 0 && reserveSegment()) return;
    clearInterval(filling);
    filling = undefined;
  }, FILL_MS).unref();
}

function reserveSegment(): boolean {
  try {
    segmentReserve.segments.push(new Uint8Array(SEGMENT_BYTES));
    return true;
  } catch {
    // The address space is limited, and others may need the rest of it.
    segmentReserve.segments.length = 0;
    segmentReserve.onMiss = () => {};
    return false;
  }
}

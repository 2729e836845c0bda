/**
 * The tables of a database (table-memory.ts). Their segments come from slabs: large ArrayBuffers
 * that hold several segments each.
 *
 *     segments   [ 0 ]   [ 1 | 2 | 3 | 4 | 5 | 6 | 7 | 8 ]   [ 9 | 10 |        ]
 *     buffers     own     a slab                              a slab, partly in use
 *
 * If each segment had its own buffer of a few megabytes, freeing a table would block the event loop
 * even from the release thread (release-thread.ts). A C library serves allocations below 32 MiB
 * from its heap. It returns adjacent freed chunks to the system in one step, hundreds of megabytes
 * for a large table, while holding a lock that every allocation waits for. An allocation of 32 MiB
 * or more is a separate mapping, which is unmapped without that lock.
 *
 * The untouched part of a slab uses only address space. A reused segment is not zeroed.
 */
import { SEGMENT_BYTES } from './address.js';
import type { TableMemory } from './table-memory.js';

/** A first segment that grows beyond this size is copied for the last time. */
const COPIED_MAX_BYTES = 512 * 1024;

/** Zeroing this many bytes takes about a millisecond. */
const CLEARED_MAX_BYTES = 1024 * 1024;

/**
 * Allocates a zeroed table. Memory from the C library's heap is zeroed eagerly (12 ms for 8 MiB). A
 * separate mapping is zeroed lazily by the system, page by page, and is returned to it when freed.
 */
export function zeroWords(words: number): Int32Array<ArrayBuffer> {
  return words * 4 > CLEARED_MAX_BYTES ? newSlab(words) : new Int32Array(words);
}

function newSlab(words: number): Int32Array<ArrayBuffer> {
  return new Int32Array(new ArrayBuffer(Math.max(SEGMENT_BYTES, words * 4)), 0, words);
}

/**
 * Grows a table's first segment to `words`; `first` must not be used afterwards. A small segment is
 * copied. A larger one gets a buffer of its final size and grows within it, so no copy takes long
 * and no large old buffer is left behind.
 */
function lengthened(first: Int32Array, words: number, fullWords: number): Int32Array<ArrayBuffer> {
  const buffer = first.buffer as ArrayBuffer;
  if (words * 4 <= buffer.byteLength) return new Int32Array(buffer, 0, words);
  const capacity = words * 4 > COPIED_MAX_BYTES ? fullWords : words;
  const longer = new Int32Array(new ArrayBuffer(capacity * 4), 0, words);
  longer.set(first);
  return longer;
}

/** Allocates the segment that follows `previous`, in the same slab if it fits. */
function segmentAfter(previous: Int32Array, words: number): Int32Array<ArrayBuffer> {
  const buffer = previous.buffer as ArrayBuffer;
  const end = previous.byteOffset + previous.byteLength;
  if (end + words * 4 <= buffer.byteLength) return new Int32Array(buffer, end, words);
  return newSlab(words);
}

export class SlabTables implements TableMemory {
  /** @param discard receives the buffers that are no longer needed */
  constructor(private readonly discard: (array: Int32Array) => void) {}

  zeroed(words: number): Int32Array {
    return zeroWords(words);
  }

  resized(table: Int32Array, words: number): Int32Array {
    const resized = new Int32Array(words);
    resized.set(table.subarray(0, words));
    this.free(table);
    return resized;
  }

  /** Only the first segment can be short, and it doubles. */
  extend(segments: Int32Array[], segmentWords: number): number {
    const last = segments.at(-1)!;
    if (last.length < segmentWords) segments[0] = lengthened(last, last.length * 2, segmentWords);
    else segments.push(segmentAfter(last, segmentWords));
    return last.byteLength;
  }

  free(table: Int32Array): void {
    if (this.hasOwnBuffer(table)) this.discard(table);
  }

  /** A slab is released together with its first segment. */
  hasOwnBuffer(table: Int32Array): boolean {
    return table.byteOffset === 0;
  }
}

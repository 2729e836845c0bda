/**
 * V8 flags that keep garbage collection pauses short on a busy machine.
 *
 * V8 splits a pause among helper threads, and the pause ends when the last of them finishes. With
 * more runnable threads than cores, a helper can be descheduled, and the main thread then waits 5
 * to 50 ms for a collection of half a millisecond. Keys live in byte arrays, which the collector
 * never scans, so the heap is small (15 MiB) and there is little to parallelize. So the main thread
 * collects alone, and marks incrementally in steps of a fraction of a millisecond. Buffers are
 * still freed by a helper, which nothing waits for. For other heaps, see full-collections.ts.
 *
 * Sweeping also stays concurrent. Without that, V8 sweeps lazily when it allocates. A server that
 * makes little garbage would then sweep the whole heap at the start of the next collection, which
 * takes 4 ms.
 *
 * Flags apply to the whole process, so only the program sets them, not the library.
 */
import { setFlagsFromString } from 'node:v8';
import { IS_NODE } from '../platform/runtime.js';
import { nodeFlags, v8Heap } from '../platform/v8-heap.js';

export const COLLECTOR_FLAGS = [
  '--no-parallel-scavenge',
  '--no-parallel-compaction',
  '--no-parallel-pointer-update',
  '--no-concurrent-marking',
];

/** With a heap limit of this size, loading the server does not start a collection. */
const LARGE_HEAP_BYTES = 1024 * 1024 * 1024;

/**
 * Must be called at startup. V8 stops a marking thread for a scavenge only while concurrent marking is on, so turning
 * it off during a collection corrupts the heap. Where one may be in progress, it is finished first, which takes 15 ms.
 */
export function collectAlone(): void {
  const mayBeMarking = v8Heap.limitBytes < LARGE_HEAP_BYTES || nodeFlags().trim() !== '';
  if (IS_NODE && mayBeMarking) v8Heap.collect('major');
  for (const flag of COLLECTOR_FLAGS) setFlagsFromString(flag);
}

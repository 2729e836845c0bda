/**
 * V8 flags that keep garbage collection pauses short on a busy machine.
 *
 * V8 splits a pause among helper threads, and the pause ends when the last of them finishes. With
 * more runnable threads than cores, a helper can be descheduled, and the main thread then waits 5
 * to 50 ms for a collection of half a millisecond. Keys live in byte arrays, which the collector
 * never scans, so the heap is small (15 MiB) and there is little to parallelize. So the main thread
 * scavenges and compacts alone.
 *
 * Marking must stay concurrent. V8 frees no buffer while it marks, and on the main thread marking
 * advances only as the heap grows. A load or a full sync, which allocates mostly buffers, would
 * then hold over 100 MB more.
 *
 * Sweeping also stays concurrent. Without that, V8 sweeps lazily when it allocates. A server that
 * makes little garbage would then sweep the whole heap at the start of the next collection, which
 * takes 4 ms.
 *
 * Flags apply to the whole process, so only the program sets them, not the library.
 */
import { setFlagsFromString } from 'node:v8';

export const COLLECTOR_FLAGS = [
  '--no-parallel-scavenge',
  '--no-parallel-compaction',
  '--no-parallel-pointer-update',
];

export function collectAlone(): void {
  for (const flag of COLLECTOR_FLAGS) setFlagsFromString(flag);
}

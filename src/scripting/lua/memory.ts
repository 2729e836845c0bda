/**
 * The memory limit of a script. Allocations are only counted. Each time the count passes
 * CHECK_BYTES, the actual heap usage is measured, because most of what was counted may already be
 * garbage.
 */
import { getHeapStatistics } from 'node:v8';
import { HeapMark, processHeap } from '../../platform/heap-gauge.js';
import { v8Heap } from '../../platform/v8-heap.js';

export interface Heap {
  /** Bytes in use. */
  used(): number;
  /** Runs a full garbage collection. */
  collect(): void;
  /** Whether this many more bytes stay clear of V8's heap limit, whatever else fills the heap. */
  hasRoomFor(bytes: number): boolean;
}

/** The bytes counted between two heap checks. */
export const CHECK_BYTES = Math.min(16 * 1024 * 1024, v8Heap.limitBytes / 64);

export class MemoryLimit {
  /** Bytes in use when the script started; negative until the first check. */
  private before = -1;
  /** The heap growth, in bytes, at which a garbage collection is forced to measure live data. */
  private collectAt: number;

  /** @param limit the bytes by which a script may grow the heap */
  constructor(
    private readonly limit: number,
    private readonly heap: Heap,
  ) {
    this.collectAt = limit;
  }

  /** Called when a new script starts. */
  reset(): void {
    this.before = -1;
    this.collectAt = this.limit;
  }

  /**
   * @param counted the bytes charged since the last call
   * @param wanted the size of the allocation about to be made
   * @returns whether the script would exceed its limit
   */
  isExceeded(counted: number, wanted: number): boolean {
    if (wanted > this.limit || !this.heap.hasRoomFor(wanted)) return true;
    const used = this.heap.used();
    if (this.before < 0) this.before = Math.max(0, used - (counted - wanted));
    if (used + wanted - this.before <= this.collectAt) return false;
    this.heap.collect();
    const left = this.heap.used() + wanted - this.before;
    // A full collection is slow, so allow half the remaining headroom as garbage until the next.
    this.collectAt = this.limit + Math.max(0, this.limit - left) / 2;
    return left > this.limit;
  }
}

/** The heap of this process. */
export const scriptHeap: Heap = {
  used: () => {
    const { used_heap_size, external_memory } = getHeapStatistics();
    return used_heap_size + external_memory;
  },
  collect: () => v8Heap.collect('major'),
  hasRoomFor: (bytes) => {
    processHeap.lookInCommand();
    return !processHeap.isAbove(HeapMark.Exhausted, bytes);
  },
};

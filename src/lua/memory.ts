/**
 * The memory limit of a script. Allocations are only estimated. Each time their sum passes
 * CHECK_BYTES, the actual heap usage is measured, because most of what was counted may already be
 * garbage. What the script stores in keys is not its own memory.
 */
import { processHeap } from '../platform/heap-gauge.js';
import { v8Heap } from '../platform/v8-heap.js';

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

export class ScriptMemory {
  /** Bytes in use when the script started; negative until the first check. */
  private before = -1;
  private dataBefore = 0;
  /** The heap growth, in bytes, at which a garbage collection is forced to measure live data. */
  private collectAt: number;
  /** Whether the script has grown until an allocation was refused. */
  private hasFilledHeap = false;

  /**
   * @param limit the bytes by which a script may grow the heap
   * @param dataBytes the size of the keyspace, part of which is on the heap
   */
  constructor(
    private readonly limit: number,
    private readonly heap: Heap,
    private readonly dataBytes: () => number = () => 0,
  ) {
    this.collectAt = limit;
  }

  /** Called when a new script starts. */
  reset(): void {
    this.before = -1;
    this.collectAt = this.limit;
  }

  /**
   * Called when a script has ended. One that grew to its limit leaves much garbage, which V8 would
   * keep for as long as the process is idle.
   */
  release(): void {
    if (!this.hasFilledHeap) return;
    this.hasFilledHeap = false;
    this.heap.collect();
  }

  /**
   * @param counted the bytes charged since the last call
   * @param wanted the size of the allocation about to be made
   * @returns whether the script would exceed its limit
   */
  isExceeded(counted: number, wanted: number): boolean {
    const hasGrown = this.before >= 0;
    const isExceeded = this.measure(counted, wanted);
    if (isExceeded && hasGrown) this.hasFilledHeap = true;
    return isExceeded;
  }

  private measure(counted: number, wanted: number): boolean {
    if (wanted > this.limit || !this.heap.hasRoomFor(wanted)) return true;
    if (this.before < 0) this.dataBefore = this.dataBytes();
    const stored = Math.max(0, this.dataBytes() - this.dataBefore);
    const used = this.heap.used() - stored;
    if (this.before < 0) this.before = Math.max(0, used - (counted - wanted));
    if (used + wanted - this.before <= this.collectAt) return false;
    this.heap.collect();
    const left = this.heap.used() - stored + wanted - this.before;
    // A full collection is slow, so allow half the remaining headroom as garbage until the next.
    this.collectAt = this.limit + Math.max(0, this.limit - left) / 2;
    return left > this.limit;
  }
}

/**
 * The heap of this process, with the long strings that Node.js keeps outside it. ArrayBuffers are left out:
 * they are the server's segments and buffers.
 */
export const scriptHeap: Heap = {
  used: () => {
    try {
      const { arrayBuffers, external, heapUsed } = process.memoryUsage();
      return heapUsed + Math.max(0, external - arrayBuffers);
    } catch {
      // It also reads the RSS, which needs a free file descriptor.
      return v8Heap.usedBytes();
    }
  },
  collect: () => {
    v8Heap.collect('major');
    // `external` includes the freed ArrayBuffers until the next collection.
    v8Heap.collect('minor');
  },
  hasRoomFor: (bytes) => {
    processHeap.lookInCommand();
    return processHeap.hasRoomFor(bytes);
  },
};

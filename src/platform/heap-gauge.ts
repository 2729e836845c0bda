/**
 * Tells how much of V8's heap is live, so that its users can stop before V8 aborts the process.
 *
 * The heap's size is cheap to read (1 µs) but includes garbage. Only a full collection tells the two
 * apart, and it pauses the thread for about a second per GiB. So the gauge collects only when the size
 * has risen a step above both the `Full` mark and what was live last time:
 *
 *     0                                    Full      Critical        Exhausted   limit
 *     |─────────────────────────────────────|──────────|────────────────|──────────|
 *                                           66 %  +step 74 %            88 %
 *
 * The marks are low because V8 collects ever more often as the heap fills, a table that doubles needs room
 * for both copies, and commands need room for their temporary objects. Below the first of them the gauge never collects.
 *
 * The heap is shared by all servers of a process and their host, and so is the gauge.
 */
import { type Heap, v8Heap } from './v8-heap.js';

/** Shares of the heap's limit. */
export const HeapMark = { Full: 0.66, Critical: 0.74, Exhausted: 0.88 } as const;

const STEP = 0.06;
/** In a smaller heap a full collection is short, and the young generation alone can fill a step. */
const INCREMENTAL_FROM_BYTES = 512 * 1024 * 1024;
/** V8 begins a collection when buffers have grown by 64 MiB since the last one. */
const PRESSURE_BYTES = 65 * 1024 * 1024;

export class HeapGauge {
  /** What the last full collection left, or less if the heap has been smaller since. */
  liveBytes = 0;
  /** By how much the heap may grow after the last `look` before one collects. */
  headroomBytes = 0;
  /** Full collections so far. */
  measurements = 0;
  /** Whether the last of them ran inside a command, whose temporary objects it has counted. */
  isTransient = false;
  private hasBegunCollection = false;

  constructor(private readonly heap: Heap) {}

  get limitBytes(): number {
    return this.heap.limitBytes;
  }

  get usedBytes(): number {
    return this.heap.usedBytes();
  }

  /** Whether the live objects, with so many bytes more, are above a HeapMark. */
  isAbove(mark: number, moreBytes = 0): boolean {
    return this.liveBytes + moreBytes > mark * this.heap.limitBytes;
  }

  /** Brings `liveBytes` to within a step of the truth, where that is above HeapMark.Full. */
  look(): void {
    const { heap } = this;
    let used = heap.usedBytes();
    this.liveBytes = Math.min(this.liveBytes, used);
    const { collectAt, stepBytes } = this;
    if (used > collectAt) {
      heap.collect('minor');
      used = heap.usedBytes();
      if (used > collectAt - stepBytes / 4) {
        this.measure();
        return;
      }
    }
    this.headroomBytes = collectAt - used;
    if (heap.limitBytes >= INCREMENTAL_FROM_BYTES) this.collectAhead(stepBytes);
  }

  /** As `look`, in the middle of a command. */
  lookInCommand(): void {
    const { measurements } = this;
    this.look();
    if (this.measurements !== measurements) this.isTransient = true;
  }

  /** Collects all garbage, to learn `liveBytes` exactly. */
  measure(): void {
    this.heap.collect('major');
    this.liveBytes = this.heap.usedBytes();
    this.headroomBytes = this.collectAt - this.liveBytes;
    this.measurements++;
    this.isTransient = false;
  }

  private get stepBytes(): number {
    const { limitBytes } = this.heap;
    return Math.max(
      Math.min(STEP * limitBytes, (limitBytes - this.liveBytes) / 3),
      limitBytes / 100,
    );
  }

  private get collectAt(): number {
    return Math.max(HeapMark.Full * this.heap.limitBytes, this.liveBytes) + this.stepBytes;
  }

  /** Where it is garbage that fills the step, an incremental collection spares the long pause. */
  private collectAhead(stepBytes: number): void {
    if (this.headroomBytes > 0.75 * stepBytes) this.hasBegunCollection = false;
    if (this.headroomBytes > 0.5 * stepBytes || this.hasBegunCollection) return;
    this.hasBegunCollection = true;
    beginIncrementalCollection();
  }
}

export const processHeap = new HeapGauge(v8Heap);

/** Has V8 begin a collection, which it does in small steps. The buffer is never touched: it takes no memory. */
export function beginIncrementalCollection(): void {
  try {
    Buffer.allocUnsafeSlow(PRESSURE_BYTES);
  } catch {
    // V8 has collected all it could before it gave up.
  }
}

/**
 * Measures how much of V8's heap is live, so that the server can refuse work before V8 aborts the
 * process.
 *
 * The heap size is cheap to read (1 µs) but includes garbage. Only a full garbage collection
 * separates the two, and it pauses the thread for about a second per GiB. The gauge therefore
 * collects only when the size is one step above both the `Full` mark and the last measured live
 * size:
 *
 *     0                                    Full      Critical        Exhausted   limit
 *     |─────────────────────────────────────|──────────|────────────────|──────────|
 *                                           66 %  +step 74 %            88 %
 *
 * The marks are low for three reasons: V8 collects more and more often as the heap fills, a table
 * that doubles needs space for both copies, and commands need space for temporary objects. Below
 * the first mark the gauge never collects.
 *
 * What queries hold (query-budget.ts) is kept apart from `liveBytes`, so it causes no eviction and no
 * rejected write. Queries fail when both together pass `Critical`.
 *
 * All servers in a process share the heap with their application, so they also share the gauge.
 */
import { QueryBudget } from './query-budget.js';
import { type Heap, v8Heap } from './v8-heap.js';

/** Fractions of the heap limit. */
export const HeapMark = { Full: 0.66, Critical: 0.74, Exhausted: 0.88 } as const;

const STEP = 0.06;
/** Above this fraction there is no time left to wait for revoked queries to end. */
const WRITE_OFF_MARK = 0.92;
/**
 * Smaller heaps get no incremental collection: a full one is short there, and the young generation
 * alone can fill a step.
 */
const INCREMENTAL_FROM_BYTES = 512 * 1024 * 1024;
/** V8 starts a collection when buffer memory has grown by 64 MiB since the last one. */
const PRESSURE_BYTES = 65 * 1024 * 1024;

export class HeapGauge {
  readonly queries = new QueryBudget();
  /** The heap size after the last full collection without queries, or the smallest size seen since. */
  liveBytes = 0;
  /** How much the heap may grow after the last `sample` before a `sample` triggers a collection. */
  headroomBytes = 0;
  /** Full collections so far. */
  measurements = 0;
  /**
   * Whether the last full collection ran inside a command, and so counted its temporary objects.
   */
  isTransient = false;
  private hasBegunCollection = false;
  private repeatedMeasurement = 0;

  constructor(private readonly heap: Heap) {}

  get limitBytes(): number {
    return this.heap.limitBytes;
  }

  get usedBytes(): number {
    return this.heap.usedBytes();
  }

  /** Whether `liveBytes` exceeds a HeapMark. */
  isAbove(mark: number): boolean {
    return this.liveBytes > mark * this.heap.limitBytes;
  }

  /** Whether an allocation stays below HeapMark.Exhausted, with all that queries hold. */
  hasRoomFor(bytes: number): boolean {
    return this.totalBytes + bytes <= HeapMark.Exhausted * this.heap.limitBytes;
  }

  /** Whether `sample` may have to collect at this heap size. */
  isNearFull(usedBytes: number): boolean {
    return usedBytes > HeapMark.Full * this.heap.limitBytes;
  }

  /** Whether another cursor may be kept. They are refused early, to leave room for reading the others. */
  admitsCursor(): boolean {
    const { queries } = this;
    if (!queries.exceedsReserve || !this.isNearFull(Math.min(this.totalBytes, this.usedBytes)))
      return true;
    queries.failures++;
    return false;
  }

  /** Updates `liveBytes`. Above HeapMark.Full it is then accurate to within one step. */
  sample(): void {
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

  /** Like `sample`, for use during a command. */
  lookInCommand(): void {
    const { measurements } = this;
    this.sample();
    if (this.measurements !== measurements) this.isTransient = true;
  }

  /**
   * Samples the heap, for a caller that gives up data above HeapMark.Exhausted. A measurement from inside a command
   * is first repeated once, because the objects of a script may since have become garbage.
   */
  isSurelyExhausted(): boolean {
    this.sample();
    if (!this.isAbove(HeapMark.Exhausted)) return false;
    if (this.isTransient && this.repeatedMeasurement !== this.measurements) {
      this.measure();
      this.repeatedMeasurement = this.measurements;
      // The command may still be running.
      this.isTransient = true;
    }
    return this.isAbove(HeapMark.Exhausted);
  }

  /** Runs a full collection to measure `liveBytes` exactly. */
  measure(): void {
    const { heap, queries } = this;
    heap.collect('major');
    const used = heap.usedBytes();
    if (used > WRITE_OFF_MARK * heap.limitBytes) queries.writeOffRevoked();
    queries.attribute(Math.max(0, used - this.liveBytes), heap.limitBytes - used);
    this.liveBytes = used - queries.heldBytes;
    this.headroomBytes = this.collectAt - used;
    const excessBytes = used - HeapMark.Critical * heap.limitBytes;
    if (excessBytes > 0) queries.shed(excessBytes);
    this.measurements++;
    this.isTransient = false;
  }

  private get totalBytes(): number {
    return this.liveBytes + this.queries.heldBytes;
  }

  private get stepBytes(): number {
    const { limitBytes } = this.heap;
    return Math.max(
      Math.min(STEP * limitBytes, (limitBytes - this.totalBytes) / 3),
      limitBytes / 100,
    );
  }

  private get collectAt(): number {
    return Math.max(HeapMark.Full * this.heap.limitBytes, this.totalBytes) + this.stepBytes;
  }

  /**
   * Starts an incremental collection early. If the growth is garbage, that avoids the long pause.
   */
  private collectAhead(stepBytes: number): void {
    if (this.headroomBytes > 0.75 * stepBytes) this.hasBegunCollection = false;
    if (this.headroomBytes > 0.5 * stepBytes || this.hasBegunCollection) return;
    this.hasBegunCollection = true;
    beginIncrementalCollection();
  }
}

export const processHeap = new HeapGauge(v8Heap);

/**
 * Makes V8 start an incremental collection, by allocating a large buffer. The buffer is never
 * touched, so it uses no physical memory.
 */
export function beginIncrementalCollection(): void {
  try {
    Buffer.allocUnsafeSlow(PRESSURE_BYTES);
  } catch {
    // The allocation failed, so V8 has already collected all that it could.
  }
}

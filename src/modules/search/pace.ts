/**
 * The budget of one query: when to yield, when TIMEOUT has passed, and how much memory its result
 * may hold. Also the top-k sort that runs under this budget.
 */

import { siftDown } from '../../datastructs/heap.js';
import type { Work } from '../../datastructs/work.js';
import { StepCounter } from '../../datastructs/work.js';
import { checkLimit } from './limits.js';

export const TIMED_OUT = 'Timeout limit was reached';
export const EXPANSIONS_CUT = 'Max prefix expansions limit was reached';

export class Pace extends StepCounter {
  /** Whether TIMEOUT has passed. The query then stops looking for more documents. */
  isLate = false;
  readonly warnings = new Set<string>();
  private heldBytes = 0;

  private beginMicros: number;

  /**
   * @param timeoutMs 0 for no timeout
   * @param onLate called at each yield after the timeout; may throw to end the query
   */
  constructor(
    private readonly clock: { micros(): number },
    public timeoutMs = 0,
    private readonly onLate?: () => void,
  ) {
    super();
    this.beginMicros = clock.micros();
  }

  get keptBytes(): number {
    return this.heldBytes;
  }

  /** Restarts the timeout, for the next FT.CURSOR READ. */
  restart(): void {
    this.beginMicros = this.clock.micros();
    this.isLate = false;
    this.release();
  }

  /** @returns whether it is time to yield */
  spend(steps: number): boolean {
    this.steps += steps;
    if (!this.takeYield()) return false;
    this.isLate ||=
      this.timeoutMs > 0 && this.clock.micros() - this.beginMicros > this.timeoutMs * 1000;
    if (this.isLate) this.onLate?.();
    return true;
  }

  /** Counts bytes that stay in memory for the reply. */
  keep(bytes: number): void {
    this.heldBytes += bytes;
    checkLimit('bytes in a result', this.heldBytes);
  }

  /** `keep`, plus `spend` for the work of producing the bytes. */
  hold(bytes: number): boolean {
    this.keep(bytes);
    return this.spend(bytes / 16);
  }

  /** Resets the count of kept bytes, when the rows have been passed on or dropped. */
  release(): void {
    this.heldBytes = 0;
  }
}

/**
 * The first `count` items in sorted order. A heap holds the best items so far, with the worst of
 * them on top.
 */
export function* best<T>(
  items: readonly T[],
  count: number,
  compare: (a: T, b: T) => number,
  pace: Pace,
): Work<T[]> {
  const heap = items.slice(0, count);
  const size = heap.length;
  if (size === 0) return heap;
  const sink = (item: T, from: number, end: number) => siftDown(heap, item, from, end, compare);
  for (let i = size >> 1; i >= 0; i--) if (pace.spend(sink(heap[i], i, size))) yield;
  for (let i = size; i < items.length; i++) {
    if (pace.spend(compare(items[i], heap[0]) < 0 ? sink(items[i], 0, size) : 1)) yield;
  }
  for (let end = size - 1; end > 0; end--) {
    const item = heap[end];
    heap[end] = heap[0];
    if (pace.spend(sink(item, 0, end))) yield;
  }
  return heap;
}

/**
 * The budget of one query: when to yield, when TIMEOUT has passed, and how much memory its result
 * may hold.
 */

import { atOnce, StepCounter, type Work } from '../../datastructs/work.js';
import { checkLimit } from './limits.js';

export const TIMED_OUT = 'Timeout limit was reached';
export const EXPANSIONS_CUT = 'Max prefix expansions limit was reached';

export class Budget extends StepCounter {
  /** Whether TIMEOUT has passed. The query then stops looking for more documents. */
  isLate = false;
  readonly warnings = new Set<string>();
  /** The size of the document copies that a pipeline holds. A cursor keeps them between its reads. */
  copiedBytes = 0;
  /** The most that has been kept at once. The groups and sorted rows of a cursor outlast `release`. */
  peakBytes = 0;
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

  /** Leaves steps for the next `spend` to account for. */
  owe(steps: number): void {
    this.steps += steps;
  }

  /** Runs work that must not pause. */
  atOnce<T>(work: (budget: Budget) => Work<T>): T {
    const inner = new Budget(this.clock);
    const result = atOnce(work(inner));
    this.owe(inner.steps);
    return result;
  }

  /** Counts bytes that stay in memory for the reply. */
  keep(bytes: number): void {
    this.heldBytes += bytes;
    this.peakBytes = Math.max(this.peakBytes, this.heldBytes);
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

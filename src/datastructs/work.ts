/**
 * Long work on the event loop, without blocking it.
 *
 * Work that can take more than a millisecond is a generator. It yields about every 100 µs, usually
 * when a `StepCounter` says so. The caller decides what a yield means: `atOnce` ignores it, and
 * `runFor` returns when a time slice is used up, so that clients are served before the next slice.
 *
 *     work      ──·──·──·──·─ ─ ─ ─ ─ ─ ─·──·──·──·─ ─ ─ ─ ─ ─ ─·──·─▶ result      · yield
 *     runFor    [   slice   ]  clients  [  slice   ]  clients  [    ]
 *
 * slice-lengths.ts has the length of each kind of slice.
 */

export type Work<Result = void> = Generator<void, Result, void>;

/** Runs work to its end, without pausing. */
export function atOnce<Result>(work: Work<Result>): Result {
  for (;;) {
    const step = work.next();
    if (step.done) return step.value;
  }
}

/** Runs work for one time slice: at least to its next yield. @returns whether it has finished */
export function runFor(work: Work, clock: { micros(): number }, micros: number): boolean {
  const end = clock.micros() + micros;
  while (!work.next().done) if (clock.micros() >= end) return false;
  return true;
}

/** A step is about 100 ns of work, such as one comparison or one visit of a value. */
const STEPS_PER_YIELD = 1000;

/** Tells work when to yield. Counting steps is much cheaper than reading the clock. */
export class StepCounter {
  /** All steps so far. */
  protected steps = 0;
  private yieldAt = STEPS_PER_YIELD;

  /** True once for each `STEPS_PER_YIELD` steps. */
  protected takeYield(): boolean {
    if (this.steps < this.yieldAt) return false;
    this.yieldAt = this.steps + STEPS_PER_YIELD;
    return true;
  }
}

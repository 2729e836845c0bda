/**
 * Adapts the step budget so that a script checks the clock about every LOOK_US.
 *
 * A step is roughly one Lua operation, but an insert into a large table takes a hundred times as
 * long as an addition. Each interval is therefore timed, and the next one is shortened or
 * lengthened accordingly:
 *
 *     2000 steps took 2500 us  ->  next 400    400 steps took 120 us  ->  next 800
 */

/** The target interval between clock checks, in microseconds. */
const LOOK_US = 500;
/** The steps in a script's first interval, which is not timed. */
export const FIRST_STEPS = 2000;
const MIN_STEPS = 50;
const MAX_STEPS = 20_000;
/** A longer interval was spent in commands, or waiting for the CPU. */
const LAST_MAX_US = 2 * LOOK_US;
const UNKNOWN = -1;

export class Pace {
  /** The length of the last interval, in whole microseconds up to LAST_MAX_US. */
  lastUs = 0;
  /** The steps in the current interval. */
  private steps = FIRST_STEPS;
  /** The start time of the current interval. */
  private since = UNKNOWN;

  /** @param micros monotonic microseconds */
  constructor(private readonly micros: () => number) {}

  /** Called when a script starts. */
  begin(): void {
    this.steps = FIRST_STEPS;
    this.since = UNKNOWN;
  }

  /** Called when a suspended script resumes. */
  resume(): void {
    this.since = this.micros();
  }

  /** Ends an interval. @returns the step budget of the next one */
  next(): number {
    const now = this.micros();
    const took = now - this.since;
    const isKnown = this.since !== UNKNOWN;
    this.since = now;
    this.lastUs = isKnown ? Math.ceil(Math.min(took, LAST_MAX_US)) : 0;
    if (!isKnown) return this.steps;
    if (took > LOOK_US) {
      this.steps = Math.max(MIN_STEPS, Math.floor((this.steps * LOOK_US) / took));
    } else if (took < LOOK_US / 2) this.steps = Math.min(MAX_STEPS, 2 * this.steps);
    return this.steps;
  }
}

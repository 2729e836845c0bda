/** Rate-limits the server log: a repeated message is logged at most once per period. */
import { performance } from 'node:perf_hooks';

export class LogThrottle {
  private last = '';
  private loggedMs = Number.NEGATIVE_INFINITY;

  /** @param now a clock in ms; defaults to the process's own, which test frameworks do not fake */
  constructor(
    private readonly now = () => performance.now(),
    private readonly periodMs = 60_000,
  ) {}

  /**
   * Whether to log this message: it differs from the last one, or the period has passed.
   * @param text omitted if all messages count as the same
   */
  allows(text = ''): boolean {
    const now = this.now();
    if (text === this.last && now - this.loggedMs <= this.periodMs) return false;
    this.last = text;
    this.loggedMs = now;
    return true;
  }

  /** Allows the next message, even if it repeats the last one. */
  reset(): void {
    this.loggedMs = Number.NEGATIVE_INFINITY;
  }
}

/** Rate-limits the server log: a repeated message is logged at most once a minute. */
import { performance } from 'node:perf_hooks';

const PERIOD_MS = 60_000;

export class LogThrottle {
  private last = '';
  private loggedMs = Number.NEGATIVE_INFINITY;

  /** @param now a clock in ms; defaults to the process's own, which test frameworks do not fake */
  constructor(private readonly now = () => performance.now()) {}

  /** Whether to log this message: it differs from the last one, or the period has passed. */
  allows(text: string): boolean {
    const now = this.now();
    if (text === this.last && now - this.loggedMs <= PERIOD_MS) return false;
    this.last = text;
    this.loggedMs = now;
    return true;
  }
}

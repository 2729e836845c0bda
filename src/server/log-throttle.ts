/** Keeps the log readable where the same thing goes wrong again and again: it is told once a minute. */
import { performance } from 'node:perf_hooks';

const PERIOD_MS = 60_000;

export class LogThrottle {
  private last = '';
  private toldMs = Number.NEGATIVE_INFINITY;

  /** @param now in ms, from anywhere; by default the process's own clock, which test tools do not fake */
  constructor(private readonly now = () => performance.now()) {}

  /** Whether this has to be told: it is new, or was told long ago. */
  allows(text: string): boolean {
    const now = this.now();
    if (text === this.last && now - this.toldMs <= PERIOD_MS) return false;
    this.last = text;
    this.toldMs = now;
    return true;
  }
}

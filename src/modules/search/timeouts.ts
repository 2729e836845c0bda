/** Counts the queries that time out, for INFO, and reports them in the server log. */
import type { Log } from '../../server/api/log.js';

/** An overloaded server has many timeouts, so at most one is logged in this interval. */
const LOG_INTERVAL_MS = 1000;
const LOGGED_NAME_MAX = 128;

export class Timeouts {
  readonly counts = { error: 0, 'partial result': 0 };
  private loggedMs = -Infinity;

  constructor(
    private readonly clock: { monotonicNow(): number },
    private readonly log: Log,
  ) {}

  /** The query is not logged, because it can contain user data. */
  record(index: string, timeoutMs: number, outcome: keyof Timeouts['counts']): void {
    const { counts } = this;
    counts[outcome]++;
    const now = this.clock.monotonicNow();
    if (now - this.loggedMs < LOG_INTERVAL_MS) return;
    this.loggedMs = now;
    this.log.warning(
      `A query on index ${JSON.stringify(index.slice(0, LOGGED_NAME_MAX))} timed out after ${timeoutMs} ms ` +
        `(reply: ${outcome}; timeouts since startup: ${counts.error + counts['partial result']}). See search-timeout.`,
    );
  }
}

/**
 * Counts the queries that time out or reach `search-max-prefix-expansions`, for INFO, and reports them in the
 * server log. The query itself is not logged, because it can contain user data.
 */

import { LogThrottle } from '../../../platform/log-throttle.js';
import type { Log } from '../../../server/api/log.js';

/** An overloaded server has many timeouts, so at most one query per directive is logged in this interval. */
const LOG_INTERVAL_MS = 1000;
const LOGGED_NAME_MAX = 128;

export class IncompleteQueries {
  readonly timeouts = { error: 0, 'partial result': 0 };
  cutExpansions = 0;
  private readonly throttles = {
    'search-timeout': new LogThrottle(() => this.clock.monotonicNow(), LOG_INTERVAL_MS),
    'search-max-prefix-expansions': new LogThrottle(
      () => this.clock.monotonicNow(),
      LOG_INTERVAL_MS,
    ),
  };

  constructor(
    private readonly clock: { monotonicNow(): number },
    private readonly log: Log,
  ) {}

  recordTimeout(index: string, timeoutMs: number, outcome: 'error' | 'partial result'): void {
    const { timeouts } = this;
    timeouts[outcome]++;
    const total = timeouts.error + timeouts['partial result'];
    const what = `timed out after ${timeoutMs} ms (reply: ${outcome}; timeouts since startup: ${total})`;
    this.warn(index, what, 'search-timeout');
  }

  recordCutExpansion(index: string, limit: number): void {
    const total = ++this.cutExpansions;
    const what = `used only the first ${limit} terms of a pattern (such queries since startup: ${total})`;
    this.warn(index, what, 'search-max-prefix-expansions');
  }

  private warn(index: string, what: string, directive: keyof IncompleteQueries['throttles']): void {
    if (!this.throttles[directive].allows()) return;
    const name = JSON.stringify(index.slice(0, LOGGED_NAME_MAX));
    this.log.warning(`A query on index ${name} ${what}. See ${directive}.`);
  }
}

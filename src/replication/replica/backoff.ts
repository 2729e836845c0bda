/** The delay before a replica tries again to sync with its master. */

const FIRST_DELAY_MS = 1000;

/**
 * Doubles with each failure. The delay is 50 to 100% of that, so that replicas do not all retry at
 * once. @param random in [0, 1)
 */
export function backoffMs(earlierFailures: number, maxMs: number, random: number): number {
  return Math.min(maxMs, FIRST_DELAY_MS * 2 ** earlierFailures) * (0.5 + random / 2);
}

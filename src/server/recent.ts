/**
 * Briefly caches a figure that is expensive to get from the system. Redis caches such figures until
 * its next cron run.
 */

/** One clock tick of Linux's process time accounting. */
const MAX_AGE_MS = 10;

/** @returns a function that calls `read` at most once every MAX_AGE_MS */
export function recent<T>(read: () => T): () => T {
  let value: T;
  let readAtMs = Number.NEGATIVE_INFINITY;
  return () => {
    // Use real time: these figures keep changing while a test stops the server's clock.
    const nowMs = process.uptime() * 1000;
    if (nowMs - readAtMs >= MAX_AGE_MS) {
      value = read();
      readAtMs = nowMs;
    }
    return value;
  };
}

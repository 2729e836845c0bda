/** A figure that is costly to get from the system, and may be a little old: Redis's are as old as its last cron. */

/** A tick of the clock that Linux counts a process's times in. */
const MAX_AGE_MS = 10;

/** @returns what calls `read`, unless it has done so a moment ago */
export function recent<T>(read: () => T): () => T {
  let value: T;
  let readAtMs = Number.NEGATIVE_INFINITY;
  return () => {
    // The process's own time: such figures change while a test holds a server's clock.
    const nowMs = process.uptime() * 1000;
    if (nowMs - readAtMs >= MAX_AGE_MS) {
      value = read();
      readAtMs = nowMs;
    }
    return value;
  };
}

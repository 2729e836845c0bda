/**
 * `stat` in the thread pool, for periodic checks. The whole process has one of them in flight: the pool
 * has four threads, and on a slow volume the checks would otherwise leave none for the AOF's fsync.
 * A caller waits for its answer before it asks again, which limits the queue.
 */
import { type BigIntStats, stat } from 'node:fs';

const queue: (() => void)[] = [];

/** @param done gets undefined after any error */
export function statInBackground(
  path: string,
  done: (stats: BigIntStats | undefined) => void,
): void {
  const finish = (stats: BigIntStats | undefined): void => {
    queue.shift();
    queue[0]?.();
    done(stats);
  };
  const begin = (): void => {
    try {
      stat(path, { bigint: true }, (error, stats) => finish(error ? undefined : stats));
    } catch {
      // The path is invalid, or the runtime forbids it.
      finish(undefined);
    }
  };
  if (queue.push(begin) === 1) begin();
}

/** Lets a long read wait for a condition. The owner calls `poll` whenever a condition may have become true. */
import type { Work } from '../../datastructs/work.js';
import type { ClusterParts } from '../parts.js';

export class Waits {
  private readonly sleepers = new Map<() => boolean, () => void>();

  constructor(private readonly parts: ClusterParts) {}

  *until(isDone: () => boolean): Work {
    const { longReads } = this.parts.call.server;
    try {
      while (!isDone()) yield* longReads.sleep((wake) => this.sleepers.set(isDone, wake));
    } finally {
      this.sleepers.delete(isDone);
    }
  }

  /** Starts an operation for each item, and waits for all results. */
  *all<Item, Result>(
    items: readonly Item[],
    start: (item: Item, onEnd: (result: Result) => void) => void,
  ): Work<Map<Item, Result>> {
    const results = new Map<Item, Result>();
    for (const item of items) {
      start(item, (result) => {
        results.set(item, result);
        this.poll();
      });
    }
    yield* this.until(() => results.size === items.length);
    return results;
  }

  poll(): void {
    for (const [isDone, wake] of this.sleepers) if (isDone()) wake();
  }
}

/** Checks that the order which the replies reveal agrees with real time. */
import type { Operation } from './operation.js';
import type { Report } from './report.js';

/** An operation, and the number of writes that the object had after it. */
export interface Step {
  readonly operation: Operation;
  readonly version: number;
}

/** @returns a function that finds the highest version among the steps that ended before a time */
export function newestBefore(steps: readonly Step[]): (time: number) => Step | undefined {
  const ended = steps
    .filter(({ operation }) => operation.outcome.status === 'replied')
    .sort((a, b) => a.operation.end - b.operation.end);
  const newest: Step[] = [];
  for (const step of ended) {
    const last = newest.at(-1);
    newest.push(last && last.version >= step.version ? last : step);
  }
  return (time) => {
    let [low, high] = [0, ended.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (ended[middle].operation.end < time) low = middle + 1;
      else high = middle;
    }
    return newest[low - 1];
  };
}

/** A read shows every version that was known at its start, and a write creates a later one. */
export function checkOrder(steps: readonly Step[], report: Report): void {
  const knownAt = newestBefore(steps);
  for (const { operation, version } of steps) {
    const known = knownAt(operation.start);
    if (known === undefined) continue;
    if (operation.kind === 'read') {
      if (version < known.version) report.add('stale', operation, 'misses', known.operation);
    } else if (version <= known.version) {
      report.add('other', operation, 'is not ordered after', known.operation);
    }
  }
}

/**
 * Reads the top of a ranking while other clients write: a sorted page, or the k nearest.
 *
 * The candidates were ranked in earlier time slices. Each one is matched again if its key has changed, and is
 * read in the same step, so later writes do not affect it. For each one that is gone or has fallen back, one
 * more candidate is read. If they run out, the caller ranks again, and keeps `SPARE_FACTOR` times as many.
 * That ends at the latest when it keeps all matches.
 */
import type { Work } from '../../../datastructs/work.js';
import { type Budget, TIMED_OUT } from '../budget.js';
import { topK } from '../top-k.js';

export const SPARE_FACTOR = 16;

interface Candidates<Item> {
  /** Sorted. */
  readonly items: readonly Item[];
  /** Whether there may be matches after the last item. */
  readonly hasMore: boolean;
  readonly order: (a: Item, b: Item) => number;
}

/**
 * @param read returns the same item if its key is unchanged, else the item of the new version, if that
 *   matches. It counts what it has read with `budget.keep`.
 * @returns undefined if it needs more candidates
 */
export function* readTop<Item>(
  { hasMore, items, order }: Candidates<Item>,
  count: number,
  read: (item: Item) => Item | undefined,
  budget: Budget,
): Work<Item[] | undefined> {
  const all: Item[] = [];
  let hasChanges = false;
  for (let i = 0, placed = 0; i < items.length && placed < count; i++) {
    const { keptBytes } = budget;
    const old = items[i];
    const item = read(old);
    if (item !== undefined) {
      all.push(item);
      if (item === old || order(item, old) <= 0) placed++;
    }
    hasChanges ||= item !== old;
    if (budget.spend(1 + (budget.keptBytes - keptBytes) / 16) || item !== old) yield;
  }
  if (!hasChanges) return all;
  const top = yield* topK(all, count, order, budget);
  return isFinal(top.at(count - 1), hasMore ? items.at(-1) : undefined, order, budget)
    ? top
    : undefined;
}

/**
 * Whether no match beyond the candidates belongs in the result, or there is no time left to look for one.
 * @param last the last item of the result, if that is full
 * @param cutoff the last candidate as it was ranked, if there may be matches after it
 */
export function isFinal<Item>(
  last: Item | undefined,
  cutoff: Item | undefined,
  order: (a: Item, b: Item) => number,
  budget: Budget,
): boolean {
  if (cutoff === undefined || budget.warnings.has(TIMED_OUT)) return true;
  return last !== undefined && order(last, cutoff) <= 0;
}

/** The figures of a whole index that scores depend on. In a cluster, they are the sums over all shards. */
import type { Work } from '../../../datastructs/work.js';
import type { Budget } from '../budget.js';
import type { SearchIndex } from '../indexing/search-index.js';
import { Fact } from '../storage/documents.js';
import { END, PostingCursor } from '../storage/posting-cursor.js';

export interface Statistics {
  /** The number of documents. */
  size: number;
  /** The sum of their lengths. */
  length: number;
  /** The number of documents with each of a query's terms, by `termName`. */
  readonly counts: Map<string, number>;
}

export type Term = readonly [space: number, text: string];

/** Whether a key counts on another shard. Undefined if none does. */
export type IsForeign = ((key: string) => boolean) | undefined;

/** Making a document's key and finding its slot, in steps. */
const KEY_STEPS = 4;

export function termName(space: number, text: string): string {
  return `${space} ${text}`;
}

/** This shard's share of the statistics. */
export function* measure(
  index: SearchIndex,
  wanted: Iterable<Term>,
  isForeign: IsForeign,
  budget: Budget,
): Work<Statistics> {
  const counts = new Map<string, number>();
  for (const term of wanted) {
    counts.set(termName(...term), yield* countOwn(index, term, isForeign, budget));
    if (budget.spend(4)) yield;
  }
  const { length, size } = yield* ownTotals(index, isForeign, budget);
  return { size, length, counts };
}

/** The number of this shard's own documents, and the sums of their lengths and of their values. */
export function* ownTotals(
  { docs, length, records }: SearchIndex,
  isForeign: IsForeign,
  budget: Budget,
): Work<{ size: number; length: number; records: number }> {
  if (isForeign === undefined) return { size: docs.size, length, records };
  const totals = { size: 0, length: 0, records: 0 };
  for (let id = 0; id < docs.records.end; id++) {
    if (docs.records.has(id) && !isForeign(docs.keyOf(id))) {
      totals.size++;
      totals.length += docs.records.get(id, Fact.Length);
      totals.records += docs.records.get(id, Fact.Size);
    }
    if (budget.spend(KEY_STEPS)) yield;
  }
  return totals;
}

/** The number of this shard's own documents that have a term. */
export function* countOwn(
  { docs, terms }: SearchIndex,
  term: Term,
  isForeign: IsForeign,
  budget: Budget,
): Work<number> {
  if (isForeign === undefined) return terms.count(...term);
  const cursor = new PostingCursor(terms.postings);
  let count = 0;
  cursor.open(terms.find(...term));
  for (let id = cursor.seek(0); id !== END; id = cursor.seek(id + 1)) {
    if (!isForeign(docs.keyOf(id))) count++;
    if (!budget.spend(KEY_STEPS)) continue;
    yield;
    cursor.open(terms.find(...term));
  }
  return count;
}

export function* summed(shares: readonly Statistics[], budget: Budget): Work<Statistics> {
  const sum: Statistics = { size: 0, length: 0, counts: new Map() };
  for (const { counts, length, size } of shares) {
    sum.size += size;
    sum.length += length;
    for (const [name, count] of counts) {
      sum.counts.set(name, (sum.counts.get(name) ?? 0) + count);
      if (budget.spend(2)) yield;
    }
  }
  return sum;
}

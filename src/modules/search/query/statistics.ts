/** The figures of a whole index that scores depend on. In a cluster, they are the sums over all shards. */
import type { Work } from '../../../datastructs/work.js';
import type { SearchIndex } from '../indexing/search-index.js';
import type { Pace } from '../pace.js';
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

/** Making a document's key and finding its slot, in steps. */
const KEY_STEPS = 4;

export function termName(space: number, text: string): string {
  return `${space} ${text}`;
}

/** This shard's share of the statistics. @param isForeign whether a key counts on another shard */
export function* measure(
  index: SearchIndex,
  wanted: Iterable<Term>,
  isForeign: ((key: string) => boolean) | undefined,
  pace: Pace,
): Work<Statistics> {
  const { docs, terms } = index;
  const isOwn = isForeign && ((id: number) => !isForeign(docs.keyOf(id)));
  const counts = new Map<string, number>();
  for (const term of wanted) {
    counts.set(
      termName(...term),
      isOwn ? yield* countOwn(index, term, isOwn, pace) : terms.count(...term),
    );
    if (pace.spend(4)) yield;
  }
  if (isOwn === undefined) return { size: docs.size, length: index.length, counts };
  const statistics = { size: 0, length: 0, counts };
  for (let id = 0; id < docs.records.end; id++) {
    if (docs.records.has(id) && isOwn(id)) {
      statistics.size++;
      statistics.length += docs.records.get(id, Fact.Length);
    }
    if (pace.spend(KEY_STEPS)) yield;
  }
  return statistics;
}

function* countOwn(
  { terms }: SearchIndex,
  term: Term,
  isOwn: (id: number) => boolean,
  pace: Pace,
): Work<number> {
  const cursor = new PostingCursor(terms.postings);
  let count = 0;
  cursor.open(terms.find(...term));
  for (let id = cursor.seek(0); id !== END; id = cursor.seek(id + 1)) {
    if (isOwn(id)) count++;
    if (!pace.spend(KEY_STEPS)) continue;
    yield;
    cursor.open(terms.find(...term));
  }
  return count;
}

export function* summed(shares: readonly Statistics[], pace: Pace): Work<Statistics> {
  const sum: Statistics = { size: 0, length: 0, counts: new Map() };
  for (const { counts, length, size } of shares) {
    sum.size += size;
    sum.length += length;
    for (const [name, count] of counts) {
      sum.counts.set(name, (sum.counts.get(name) ?? 0) + count);
      if (pace.spend(2)) yield;
    }
  }
  return sum;
}

/**
 * The iterator for a pattern with many terms. A union keeps a cursor for each term, and reopens all of them after
 * every write. This iterator instead reads the posting lists once, one after the other, into an array with the
 * best score of each document. Only a phrase or SLOP reads postings again, for the terms of one document.
 */
import type { Work } from '../../../datastructs/work.js';
import type { Budget } from '../budget.js';
import { Doc } from '../indexing/doc.js';
import type { SearchIndex } from '../indexing/search-index.js';
import { type DocIterator, Matcher, type QueryContext, scan } from './matchers.js';
import type { TermIterator } from './term-iterator.js';

const NO_MATCH = -1;
/** The most IDs that one search for the next posting passes. */
const WINDOW = 16_384;

export function* mergedIterator(
  { index, budget, context }: { index: SearchIndex; budget: Budget; context: QueryContext },
  space: number,
  texts: readonly string[],
  iteratorOf: (text: string) => TermIterator,
): Work<DocIterator> {
  const { records } = index.docs;
  const { end } = records;
  budget.keep(end * Float64Array.BYTES_PER_ELEMENT);
  const scores = new Float64Array(end).fill(NO_MATCH);
  const merged = new Set<string>();
  let estimate = 0;
  for (const text of texts) {
    merged.add(text);
    const term = new Matcher(iteratorOf(text), context);
    if (budget.spend(10)) yield;
    for (let from = 0; from < end && !budget.isLate;) {
      const limit = Math.min(from + WINDOW, end);
      const id = term.next(from, limit);
      if (id < limit) {
        if (scores[id] === NO_MATCH) estimate++;
        scores[id] = Math.max(scores[id], term.score(id));
      }
      if (budget.spend(1 + (Math.min(id, limit) - from) / 256)) yield;
      from = id < limit ? id + 1 : id;
    }
  }
  const isMatch = (id: number) => id < end && scores[id] !== NO_MATCH;
  return {
    ...scan(records, context, isMatch, (id) => scores[id]),
    estimate,
    positions(id, into, from) {
      const own = new Doc(index, id).terms(space);
      context.steps += own.length;
      let count = from;
      for (const iterator of own.filter((text) => merged.has(text)).map(iteratorOf))
        if (iterator.seek(id, id + 1, true) === id) count = iterator.positions(id, into, count);
      return count;
    },
  };
}

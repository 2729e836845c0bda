/**
 * Matchers: the executable form of a query. Each finds the next matching document from a given ID on, so a
 * query is evaluated one document at a time, in ID order, and reads only the postings that it cannot skip.
 * term-iterator.ts reads posting lists, and boolean-iterators.ts has intersections and unions.
 *
 * Every search has a limit, which lets the query yield however rare its matches are. The index may change
 * meanwhile; an iterator that keeps a position then starts again from the ID that it is asked for.
 *
 * Source: Ding and Suel, "Faster Top-k Document Retrieval Using Block-Max Indexes" (2011), section 2.
 */
import { END, type PostingCursor } from '../storage/posting-cursor.js';
import type { Records } from '../storage/records.js';

/** What the matchers of one query share. */
export class QueryContext {
  /** Steps since the query last counted them. */
  steps = 0;

  constructor(readonly index: { readonly version: number }) {}

  takeSteps(): number {
    const { steps } = this;
    this.steps = 0;
    return steps;
  }
}

/** One kind of condition. `score`, `positions` and `children` are for the document that was last found. */
export interface DocIterator {
  /** An upper bound on the number of matches. */
  readonly estimate: number;
  /** Set if the matches are exactly one posting list. `seek` opens it. */
  readonly wholeList?: PostingCursor | undefined;
  /**
   * Returns the first match from `target` on, if that is below `limit`. Otherwise returns an ID from `limit`
   * on, with no match before it.
   * @param isFresh whether the index has changed since the last call, or `target` is lower than it was
   */
  seek(target: number, limit: number, isFresh: boolean): number;
  score(id: number): number;
  /** Writes the positions of the matched words to `into`, from index `from` on. @returns the next index */
  positions?(id: number, into: number[], from: number): number;
  /** The children that match. */
  children?(id: number): Matcher[];
}

/** An iterator with its weight, and its last result, which is often asked for again. */
export class Matcher {
  weight = 1;
  private target = END;
  private result = 0;
  private isMatch = false;
  private version = -1;

  constructor(
    readonly iterator: DocIterator,
    private readonly context: QueryContext,
  ) {}

  /** See `DocIterator.seek`. */
  next(target: number, limit: number): number {
    const { result, context } = this;
    const isFresh = target < this.target || this.version !== context.index.version;
    if (!isFresh && target <= result && (this.isMatch || result >= limit)) return result;
    context.steps++;
    const found = this.iterator.seek(isFresh ? target : Math.max(target, result), limit, isFresh);
    this.version = context.index.version;
    this.target = target;
    this.result = found;
    this.isMatch = found < limit;
    return found;
  }

  /** Forgets the last result, so that the iterator starts again. */
  reset(): void {
    this.target = END;
  }

  matches(id: number): boolean {
    return this.next(id, id + 1) === id;
  }

  score(id: number): number {
    return this.weight * this.iterator.score(id);
  }
}

type Test = (id: number) => boolean;
type Score = (id: number) => number;

/** The documents that have a record in a table, and pass a test. */
export function scan(
  records: Records,
  context: QueryContext,
  test: Test,
  score: Score,
): DocIterator {
  return {
    estimate: records.size,
    seek(target, limit) {
      let id = records.next(target, limit);
      while (id < limit && !test(id)) id = records.next(id + 1, limit);
      context.steps += id - target;
      return id;
    },
    score,
  };
}

/** The documents of a sorted list that pass a test. */
export function listed(ids: ArrayLike<number>, test: Test, score: Score): DocIterator {
  let at = 0;
  return {
    estimate: ids.length,
    seek(target, limit, isFresh) {
      if (isFresh) at = 0;
      // Most calls ask for the next document, which needs no binary search.
      if (at < ids.length && ids[at] < target) at++;
      for (let high = ids.length; at < high && ids[at] < target;) {
        const middle = (at + high) >> 1;
        if (ids[middle] < target) at = middle + 1;
        else high = middle;
      }
      while (at < ids.length && ids[at] < limit && !test(ids[at])) at++;
      return at < ids.length ? ids[at] : END;
    },
    score,
  };
}

/**
 * Matchers: the executable form of a query. Each finds the next matching document from a given ID on, so a
 * query is evaluated one document at a time, in ID order, and reads only the postings that it cannot skip.
 * term-rule.ts reads posting lists, and group-rules.ts has intersections and unions.
 *
 * Every search has a limit, which lets the query yield however rare its matches are. The index may change
 * meanwhile; a rule that keeps a position then starts again from the ID that it is asked for.
 *
 * Source: Ding and Suel, "Faster Top-k Document Retrieval Using Block-Max Indexes" (2011), section 2.
 */
import { END, type PostingCursor } from '../storage/posting-cursor.js';
import type { Records } from '../storage/records.js';

/** What the matchers of one query share. */
export class Run {
  /** Steps since the query last counted them. */
  steps = 0;

  constructor(readonly index: { readonly version: number }) {}
}

/** One kind of condition. `score`, `positions` and `children` are for the document that was last found. */
export interface Rule {
  /** An upper bound on the number of matches. */
  readonly estimate: number;
  /** Set if the matches are exactly one posting list. `find` opens it. */
  readonly wholeList?: PostingCursor | undefined;
  /**
   * Returns the first match from `target` on, if that is below `limit`. Otherwise returns an ID from `limit`
   * on, with no match before it.
   * @param isFresh whether the index has changed since the last call, or `target` is lower than it was
   */
  find(target: number, limit: number, isFresh: boolean): number;
  score(id: number): number;
  /** Writes the positions of the matched words to `into`, from index `from` on. @returns the next index */
  positions?(id: number, into: number[], from: number): number;
  /** The children that match. */
  children?(id: number): Matcher[];
}

/** A rule with its weight, and its last result, which is often asked for again. */
export class Matcher {
  weight = 1;
  private target = END;
  private result = 0;
  private isMatch = false;
  private version = -1;

  constructor(
    readonly rule: Rule,
    private readonly run: Run,
  ) {}

  /** See `Rule.find`. */
  next(target: number, limit: number): number {
    const { result, run } = this;
    const isFresh = target < this.target || this.version !== run.index.version;
    if (!isFresh && target <= result && (this.isMatch || result >= limit)) return result;
    run.steps++;
    const found = this.rule.find(isFresh ? target : Math.max(target, result), limit, isFresh);
    this.version = run.index.version;
    this.target = target;
    this.result = found;
    this.isMatch = found < limit;
    return found;
  }

  /** Forgets the last result, so that the rule starts again. */
  reset(): void {
    this.target = END;
  }

  matches(id: number): boolean {
    return this.next(id, id + 1) === id;
  }

  score(id: number): number {
    return this.weight * this.rule.score(id);
  }
}

type Test = (id: number) => boolean;
type Score = (id: number) => number;

/** The documents that have a record in a table, and pass a test. */
export function scan(records: Records, run: Run, test: Test, score: Score): Rule {
  return {
    estimate: records.size,
    find(target, limit) {
      let id = records.next(target, limit);
      while (id < limit && !test(id)) id = records.next(id + 1, limit);
      run.steps += id - target;
      return id;
    },
    score,
  };
}

/** The documents of a sorted list that pass a test. */
export function listed(ids: ArrayLike<number>, test: Test, score: Score): Rule {
  let at = 0;
  return {
    estimate: ids.length,
    find(target, limit, isFresh) {
      if (isFresh) at = 0;
      for (let high = ids.length; at < high; ) {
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

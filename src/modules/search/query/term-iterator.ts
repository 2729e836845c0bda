/** The documents that contain one term: a word, a stem, a phonetic code or a tag. */
import { type FieldMask, readPositions, weightOf } from '../storage/occurrences.js';
import { PostingCursor } from '../storage/posting-cursor.js';
import { NO_TERM, type Terms } from '../storage/terms.js';
import type { DocIterator } from './matchers.js';
import type { Scorer } from './scoring.js';

/** Where a word counts, and how much. */
export interface TextScope {
  readonly mask: FieldMask;
  /** Whether the mask has all TEXT fields, so that it need not be tested. */
  readonly isWhole: boolean;
  /** What one occurrence adds to the frequency, by field number. */
  readonly weights: ArrayLike<number>;
}

export class TermIterator implements DocIterator {
  private readonly cursor: PostingCursor;
  private readonly idf: number;
  private term = NO_TERM;
  private termsVersion = -1;

  /**
   * @param scope undefined for a term without positions
   * @param count the number of documents with the term, in all shards
   */
  constructor(
    private readonly terms: Terms,
    private readonly space: number,
    private readonly text: string,
    private readonly scorer: Scorer,
    private readonly scope: TextScope | undefined,
    count: number,
    readonly estimate: number,
  ) {
    this.cursor = new PostingCursor(terms.postings);
    this.idf = scorer.idf(count);
  }

  get wholeList(): PostingCursor | undefined {
    return this.scope?.isWhole === false ? undefined : this.cursor;
  }

  seek(target: number, limit: number, isFresh: boolean): number {
    const { cursor, scope } = this;
    if (isFresh) this.rewind();
    let id = cursor.seek(target);
    if (scope === undefined || scope.isWhole) return id;
    while (id < limit && weightOf(cursor, scope.mask) === 0) id = cursor.seek(id + 1);
    return id;
  }

  private rewind(): void {
    const { terms } = this;
    if (this.termsVersion !== terms.version) this.term = terms.find(this.space, this.text);
    this.termsVersion = terms.version;
    this.cursor.open(this.term);
  }

  score(id: number): number {
    const { cursor, scope } = this;
    return this.idf * this.scorer.word(id, scope ? weightOf(cursor, scope.weights) : 1);
  }

  positions(_id: number, into: number[], from: number): number {
    return this.scope ? readPositions(this.cursor, this.scope.mask, into, from) : from;
  }
}

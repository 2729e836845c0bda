/**
 * Runs the matchers over all document IDs, a window at a time, and collects the hits.
 *
 * Replies have the exact number of matches, so every match is visited, and block-max pruning could skip
 * nothing. But once a page of hits is known, a match that ranks below it is only counted: it gets no object.
 */
import type { Work } from '../../../datastructs/work.js';
import { TIMED_OUT } from '../budget.js';
import { compareTieBreakers, Doc, type TieBreaker } from '../indexing/doc.js';
import type { NumericField } from '../indexing/fields.js';
import { Fact } from '../storage/documents.js';
import type { Records } from '../storage/records.js';
import { topK } from '../top-k.js';
import type { Value } from '../value.js';
import type { ConcurrentWrites } from './concurrent-writes.js';
import type { Matcher } from './matchers.js';
import type { PackedHits } from './packed-hits.js';
import { type Plan, WINDOW_STEPS } from './plan.js';

export interface Hit {
  readonly doc: Doc;
  score: number;
  sortKey: Value;
  /** With KNN. */
  distance?: number | undefined;
}

export interface Found {
  readonly hits: Hit[];
  /** The number of matches, including pruned hits. */
  readonly total: number;
}

/** How a caller that needs only the first hits sorts them. */
export interface Ranking {
  /** The sort order, if the index alone decides it. */
  readonly by: 'score' | { readonly field: NumericField; readonly direction: number } | undefined;
  /** Returns the hits that can still reach the page, sorted. */
  prune(plan: Plan, hits: Hit[]): Work<Hit[]>;
}

const PRUNED_FROM = 64;
const HITS_AT_ONCE = 1024;

export class Collector {
  private hits: Hit[] = [];
  private packed: PackedHits | undefined = undefined;
  private total = 0;
  /** The last hit of a full page, or null if the page is empty, as with LIMIT 0 0. */
  private last: Hit | null | undefined = undefined;
  private readonly docs: Records;
  private readonly version: number;
  private readonly isForeign: ((key: string) => boolean) | undefined;

  /** @param now Unix ms: keys that have expired by then do not match */
  constructor(
    private readonly plan: Plan,
    readonly root: Matcher,
    readonly concurrentWrites: ConcurrentWrites,
    private readonly now: number,
  ) {
    this.docs = plan.index.docs.records;
    this.version = plan.index.version;
    this.isForeign = plan.options.shard?.isForeign;
  }

  /** Tests one document, in any order. */
  accepts(id: number): boolean {
    return this.matcherOf(id) !== undefined;
  }

  /** Like `accepts`, but returns the hit. */
  hitAt(id: number): Hit | undefined {
    const root = this.matcherOf(id);
    return root && this.hitOf(id, this.scoreOf(id, root));
  }

  /** Tests the current version of a document that has been found before, also after the collection. */
  rematch(old: Doc): Hit | undefined {
    if (old.isGone) return undefined;
    const { id } = old;
    const root = this.concurrentWrites.matcherFor(id);
    if (!root.matches(id)) return undefined;
    return { doc: new Doc(this.plan.index, id, old), score: this.scoreOf(id, root), sortKey: null };
  }

  /** @returns undefined if the document does not match */
  private matcherOf(id: number): Matcher | undefined {
    if (!this.isVisible(id)) return undefined;
    const root = this.concurrentWrites.ids.has(id)
      ? this.concurrentWrites.matcherFor(id)
      : this.root;
    return root.matches(id) ? root : undefined;
  }

  /** @returns the number of hits */
  private keep(id: number, score: number): number {
    return this.packed?.push(id, score) ?? this.hits.push(this.hitOf(id, score));
  }

  private hitOf(id: number, score: number): Hit {
    return {
      doc: new Doc(this.plan.index, id, this.plan.options.shard ? 'by key' : 'by write'),
      score,
      sortKey: null,
    };
  }

  /**
   * @param packed takes the hits instead of the result
   * @returns the hits, in write order unless there is a ranking
   */
  *collect(ranking?: Ranking, packed?: PackedHits): Work<Found> {
    this.packed = packed;
    const { cost, budget, context, window } = this.plan;
    let kept = 0;
    for (let id = 0, { end } = this.docs; id < end && !budget.isLate;) {
      const prunedFrom = ranking === undefined ? Infinity : PRUNED_FROM + 2 * kept;
      const most = Math.min(prunedFrom, (packed ?? this.hits).length + HITS_AT_ONCE);
      id = this.collectWindow(id, Math.min(id + window, end), most, ranking?.by);
      this.concurrentWrites.doneBelow = id;
      const steps = context.takeSteps();
      if (budget.spend(1 + steps / 4 + (cost > WINDOW_STEPS / 8 ? cost : 0))) yield;
      if (ranking === undefined || this.hits.length < prunedFrom) continue;
      const { length } = this.hits;
      this.hits = yield* ranking.prune(this.plan, this.hits);
      kept = this.hits.length;
      if (kept < length) this.last = this.hits.at(-1) ?? null;
    }
    yield* this.collectConcurrentWrites();
    if (budget.isLate) budget.warnings.add(TIMED_OUT);
    if (packed) yield* packed.sort(budget);
    const { hits, total } = this;
    return { hits: ranking === undefined ? yield* this.inWriteOrder(hits) : hits, total };
  }

  private *collectConcurrentWrites(): Work {
    const { plan, concurrentWrites } = this;
    concurrentWrites.doneBelow = Infinity;
    for (const id of concurrentWrites.ids) {
      if (plan.budget.isLate) return;
      const root = this.matcherOf(id);
      if (root !== undefined) {
        this.keep(id, this.scoreOf(id, root));
        this.total++;
      }
      plan.budget.spend(1);
      yield;
    }
  }

  /** Stops at `limit`, or when there are `most` hits. @returns the ID to continue from */
  private collectWindow(from: number, limit: number, most: number, by: Ranking['by']): number {
    const { last, root } = this;
    const written = this.concurrentWrites.ids;
    const byScore = by === 'score' ? last : undefined;
    const byField = last && typeof by === 'object' ? by : undefined;
    const needsScores = this.packed?.needsScores ?? true;
    let id = root.next(from, limit);
    for (; id < limit; id = root.next(id + 1, limit)) {
      if (!this.isVisible(id) || (written.size > 0 && written.has(id))) continue;
      this.total++;
      if (last === null || (byField !== undefined && this.sortsAfter(id, last!, byField))) continue;
      const score = needsScores ? this.scoreOf(id, root) : 0;
      if (byScore && this.scoresBelow(id, score, byScore)) continue;
      this.plan.context.steps += needsScores ? 8 : 1;
      if (this.keep(id, score) >= most) return id + 1;
    }
    return id;
  }

  /** A document that is newer than the query may be one that it has already seen under another ID. */
  private isVisible(id: number): boolean {
    const { docs } = this;
    const expiresMs = docs.get(id, Fact.ExpiresMs);
    if (expiresMs >= 0 && expiresMs < this.now) return false;
    if (this.plan.index.version > this.version && docs.get(id, Fact.Created) > this.version)
      return false;
    if (this.isForeign === undefined) return true;
    this.plan.context.steps += 16;
    return docs.has(id) && !this.isForeign(this.plan.index.docs.keyOf(id));
  }

  private scoreOf(id: number, root: Matcher): number {
    return this.plan.scorer.total(id, root.score(id), root);
  }

  private scoresBelow(id: number, score: number, last: Hit): boolean {
    if (score !== last.score) return score < last.score;
    return this.compareOrder(id, last.doc.order) > 0;
  }

  private compareOrder(id: number, order: TieBreaker): number {
    if (typeof order === 'number') return this.docs.get(id, Fact.Order) - order;
    return this.plan.index.docs.compareKey(id, order);
  }

  private sortsAfter(id: number, last: Hit, by: Extract<Ranking['by'], object>): boolean {
    const key = by.field.sortKey(id);
    if (key === undefined || typeof last.sortKey !== 'number') return false;
    const difference = key - last.sortKey || this.compareOrder(id, last.doc.order);
    return difference * by.direction > 0;
  }

  /** Sorts by `Doc.order`. IDs are in write order until documents are updated or deleted. */
  private *inWriteOrder(hits: Hit[]): Work<Hit[]> {
    const { budget } = this.plan;
    for (let i = 1; i < hits.length; i++) {
      if (hits[i].doc.order < hits[i - 1].doc.order)
        return yield* topK(
          hits,
          Infinity,
          (a, b) => compareTieBreakers(a.doc.order, b.doc.order),
          budget,
        );
      if (budget.spend(1 / 8)) yield;
    }
    return hits;
  }
}

/**
 * The order of FT.SEARCH's hits: by SORTBY, or else by distance or score. A sort key comes from the index if it
 * has one, and otherwise from the document. It is read once, and kept in the hit.
 */
import type { Work } from '../../../datastructs/work.js';
import { compareTieBreakers, type Doc } from '../indexing/doc.js';
import { type Field, NumericField } from '../indexing/fields.js';
import type { Hit, Ranking } from '../query/collector.js';
import { byDistance, byScore } from '../query/find.js';
import type { Plan } from '../query/plan.js';
import type { Query } from '../query/tree.js';
import { topK } from '../top-k.js';
import { bytesOf, sortOrder, type Value } from '../value.js';
import type { Loader } from './loading.js';
import { notLoaded, type Request } from './request.js';

export interface SortBy {
  readonly name: string;
  readonly direction: number;
}

export class Sorter {
  constructor(
    private readonly request: Request,
    private readonly query: Query,
    private readonly sortBy: SortBy | undefined,
    private readonly loader: Loader,
  ) {}

  ranking(count: number): Ranking {
    const { request, sortBy } = this;
    const prune = (plan: Plan, hits: Hit[]) => this.first(plan, hits, count);
    if (sortBy === undefined) return { by: 'score', prune };
    const field = request.index.field(sortBy.name);
    const { direction } = sortBy;
    return { by: field instanceof NumericField ? { field, direction } : undefined, prune };
  }

  order(): (a: Hit, b: Hit) => number {
    if (this.sortBy === undefined) return this.query.knn ? byDistance : byScore;
    const { direction } = this.sortBy;
    return (a, b) =>
      sortOrder(a.sortKey, b.sortKey, direction) ||
      compareTieBreakers(a.doc.order, b.doc.order) * direction;
  }

  /** The first `count` hits, sorted. */
  *first(plan: Plan, hits: Hit[], count: number): Work<Hit[]> {
    const { budget } = this.request;
    if (this.sortBy !== undefined) {
      const keyOf = this.keyReader(plan);
      for (const hit of hits) {
        hit.sortKey ??= keyOf(hit.doc) ?? null;
        if (budget.hold(bytesOf(hit.sortKey))) yield;
      }
      budget.release();
    } else if (this.query.knn) return hits.slice(0, count);
    return yield* topK(hits, count, this.order(), budget);
  }

  keyReader(plan: Plan): (doc: Doc) => Value | undefined {
    const { index } = this.request;
    const { name } = this.sortBy!;
    const distances = plan.distances.get(name);
    const field = index.field(name);
    const loaded = this.loader.loaded.find((each) => each.name === name);
    if (!distances && !field && !loaded) throw notLoaded(name, 'schema');
    return (doc) => {
      if (field) return this.sortKey(field, doc);
      if (distances) return distances.get(doc.key);
      return this.request.open(doc.key) ? this.loader.returned(loaded!.path, doc.key) : null;
    };
  }

  private sortKey(field: Field, doc: Doc): Value | undefined {
    const { request } = this;
    const key = doc.sortKey(field);
    if (key !== undefined || field.spec.options.has('SORTABLE')) return key;
    return request.open(doc.key) ? request.index.property(field.spec.name) : null;
  }
}

/**
 * Executes a compiled query: returns all documents that match or, with KNN, the k nearest of them.
 *
 * A KNN query with a filter has two strategies. If the filter is selective or expensive, all of its
 * matches are measured (ADHOC_BF in RediSearch). Otherwise the vector index is searched, and the
 * filter tests each vector that the search visits.
 */

import type { Work } from '../../../datastructs/work.js';
import type { Doc } from '../indexing/doc.js';
import { checkLimit } from '../limits.js';
import { best, TIMED_OUT } from '../pace.js';
import { DEFAULT_EF_RUNTIME } from '../schema.js';
import type { Value } from '../value.js';
import type { Matcher } from './matchers.js';
import type { Plan } from './plan.js';
import type { Query, VectorClause } from './tree.js';

export interface Hit {
  readonly doc: Doc;
  score: number;
  sortKey: Value;
}

export interface Found {
  readonly hits: Hit[];
  /** The number of matches, including pruned hits. */
  readonly total: number;
}

/** Drops the hits that can no longer reach the page, so that the young-generation GC frees them. */
export type Prune = (plan: Plan, hits: Hit[]) => Work<Hit[]>;

const PRUNED_FROM = 1024;
/**
 * Up to this many candidates, or this fraction of all vectors, brute force is no slower than a
 * graph search.
 */
const MEASURED_MAX = 1000;
const MEASURED_PART = 0.1;
/**
 * In steps. A graph search cannot yield inside the filter, so only cheap filters are used there.
 */
const CHEAP_TEST = 64;

export function byScore(a: Hit, b: Hit): number {
  return b.score - a.score || a.doc.order - b.doc.order;
}

/** @returns the hits: nearest first with KNN, otherwise unordered */
export function* find(plan: Plan, { root, knn }: Query, now: number, prune?: Prune): Work<Found> {
  const compiled = yield* plan.compile(root);
  const matcher = {
    ...compiled,
    test(doc: Doc) {
      const steps = stepsFor(plan, doc);
      if (steps > CHEAP_TEST) checkLimit('steps to test a document', steps);
      return compiled.test(doc) && (doc.expiresMs < 0 || doc.expiresMs >= now);
    },
  };
  const isNormed = plan.options.scorer === 'BM25STD.NORM';
  const found = yield* knn === undefined
    ? matches(plan, matcher, isNormed ? undefined : prune)
    : nearest(plan, matcher, knn.clause, knn.k);
  if (isNormed) {
    const top = (yield* best(found.hits, 1, byScore, plan.pace))[0]?.score || 1;
    for (const hit of found.hits) {
      hit.score /= top;
      if (plan.pace.spend(1)) yield;
    }
  }
  return found;
}

function stepsFor({ cost }: Plan, doc: Doc): number {
  return cost * (1 + (doc.size >> 3));
}

function hitOf({ scorer }: Plan, matcher: Matcher, doc: Doc): Hit {
  return { doc, score: scorer.total(doc, matcher.score(doc)), sortKey: null };
}

function* matches(plan: Plan, matcher: Matcher, prune?: Prune): Work<Found> {
  const { pace, index } = plan;
  let hits: Hit[] = [];
  let total = 0;
  let kept = 0;
  // Testing every document is cheaper than deduplicating most of them in a Set.
  const testsAll = matcher.repeats && matcher.estimate > index.all.size / 4;
  const seen = matcher.repeats && !testsAll ? new Set<Doc>() : undefined;
  for (const block of testsAll ? index.all.take() : matcher.candidates()) {
    if (pace.isLate) break;
    plan.prefetch(block);
    for (let i = 0; i < block.length && !pace.isLate; i++) {
      const doc = block[i];
      if (!seen?.has(doc) && matcher.test(doc)) {
        seen?.add(doc);
        total++;
        hits.push(hitOf(plan, matcher, doc));
      }
      if (pace.spend(stepsFor(plan, doc))) yield;
    }
    if (prune === undefined || hits.length < PRUNED_FROM + 2 * kept) continue;
    hits = yield* prune(plan, hits);
    kept = hits.length;
  }
  if (pace.isLate) pace.warnings.add(TIMED_OUT);
  return { hits, total };
}

function* nearest(plan: Plan, matcher: Matcher, clause: VectorClause, k: number): Work<Found> {
  const { field, vector, policy } = clause;
  const { pace } = plan;
  const distances = plan.distancesOf(clause);
  if (k === 0 || field.vectors.size === 0) return { hits: [], total: 0 };
  const isFew = matcher.estimate <= Math.max(k, MEASURED_MAX, field.vectors.size * MEASURED_PART);
  const measuresAll =
    plan.cost > CHEAP_TEST || (policy === undefined ? isFew : policy === 'ADHOC_BF');
  const candidates = measuresAll
    ? (yield* matches(plan, matcher)).hits
    : yield* walk(plan, matcher, clause, k);
  const measure = field.vectors.distanceFrom(vector);
  const measured: { hit: Hit; distance: number }[] = [];
  for (const hit of candidates) {
    const ids = field.of(hit.doc).filter((id) => field.owners[id]?.key === hit.doc.key);
    if (ids.length > 0)
      measured.push({
        hit,
        distance: ids.reduce((least, id) => Math.min(least, measure(id)), Infinity),
      });
    if (pace.spend(2 + (ids.length * vector.length) / 64)) yield;
  }
  const hits: Hit[] = [];
  for (const { hit, distance } of yield* best(
    measured,
    k,
    (a, b) => a.distance - b.distance || a.hit.doc.order - b.hit.doc.order,
    pace,
  )) {
    distances.set(hit.doc.key, distance);
    hits.push(hit);
    if (pace.spend(2)) yield;
  }
  return { hits, total: hits.length };
}

/** Searches the vector index, with the matcher as its filter. */
function* walk(plan: Plan, matcher: Matcher, clause: VectorClause, k: number): Work<Hit[]> {
  const { vectors, owners, mostPerDoc, spec } = clause.field;
  const { efRuntime } = spec.vector!;
  // Redis's default of 10 misses many neighbours, so the graph's own default replaces it.
  const ef = clause.ef ?? (efRuntime === DEFAULT_EF_RUNTIME ? undefined : efRuntime);
  const accepts = (id: number) => owners[id] !== undefined && matcher.test(owners[id]);
  const hits = new Map<string, Hit>();
  const count = Math.min(k * mostPerDoc, vectors.size);
  for (const { id } of yield* vectors.nearest(clause.vector, count, {
    ef: ef && Math.min(ef, vectors.size),
    accepts,
  })) {
    if (accepts(id)) hits.set(owners[id]!.key, hitOf(plan, matcher, owners[id]!));
    if (plan.pace.spend(plan.cost)) yield;
  }
  return [...hits.values()];
}

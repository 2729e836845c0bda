/**
 * Executes a compiled query: returns all documents that match or, with KNN, the k nearest of them.
 *
 * A KNN query with a filter has two strategies. If the filter is selective or expensive, all of its
 * matches are measured (ADHOC_BF in RediSearch). Otherwise the vector index is searched, and the
 * filter tests each vector that the search visits.
 */

import type { Work } from '../../../datastructs/work.js';
import { TIMED_OUT } from '../budget.js';
import { compareTieBreakers, type Doc } from '../indexing/doc.js';
import { NO_DOCUMENT } from '../storage/documents.js';
import { topK } from '../top-k.js';
import { Collector, type Found, type Hit, type Ranking } from './collector.js';
import { ConcurrentWrites } from './concurrent-writes.js';
import type { PackedHits } from './packed-hits.js';
import type { Plan } from './plan.js';
import { SPARE_FACTOR } from './top.js';
import type { Query, VectorClause } from './tree.js';

/**
 * In steps. A graph search cannot yield inside the filter, so only cheap filters are used there.
 */
const CHEAP_TEST = 64;

export interface Matches extends Found {
  readonly plan: Plan;
  /** The hit for the version of a document that the index has now, if it matches. Yield after each call. */
  rematch(doc: Doc): Hit | undefined;
}

export function byDistance(a: Hit, b: Hit): number {
  return a.distance! - b.distance! || compareTieBreakers(a.doc.order, b.doc.order);
}

export function byScore(a: Hit, b: Hit): number {
  return b.score - a.score || compareTieBreakers(a.doc.order, b.doc.order);
}

/**
 * @param packed takes the hits instead of the result, unless KNN, a shard or the scorer needs objects
 * @returns the hits: nearest first with KNN, otherwise in write order, or unordered with a ranking
 */
export function* find(
  plan: Plan,
  { root, knn }: Query,
  now: number,
  ranking?: Ranking,
  packed?: PackedHits,
): Work<Matches> {
  const isNormed = plan.options.scorer === 'BM25STD.NORM';
  const { only, topScore } = plan.options.shard ?? {};
  const concurrentWrites = new ConcurrentWrites(plan, root);
  let found: Found;
  let collector: Collector;
  plan.index.listeners.add(concurrentWrites.record);
  try {
    collector = new Collector(plan, yield* plan.compile(root), concurrentWrites, now);
    // Patterns may be expanded only in part.
    if (plan.budget.isLate) plan.budget.warnings.add(TIMED_OUT);
    if (only !== undefined) found = yield* chosen(plan, collector, only, knn?.clause);
    else if (knn !== undefined) found = yield* nearest(plan, collector, knn, root.kind !== 'all');
    else if (isNormed) found = yield* collector.collect(topScore === 1 ? ranking : undefined);
    else found = yield* collector.collect(ranking, plan.options.shard ? undefined : packed);
  } finally {
    plan.index.listeners.delete(concurrentWrites.record);
  }
  let top = 1;
  if (isNormed) {
    top = topScore ?? ((yield* topK(found.hits, 1, byScore, plan.budget))[0]?.score || 1);
    for (const hit of found.hits) {
      hit.score /= top;
      if (plan.budget.spend(1)) yield;
    }
  }
  const rematch = (doc: Doc) => {
    const hit = collector.rematch(doc);
    if (hit && isNormed) hit.score = Math.min(1, hit.score / top);
    return hit && knn ? withDistance(plan, hit, knn.clause) : hit;
  };
  return { plan, hits: found.hits, total: found.total, rematch };
}

/** Measures and records the KNN distance of a hit. @returns undefined if it has no vector */
function withDistance(
  plan: Plan,
  hit: Hit,
  { field, name, vector }: VectorClause,
): Hit | undefined {
  hit.distance = field.distanceOf(hit.doc.id, field.vectors.distanceFrom(vector));
  if (hit.distance === undefined) return undefined;
  if (name !== undefined) plan.distances.get(name)!.set(hit.doc.key, hit.distance);
  return hit;
}

/** The hits for the keys that an earlier round of a cluster-wide query has chosen, in that order. */
function* chosen(
  plan: Plan,
  collector: Collector,
  keys: ReadonlyMap<string, number>,
  clause?: VectorClause,
): Work<Found> {
  if (clause) plan.distancesOf(clause);
  const hits: Hit[] = [];
  for (const key of keys.keys()) {
    const id = plan.index.docs.idOf(key);
    const hit = id === NO_DOCUMENT ? undefined : collector.hitAt(id);
    // The vector may have changed since that round.
    if (hit && (!clause || withDistance(plan, hit, clause))) hits.push(hit);
    if (plan.budget.spend(10 * plan.cost + (clause?.vector.length ?? 0) / 16)) yield;
  }
  return { hits, total: hits.length };
}

function* nearest(
  plan: Plan,
  collector: Collector,
  { clause, k }: NonNullable<Query['knn']>,
  hasFilter: boolean,
): Work<Found> {
  const { field, policy } = clause;
  const { budget } = plan;
  const distances = plan.distancesOf(clause);
  if (k === 0 || field.vectors.size === 0) return { hits: [], total: 0 };
  const isFew = collector.root.iterator.estimate <= Math.max(k, field.mostMeasured);
  const measuresAll =
    plan.cost > CHEAP_TEST || (policy === undefined ? isFew : policy === 'ADHOC_BF');
  const measured = yield* measuresAll
    ? measureEach(plan, collector, clause, (yield* collector.collect()).hits)
    : neighbours(plan, collector, clause, k, hasFilter);
  const hits = yield* topK(measured, k, byDistance, budget);
  for (const { doc, distance } of hits) {
    distances.set(doc.key, distance!);
    if (budget.spend(2)) yield;
  }
  return { hits, total: hits.length };
}

function* measureEach(
  { budget }: Plan,
  collector: Collector,
  { field, vector }: VectorClause,
  hits: Hit[],
): Work<Hit[]> {
  const measure = field.vectors.distanceFrom(vector);
  const measured: Hit[] = [];
  for (const old of hits) {
    const { id, isStale } = old.doc;
    const hit = isStale ? collector.rematch(old.doc) : old;
    if (hit) hit.distance = field.distanceOf(id, measure);
    if (hit?.distance !== undefined) measured.push(hit);
    if (budget.spend(2 + (field.ids.count(id) * vector.length) / 64) || isStale) yield;
  }
  return measured;
}

/**
 * Measured hits that include the k nearest. A vector that changes during the search may have displaced one of
 * them, so the search is repeated for more vectors until that is ruled out.
 */
function* neighbours(
  plan: Plan,
  collector: Collector,
  clause: VectorClause,
  k: number,
  hasFilter: boolean,
): Work<Hit[]> {
  const { field } = clause;
  const { ids } = collector.concurrentWrites;
  for (let count = k * field.mostPerDoc; ; count *= SPARE_FACTOR) {
    const { version } = plan.index;
    const found = yield* walk(plan, collector, clause, count, hasFilter);
    const hits = yield* measureEach(plan, collector, clause, found);
    const writes = plan.index.version - version;
    if (
      count >= Math.min((k + writes) * field.mostPerDoc, field.owners.length) ||
      hits.filter(({ doc }) => !ids.has(doc.id)).length >= k
    )
      return hits;
  }
}

/**
 * Searches the vector index for `count` vectors.
 * @param testsAll whether to test each vector that the search visits. Otherwise only the results are tested,
 *   and the search is repeated in the rare case that one of them has expired.
 */
function* walk(
  plan: Plan,
  collector: Collector,
  clause: VectorClause,
  count: number,
  testsAll: boolean,
): Work<Hit[]> {
  const { vectors, owners } = clause.field;
  const isOwned = (id: number) => owners[id] !== NO_DOCUMENT;
  const accepts = (id: number) => isOwned(id) && collector.accepts(owners[id]);
  const hits = new Map<number, Hit>();
  const most = Math.min(count, owners.length);
  for (const { id } of yield* vectors.nearest(clause.vector, most, {
    ef: clause.field.efOf(clause.ef),
    accepts: testsAll ? accepts : isOwned,
  })) {
    const hit = owners[id] === NO_DOCUMENT ? undefined : collector.hitAt(owners[id]);
    if (hit !== undefined) hits.set(owners[id], hit);
    else if (!testsAll) return yield* walk(plan, collector, clause, count, true);
    if (plan.budget.spend(plan.cost)) yield;
  }
  // The search may have missed both the old and the new vector of these.
  for (const id of [...collector.concurrentWrites.ids]) {
    const hit = collector.hitAt(id);
    if (hit !== undefined) hits.set(id, hit);
    yield;
  }
  return [...hits.values()];
}

/**
 * Finds the documents of a VECTOR_RANGE clause. If the rest of the query is selective, only its matches are
 * measured. Otherwise the vector index is searched.
 */
import type { Work } from '../../../datastructs/work.js';
import type { Budget } from '../budget.js';
import type { SearchIndex } from '../indexing/search-index.js';
import { NO_DOCUMENT } from '../storage/documents.js';
import { Intersection } from './boolean-iterators.js';
import { Matcher, type QueryContext } from './matchers.js';
import { childrenOf, type Node, type VectorClause } from './tree.js';

/** The parts of a `Plan`. */
interface Host {
  readonly index: SearchIndex;
  readonly budget: Budget;
  readonly context: QueryContext;
  readonly window: number;
}

const MATCH_BYTES = 64;
/** The cost of a vector in a scan, relative to one that a filter has found. */
const SCAN_COST = 0.6;

export function vectorRangesIn(node: Node): VectorClause[] {
  return node.kind === 'near' ? [node.clause] : childrenOf(node).flatMap(vectorRangesIn);
}

/**
 * @param filters documents that fail one of them may be left out
 * @param distances gets the distance of each document that is found, by key
 */
export function* documentsWithin(
  plan: Host,
  { clause, radius }: Node & { kind: 'near' },
  filters: readonly Matcher[],
  distances: Map<string, number>,
): Work<number[]> {
  const { budget, index } = plan;
  const { field, vector } = clause;
  const measure = field.vectors.distanceFrom(vector);
  const ids: number[] = [];
  for (const id of budget.isLate ? [] : yield* candidates(plan, clause, radius, filters)) {
    if (budget.spend(2 + (field.ids.count(id) * vector.length) / 64)) yield;
    const apart = field.distanceOf(id, measure);
    if (apart === undefined || apart > radius) continue;
    budget.keep(MATCH_BYTES);
    if (clause.name !== undefined) distances.set(index.docs.keyOf(id), apart);
    ids.push(id);
  }
  return ids;
}

function* candidates(
  plan: Host,
  clause: VectorClause,
  radius: number,
  filters: readonly Matcher[],
): Work<Iterable<number>> {
  const { field, policy, vector } = clause;
  const { algorithm, epsilon } = field.spec.vector!;
  const exact =
    algorithm === 'FLAT' ||
    policy === 'ADHOC_BF' ||
    !plan.index.directives['search-approximate-ranges'];
  const most = Math.max(field.mostMeasured, exact ? field.vectors.size * SCAN_COST : 0);
  if (filters.some(({ iterator }) => iterator.estimate <= most))
    return yield* matchesOf(plan, filters);
  const options = { exact, ef: field.efOf(clause.ef), epsilon: clause.epsilon ?? epsilon };
  const ids = new Set<number>();
  for (const { id } of yield* field.vectors.within(vector, radius, options)) {
    if (field.owners[id] !== NO_DOCUMENT) ids.add(field.owners[id]);
    if (plan.budget.spend(1)) yield;
  }
  return ids;
}

function* matchesOf(
  { budget, context, index, window }: Host,
  filters: readonly Matcher[],
): Work<number[]> {
  const all = new Matcher(new Intersection(filters, context, Infinity, false), context);
  const ids: number[] = [];
  for (let id = 0, { end } = index.docs.records; id < end && !budget.isLate;) {
    const limit = Math.min(id + window, end);
    id = all.next(id, limit);
    if (id < limit) ids.push(id++);
    if (budget.spend(1 + context.takeSteps() / 4)) yield;
  }
  // The intersection may have moved their cursors.
  for (const filter of filters) filter.reset();
  return ids;
}

/**
 * The rows of an aggregation, and the basic pipeline stages. Each stage is a generator that pulls
 * rows from the one before it. Only sorting and grouping buffer rows.
 */

import type { Work } from '../../../datastructs/work.js';
import type { Budget } from '../budget.js';
import { compareTieBreakers, type Doc, type TieBreaker } from '../indexing/doc.js';
import type { Plan } from '../query/plan.js';
import { topK } from '../top-k.js';
import { bytesOf, revived, sortOrder, type Value } from '../value.js';
import { type Copied, DocumentCopy } from './document-copy.js';

/** Yields rows, and `undefined` wherever the work may pause. */
export type Rows = Generator<unknown, void, void>;
export type SortKeys = { name: string; direction: number }[];

const ROW_BYTES = 200;
/** A top-k sort discards the rows that cannot win after each batch of this many. */
const SORTED_AT_ONCE = 4096;

export class Row extends Map<string, Value> {
  /** The row of a group has no document. @param order breaks ties in a sort */
  constructor(
    readonly order: TieBreaker,
    public doc?: Doc | DocumentCopy,
    private readonly plan?: Plan,
  ) {
    super();
  }

  get bytes(): number {
    return ROW_BYTES + bytesOf(this);
  }

  at(name: string): Value {
    return this.get(name) ?? null;
  }

  matchedWords(): string[] {
    if (this.doc instanceof DocumentCopy) return this.doc.copied.matchedWords ?? [];
    return this.plan?.matchedWords(this.doc!) ?? [];
  }

  /** Replaces the document by a copy, which writes do not affect. */
  detach(copy: (row: Row) => Copied): Copied {
    const doc =
      this.doc instanceof DocumentCopy ? this.doc : new DocumentCopy(this.doc!.key, copy(this));
    this.doc = doc;
    return doc.copied;
  }

  /** Sets the properties that a shard has sent. */
  receive(properties: ReadonlyMap<string, Value>): this {
    for (const [name, value] of properties) this.set(name, revived(value));
    return this;
  }
}

/** @param ties the direction in which rows with equal keys keep their order */
export function rowOrder(
  keys: SortKeys,
  ties = keys.at(-1)?.direction ?? 1,
): (a: Row, b: Row) => number {
  return (a, b) => {
    for (const { name, direction } of keys) {
      const order = sortOrder(a.at(name), b.at(name), direction);
      if (order !== 0) return order;
    }
    return compareTieBreakers(a.order, b.order) * ties;
  };
}

/** The next `count` rows, or fewer at the end. */
export function* takeRows(rows: Rows, count: number, budget: Budget): Work<Row[]> {
  const taken: Row[] = [];
  while (taken.length < count) {
    const { done, value } = rows.next();
    if (done) break;
    if (value instanceof Row) taken.push(value);
    if (!(value instanceof Row) || budget.hold(value.bytes)) yield;
  }
  return taken;
}

/** The first `count` rows in sorted order. */
export function* topRows(rows: Rows, keys: SortKeys, count: number, budget: Budget): Work<Row[]> {
  let kept: Row[] = [];
  const batch = Math.max(count, SORTED_AT_ONCE);
  for (let hasMore = true; hasMore; ) {
    const more = yield* takeRows(rows, batch, budget);
    hasMore = more.length === batch;
    kept = yield* topK(kept.concat(more), count, rowOrder(keys), budget);
    budget.release();
  }
  return kept;
}

export function* streamed(rows: readonly Row[], budget: Budget): Rows {
  for (const row of rows) {
    yield row;
    if (budget.spend(1)) yield;
  }
}

export function* sorted(rows: Rows, keys: SortKeys, count: number, budget: Budget): Rows {
  yield* streamed(yield* topRows(rows, keys, count, budget), budget);
}

/**
 * Passes on the rows with indexes in [start, end). @param last stop after reading this many rows
 */
export function* paged(rows: Rows, start: number, end: number, last: number): Rows {
  let seen = 0;
  for (const row of rows) {
    if (!(row instanceof Row) || (seen++ >= start && seen <= end)) yield row;
    if (seen === last) return;
  }
}

/**
 * A map-and-filter stage.
 * @param visit may change the row; returns whether to keep it
 * @param cost the steps that `visit` takes for a small row
 */
export function* visited(
  rows: Rows,
  visit: (row: Row) => boolean,
  cost: number,
  budget: Budget,
): Rows {
  for (const row of rows) {
    if (!(row instanceof Row) || visit(row)) yield row;
    if (row instanceof Row && budget.spend((cost * row.bytes) / ROW_BYTES)) yield;
  }
}

/**
 * The rows of an aggregation, and the basic pipeline stages. Each stage is a generator that pulls
 * rows from the one before it. Only sorting and grouping buffer rows.
 */

import type { Work } from '../../../datastructs/work.js';
import { compareOrder, type Doc, type Order } from '../indexing/doc.js';
import { best, type Pace } from '../pace.js';
import type { Plan } from '../query/plan.js';
import { bytesOf, revived, sortOrder, type Value } from '../value.js';
import { DocumentCopy } from './document-copy.js';

/** Yields rows, and `undefined` wherever the work may pause. */
export type Rows = Generator<unknown, void, void>;
export type SortKeys = { name: string; direction: number }[];

const ROW_BYTES = 200;
/** A top-k sort discards the rows that cannot win after each batch of this many. */
const SORTED_AT_ONCE = 4096;

export class Row extends Map<string, Value> {
  /** The row of a group has no document. @param order breaks ties in a sort */
  constructor(
    readonly order: Order,
    readonly doc?: Doc | DocumentCopy,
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

  /** Sets the properties that a shard has sent. */
  receive(properties: ReadonlyMap<string, Value>): this {
    for (const [name, value] of properties) this.set(name, revived(value));
    return this;
  }
}

export function rowOrder(keys: SortKeys): (a: Row, b: Row) => number {
  return (a, b) => {
    for (const { name, direction } of keys) {
      const order = sortOrder(a.at(name), b.at(name), direction);
      if (order !== 0) return order;
    }
    return compareOrder(a.order, b.order) * (keys.at(-1)?.direction ?? 1);
  };
}

/** The next `count` rows, or fewer at the end. */
export function* takeRows(rows: Rows, count: number, pace: Pace): Work<Row[]> {
  const taken: Row[] = [];
  while (taken.length < count) {
    const { done, value } = rows.next();
    if (done) break;
    if (value instanceof Row) taken.push(value);
    if (!(value instanceof Row) || pace.hold(value.bytes)) yield;
  }
  return taken;
}

export function* sorted(rows: Rows, keys: SortKeys, count: number, pace: Pace): Rows {
  let kept: Row[] = [];
  const batch = Math.max(count, SORTED_AT_ONCE);
  for (let hasMore = true; hasMore; ) {
    const more = yield* takeRows(rows, batch, pace);
    hasMore = more.length === batch;
    kept = yield* best(kept.concat(more), count, rowOrder(keys), pace);
    pace.release();
  }
  for (const row of kept) {
    yield row;
    if (pace.spend(1)) yield;
  }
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
export function* visited(rows: Rows, visit: (row: Row) => boolean, cost: number, pace: Pace): Rows {
  for (const row of rows) {
    if (!(row instanceof Row) || visit(row)) yield row;
    if (row instanceof Row && pace.spend((cost * row.bytes) / ROW_BYTES)) yield;
  }
}

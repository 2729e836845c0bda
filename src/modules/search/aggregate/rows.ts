/**
 * The rows of an aggregation, and the basic pipeline stages. Each stage is a generator that pulls
 * rows from the one before it. Only sorting and grouping buffer rows.
 */

import { firstReached } from '../../../datastructs/binary-search.js';
import type { Work } from '../../../datastructs/work.js';
import { compareOrder, type Doc, type Order } from '../indexing/doc.js';
import { best, type Pace } from '../pace.js';
import type { Plan } from '../query/plan.js';
import { bytesOf, revived, sortOrder, type Value } from '../value.js';
import { type Copied, DocumentCopy } from './document-copy.js';

/** Yields rows, and `undefined` wherever the work may pause. */
export type Rows = Generator<unknown, void, void>;
export type SortKeys = { name: string; direction: number }[];

/** Returns the same row if its key is unchanged, else the row of the new version, if that matches. */
export type Renew = (row: Row) => Row | undefined;

export interface Renewal {
  readonly renew: Renew;
  /** Copies what the remaining stages read of a row's document. */
  readonly copy: (row: Row) => Copied;
}

const ROW_BYTES = 200;
/** A top-k sort discards the rows that cannot win after each batch of this many. */
const SORTED_AT_ONCE = 4096;

export class Row extends Map<string, Value> {
  /** The row of a group has no document. @param order breaks ties in a sort */
  constructor(
    readonly order: Order,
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

/**
 * Renews sorted rows as they are read. A row that now sorts later waits for its turn, which a merge of shards
 * relies on. A row that now sorts earlier has missed its turn, and is passed on at once.
 */
export function* renewed(rows: Rows, keys: SortKeys, { copy, renew }: Renewal): Rows {
  const order = rowOrder(keys);
  /** In reverse order. */
  const waiting: Row[] = [];
  function* place(old: Row, row: Row | undefined): Rows {
    if (row === undefined || order(row, old) <= 0) yield row;
    else
      waiting.splice(
        firstReached(waiting.length, (i) => order(waiting[i], row) < 0),
        0,
        row,
      );
    yield;
  }
  function* due(next?: Row): Rows {
    while (waiting.length > 0 && (next === undefined || order(waiting.at(-1)!, next) < 0)) {
      const old = waiting.pop()!;
      const row = renew(old);
      // Otherwise a key that keeps changing would wait forever.
      if (row !== old) row?.detach(copy);
      yield* place(old, row);
    }
  }
  for (const old of rows) {
    if (old instanceof Row) {
      if (waiting.length > 0) yield* due(old);
      const row = renew(old);
      if (row === old) yield row;
      else yield* place(old, row);
    } else yield;
  }
  yield* due();
}

/** @param detach renews and detaches a row. It is applied to the winners, before the others are discarded. */
export function* sorted(
  rows: Rows,
  keys: SortKeys,
  count: number,
  pace: Pace,
  detach?: Renew,
): Rows {
  let kept: Row[] = [];
  const batch = Math.max(count, SORTED_AT_ONCE);
  for (let hasMore = true; hasMore; ) {
    const more = yield* takeRows(rows, batch, pace);
    hasMore = more.length === batch;
    const all = kept.concat(more);
    kept = yield* best(all, count, rowOrder(keys), pace);
    if (detach) kept = yield* detachWinners(all, kept, rowOrder(keys), detach, pace);
    pace.release();
  }
  for (const row of kept) {
    yield row;
    if (pace.spend(1)) yield;
  }
}

/** Chooses the winners again until all are detached. That ends, because a row is renewed at most once. */
function* detachWinners(
  rows: Row[],
  first: Row[],
  order: (a: Row, b: Row) => number,
  detach: Renew,
  pace: Pace,
): Work<Row[]> {
  let all = rows;
  // Detaching more rows each time bounds the number of passes.
  for (let top = first; ; top = yield* best(all, 2 * top.length, order, pace)) {
    const changes = new Map<Row, Row | undefined>();
    for (const row of top) {
      const current = detach(row);
      if (current !== row) changes.set(row, current);
      if (pace.spend(10) || current !== row) yield;
    }
    if (changes.size === 0) return top.slice(0, first.length);
    all = all.flatMap((row) => (changes.has(row) ? (changes.get(row) ?? []) : row));
    const winners = yield* best(all, first.length, order, pace);
    if (winners.every(({ doc }) => doc instanceof DocumentCopy)) return winners;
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

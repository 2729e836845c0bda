/** The cursors of FT.AGGREGATE … WITHCURSOR: suspended pipelines that wait for FT.CURSOR READ. */

import type { Work } from '../../../datastructs/work.js';
import { processHeap } from '../../../platform/heap-gauge.js';
import { type Claim, OVER_QUERY_BUDGET } from '../../../platform/query-budget.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Budget } from '../budget.js';
import type { Definition } from '../schema.js';
import type { Format, Value } from '../value.js';
import type { Row, Rows } from './rows.js';

/** A claim must be an upper bound, and the size of a cursor is an estimate. */
const CLAIM_FACTOR = 3;

interface Suspended {
  readonly claim: Claim;
  readonly budget: Budget;
  readonly definition: Definition;
  readonly idleMs: number;
  readonly bytes: number;
  usedMs: number;
}

/** The rows of one reply. It survives a structured clone, except for the `Verbatim` in the rows. */
export interface Batch {
  readonly rows: Map<string, Value>[];
  /** Present for WITHSORTKEYS. */
  readonly sortKeys: (string | null)[] | undefined;
  readonly total: number;
  readonly format: Format;
  readonly warnings: string[];
  /** The cursor to read next, or 0 at the end. Undefined without WITHCURSOR. */
  readonly id: number | undefined;
}

/** In a cluster, the link from a client's cursor to the shards' cursors (../cluster/row-feed.ts). */
export interface Feed {
  /** The size of the buffered rows. */
  readonly bytes: number;
  /** Runs `work`, and fetches rows from the shards whenever it needs them. */
  supply(work: Work<Batch>): Work<Batch>;
  /** Deletes the shards' cursors. */
  release(): Work;
}

/** A shard's part of a cluster-wide cursor (../cluster/shard-rows.ts). Clients cannot reach it. */
export interface ShardCursor extends Suspended {
  readonly queryId: string;
  /** The MAXIDLE of the client's cursor. `idleMs` is longer. */
  readonly clientIdleMs: number;
  next(count: number): Work<{ items: unknown[]; total: number; warnings: string[] }>;
}

export interface Cursor extends Suspended {
  readonly rows: Rows;
  readonly feed?: Feed;
  readonly format: Format;
  /** Present for WITHSORTKEYS. */
  readonly sortKey?: (row: Row) => Value;
  /** The total that the reply reports for a batch of this many rows. */
  total(rows: number): number;
  count: number;
  /** The part of `bytes` that belongs to the feed and to document copies. */
  readonly fedBytes?: number;
}

/** @throws ReplyError unless the query budget has room for another cursor */
export function checkCursorBudget(): void {
  if (!processHeap.admitsCursor()) throw new ReplyError(OVER_QUERY_BUDGET);
}

export class Cursors<Kind extends Suspended> {
  private readonly idle = new Map<number, Kind>();
  private lastId = 0;
  bytes = 0;

  get size(): number {
    return this.idle.size;
  }

  countOf(definition: Definition): number {
    return [...this.idle.values()].filter((cursor) => cursor.definition === definition).length;
  }

  /** @throws ReplyError unless the index can have `count` more cursors */
  checkCapacity(definition: Definition, count: number, limit: number): void {
    if (this.countOf(definition) + count > limit)
      throw new ReplyError(`Too many cursors of an index: the limit is ${limit}`);
    checkCursorBudget();
  }

  has(id: number): boolean {
    return this.idle.has(id);
  }

  /** Stores an idle cursor. @returns its id */
  put(cursor: Kind, id = ++this.lastId): number {
    this.idle.set(id, cursor);
    this.bytes += cursor.bytes;
    const { claim, definition, budget } = cursor;
    claim.bytes = CLAIM_FACTOR * (cursor.bytes + budget.peakBytes);
    claim.drop = () => this.take(id, definition);
    processHeap.queries.add(claim);
    return id;
  }

  /** Removes the cursor while it is being read, so that two clients cannot read it at once. */
  take(id: number, definition: Definition): Kind | undefined {
    const cursor = this.idle.get(id);
    if (cursor?.definition !== definition) return undefined;
    this.idle.delete(id);
    this.bytes -= cursor.bytes;
    cursor.claim.drop = undefined;
    processHeap.queries.remove(cursor.claim);
    return cursor;
  }

  dropIf(test: (cursor: Kind) => boolean): void {
    for (const [id, cursor] of this.idle) if (test(cursor)) this.take(id, cursor.definition);
  }
}

/** Keeps the claim of a cursor that has been taken, while `work` reads it. */
export function* reading<Result>({ claim }: Suspended, work: Work<Result>): Work<Result> {
  claim.isPinned = true;
  processHeap.queries.add(claim);
  try {
    return yield* work;
  } finally {
    claim.isPinned = false;
    if (claim.drop === undefined) processHeap.queries.remove(claim);
  }
}

/**
 * A shard's end of an ungrouped FT.AGGREGATE: it sends its rows in batches, and keeps a cursor in between.
 * row-feed.ts is the coordinator's end.
 *
 * The cursor has the query's hits, but reads their documents batch by batch. A key that has migrated in the
 * meantime looks deleted here, and is not among the hits of its new shard, so the read fails.
 */
import type { Work } from '../../../datastructs/work.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import { reading, type ShardCursor } from '../aggregate/cursors.js';
import { type Copied, copiedBytes, DocumentCopy } from '../aggregate/document-copy.js';
import { Row, type Rows, takeRows } from '../aggregate/rows.js';
import { searchOf } from '../engine/part.js';
import type { Request } from '../execution/request.js';
import type { Definition } from '../schema.js';
import { revived, type Value } from '../value.js';

export type SentRow = readonly [key: string, properties: Map<string, Value>, copied?: Copied];

/** The first item of a batch. The rows follow it. */
export interface BatchHeader {
  /** The shard's cursor, or 0 if this is the last batch. */
  readonly id: number;
  /** The rows that have reached the shard's SORTBY or LIMIT so far. */
  readonly total: number;
  readonly warnings: readonly string[];
}

export interface CursorRequest {
  readonly step: 'read' | 'release';
  readonly queryId: string;
  readonly id: number;
  /** 0 only restarts the idle time. */
  readonly count: number;
}

const MIGRATED = new ReplyError(
  'ERR The cursor cannot continue: keys have left the shard in a slot migration or failover. Run the query again',
);
const LOST = new ReplyError(
  "ERR The cursor cannot continue: the shard's part of it has expired, or was lost in a restart or failover. Run the query again",
);

/**
 * The idle time of a shard's cursor. The coordinator contacts all shards in each read that comes more than half
 * of the client's MAXIDLE after the last contact. So up to 1.5 times MAXIDLE pass in between, plus two rounds.
 */
export function shardIdleMs({ server }: Call, clientIdleMs: number): number {
  return 2 * (clientIdleMs + server.config.values['cluster-query-timeout']);
}

export function sentRow(row: Row): SentRow {
  const doc = row.doc!;
  return doc instanceof DocumentCopy
    ? [doc.key, row.properties, doc.copied]
    : [doc.key, row.properties];
}

/** Copies each document as its row leaves the pipeline, before the key can change. */
function* detached(rows: Rows, copy: (row: Row) => Copied, { budget }: Request): Rows {
  for (const row of rows) {
    if (row instanceof Row && budget.hold(copiedBytes(row.detach(copy)))) yield;
    yield row;
  }
}

export function receivedRow([key, properties, copied = {}]: SentRow): Row {
  for (const values of [copied.whole, copied.properties]) revived(values ?? null);
  return new Row(key, new DocumentCopy(key, copied)).receive(properties);
}

/** Makes `ShardCursor.next`. @param departures `FanOutApi.departures` from before the query */
export function batchesOf(
  request: Request,
  rows: Rows,
  copy: ((row: Row) => Copied) | undefined,
  total: { readonly rows: number } | undefined,
  departures: number,
): ShardCursor['next'] {
  const { budget } = request;
  const { fanOut } = request.call.server.cluster!;
  const output = copy ? detached(rows, copy, request) : rows;
  let isFirst = true;
  return function* (count) {
    const { lostDocuments } = request;
    if (!isFirst) budget.restart();
    const items: SentRow[] = [];
    for (const row of yield* takeRows(output, count, budget)) {
      items.push(sentRow(row));
      if (budget.spend(1)) yield;
    }
    // The fan-out itself guards the first batch against migrations.
    if (!isFirst && request.lostDocuments > lostDocuments && fanOut.departures !== departures)
      throw MIGRATED;
    isFirst = false;
    return { items, total: total?.rows ?? 0, warnings: [...budget.warnings] };
  };
}

/** Reads a batch, and stores the cursor unless it has ended. @returns a `BatchHeader` and the rows */
export function* sendBatch(
  call: Call,
  cursor: ShardCursor,
  count: number,
  id?: number,
): Work<unknown[]> {
  const { clock } = call.server;
  const { shardCursors } = searchOf(call);
  const { items, total, warnings } = yield* cursor.next(count);
  const hasMore = items.length === count;
  if (hasMore && id === undefined) ensureCapacity(call, cursor.definition);
  cursor.usedMs = clock.monotonicNow();
  const header: BatchHeader = { id: hasMore ? shardCursors.put(cursor, id) : 0, total, warnings };
  return [header as unknown].concat(items);
}

/** Each node may have its limit of cursors, and twice as many that have expired there but not yet here. */
function ensureCapacity(call: Call, definition: Definition): void {
  const { clock, cluster, config } = call.server;
  const { shardCursors } = searchOf(call);
  const { knownNodes } = cluster!.reports.summary();
  const limit = 3 * knownNodes * config.values['search-index-cursor-limit'];
  const nowMs = clock.monotonicNow();
  if (shardCursors.countOf(definition) >= limit)
    shardCursors.dropIf(({ clientIdleMs, usedMs }) => nowMs - usedMs > 2 * clientIdleMs);
  shardCursors.checkCapacity(definition, 1, limit);
}

export function* continueCursor(
  call: Call,
  definition: Definition,
  { count, id, queryId, step }: CursorRequest,
): Work<unknown[]> {
  const { shardCursors } = searchOf(call);
  if (step === 'release') {
    dropShardCursor(call, queryId);
    return [];
  }
  const cursor = shardCursors.take(id, definition);
  if (cursor?.queryId === queryId)
    return yield* reading(cursor, sendBatch(call, cursor, count, id));
  // After a restart, another query may have this ID.
  if (cursor !== undefined) shardCursors.put(cursor, id);
  throw LOST;
}

export function dropShardCursor(call: Call, queryId: string): void {
  searchOf(call).shardCursors.dropIf((cursor) => cursor.queryId === queryId);
}

/**
 * FT.AGGREGATE in a cluster. The shards run the pipeline up to its first SORTBY, LIMIT or GROUPBY, and their
 * share of that step. The coordinator completes the step, and runs the rest.
 *
 *     first such step   a shard sends
 *     GROUPBY           a partial state for each group (../aggregate/groups.ts)
 *     SORTBY, LIMIT     its rows up to the end of the page, with what later steps read of their documents
 *     none              all its rows
 *
 * With WITHCURSOR, rows are sent in batches (row-feed.ts, shard-rows.ts). Groups are always sent at once.
 */

import type { Work } from '../../../datastructs/work.js';
import { Claim } from '../../../platform/query-budget.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { ShardReply } from '../../../server/api/cluster/fan-out.js';
import { gathered } from '../aggregate/chunks.js';
import type { Batch, Cursor } from '../aggregate/cursors.js';
import { copiedBytes } from '../aggregate/document-copy.js';
import { type Grouping, Groups, type PartialGroup } from '../aggregate/groups.js';
import { paged, Row, type Rows, rowOrder } from '../aggregate/rows.js';
import { type Arrange, chained, copierFor, type Stage } from '../aggregate/stages.js';
import { searchOf } from '../engine/part.js';
import { AggregateCommand, type NearRow } from '../execution/aggregate.js';
import { batchReply, CURSOR_BYTES, nextBatch } from '../execution/cursor.js';
import type { ReplyTree } from '../execution/reply-tree.js';
import type { Request } from '../execution/request.js';
import type { Query } from '../query/tree.js';
import type { Rounds, ShardedCommand } from './rounds.js';
import { ifReachable, RowFeed } from './row-feed.js';
import {
  batchesOf,
  type CursorRequest,
  continueCursor,
  dropShardCursor,
  receivedRow,
  type SentRow,
  sendBatch,
  sentRow,
  shardIdleMs,
} from './shard-rows.js';

/** The bounds of a shard's batch, whatever the client's COUNT is. */
const MIN_BATCH_ROWS = 32;
const MAX_BATCH_ROWS = 1000;

interface Start {
  readonly step: 'start';
  readonly queryId: string;
  /** The rows of the first batch. */
  readonly count: number;
  /** The MAXIDLE of the client's cursor. */
  readonly idleMs: number;
  /** Without it, a shard of the previous release, 0.10.0, sends numbers without their stored text. */
  readonly readsStoredNumbers: true;
}

type ShardRequest = Start | CursorRequest | { readonly step: 'nearest'; readonly queryId: string };

/** An item of the reply to `nearest`. */
interface SentNeighbour {
  readonly key: string;
  readonly distance: number;
  readonly sent: SentRow;
}

interface Halves {
  readonly before: Stage[];
  /** The stage that the shards and the coordinator share, if any. */
  readonly arrange?: Arrange;
  readonly grouping?: Grouping;
  readonly after: Stage[];
}

export class ShardedAggregate implements ShardedCommand<ShardRequest> {
  private readonly command: AggregateCommand;
  private readonly graceMs: number;

  constructor(private readonly request: Request) {
    this.command = new AggregateCommand(request);
    this.graceMs = request.budget.timeoutMs || Infinity;
  }

  get query(): Query {
    return this.command.query;
  }

  /** @returns for `start`, the properties of the pipeline's input, and then partial groups or a batch */
  *part(shardRequest: ShardRequest): Work<unknown[]> {
    const { command, request } = this;
    const { call, index, budget } = request;
    const { definition } = index;
    if (shardRequest.step === 'nearest') {
      dropShardCursor(call, shardRequest.queryId);
      return (yield* command.nearest()).found.map(
        ({ distance, row }): SentNeighbour => ({ key: row.doc!.key, distance, sent: sentRow(row) }),
      );
    }
    if (shardRequest.step !== 'start') return yield* continueCursor(call, definition, shardRequest);
    const { count, idleMs, queryId } = shardRequest;
    // An earlier attempt may have left one.
    dropShardCursor(call, queryId);
    const { departures } = call.server.cluster!.fanOut;
    const input = yield* command.input();
    const head: unknown[] = [input.properties];
    const { after, arrange, before, grouping } = this.split(input.properties);
    const stages = arrange ? [...before, { ...arrange, start: 0 }] : before;
    const rows = chained(input.rows, stages, budget, input.live, after);
    if (grouping) {
      const groups = new Groups(grouping, budget);
      yield* groups.add(gathered(rows));
      return head.concat(yield* groups.partials());
    }
    const next = batchesOf(request, rows, copierFor(after), arrange?.total, departures);
    const idle = { clientIdleMs: idleMs, idleMs: shardIdleMs(call, idleMs), usedMs: 0 };
    const cursor = {
      claim: new Claim(),
      budget,
      definition,
      queryId,
      next,
      ...idle,
      get bytes() {
        return CURSOR_BYTES + input.bytes + budget.copiedBytes;
      },
    };
    return head.concat(yield* sendBatch(call, cursor, count));
  }

  *merge(rounds: Rounds<ShardRequest>): Work<ReplyTree> {
    const { command, graceMs, request } = this;
    const { call, budget } = request;
    const { batches } = command;
    const { queryId } = rounds;
    yield* rounds.prepare(this.query, command.addsScores);
    const count = batches
      ? Math.min(Math.max(batches.count, MIN_BATCH_ROWS), MAX_BATCH_ROWS)
      : Infinity;
    const idleMs = batches?.idleMs ?? Infinity;
    const start = { step: 'start', queryId, count, idleMs, readsStoredNumbers: true } as const;
    const replies = yield* this.start(rounds, start);
    const properties = replies[0].items[0] as string[];
    const halves = this.split(properties);
    const shares = replies.map(({ items, nodeId }) => ({ nodeId, items: items.slice(1) }));
    let reading: Work<Batch>;
    if (rounds.hasStaleNeighbours) reading = this.readNearest(rounds, properties);
    else if (halves.grouping) reading = nextBatch(call, yield* this.overGroups(halves, shares));
    else {
      const feed = new RowFeed(request, { queryId, count, idleMs, graceMs });
      yield* feed.receive(shares);
      reading = this.readRows(halves, feed, rounds);
    }
    const batch = yield* reading;
    const { cursors } = searchOf(call);
    rounds.onDiscard = () => cursors.take(batch.id ?? 0, request.index.definition);
    return yield* batchReply(call, batch, budget, request.index.definition.fields);
  }

  /** If one shard fails, the others' cursors are released, so that a client's retries do not pile them up. */
  private *start(rounds: Rounds<ShardRequest>, start: Start): Work<ShardReply<unknown>[]> {
    try {
      return yield* rounds.ask(() => start);
    } catch (error) {
      const release = { step: 'release', queryId: start.queryId, id: 0, count: 0 } as const;
      if (error instanceof ReplyError && this.command.batches)
        yield* ifReachable(rounds.ask(() => release));
      throw error;
    }
  }

  /** Runs the whole pipeline here, on copies of the k nearest documents. */
  private *readNearest(rounds: Rounds<ShardRequest>, properties: string[]): Work<Batch> {
    const { command, query } = this;
    const { budget } = this.request;
    const shardRequest = { step: 'nearest', queryId: rounds.queryId } as const;
    const nearest = yield* rounds.askNearest<SentNeighbour>(shardRequest, query.knn!.k);
    const found: NearRow[] = [];
    for (const { distance, sent } of nearest) {
      found.push({ distance, row: receivedRow(sent) });
      const bytes = copiedBytes(sent[2] ?? {});
      budget.copiedBytes += bytes;
      if (budget.hold(bytes)) yield;
    }
    return yield* command.firstBatch(command.inputOf({ found, properties }));
  }

  private split(properties: string[]): Halves {
    const stages = this.command.pipeline.stages(properties);
    const at = stages.findIndex(({ kind }) => kind !== 'visit');
    if (at < 0) return { before: stages, after: [] };
    const [before, shared, after] = [stages.slice(0, at), stages[at], stages.slice(at + 1)];
    if (shared.kind !== 'group') return { before, arrange: shared as Arrange, after };
    // Partial groups merge in the order of keys. The k rows of a KNN query are in the order of distances.
    if (this.query.knn) return { before, after: [shared, ...after] };
    return { before, grouping: shared, after };
  }

  private *overGroups({ after, grouping }: Halves, shares: ShardReply<unknown>[]): Work<Cursor> {
    const { budget } = this.request;
    const groups = new Groups(grouping!, budget);
    const partials = ([] as unknown[]).concat(...shares.map(({ items }) => items));
    yield* groups.merge(partials as PartialGroup[]);
    return this.command.cursorOver(chained(groups.rows(), after, budget), budget.keptBytes);
  }

  private *readRows(
    { after, arrange }: Halves,
    feed: RowFeed,
    rounds: Rounds<ShardRequest>,
  ): Work<Batch> {
    const { call, budget } = this.request;
    const by = arrange?.by ?? [];
    const { ranks } = rounds;
    const byRank = (a: Row, b: Row) => ranks.get(a.doc!.key)! - ranks.get(b.doc!.key)!;
    const merged = feed.merged(this.query.knn && by.length === 0 ? byRank : rowOrder(by));
    const rows = chained(arrange ? pageOf(merged, arrange, feed) : merged, after, budget);
    const cursor = { ...this.command.cursorOver(rows, 0), feed };
    feed.ask = (requestFor) => rounds.ask(requestFor);
    try {
      return yield* feed.supply(nextBatch(call, cursor));
    } finally {
      feed.ask = undefined;
    }
  }
}

/** Completes a SORTBY or LIMIT. At each row, `total` is what one server would have counted by then. */
function* pageOf(merged: Rows, { by, end, readsOn, start, total }: Arrange, feed: RowFeed): Rows {
  const isSorted = by.length > 0;
  function* counted(): Rows {
    for (const row of merged) {
      if (row instanceof Row && !isSorted) total.rows++;
      yield row;
    }
    total.rows = feed.total;
  }
  if (isSorted) total.rows = feed.total;
  yield* paged(counted(), start, end, readsOn && !isSorted ? Infinity : end);
}

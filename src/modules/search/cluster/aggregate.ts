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
import { ReplyError } from '../../../resp/reply-error.js';
import type { ShardAnswer } from '../../../server/api/cluster/fan-out.js';
import type { Batch, Cursor } from '../aggregate/cursors.js';
import { type Grouping, Groups, type PartialGroup } from '../aggregate/groups.js';
import { paged, Row, type Rows, rowOrder } from '../aggregate/rows.js';
import { type Arrange, chained, copierFor, type Stage } from '../aggregate/stages.js';
import { AggregateCommand } from '../commands/aggregate.js';
import type { Answer } from '../commands/answers.js';
import { answerOf, CURSOR_BYTES, nextBatch } from '../commands/cursor.js';
import type { Request } from '../commands/request.js';
import { searchOf } from '../part.js';
import type { Query } from '../query/tree.js';
import type { Rounds, ShardedCommand } from './rounds.js';
import { ifReachable, RowFeed } from './row-feed.js';
import {
  batchesOf,
  type CursorQuestion,
  continueCursor,
  dropShardCursor,
  sendBatch,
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
}

type Question = Start | CursorQuestion;

interface Halves {
  readonly before: Stage[];
  /** The stage that the shards and the coordinator share, if any. */
  readonly arrange?: Arrange;
  readonly grouping?: Grouping;
  readonly after: Stage[];
}

export class ShardedAggregate implements ShardedCommand<Question> {
  private readonly command: AggregateCommand;
  private readonly graceMs: number;

  constructor(private readonly request: Request) {
    this.command = new AggregateCommand(request);
    this.graceMs = request.pace.timeoutMs || Infinity;
  }

  get query(): Query {
    return this.command.query;
  }

  /** @returns for `start`, the properties of the pipeline's input, and then partial groups or a batch */
  *part(question: Question): Work<unknown[]> {
    const { command, request } = this;
    const { call, index, pace } = request;
    const { definition } = index;
    if (question.step !== 'start') return yield* continueCursor(call, definition, question);
    const { count, idleMs, queryId } = question;
    // An earlier attempt may have left one.
    dropShardCursor(call, queryId);
    const { departures } = call.server.cluster!.fanOut;
    const input = yield* command.input();
    const head: unknown[] = [input.properties];
    const { after, arrange, before, grouping } = this.split(input.properties);
    const stages = arrange ? [...before, { ...arrange, start: 0 }] : before;
    const rows = chained(input.rows, stages, pace, input.renew, after);
    if (grouping) {
      const groups = new Groups(grouping, pace);
      yield* groups.add(rows);
      return head.concat(yield* groups.partials());
    }
    const next = batchesOf(request, rows, copierFor(after), arrange?.total, departures);
    const bytes = CURSOR_BYTES + input.bytes;
    const idle = { clientIdleMs: idleMs, idleMs: shardIdleMs(call, idleMs), usedMs: 0 };
    const cursor = { definition, queryId, bytes, next, ...idle };
    return head.concat(yield* sendBatch(call, cursor, count));
  }

  *merge(rounds: Rounds<Question>): Work<Answer> {
    const { command, graceMs, request } = this;
    const { call, pace } = request;
    const { batches } = command;
    const { queryId } = rounds;
    yield* rounds.prepare(this.query, command.addsScores);
    const count = batches
      ? Math.min(Math.max(batches.count, MIN_BATCH_ROWS), MAX_BATCH_ROWS)
      : Infinity;
    const idleMs = batches?.idleMs ?? Infinity;
    const answers = yield* this.start(rounds, { step: 'start', queryId, count, idleMs });
    const halves = this.split(answers[0].items[0] as string[]);
    const shares = answers.map(({ items, nodeId }) => ({ nodeId, items: items.slice(1) }));
    let reading: Work<Batch>;
    if (halves.grouping) reading = nextBatch(call, yield* this.overGroups(halves, shares));
    else {
      const feed = new RowFeed(request, { queryId, count, idleMs, graceMs });
      yield* feed.receive(shares);
      reading = this.readRows(halves, feed, rounds);
    }
    const batch = yield* reading;
    const { cursors } = searchOf(call);
    rounds.onDiscard = () => cursors.take(batch.id ?? 0, request.index.definition);
    return yield* answerOf(call, batch, pace);
  }

  /** If one shard fails, the others' cursors are released, so that a client's retries do not pile them up. */
  private *start(rounds: Rounds<Question>, start: Start): Work<ShardAnswer<unknown>[]> {
    try {
      return yield* rounds.ask(() => start);
    } catch (error) {
      const release = { step: 'release', queryId: start.queryId, id: 0, count: 0 } as const;
      if (error instanceof ReplyError && this.command.batches)
        yield* ifReachable(rounds.ask(() => release));
      throw error;
    }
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

  private *overGroups({ after, grouping }: Halves, shares: ShardAnswer<unknown>[]): Work<Cursor> {
    const { pace } = this.request;
    const groups = new Groups(grouping!, pace);
    const partials = ([] as unknown[]).concat(...shares.map(({ items }) => items));
    yield* groups.merge(partials as PartialGroup[]);
    return this.command.cursorOver(chained(groups.rows(), after, pace), pace.keptBytes);
  }

  private *readRows(
    { after, arrange }: Halves,
    feed: RowFeed,
    rounds: Rounds<Question>,
  ): Work<Batch> {
    const { call, pace } = this.request;
    const by = arrange?.by ?? [];
    const { ranks } = rounds;
    const byRank = (a: Row, b: Row) => ranks.get(a.doc!.key)! - ranks.get(b.doc!.key)!;
    const merged = feed.merged(this.query.knn && by.length === 0 ? byRank : rowOrder(by));
    const rows = chained(arrange ? pageOf(merged, arrange, feed) : merged, after, pace);
    const cursor = { ...this.command.cursorOver(rows, 0), feed };
    feed.ask = (questionFor) => rounds.ask(questionFor);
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

/**
 * The coordinator's end of an ungrouped FT.AGGREGATE: it merges the shards' sorted streams (shard-rows.ts).
 * With WITHCURSOR it buffers less than two batches per shard, and asks for more when a buffer runs out.
 *
 *     shards ──fetch──▶ buffers ──merged──▶ the rest of the pipeline ──▶ supply ──▶ client
 *                  ▲                 │ pauses when a buffer is empty        │
 *                  └─────────────────┴──────────────────────────────────────┘
 */
import Denque from 'denque';
import type { Work } from '../../../datastructs/work.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { ShardReply } from '../../../server/api/cluster/fan-out.js';
import type { Batch, Feed } from '../aggregate/cursors.js';
import { copiedBytes } from '../aggregate/document-copy.js';
import type { Row, Rows } from '../aggregate/rows.js';
import { cannotBlock } from '../execution/access.js';
import type { Request } from '../execution/request.js';
import { checkLimit } from '../limits.js';
import {
  type BatchHeader,
  type CursorRequest,
  continueCursor,
  receivedRow,
  type SentRow,
} from './shard-rows.js';

/** Receiving this much counts as one step of the query's budget. */
const BYTES_PER_STEP = 32;

type Ask = (
  requestFor: (nodeId: string) => CursorRequest | undefined,
) => Work<ShardReply<unknown>[]>;

interface Stream {
  readonly buffer: Denque<{ row: Row; bytes: number }>;
  /** The shard's cursor, or 0 if it has none. */
  id: number;
  total: number;
}

export interface FeedOptions {
  readonly queryId: string;
  /** The rows per shard and round. */
  readonly count: number;
  /** The MAXIDLE of the client's cursor. */
  readonly idleMs: number;
  readonly graceMs: number;
}

/** Runs a round that releases cursors. The cursor of a shard that fails expires instead. */
export function* ifReachable(round: Work<unknown>): Work {
  try {
    yield* round;
  } catch (error) {
    if (!(error instanceof ReplyError)) throw error;
  }
}

export class RowFeed implements Feed {
  bytes = 0;
  /** The rounds of FT.AGGREGATE itself, while it runs. Each FT.CURSOR command has its own. */
  ask: Ask | undefined = undefined;
  private readonly streams = new Map<string, Stream>();
  private isStarved = false;
  private contactMs = 0;

  constructor(
    private readonly request: Request,
    private readonly options: FeedOptions,
  ) {}

  /** The sum of the shards' totals. */
  get total(): number {
    return [...this.streams.values()].reduce((sum, { total }) => sum + total, 0);
  }

  /** Buffers one batch from each of these shards. */
  *receive(replies: readonly ShardReply<unknown>[]): Work {
    const { call, budget } = this.request;
    this.contactMs = call.server.clock.monotonicNow();
    for (const { items, nodeId } of replies) {
      const { id, total, warnings } = items[0] as BatchHeader;
      const buffer = this.streams.get(nodeId)?.buffer ?? new Denque();
      this.streams.set(nodeId, { buffer, id, total });
      for (const warning of warnings) budget.warnings.add(warning);
      for (let i = 1; i < items.length; i++) {
        const sent = items[i] as SentRow;
        const row = receivedRow(sent);
        const [, , copied] = sent;
        const bytes = row.bytes + (copied ? copiedBytes(copied) : 0);
        buffer.push({ row, bytes });
        checkLimit('bytes in a result', (this.bytes += bytes));
        if (budget.spend(bytes / BYTES_PER_STEP)) yield;
      }
    }
  }

  /** The rows of all shards. Only `supply` may read them. @param compare the order of each shard's rows */
  *merged(compare: (a: Row, b: Row) => number): Rows {
    const { streams } = this;
    for (let last: Row | undefined; ;) {
      let first: Stream['buffer'] | undefined;
      for (const { buffer, id } of streams.values()) {
        if (buffer.isEmpty()) this.isStarved ||= id !== 0;
        else if (!first || compare(buffer.peekFront()!.row, first.peekFront()!.row) < 0)
          first = buffer;
      }
      if (this.isStarved) {
        yield;
        continue;
      }
      if (first === undefined) return;
      const { bytes, row } = first.shift()!;
      this.bytes -= bytes;
      // A MIGRATE that has timed out can leave a key on both nodes.
      if (row.order !== last?.order) yield row;
      last = row;
      if (this.request.budget.spend(streams.size)) yield;
    }
  }

  *supply(work: Work<Batch>): Work<Batch> {
    const { clock } = this.request.call.server;
    try {
      // The shards' cursors must not expire while this one is in use (`shardIdleMs`).
      if (clock.monotonicNow() - this.contactMs > this.options.idleMs / 2) yield* this.fetch();
      for (;;) {
        const { done, value } = work.next();
        if (done && !value.id) yield* this.release();
        if (done) return value;
        if (this.isStarved) yield* this.fetch();
        else yield;
      }
    } catch (error) {
      if (error instanceof ReplyError) yield* this.release();
      throw error;
    }
  }

  *release(): Work {
    yield* ifReachable(this.askOpen('release'));
    for (const stream of this.streams.values()) stream.id = 0;
  }

  /** Refills the buffers that are low, and keeps the other shards' cursors alive. */
  private *fetch(): Work {
    const replies = yield* this.askOpen('read');
    // A shard without a reply is left out of a partial result, with a warning.
    for (const stream of this.streams.values()) stream.id = 0;
    yield* this.receive(replies);
    this.isStarved = false;
  }

  /** Runs a round on the shards that have a cursor. */
  private *askOpen(step: CursorRequest['step']): Work<ShardReply<unknown>[]> {
    const { call, index, budget } = this.request;
    const { count, graceMs, queryId } = this.options;
    const open = new Map([...this.streams].filter(([, { id }]) => id !== 0));
    if (open.size === 0) return [];
    const requestFor = (nodeId: string) => {
      const stream = open.get(nodeId);
      if (stream === undefined) return undefined;
      return { step, queryId, id: stream.id, count: stream.buffer.length < count ? count : 0 };
    };
    if (this.ask) return yield* this.ask(requestFor);
    const { fanOut, reports } = call.server.cluster!;
    // With this node in the list, a partial result continues even if no other shard answers.
    const nodeIds = [...new Set([reports.myId, ...open.keys()])];
    return yield* fanOut.gather(
      (shardRequest: CursorRequest) => continueCursor(call, index.definition, shardRequest),
      function* (shards) {
        const replies = yield* shards.askEach(requestFor);
        for (const warning of shards.warnings) budget.warnings.add(warning);
        return replies;
      },
      { cannotBlock: cannotBlock(call), graceMs, nodeIds },
    );
  }
}

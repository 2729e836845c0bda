/**
 * FT.HYBRID in a cluster. Each shard sends its top WINDOW of both queries, with what the pipeline reads of
 * their documents. The coordinator picks the top WINDOW of all shards, fuses them, and runs the pipeline.
 */
import type { Work } from '../../../datastructs/work.js';
import { copiedBytes } from '../aggregate/document-copy.js';
import { searchOf } from '../engine/part.js';
import { byRank, HybridCommand, type Ranked, type Rankings, SIDES } from '../execution/hybrid.js';
import type { ReplyTree } from '../execution/reply-tree.js';
import type { Request } from '../execution/request.js';
import type { Query } from '../query/tree.js';
import { topK } from '../top-k.js';
import type { Rounds, ShardedCommand } from './rounds.js';
import { receivedRow, type SentRow, sentRow } from './shard-rows.js';

type SentHit = readonly [side: keyof Rankings, score: number, row: SentRow];

export class ShardedHybrid implements ShardedCommand<'rankings'> {
  private readonly command: HybridCommand;

  constructor(private readonly request: Request) {
    this.command = new HybridCommand(request);
  }

  get query(): Query {
    return this.command.query;
  }

  *part(): Work<SentHit[]> {
    const { command, request } = this;
    const rankings = yield* command.rankings();
    const hits: SentHit[] = [];
    for (const side of SIDES) {
      for (const { row, score } of rankings[side]) {
        hits.push([side, score, sentRow(row)]);
        if (request.budget.spend(1)) yield;
      }
    }
    return hits;
  }

  *merge(rounds: Rounds<'rankings'>): Work<ReplyTree> {
    const { command, request } = this;
    const { call, index, budget } = request;
    const begin = call.server.clock.micros();
    yield* rounds.prepare(this.query, true);
    // By key, because a MIGRATE that has timed out can leave a key on both nodes.
    const found = { text: new Map<string, Ranked>(), vector: new Map<string, Ranked>() };
    for (const { items } of yield* rounds.ask<SentHit>(() => 'rankings')) {
      for (const [side, score, sent] of items) {
        const row = receivedRow(sent);
        found[side].set(sent[0], { row, score });
        if (budget.hold(row.bytes + copiedBytes(sent[2] ?? {}))) yield;
      }
    }
    const top = (side: keyof Rankings) =>
      topK([...found[side].values()], command.windows[side], byRank, budget);
    const rankings = { text: yield* top('text'), vector: yield* top('vector') };
    budget.release();
    const { cursors } = searchOf(call);
    rounds.onDiscard = () => {
      for (const id of command.cursorIds) cursors.take(id, index.definition);
    };
    return yield* command.reply(rankings, begin);
  }
}

/**
 * FT.SEARCH in a cluster. Each shard sends its total, and its hits up to the end of the page. Their content
 * comes with them for an early page. For a later one, another round fetches the content of that page alone.
 * If a write has moved one of its rows in between, both rounds are repeated.
 */
import type { Work } from '../../../datastructs/work.js';
import type { ReplyTree } from '../execution/reply-tree.js';
import type { Request } from '../execution/request.js';
import { type Result, SearchCommand } from '../execution/search.js';
import { compareTieBreakers } from '../indexing/doc.js';
import type { Query } from '../query/tree.js';
import { topK } from '../top-k.js';
import { bytesOf, revived, sortOrder } from '../value.js';
import type { Rounds, ShardedCommand } from './rounds.js';

/** From this offset on, the content of the skipped hits would cost more than another round. */
const LATE_PAGE_OFFSET = 30;
/** After this many attempts, a late page is fetched in one round, which writes cannot disturb. */
const LATE_PAGE_ATTEMPTS = 3;

interface ShardRequest {
  readonly withContent: boolean;
  /** Only these documents. */
  readonly keys?: ReadonlySet<string>;
  /** For `Rounds.askNearest`: all k results, without a total. */
  readonly isNearest?: boolean;
}

export class ShardedSearch implements ShardedCommand<ShardRequest> {
  private readonly command: SearchCommand;

  constructor(private readonly request: Request) {
    this.command = new SearchCommand(request);
  }

  get query(): Query {
    return this.command.query;
  }

  /** @returns the total, and then the results */
  *part({ isNearest, keys, withContent }: ShardRequest): Work<(number | Result)[]> {
    if (isNearest) return yield* this.command.nearest();
    const shard = this.request.options.shard!;
    if (keys !== undefined)
      shard.only = new Map([...keys].map((key) => [key, shard.only?.get(key) ?? 0]));
    const { total, results } = yield* this.command.results(0, withContent);
    return [total as number | Result].concat(results);
  }

  *merge(rounds: Rounds<ShardRequest>): Work<ReplyTree> {
    const { command, query } = this;
    const { page, shows, sortBy } = command;
    const ranksByScore = sortBy === undefined && query.knn === undefined;
    yield* rounds.prepare(query, page.count > 0 && (shows.scores || ranksByScore));
    const isLate = shows.content && page.offset >= LATE_PAGE_OFFSET;
    for (let attempt = 0; ; attempt++) {
      const reply = yield* this.attempt(rounds, isLate && attempt < LATE_PAGE_ATTEMPTS);
      if (rounds.hasStaleNeighbours) return yield* this.nearest(rounds);
      if (reply !== undefined) return reply;
      this.request.budget.release();
    }
  }

  private *nearest(rounds: Rounds<ShardRequest>): Work<ReplyTree> {
    const { command, query } = this;
    const { budget } = this.request;
    const shardRequest = { withContent: true, isNearest: true };
    let all: Result[] = [];
    budget.release();
    for (const result of yield* rounds.askNearest<Result>(shardRequest, query.knn!.k)) {
      all.push(revivedResult(result));
      if (budget.hold(bytesOf(all.at(-1)!.content))) yield;
    }
    if (command.sortBy) all = yield* topK(all, Infinity, this.order(rounds), budget);
    return yield* command.reply(all.length, all.slice(command.page.offset, command.pageEnd));
  }

  private *attempt(rounds: Rounds<ShardRequest>, isLate: boolean): Work<ReplyTree | undefined> {
    const { command, request } = this;
    const { page } = command;
    const owners = new Map<string, string>();
    const found: Result[] = [];
    let total = 0;
    for (const { items, nodeId } of yield* rounds.ask<number | Result>(() => ({
      withContent: !isLate,
    }))) {
      for (const item of items) {
        if (typeof item === 'number') total += item;
        // A MIGRATE that has timed out can leave a key on both nodes.
        else if (owners.has(item.key)) total--;
        else {
          owners.set(item.key, nodeId);
          found.push(revivedResult(item));
          if (request.budget.hold(bytesOf(found.at(-1)!.content))) yield;
        }
      }
    }
    const results = (yield* topK(found, command.pageEnd, this.order(rounds), request.budget)).slice(
      page.offset,
    );
    const loaded = isLate ? yield* this.fetchContent(rounds, results, owners) : results;
    return loaded && (yield* command.reply(total, loaded));
  }

  private order({ ranks }: Rounds<ShardRequest>): (a: Result, b: Result) => number {
    const direction = this.command.sortBy?.direction;
    if (direction !== undefined)
      return (a, b) =>
        sortOrder(a.sortKey, b.sortKey, direction) || compareTieBreakers(a.key, b.key) * direction;
    if (this.query.knn)
      return (a, b) => a.distance! - b.distance! || ranks.get(a.key)! - ranks.get(b.key)!;
    return (a, b) => b.score - a.score || compareTieBreakers(a.key, b.key);
  }

  /** @returns the current versions of the results, or undefined if one has lost its place */
  private *fetchContent(
    rounds: Rounds<ShardRequest>,
    results: Result[],
    owners: Map<string, string>,
  ): Work<Result[] | undefined> {
    const replies = yield* rounds.ask<number | Result>((nodeId) => {
      const keys = new Set(
        results.map(({ key }) => key).filter((key) => owners.get(key) === nodeId),
      );
      return keys.size > 0 ? { withContent: true, keys } : undefined;
    });
    const loaded = replies.flatMap(({ items }) => items.slice(1) as Result[]);
    const byKey = new Map(loaded.map((result) => [result.key, revivedResult(result)]));
    const order = this.order(rounds);
    const isInPlace = (old: Result) => byKey.has(old.key) && order(old, byKey.get(old.key)!) === 0;
    return results.every(isInPlace) ? results.map(({ key }) => byKey.get(key)!) : undefined;
  }
}

function revivedResult(result: Result): Result {
  const { content, sortKey } = result;
  return {
    ...result,
    sortKey: revived(sortKey),
    content: content && (revived(content) as typeof content),
  };
}

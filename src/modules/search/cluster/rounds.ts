/**
 * The rounds of a query in a cluster. Each shard parses the client's command itself. The first rounds find what
 * no shard knows alone, so that the last ones can rank, group and page as one server would.
 *
 *     statistics   the numbers of documents with each term       if scores matter
 *     nearest      each shard's k nearest, of which k win        with KNN
 *     top score    the divisor of BM25STD.NORM                   with that scorer
 *     own          the command's rows: search.ts, aggregate.ts, hybrid.ts
 *
 * If one of the k winners changes before it is read, a last round has each shard read its own k nearest. The
 * coordinator chooses among those, so writes cannot disturb it.
 *
 * One server breaks ties by the order of writes, which shards do not share. A cluster breaks them by key.
 */
import type { Work } from '../../../datastructs/work.js';
import type { Call } from '../../../server/api/call.js';
import type { ShardReply, ShardScope, Shards } from '../../../server/api/cluster/fan-out.js';
import {
  indexAt,
  type Missing,
  uncountedCurrentIndex,
  uncountedIndexAt,
} from '../execution/access.js';
import type { ReplyTree } from '../execution/reply-tree.js';
import { copyOf, noSuchIndex, Request, type Settings } from '../execution/request.js';
import { Tokens } from '../execution/tokens.js';
import { compareTieBreakers } from '../indexing/doc.js';
import type { Ranking } from '../query/collector.js';
import { byScore } from '../query/find.js';
import { Plan } from '../query/plan.js';
import { measure, type Statistics, summed } from '../query/statistics.js';
import type { Query, ShardOptions } from '../query/tree.js';
import { topK } from '../top-k.js';
import type { Split } from './by-role.js';

/** A parsed command. The coordinator has one, and each shard makes its own for each round. */
export interface ShardedCommand<Own> {
  /** The query that `Rounds.prepare` is for. */
  readonly query: Query;
  part(shardRequest: Own, scope: ShardScope): Work<readonly unknown[]>;
  merge(rounds: Rounds<Own>): Work<ReplyTree>;
  /** Called on a shard at the end of each round. The coordinator finds the value in `Rounds.profiles`. */
  profile?(): unknown;
}

export interface RoundProfile {
  readonly step: Step<unknown>['step'];
  readonly value: unknown;
}

type Step<Own> =
  | { readonly step: 'statistics' | 'nearest' | 'top score' }
  | { readonly step: 'own'; readonly own: Own };
type ShardRequest<Own> = Step<Own> &
  Omit<ShardOptions, 'isForeign'> & { readonly settings: Settings };

/** The first item of each shard reply. */
interface Notes {
  readonly warnings: ReadonlySet<string>;
  /** The profile. Its name is part of the wire format. */
  readonly remark: RoundProfile | undefined;
  /** `Request.hasChanges`. */
  readonly hasChanges: boolean;
}

type Neighbour = readonly [key: string, distance: number];
/** The name of the distance in the round `nearest`, if the query gives it none. */
const DISTANCE = '__distance';

interface Near {
  readonly key: string;
  readonly distance?: number | undefined;
}

function nearestFirst(a: Near, b: Near): number {
  return a.distance! - b.distance! || compareTieBreakers(a.key, b.key);
}

export class Rounds<Own> {
  /** With KNN: the k nearest keys and their ranks. */
  readonly ranks = new Map<string, number>();
  /** For each shard's ID, its profiles in the order of the rounds. */
  readonly profiles = new Map<string, RoundProfile[]>();
  /** Runs if this attempt is repeated or fails after `merge` has returned. For deleting a new cursor. */
  onDiscard: (() => void) | undefined = undefined;
  private statistics: Statistics | undefined = undefined;
  private topScore: number | undefined = undefined;
  /** With KNN: each shard's winners, with their distances. */
  private neighbours: Map<string, Map<string, number>> | undefined = undefined;
  private readonly settings: Settings;
  private hasChanges = false;

  constructor(
    private readonly request: Request,
    private readonly shards: Shards<ShardRequest<Own>>,
    /** The same for all attempts at one command. */
    readonly queryId: string,
  ) {
    this.settings = copyOf(request.settings);
  }

  /** Runs the first rounds. @param needsScores whether scores are shown, or decide the order */
  *prepare({ knn }: Query, needsScores: boolean): Work {
    const { options, budget } = this.request;
    const all = <Item>(replies: ShardReply<Item>[]) => replies.flatMap(({ items }) => items);
    if (needsScores)
      this.statistics = yield* summed(
        all(yield* this.round<Statistics>(() => ({ step: 'statistics' }))),
        budget,
      );
    if (knn !== undefined) yield* this.chooseNearest(knn.k);
    if (needsScores && options.scorer === 'BM25STD.NORM')
      this.topScore =
        Math.max(0, ...all(yield* this.round<number>(() => ({ step: 'top score' })))) || 1;
  }

  /** @param requestFor returns undefined to skip a shard */
  ask<Item>(requestFor: (nodeId: string) => Own | undefined): Work<ShardReply<Item>[]> {
    return this.round((nodeId) => {
      const own = requestFor(nodeId);
      return own === undefined ? undefined : { step: 'own', own };
    });
  }

  /** Whether the command must use `askNearest`. */
  get hasStaleNeighbours(): boolean {
    return this.neighbours !== undefined && this.hasChanges;
  }

  /** Asks each shard for its own k nearest. @returns the k nearest of all, nearest first */
  *askNearest<Item extends Near>(shardRequest: Own, k: number): Work<Item[]> {
    const { budget } = this.request;
    this.neighbours = undefined;
    // By key, because a MIGRATE that has timed out can leave a key on both nodes.
    const found = new Map<string, Item>();
    for (const { items } of yield* this.ask<Item>(() => shardRequest)) {
      for (const item of items) {
        found.set(item.key, item);
        if (budget.spend(2)) yield;
      }
    }
    return yield* topK<Item>([...found.values()], k, nearestFirst, budget);
  }

  private *chooseNearest(k: number): Work {
    const replies = yield* this.round<Neighbour>(() => ({ step: 'nearest' }));
    const found = replies.flatMap(({ items, nodeId }) =>
      items.map(([key, distance]) => ({ key, distance, nodeId })),
    );
    const neighbours = new Map(replies.map(({ nodeId }) => [nodeId, new Map<string, number>()]));
    const { budget } = this.request;
    for (const each of yield* topK(found, k, nearestFirst, budget)) {
      neighbours.get(each.nodeId)!.set(each.key, each.distance);
      this.ranks.set(each.key, this.ranks.size);
      if (budget.spend(2)) yield;
    }
    this.neighbours = neighbours;
  }

  private *round<Item>(
    stepFor: (nodeId: string) => Step<Own> | undefined,
  ): Work<ShardReply<Item>[]> {
    const { neighbours, settings, shards, statistics, topScore } = this;
    const { budget } = this.request;
    const replies = yield* shards.askEach<Notes | Item>((nodeId) => {
      const step = stepFor(nodeId);
      return step && { ...step, settings, statistics, topScore, only: neighbours?.get(nodeId) };
    });
    for (const warning of shards.warnings) budget.warnings.add(warning);
    return replies.map(({ items, nodeId }) => {
      const { hasChanges, remark: profile, warnings } = items[0] as Notes;
      this.hasChanges ||= hasChanges;
      for (const warning of warnings) budget.warnings.add(warning);
      if (profile) this.profiles.set(nodeId, [...(this.profiles.get(nodeId) ?? []), profile]);
      return { nodeId, items: items.slice(1) as Item[] };
    });
  }
}

/** @param parse reads the command's arguments from the request */
export function inRounds<Own>(
  parse: (request: Request) => ShardedCommand<Own>,
  missing: Missing = noSuchIndex,
): Split<ShardRequest<Own>> {
  return {
    *part(call: Call, shardRequest, scope) {
      const { only, settings, statistics, topScore } = shardRequest;
      const index = yield* uncountedCurrentIndex(call, missing);
      const request = new Request(call, index, Tokens.of(call.args, 2), settings);
      request.options.shard = { isForeign: scope.isForeign, only, statistics, topScore };
      const command = parse(request);
      const items = yield* shardRequest.step === 'own'
        ? command.part(shardRequest.own, scope)
        : SHARED_STEPS[shardRequest.step](request, command.query);
      index.dialects.add(request.options.dialect);
      const profile = command.profile && { step: shardRequest.step, value: command.profile() };
      const notes: Notes = {
        warnings: request.budget.warnings,
        remark: profile,
        hasChanges: request.hasChanges,
      };
      return [notes as unknown].concat(items);
    },
    *coordinate(call, gather) {
      const start = (find = uncountedIndexAt) =>
        new Request(call, find(call, 1, missing), Tokens.of(call.args, 2));
      let request: Request | undefined = start(indexAt);
      let command = parse(request);
      const graceMs = request.budget.timeoutMs || Number.POSITIVE_INFINITY;
      const queryId = call.server.randomHex(16);
      let rounds: Rounds<Own> | undefined;
      const attempt = (shards: Shards<ShardRequest<Own>>) => {
        rounds?.onDiscard?.();
        // A second attempt starts from scratch.
        if (request === undefined) command = parse((request = start()));
        // The shards watch TIMEOUT.
        request.budget.timeoutMs = 0;
        rounds = new Rounds(request, shards, queryId);
        request = undefined;
        return command.merge(rounds);
      };
      try {
        return yield* gather(attempt, { graceMs });
      } catch (error) {
        rounds?.onDiscard?.();
        throw error;
      }
    },
  };
}

const SHARED_STEPS = {
  *statistics({ index, options, budget }: Request, { root }: Query): Work<Statistics[]> {
    const terms = yield* new Plan(index, options, budget).termsOf(root);
    return [yield* measure(index, terms, options.shard?.isForeign, budget)];
  },

  *nearest(request: Request, { root, knn }: Query): Work<Neighbour[]> {
    const { clause, k } = knn!;
    const name = clause.name ?? DISTANCE;
    const { plan } = yield* request.find({ root, knn: { clause: { ...clause, name }, k } });
    return [...plan.distances.get(name)!];
  },

  *'top score'(request: Request, query: Query): Work<number[]> {
    request.options.shard!.topScore = 1;
    const ranking: Ranking = {
      by: 'score',
      prune: (_, hits) => topK(hits, 1, byScore, request.budget),
    };
    const { hits, plan } = yield* request.find(query, ranking);
    return (yield* ranking.prune(plan, hits)).map(({ score }) => score);
  },
};

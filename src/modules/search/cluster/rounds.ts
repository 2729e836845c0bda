/**
 * The rounds of a query in a cluster. Each shard parses the client's command itself. The first rounds find what
 * no shard knows alone, so that the last ones can rank, group and page as one server would.
 *
 *     statistics   the numbers of documents with each term       if scores matter
 *     nearest      each shard's k nearest, of which k win        with KNN
 *     top score    the divisor of BM25STD.NORM                   with that scorer
 *     own          the command's rows: search.ts, aggregate.ts, hybrid.ts
 *
 * One server breaks ties by the order of writes, which shards do not share. A cluster breaks them by key.
 */
import { randomUUID } from 'node:crypto';
import type { Work } from '../../../datastructs/work.js';
import type { Call } from '../../../server/api/call.js';
import type { ShardAnswer, ShardScope, Shards } from '../../../server/api/cluster/fan-out.js';
import {
  indexAt,
  type Missing,
  uncountedCurrentIndex,
  uncountedIndexAt,
} from '../commands/access.js';
import type { Answer } from '../commands/answers.js';
import { noSuchIndex, Request, type Settings, settingsOf } from '../commands/request.js';
import { Tokens } from '../commands/tokens.js';
import { compareOrder } from '../indexing/doc.js';
import { best } from '../pace.js';
import type { Ranking } from '../query/collector.js';
import { byScore } from '../query/find.js';
import { Plan } from '../query/plan.js';
import { measure, type Statistics, summed } from '../query/statistics.js';
import type { Query, ShardOptions } from '../query/tree.js';
import type { Split } from './by-role.js';

/** A parsed command. The coordinator has one, and each shard makes its own for each round. */
export interface ShardedCommand<Own> {
  /** The query that `Rounds.prepare` is for. */
  readonly query: Query;
  part(question: Own, scope: ShardScope): Work<readonly unknown[]>;
  merge(rounds: Rounds<Own>): Work<Answer>;
  /** Called on a shard at the end of each round. The coordinator finds the value in `Rounds.remarks`. */
  remark?(): unknown;
}

export interface Remark {
  readonly step: Step<unknown>['step'];
  readonly value: unknown;
}

type Step<Own> =
  | { readonly step: 'statistics' | 'nearest' | 'top score' }
  | { readonly step: 'own'; readonly own: Own };
type Question<Own> = Step<Own> & Omit<ShardOptions, 'isForeign'> & { readonly settings: Settings };

/** The first item of each answer. */
interface Notes {
  readonly warnings: ReadonlySet<string>;
  readonly remark: Remark | undefined;
}

type Neighbour = readonly [key: string, distance: number];
/** The name of the distance in the round `nearest`, if the query gives it none. */
const DISTANCE = '__distance';

export class Rounds<Own> {
  /** With KNN: the k nearest keys and their ranks. */
  readonly ranks = new Map<string, number>();
  /** For each shard's ID, its remarks in the order of the rounds. */
  readonly remarks = new Map<string, Remark[]>();
  /** Runs if this attempt is repeated or fails after `merge` has returned. For deleting a new cursor. */
  onDiscard: (() => void) | undefined = undefined;
  private statistics: Statistics | undefined = undefined;
  private topScore: number | undefined = undefined;
  /** With KNN: each shard's winners, with their distances. */
  private neighbours: Map<string, Map<string, number>> | undefined = undefined;
  private readonly settings: Settings;

  constructor(
    private readonly request: Request,
    private readonly shards: Shards<Question<Own>>,
    /** The same for all attempts at one command. */
    readonly queryId: string,
  ) {
    this.settings = settingsOf(request.call);
  }

  /** Runs the first rounds. @param needsScores whether scores are shown, or decide the order */
  *prepare({ knn }: Query, needsScores: boolean): Work {
    const { options, pace } = this.request;
    const all = <Item>(answers: ShardAnswer<Item>[]) => answers.flatMap(({ items }) => items);
    if (needsScores)
      this.statistics = yield* summed(
        all(yield* this.round<Statistics>(() => ({ step: 'statistics' }))),
        pace,
      );
    if (knn !== undefined) yield* this.chooseNearest(knn.k);
    if (needsScores && options.scorer === 'BM25STD.NORM')
      this.topScore =
        Math.max(0, ...all(yield* this.round<number>(() => ({ step: 'top score' })))) || 1;
  }

  /** @param questionFor returns undefined to skip a shard */
  ask<Item>(questionFor: (nodeId: string) => Own | undefined): Work<ShardAnswer<Item>[]> {
    return this.round((nodeId) => {
      const own = questionFor(nodeId);
      return own === undefined ? undefined : { step: 'own', own };
    });
  }

  private *chooseNearest(k: number): Work {
    const answers = yield* this.round<Neighbour>(() => ({ step: 'nearest' }));
    const found = answers.flatMap(({ items, nodeId }) =>
      items.map(([key, distance]) => ({ key, distance, nodeId })),
    );
    const neighbours = new Map(answers.map(({ nodeId }) => [nodeId, new Map<string, number>()]));
    const { pace } = this.request;
    for (const each of yield* best(
      found,
      k,
      (a, b) => a.distance - b.distance || compareOrder(a.key, b.key),
      pace,
    )) {
      neighbours.get(each.nodeId)!.set(each.key, each.distance);
      this.ranks.set(each.key, this.ranks.size);
      if (pace.spend(2)) yield;
    }
    this.neighbours = neighbours;
  }

  private *round<Item>(
    stepFor: (nodeId: string) => Step<Own> | undefined,
  ): Work<ShardAnswer<Item>[]> {
    const { neighbours, settings, shards, statistics, topScore } = this;
    const { pace } = this.request;
    const answers = yield* shards.askEach<Notes | Item>((nodeId) => {
      const step = stepFor(nodeId);
      return step && { ...step, settings, statistics, topScore, only: neighbours?.get(nodeId) };
    });
    for (const warning of shards.warnings) pace.warnings.add(warning);
    return answers.map(({ items, nodeId }) => {
      const { remark, warnings } = items[0] as Notes;
      for (const warning of warnings) pace.warnings.add(warning);
      if (remark) this.remarks.set(nodeId, [...(this.remarks.get(nodeId) ?? []), remark]);
      return { nodeId, items: items.slice(1) as Item[] };
    });
  }
}

/** @param parse reads the command's arguments from the request */
export function inRounds<Own>(
  parse: (request: Request) => ShardedCommand<Own>,
  missing: Missing = noSuchIndex,
): Split<Question<Own>> {
  return {
    *part(call: Call, question, scope) {
      const { only, settings, statistics, topScore } = question;
      const index = yield* uncountedCurrentIndex(call, missing);
      const request = new Request(call, index, Tokens.of(call.args, 2), settings);
      request.options.shard = { isForeign: scope.isForeign, only, statistics, topScore };
      const command = parse(request);
      const items = yield* question.step === 'own'
        ? command.part(question.own, scope)
        : SHARED_STEPS[question.step](request, command.query);
      index.dialects.add(request.options.dialect);
      const remark = command.remark && { step: question.step, value: command.remark() };
      return [{ warnings: request.pace.warnings, remark } satisfies Notes as unknown].concat(items);
    },
    *coordinate(call, gather) {
      const start = (find = uncountedIndexAt) =>
        new Request(call, find(call, 1, missing), Tokens.of(call.args, 2));
      let request: Request | undefined = start(indexAt);
      let command = parse(request);
      const graceMs = request.pace.timeoutMs || Number.POSITIVE_INFINITY;
      const queryId = randomUUID();
      let rounds: Rounds<Own> | undefined;
      const attempt = (shards: Shards<Question<Own>>) => {
        rounds?.onDiscard?.();
        // A second attempt starts from scratch.
        if (request === undefined) command = parse((request = start()));
        // The shards watch TIMEOUT.
        request.pace.timeoutMs = 0;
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
  *statistics({ index, options, pace }: Request, { root }: Query): Work<Statistics[]> {
    const terms = yield* new Plan(index, options, pace).termsOf(root);
    return [yield* measure(index, terms, options.shard?.isForeign, pace)];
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
      prune: (_, hits) => best(hits, 1, byScore, request.pace),
    };
    const { hits, plan } = yield* request.find(query, ranking);
    return (yield* ranking.prune(plan, hits)).map(({ score }) => score);
  },
};

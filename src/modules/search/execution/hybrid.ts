/**
 * FT.HYBRID runs a text query and a vector query, and fuses the top WINDOW results of each into one
 * ranking: by reciprocal rank fusion (RRF), or by a weighted sum of the scores (LINEAR).
 *
 * WITHCURSOR leaves the fusion to the client, as in Redis: the reply has one cursor for each query.
 */

import type { Work } from '../../../datastructs/work.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Cursor } from '../aggregate/cursors.js';
import { type Copied, copiedBytes, DocumentCopy } from '../aggregate/document-copy.js';
import { Row, type Rows, takeRows, visited } from '../aggregate/rows.js';
import { chained, copierFor, type Stage } from '../aggregate/stages.js';
import { compareTieBreakers } from '../indexing/doc.js';
import { VectorField } from '../indexing/vector-field.js';
import { setVectorOption, vectorClause } from '../query/clauses.js';
import type { Hit } from '../query/collector.js';
import { byScore, type Matches } from '../query/find.js';
import { isFinal, SPARE_FACTOR } from '../query/top.js';
import { childrenOf, type Node, type Query } from '../query/tree.js';
import { topK } from '../top-k.js';
import { type Batches, cursorOver, parseBatches, suspend } from './cursor.js';
import { Pipeline } from './pipeline.js';
import { Double, type ReplyTree, Shown } from './reply-tree.js';
import type { Request } from './request.js';
import type { Options, Tokens } from './tokens.js';

/** Converts a distance to a score, where higher is better. */
const SIMILARITY = {
  L2: (distance: number) => 1 / (1 + distance),
  IP: (distance: number) => 1 - distance / 2,
  COSINE: (distance: number) => 1 - distance / 2,
};
const DISTANCE = '__hybrid_distance';
const OWN_PROPERTIES = ['__key', '__score'];
export const SIDES = ['text', 'vector'] as const;

/** A hit, as a row without properties. */
export interface Ranked {
  readonly row: Row;
  readonly score: number;
}

/** The top WINDOW hits of both queries, best first. */
export type Rankings = Record<(typeof SIDES)[number], Ranked[]>;

export function byRank(a: Ranked, b: Ranked): number {
  return b.score - a.score || compareTieBreakers(a.row.order, b.row.order);
}

function hasWeight(node: Node): boolean {
  return node.weight !== undefined || childrenOf(node).some(hasWeight);
}

export class HybridCommand {
  /** The text query. */
  readonly query: Query;
  /** The cursors that `reply` has opened. */
  readonly cursorIds: number[] = [];
  private readonly pipeline: Pipeline;
  private readonly vector = {
    field: '',
    param: '',
    filter: '*',
    k: 10,
    radius: -1,
    options: new Map<string, string>(),
  };
  private readonly fusion = { method: 'RRF', constant: 60, window: 20, text: 0.3, vector: 0.7 };
  /** The property names given by YIELD_SCORE_AS. */
  private readonly names: { text?: string; vector?: string; both?: string } = {};
  private sorts = true;
  private batches: Batches | undefined = undefined;

  constructor(private readonly request: Request) {
    const { tokens, commonOptions } = request;
    request.options.scoresTags = false;
    const { SCORER, PARAMS, TIMEOUT } = commonOptions;
    request.options.dialect = 2;
    this.pipeline = new Pipeline(request);
    tokens.expect('SEARCH');
    const text = tokens.text();
    tokens.options({ SCORER }, this.naming('text', tokens)).expect('VSIM');
    this.parseVector(tokens);
    tokens
      .options(this.pipeline.options, {
        PARAMS,
        TIMEOUT,
        COMBINE: () => this.parseFusion(tokens),
        WITHCURSOR: () => (this.batches = parseBatches(request)),
        NOSORT: () => (this.sorts = false),
      })
      .end();
    if (!this.sorts && this.pipeline.hasSort)
      throw new ReplyError('NOSORT is not allowed with SORTBY');
    if (!this.pipeline.hasLimit && !this.batches) this.pipeline.limit({ offset: 0, count: 10 });
    this.pipeline.countsAll = true;
    this.query = { root: this.plainQuery(text) };
  }

  /** The most hits that each ranking has. */
  get windows(): Record<keyof Rankings, number> {
    const { window } = this.fusion;
    const { k, radius } = this.vector;
    return { text: window, vector: radius < 0 ? Math.min(k, window) : window };
  }

  *run(): Work<ReplyTree> {
    const begin = this.request.call.server.clock.micros();
    return yield* this.reply(yield* this.rankings(), begin);
  }

  /** @param begin when the command started, in microseconds */
  *reply(rankings: Rankings, begin: number): Work<ReplyTree> {
    const { request, pipeline } = this;
    const { clock } = request.call.server;
    if (this.batches) return yield* this.cursors(rankings);
    const isRenamed = request.call.follows.hybridScoreRenamed && this.names.both !== undefined;
    const flow = this.piped(this.fused(rankings), isRenamed);
    const rows = yield* takeRows(flow, Infinity, request.budget);
    return {
      total_results: pipeline.total?.rows ?? rows.length,
      results: new Shown(rows.map((row) => row.properties)),
      warnings: [...request.budget.warnings],
      execution_time: new Double(Math.round(clock.micros() - begin) / 1000),
    };
  }

  private stages(): Stage[] {
    return this.pipeline.stages([...OWN_PROPERTIES, ...Object.values(this.names)]);
  }

  /** @param hidesScore whether to leave `__score` out even without LOAD, unless the request names it */
  private piped(input: Rows, hidesScore = false): Rows {
    const { names, pipeline, request } = this;
    const rows = chained(input, this.stages(), request.budget);
    const isAlias = Object.values(names).includes('__score');
    const unasked = pipeline.hasLoad ? OWN_PROPERTIES : hidesScore && !isAlias ? ['__score'] : [];
    const hidden = unasked.filter((name) => !pipeline.named.has(name));
    const hide = (row: Row) => {
      for (const name of hidden) row.delete(name);
      return true;
    };
    return visited(rows, hide, 1, request.budget);
  }

  private *cursors(rankings: Rankings): Work<ReplyTree> {
    const { request, pipeline } = this;
    const cursors: Cursor[] = [];
    for (const side of SIDES) {
      const name = this.names[side];
      const rows: Row[] = [];
      let bytes = 0;
      for (const { row, score } of rankings[side]) {
        row.set('__key', row.doc!.key).set('__score', score);
        rows.push(name === undefined ? row : row.set(name, score));
        bytes += row.bytes + (row.doc instanceof DocumentCopy ? copiedBytes(row.doc.copied) : 0);
        if (request.budget.hold(row.bytes)) yield;
      }
      const flow = this.piped(
        (function* () {
          yield* rows;
        })(),
      );
      cursors.push(cursorOver(request, pipeline, flow, bytes, this.batches));
    }
    const [SEARCH, VSIM] = suspend(request.call, cursors);
    this.cursorIds.push(SEARCH, VSIM);
    return { SEARCH, VSIM };
  }

  private naming(score: keyof HybridCommand['names'], tokens: Tokens): Options {
    return { YIELD_SCORE_AS: () => (this.names[score] = tokens.text()) };
  }

  private parseVector(tokens: Tokens): void {
    const { vector } = this;
    vector.field = tokens.property();
    vector.param = tokens.text();
    if (tokens.take('KNN')) {
      const list = tokens.list();
      list
        .options(
          {
            K: () => (vector.k = list.integer(1)),
            EF_RUNTIME: () => vector.options.set('EF_RUNTIME', list.text()),
          },
          this.naming('vector', list),
        )
        .end();
    } else if (tokens.take('RANGE')) {
      const list = tokens.list();
      list
        .options(
          {
            RADIUS: () => (vector.radius = list.number()),
            EPSILON: () => vector.options.set('EPSILON', list.text()),
          },
          this.naming('vector', list),
        )
        .end();
      if (vector.radius < 0) throw tokens.bad('Expected RADIUS');
    }
    if (tokens.take('FILTER')) vector.filter = tokens.text();
    tokens.options(this.naming('vector', tokens));
  }

  private parseFusion(tokens: Tokens): void {
    const { fusion } = this;
    fusion.method = tokens.oneOf(['RRF', 'LINEAR']);
    const list = tokens.list();
    const weights: { text?: number; vector?: number } = {};
    const own: Options =
      fusion.method === 'RRF'
        ? { CONSTANT: () => (fusion.constant = list.number()) }
        : {
            ALPHA: () => (weights.text = list.number()),
            BETA: () => (weights.vector = list.number()),
          };
    list
      .options(own, { WINDOW: () => (fusion.window = list.integer(1)) }, this.naming('both', list))
      .end();
    if (Object.keys(weights).length === 1)
      throw new ReplyError(`Missing value for ${'text' in weights ? 'BETA' : 'ALPHA'}`);
    Object.assign(fusion, weights);
    tokens.options(this.naming('both', tokens));
  }

  private plainQuery(text: string): Node {
    const { root, knn } = this.request.parse(text);
    if (knn !== undefined)
      throw new ReplyError('Vector expressions are not allowed in the queries of FT.HYBRID');
    return root;
  }

  private *nearest(factor: number): Work<Matches> {
    const { request } = this;
    const { param, filter, k, radius, options } = this.vector;
    const field = request.index.field(this.vector.field);
    if (!(field instanceof VectorField))
      throw new ReplyError(`Expected a VECTOR field \`${this.vector.field}\``);
    if (param[0] !== '$')
      throw new ReplyError('Invalid vector argument, expected a parameter name starting with $');
    const blob = request.options.params.get(param.slice(1));
    if (blob === undefined) throw new ReplyError(`No such parameter \`${param.slice(1)}\``);
    const clause = { ...vectorClause(field, blob), name: DISTANCE };
    for (const [name, value] of options) setVectorOption(clause, name, value);
    const root = this.plainQuery(filter);
    if (hasWeight(root))
      throw new ReplyError('Weight attributes are not allowed in FT.HYBRID VSIM FILTER');
    const matches = yield* request.find(
      radius < 0
        ? { root, knn: { clause, k: k * factor } }
        : { root: { kind: 'and', children: [root, { kind: 'near', clause, radius }] } },
    );
    const similarity = SIMILARITY[field.spec.vector!.metric];
    const distances = matches.plan.distances.get(DISTANCE)!;
    const scored = (hit: Hit | undefined) => {
      // A hit that has left the range has no distance. It is stale, so it will be matched again.
      if (hit) hit.score = similarity(distances.get(hit.doc.key) ?? Infinity);
      return hit;
    };
    for (const hit of matches.hits) {
      scored(hit);
      if (request.budget.spend(2)) yield;
    }
    return { ...matches, rematch: (doc) => scored(matches.rematch(doc)) };
  }

  /** Both scores of a key, and the copy of its document, are from one version. */
  *rankings(): Work<Rankings> {
    for (let factor = 1; ; factor *= SPARE_FACTOR) {
      const rankings = yield* this.rank(factor);
      if (rankings !== undefined) return rankings;
      this.request.searches.length = 0;
    }
  }

  /** Reads `factor` windows of each query. @returns undefined if writes have left too few (../query/top.ts) */
  private *rank(factor: number): Work<Rankings | undefined> {
    const { request, windows } = this;
    const { budget } = request;
    const { version } = request.index;
    const found = { text: yield* request.find(this.query), vector: yield* this.nearest(factor) };
    const byKey = new Map<string, Record<keyof Rankings, Hit | undefined>>();
    const cutoffs: Partial<Record<keyof Rankings, Ranked>> = {};
    for (const side of SIDES) {
      const kept = windows[side] * factor;
      const top = yield* topK(found[side].hits, kept, byScore, budget);
      const last = top.at(kept - 1);
      cutoffs[side] = last && { row: new Row(last.doc.order), score: last.score };
      for (const hit of top) {
        const hits = byKey.get(hit.doc.key) ?? { text: undefined, vector: undefined };
        hits[side] = hit;
        byKey.set(hit.doc.key, hits);
        if (budget.spend(2)) yield;
      }
    }
    const copy = copierFor(this.stages());
    const rankings: Rankings = { text: [], vector: [] };
    for (const hits of byKey.values()) {
      const { doc } = (hits.text ?? hits.vector)!;
      const isCurrent = request.isCurrent(doc) && doc.updatedAt <= version;
      let copied: Copied | undefined;
      for (const side of SIDES) {
        const hit = isCurrent ? hits[side] : found[side].rematch((hits.vector ?? hits.text)!.doc);
        if (hit === undefined) continue;
        const row = new Row(hit.doc.order, hit.doc, found.text.plan);
        if (copy) copied = row.detach(() => copied ?? copy(row));
        if (!copied?.isMissing) rankings[side].push({ row, score: hit.score });
      }
      if (budget.hold(copiedBytes(copied ?? {})) || !isCurrent) yield;
    }
    // The pipeline counts the copied values again when it loads them.
    budget.release();
    for (const side of SIDES) {
      rankings[side] = yield* topK(rankings[side], windows[side], byRank, budget);
      if (!isFinal(rankings[side].at(windows[side] - 1), cutoffs[side], byRank, budget))
        return undefined;
    }
    return rankings;
  }

  private *fused(found: Rankings): Rows {
    const { request, fusion, names } = this;
    const { budget } = request;
    const rows = new Map<string, Row>();
    const scoreOf = (row: Row) => Number(row.at('__score'));
    for (const side of SIDES) {
      for (const [i, { row: hit, score }] of found[side].entries()) {
        const { key } = hit.doc!;
        const row = rows.get(key) ?? hit.set('__key', key);
        const sum =
          scoreOf(row) +
          (fusion.method === 'RRF' ? 1 / (fusion.constant + i + 1) : fusion[side] * score);
        rows.set(key, row.set('__score', sum));
        if (names[side] !== undefined) row.set(names[side], score);
        if (names.both !== undefined) row.set(names.both, sum);
        if (budget.hold(row.bytes)) yield;
      }
    }
    const all = [...rows.values()];
    yield* this.sorts
      ? yield* topK(
          all,
          Infinity,
          (a, b) => scoreOf(b) - scoreOf(a) || compareTieBreakers(a.order, b.order),
          budget,
        )
      : all;
  }
}

/** FT.AGGREGATE. The query's hits become the first rows of a pipeline (pipeline.ts). */

import type { Work } from '../../../datastructs/work.js';
import type { Cursor } from '../aggregate/cursors.js';
import { type Renew, Row, type Rows } from '../aggregate/rows.js';
import { chained } from '../aggregate/stages.js';
import { Doc } from '../indexing/doc.js';
import type { Hit } from '../query/collector.js';
import type { Query } from '../query/tree.js';
import type { Answer } from './answers.js';
import { answerOf, type Batches, cursorOver, nextBatch, parseBatches } from './cursor.js';
import { Pipeline } from './pipeline.js';
import type { Request } from './request.js';

/** A hit with its `Doc`, apart from the characters of the key. */
const HIT_BYTES = 150;

/** The input of the pipeline. */
interface Input {
  readonly rows: Rows;
  readonly renew: Renew;
  readonly properties: string[];
  /** The memory that a cursor over the rows holds. */
  readonly bytes: number;
}

export class AggregateCommand {
  readonly query: Query;
  readonly pipeline: Pipeline;
  addsScores = false;
  batches: Batches | undefined = undefined;
  private showsSortKeys = false;

  constructor(private readonly request: Request) {
    const { tokens } = request;
    const text = tokens.text();
    const pipeline = new Pipeline(request);
    tokens
      .options(
        pipeline.options,
        {
          ADDSCORES: () => (this.addsScores = true),
          WITHCOUNT: () => (pipeline.countsAll = true),
          WITHSORTKEYS: () => (this.showsSortKeys = true),
          WITHCURSOR: () => (this.batches = parseBatches(request)),
        },
        request.commonOptions,
      )
      .end();
    if (this.batches === undefined) pipeline.cap();
    this.pipeline = pipeline;
    this.query = request.parse(text);
  }

  *run(): Work<Answer> {
    const { call, pace } = this.request;
    const { bytes, properties, renew, rows } = yield* this.input();
    const output = chained(rows, this.pipeline.stages(properties), pace, renew);
    return yield* answerOf(call, yield* nextBatch(call, this.cursorOver(output, bytes)), pace);
  }

  *input(): Work<Input> {
    const { addsScores, batches, request } = this;
    const { plan, hits, rematch } = yield* request.find(this.query);
    function rowOf({ doc, score }: Hit): Row {
      const row = new Row(doc.order, doc, plan);
      if (addsScores) row.set('__score', score);
      for (const [name, byKey] of plan.distances)
        if (byKey.has(doc.key)) row.set(name, byKey.get(doc.key)!);
      return row;
    }
    function* found(): Rows {
      for (const old of hits) {
        const hit = request.isCurrent(old.doc) ? old : rematch(old.doc);
        if (hit !== undefined) yield rowOf(hit);
        if (request.pace.spend(3) || hit !== old) yield;
      }
    }
    return {
      rows: found(),
      renew(row) {
        if (!(row.doc instanceof Doc) || request.isCurrent(row.doc)) return row;
        const hit = rematch(row.doc);
        return hit && rowOf(hit);
      },
      properties: [...plan.distances.keys(), ...(addsScores ? ['__score'] : [])],
      bytes: batches ? hits.reduce((sum, { doc }) => sum + HIT_BYTES + doc.key.length, 0) : 0,
    };
  }

  /** @param rows the output of the pipeline */
  cursorOver(rows: Rows, bytes: number): Cursor {
    const { sortedBy } = this.pipeline;
    return {
      ...cursorOver(this.request, this.pipeline, rows, bytes, this.batches),
      sortKey: this.showsSortKeys
        ? (row) => (sortedBy === undefined ? null : row.at(sortedBy))
        : undefined,
    };
  }
}

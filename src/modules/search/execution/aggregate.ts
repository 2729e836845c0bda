/**
 * FT.AGGREGATE. The query's hits become the first rows of a pipeline (pipeline.ts).
 *
 * A KNN query whose documents change runs again, and copies all k before the pipeline starts. A cursor cannot
 * take back its rows, so it always copies them.
 */

import type { Work } from '../../../datastructs/work.js';
import { type Chunks, HitChunk } from '../aggregate/chunks.js';
import type { Batch, Cursor } from '../aggregate/cursors.js';
import { type Copied, copiedBytes } from '../aggregate/document-copy.js';
import { Row, type Rows, streamed } from '../aggregate/rows.js';
import { chained, copierFor, type LiveRows } from '../aggregate/stages.js';
import { Doc } from '../indexing/doc.js';
import type { Hit } from '../query/collector.js';
import type { Matches } from '../query/find.js';
import { PackedHits } from '../query/packed-hits.js';
import type { Plan } from '../query/plan.js';
import type { Query } from '../query/tree.js';
import { type Batches, batchReply, cursorOver, nextBatch, parseBatches } from './cursor.js';
import { Pipeline } from './pipeline.js';
import type { ReplyTree } from './reply-tree.js';
import type { Request } from './request.js';

/** A hit with its `Doc`, apart from the characters of the key. */
const HIT_BYTES = 150;
/** The work that fills one chunk. */
const CHUNK_STEPS = 500;

/** The input of the pipeline. */
interface Input {
  readonly rows: Rows;
  readonly live?: LiveRows;
  readonly properties: string[];
  /** The memory that a cursor over the rows holds. */
  readonly bytes: number;
}

/** A row with a copy of its document. */
export interface NearRow {
  readonly row: Row;
  readonly distance: number;
}

interface Filled {
  /** The hit to continue from. */
  readonly next: number;
  /** The hit before it, if that has yet to be matched again. */
  readonly stale: Doc | undefined;
  readonly steps: number;
}

interface Nearest {
  readonly found: NearRow[];
  readonly properties: string[];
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

  *run(): Work<ReplyTree> {
    const { batches, query, request } = this;
    let batch = yield* this.firstBatch(yield* this.input());
    if (query.knn && !batches && request.hasChanges)
      batch = yield* this.firstBatch(this.inputOf(yield* this.nearest()));
    return yield* batchReply(request.call, batch, request.budget, request.index.definition.fields);
  }

  firstBatch({ bytes, live, properties, rows }: Input): Work<Batch> {
    const { call, budget } = this.request;
    const output = chained(rows, this.pipeline.stages(properties), budget, live);
    return nextBatch(call, this.cursorOver(output, bytes));
  }

  *input(): Work<Input> {
    const { batches, query, request } = this;
    if (query.knn && batches) return this.inputOf(yield* this.nearest());
    const packed = new PackedHits(request.index, this.addsScores);
    const matches = yield* request.find(query, undefined, batches ? undefined : packed);
    const { plan, hits, rematch } = matches;
    const properties = this.propertiesOf(plan);
    const live: LiveRows = {
      rows: () => this.rowsOf(matches, packed),
      chunks: (formulas, rows) => {
        if (packed.length === 0 || properties.length > 0) return undefined;
        const newRow = (id: number, order: number) =>
          new Row(order, rows === 'bare' ? undefined : new Doc(request.index, id, { order }), plan);
        return this.chunksOf(matches, packed, new HitChunk(formulas, newRow));
      },
      renew: (row) => {
        if (!(row.doc instanceof Doc) || request.isCurrent(row.doc)) return row;
        const hit = rematch(row.doc);
        return hit && this.rowOf(plan, hit);
      },
      detach: (row, copy) => this.detach(row, copy),
    };
    return {
      rows: live.rows(),
      live,
      properties,
      bytes: batches ? hits.reduce((sum, { doc }) => sum + HIT_BYTES + doc.key.length, 0) : 0,
    };
  }

  /** The k rows of a KNN query. */
  *nearest(): Work<Nearest> {
    const { pipeline, query, request } = this;
    let properties: string[] = [];
    const found = yield* request.readNearest(query, (plan) => {
      properties = this.propertiesOf(plan);
      request.budget.copiedBytes = 0;
      const copy = copierFor(pipeline.stages(properties));
      return (hit) => {
        const row = this.rowOf(plan, hit);
        return !copy || this.detach(row, copy) ? { row, distance: hit.distance! } : undefined;
      };
    });
    return { found, properties };
  }

  inputOf({ found, properties }: Nearest): Input {
    const { budget } = this.request;
    const rows = found.map(({ row }) => row);
    // The pipeline counts the copied values again when it loads them.
    budget.release();
    const bytes = rows.reduce((sum, row) => sum + row.bytes + row.doc!.key.length, 0);
    return { rows: streamed(rows, budget), properties, bytes };
  }

  private propertiesOf({ distances }: Plan): string[] {
    return [...distances.keys(), ...(this.addsScores ? ['__score'] : [])];
  }

  private *rowsOf({ hits, plan, rematch }: Matches, packed: PackedHits): Rows {
    const { request } = this;
    const all = packed.length > 0 ? packed : hits;
    for (let i = 0; i < all.length; i++) {
      const old = all.at(i);
      const hit = !old || request.isCurrent(old.doc) ? old : rematch(old.doc);
      if (hit !== undefined) yield this.rowOf(plan, hit);
      if (request.budget.spend(3) || hit !== old) yield;
    }
  }

  private *chunksOf({ rematch }: Matches, packed: PackedHits, chunk: HitChunk): Chunks {
    const { request } = this;
    for (let i = 0; i < packed.length;) {
      chunk.clear();
      const { next, stale, steps } = this.fill(chunk, packed, i);
      if (stale && rematch(stale)) chunk.add(stale.id, packed.orderAt(next - 1));
      i = next;
      yield chunk;
      if (request.budget.spend(steps) || stale) yield;
    }
  }

  /** Adds hits for `CHUNK_STEPS`, or up to one whose document has changed. */
  private fill(chunk: HitChunk, packed: PackedHits, from: number): Filled {
    const { request } = this;
    const { isCaughtUp } = request;
    let steps = 0;
    let i = from;
    for (; i < packed.length && steps < CHUNK_STEPS; i++) {
      if (!isCaughtUp || !packed.isUnchanged(i)) {
        steps += 3;
        const doc = packed.at(i)?.doc;
        if (doc === undefined) continue;
        if (!request.isCurrent(doc)) return { next: i + 1, stale: doc, steps };
      }
      steps += 1 / 4 + chunk.add(packed.idAt(i), packed.orderAt(i));
    }
    return { next: i, stale: undefined, steps };
  }

  private rowOf(plan: Plan, { doc, score }: Pick<Hit, 'doc' | 'score'>): Row {
    const row = new Row(doc.order, doc, plan);
    if (this.addsScores) row.set('__score', score);
    if (plan.distances.size === 0) return row;
    for (const [name, byKey] of plan.distances)
      if (byKey.has(doc.key)) row.set(name, byKey.get(doc.key)!);
    return row;
  }

  private detach(row: Row, copy: (row: Row) => Copied): boolean {
    const { budget } = this.request;
    const copied = row.detach(copy);
    const bytes = copiedBytes(copied);
    budget.keep(bytes);
    budget.copiedBytes += bytes;
    return !copied.isMissing;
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

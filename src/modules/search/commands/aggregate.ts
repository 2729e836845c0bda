/** FT.AGGREGATE. The query's hits become the first rows of a pipeline (pipeline.ts). */

import type { Work } from '../../../datastructs/work.js';
import { Row, type Rows } from '../aggregate/rows.js';
import type { Answer } from './answers.js';
import { type Batches, cursorOver, parseBatches, read } from './cursor.js';
import { Pipeline } from './pipeline.js';
import type { Request } from './request.js';

/** A hit with its `Doc`, apart from the characters of the key. */
const HIT_BYTES = 150;

export function* aggregate(request: Request): Work<Answer> {
  const { call, pace, tokens } = request;
  const text = tokens.text();
  const pipeline = new Pipeline(request);
  let addsScores = false;
  let showsSortKeys = false;
  let batches: Batches | undefined;
  tokens
    .options(
      pipeline.options,
      {
        ADDSCORES: () => (addsScores = true),
        WITHCOUNT: () => (pipeline.countsAll = true),
        WITHSORTKEYS: () => (showsSortKeys = true),
        WITHCURSOR: () => (batches = parseBatches(request)),
      },
      request.commonOptions,
    )
    .end();
  if (batches === undefined) pipeline.cap();
  const { plan, hits } = yield* request.find(request.parse(text));
  function* found(): Rows {
    for (const { doc, score } of hits) {
      if (doc.isGone) continue;
      const row = new Row(doc.order, doc, plan);
      if (addsScores) row.set('__score', score);
      for (const [name, byKey] of plan.distances)
        if (byKey.has(doc.key)) row.set(name, byKey.get(doc.key)!);
      yield row;
      if (pace.spend(3)) yield;
    }
  }
  const rows = pipeline.build(found(), [
    ...plan.distances.keys(),
    ...(addsScores ? ['__score'] : []),
  ]);
  const { sortedBy } = pipeline;
  const hitBytes = batches ? hits.reduce((sum, { doc }) => sum + HIT_BYTES + doc.key.length, 0) : 0;
  return yield* read(call, {
    ...cursorOver(request, pipeline, rows, hitBytes, batches),
    sortKey: showsSortKeys
      ? (row) => (sortedBy === undefined ? null : row.at(sortedBy))
      : undefined,
  });
}

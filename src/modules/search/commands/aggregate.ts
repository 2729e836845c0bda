/**
 * FT.AGGREGATE and FT.CURSOR. The query's hits become the first rows of a pipeline (pipeline.ts).
 */

import type { Work } from '../../../datastructs/work.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import type { Cursor } from '../aggregate/cursors.js';
import { Row, type Rows, takeRows } from '../aggregate/rows.js';
import { searchOf } from '../part.js';
import { indexAt } from './access.js';
import { type Answer, resultMap, Shown } from './answers.js';
import { Pipeline } from './pipeline.js';
import type { Request } from './request.js';
import { Tokens } from './tokens.js';

const CURSOR = { count: 1000, idleMs: 300_000 };
const HIT_BYTES = 72;
/** The measured heap size of a suspended pipeline with its plan. */
const CURSOR_BYTES = 5000;

export function* aggregate(request: Request): Work<Answer> {
  const { call, index, pace, tokens } = request;
  const text = tokens.text();
  const pipeline = new Pipeline(request);
  let addsScores = false;
  let { count, idleMs } = { ...CURSOR, count: Infinity };
  tokens
    .options(
      pipeline.options,
      {
        ADDSCORES: () => (addsScores = true),
        WITHCOUNT: () => (pipeline.countsAll = true),
        WITHCURSOR() {
          count = CURSOR.count;
          tokens.options({
            COUNT: () => (count = tokens.integer(1)),
            MAXIDLE: () => (idleMs = Math.min(tokens.integer(1), CURSOR.idleMs)),
          });
        },
      },
      request.commonOptions,
    )
    .end();
  const { plan, hits } = yield* request.find(request.parse(text));
  function* found(): Rows {
    for (const { doc, score } of hits) {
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
  const total = (sent: number) => pipeline.total?.rows ?? sent;
  return yield* read(call, {
    definition: index.definition,
    rows,
    pace,
    count,
    idleMs,
    total,
    usedMs: 0,
    bytes: CURSOR_BYTES + hits.length * HIT_BYTES,
  });
}

function* read(call: Call, cursor: Cursor, id?: number): Work<Answer> {
  const { count, pace } = cursor;
  const { resp3 } = call.reply;
  const rows = yield* takeRows(cursor.rows, count, pace);
  const total = cursor.total(rows.length);
  const results: Answer[] = resp3 ? [] : [total];
  for (const row of rows) {
    results.push(resp3 ? { extra_attributes: new Shown(row), values: [] } : new Shown(row));
    if (pace.spend(1)) yield;
  }
  const answer = resp3 ? resultMap(total, results, pace) : results;
  if (count === Infinity) return answer;
  cursor.usedMs = call.server.clock.monotonicNow();
  return [answer, rows.length < count ? 0 : searchOf(call).cursors.put(cursor, id)];
}

function takeCursor(call: Call, id: number): Cursor {
  const missing = `Cursor not found, id: ${id}`;
  const cursor = searchOf(call).cursors.take(id, indexAt(call, 2, () => missing).definition);
  if (cursor === undefined) throw new ReplyError(missing);
  return cursor;
}

export function readCursor(call: Call): Work<Answer> {
  const tokens = Tokens.of(call.args, 3);
  const id = tokens.integer();
  const count = tokens.take('COUNT') ? tokens.integer() : 0;
  tokens.end();
  const cursor = takeCursor(call, id);
  cursor.count = count || cursor.count;
  cursor.pace.restart();
  return read(call, cursor, id);
}

export function deleteCursor(call: Call): void {
  takeCursor(call, call.args.int(3));
  call.reply.ok();
}

/** Sends the rows of a pipeline: all at once, or in batches with WITHCURSOR and FT.CURSOR. */

import type { Work } from '../../../datastructs/work.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import type { Cursor } from '../aggregate/cursors.js';
import { type Rows, takeRows } from '../aggregate/rows.js';
import { searchOf } from '../part.js';
import { sortKeyText } from '../value.js';
import { indexAt } from './access.js';
import { type Answer, formatted, resultMap } from './answers.js';
import type { Pipeline } from './pipeline.js';
import type { Request } from './request.js';
import { Tokens } from './tokens.js';

export type Batches = Pick<Cursor, 'count' | 'idleMs'>;

const BATCH_ROWS = 1000;
/** The measured heap size of a suspended pipeline with its plan. */
const CURSOR_BYTES = 6500;

/** Parses the arguments of WITHCURSOR. */
export function parseBatches({ call, tokens }: Request): Batches {
  const maxIdleMs = call.server.config.values['search-cursor-max-idle'];
  const batches = { count: BATCH_ROWS, idleMs: maxIdleMs };
  tokens.options({
    COUNT: () => (batches.count = tokens.integer(1)),
    MAXIDLE: () => (batches.idleMs = Math.min(tokens.integer(1), maxIdleMs)),
  });
  return batches;
}

/**
 * @param rows the output of the pipeline's last `build`
 * @param bytes the memory that the input of the pipeline holds
 * @param batches undefined to read all rows at once
 */
export function cursorOver(
  { index, pace, format }: Request,
  { total }: Pipeline,
  rows: Rows,
  bytes: number,
  batches: Batches = { count: Infinity, idleMs: 0 },
): Cursor {
  return {
    ...batches,
    definition: index.definition,
    rows,
    pace,
    format,
    total: (sent) => total?.rows ?? sent,
    usedMs: 0,
    bytes: CURSOR_BYTES + bytes,
  };
}

/** Stores all of these cursors of one index, or none. @returns their ids */
export function suspend(call: Call, all: Cursor[], id?: number): number[] {
  const { cursors } = searchOf(call);
  const { clock, config } = call.server;
  if (id === undefined)
    cursors.checkCapacity(
      all[0].definition,
      all.length,
      config.values['search-index-cursor-limit'],
    );
  return all.map((cursor) => cursors.put({ ...cursor, usedMs: clock.monotonicNow() }, id));
}

export function* read(call: Call, cursor: Cursor, id?: number): Work<Answer> {
  const { count, pace, format } = cursor;
  const { resp3 } = call.reply;
  const rows = yield* takeRows(cursor.rows, count, pace);
  const total = cursor.total(rows.length);
  const results: Answer[] = resp3 ? [] : [total];
  for (const row of rows) {
    const sortkey = cursor.sortKey && sortKeyText(cursor.sortKey(row));
    const properties = formatted(row, format);
    if (resp3) results.push({ sortkey, extra_attributes: properties, values: [] });
    else if (sortkey === undefined) results.push(properties);
    else results.push(sortkey, properties);
    if (pace.spend(1)) yield;
  }
  const answer = resp3 ? resultMap(total, results, pace, format) : results;
  if (count === Infinity) return answer;
  return [answer, rows.length < count ? 0 : suspend(call, [cursor], id)[0]];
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

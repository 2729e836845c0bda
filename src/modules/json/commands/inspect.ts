/**
 * The reads that report on each match: JSON.TYPE, STRLEN, ARRLEN, ARRINDEX, OBJLEN, OBJKEYS, RESP
 * and DEBUG. A legacy path reports on its first match only.
 */

import type { Work } from '../../../datastructs/work.js';
import type { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import { clampIndex, findMatches } from '../path/evaluate.js';
import type { JsonPath } from '../path/tree.js';
import { isSame } from '../value/compare.js';
import { ARRAY, OBJECT, STRING, TYPE_NAMES } from '../value/item.js';
import { Cursor, type Json } from '../value/json.js';
import { detach, itemBytes } from '../value/rewriter.js';
import {
  anyPathAt,
  checkCount,
  documentAt,
  hasResp3Shapes,
  parserAt,
  pathAt,
} from './arguments.js';
import {
  BAD_SUBCOMMAND,
  NO_ARRAY,
  NO_KEY,
  NO_OBJECT,
  NO_PATH,
  NOT_INTEGER,
  wrongValue,
} from './errors.js';
import { type JsonReply, readInSlices } from './json-reply.js';

/** How one such command replies. A case without an error replies with nil. */
interface Inspection {
  /** The only type that the command accepts, and the error of a legacy path for other types. */
  readonly only?: readonly [type: number, error: ReplyError];
  /** The error for a missing key, with a JSONPath. */
  readonly noKey?: ReplyError;
  /** The error for a legacy path without a match. */
  readonly noMatch?: ReplyError;
  /** Whether the reply is wrapped in one more array. */
  readonly isWrapped?: boolean;
  /** @returns an integer, a string, or work that writes the reply itself */
  answer(value: Json, out: JsonReply): number | string | Work;
}

function inspect(
  call: Call,
  inspection: Inspection,
  path = pathAt(call.args, 2),
  document = documentAt(call, call.read(1)),
): void {
  if (document === undefined && !path.isLegacy && inspection.noKey) throw inspection.noKey;
  readInSlices(call, [document], (out, [root]) => replyForMatches(root, path, inspection, out));
}

function* replyForMatches(
  root: Json | undefined,
  path: JsonPath,
  inspection: Inspection,
  out: JsonReply,
): Work {
  const { isWrapped, noMatch, only } = inspection;
  if (isWrapped) out.reply.array(1);
  if (root === undefined) return out.reply.nil();
  const matches = yield* findMatches(root, path, out.budget);
  if (!path.isLegacy) out.reply.array(matches.length);
  else if (matches.length === 0) {
    if (noMatch) throw noMatch;
    out.reply.nil();
  }
  for (const match of path.isLegacy ? matches.slice(0, 1) : matches) {
    if (only === undefined || match.type === only[0]) {
      const answer = inspection.answer(match, out);
      if (typeof answer === 'number') out.reply.int(answer);
      else if (typeof answer === 'string') out.reply.bulkText(answer);
      else yield* answer;
    } else if (path.isLegacy) throw only[1];
    else out.reply.nil();
    if (out.budget.shouldYield(2, match.end - match.start)) yield;
  }
}

const handlerOf = (inspection: Inspection) => (call: Call) => inspect(call, inspection);
const length: Inspection['answer'] = (value) => value.count();
const TYPE: Inspection = { answer: (value) => TYPE_NAMES[value.type]! };
const WRAPPED_TYPE: Inspection = { ...TYPE, isWrapped: true };

export const type = (call: Call): void => inspect(call, hasResp3Shapes(call) ? WRAPPED_TYPE : TYPE);
export const strlen = handlerOf({
  only: [STRING, wrongValue(STRING)],
  noKey: NO_KEY,
  noMatch: NO_PATH,
  answer: length,
});
export const arrlen = handlerOf({
  only: [ARRAY, NO_ARRAY],
  noKey: NO_KEY,
  noMatch: NO_PATH,
  answer: length,
});
export const objlen = handlerOf({
  only: [OBJECT, wrongValue(OBJECT)],
  noKey: NO_OBJECT,
  answer: length,
});
export const objkeys = handlerOf({
  only: [OBJECT, NO_OBJECT],
  noKey: NO_KEY,
  *answer(object, out) {
    out.reply.array(object.count());
    for (const cursor = new Cursor(object); cursor.next();) yield* out.string(cursor.name);
  },
});

export function resp(call: Call): void {
  inspect(
    call,
    { noMatch: NO_PATH, answer: (value, out) => out.value(value, 'RESP') },
    anyPathAt(call.args, 2),
  );
}

export function arrindex(call: Call): void {
  const { args } = call;
  checkCount(call, 4, 6);
  const start = args.count > 4 ? args.int(4, NOT_INTEGER) : 0;
  const stop = args.count > 5 ? args.int(5, NOT_INTEGER) : 0;
  const wanted = detach(parserAt(args, 3).parse());
  const document = documentAt(call, call.read(1));
  if (document === undefined) throw NO_PATH;
  const answer = (array: Json, out: JsonReply) => indexIn(array, wanted, start, stop, out);
  inspect(
    call,
    { only: [ARRAY, wrongValue(ARRAY)], noMatch: NO_PATH, answer },
    pathAt(args, 2),
    document,
  );
}

function* indexIn(array: Json, wanted: Json, start: number, stop: number, out: JsonReply): Work {
  const count = array.count();
  const end = stop === 0 ? count : clampIndex(stop, count);
  const cursor = new Cursor(array).skip(Math.min(clampIndex(start, count), count - 1));
  for (let child = cursor.next(); child && child.index < end; child = cursor.next())
    if (yield* isSame(child, wanted, out.budget)) return out.reply.int(child.index);
  out.reply.int(-1);
}

const MEMORY: Inspection = {
  noMatch: NO_PATH,
  answer: (value) => value.big?.memoryBytes ?? itemBytes(value),
};

export function debug(call: Call): void {
  const { args, reply } = call;
  if (args.is(1, 'HELP')) {
    reply.bulkTexts([
      'MEMORY <key> [path] - memory usage of a value, in bytes',
      'HELP                - this help',
    ]);
    return;
  }
  if (!args.is(1, 'MEMORY')) throw BAD_SUBCOMMAND;
  checkCount(call, 3);
  const path = pathAt(args, 3);
  const document = documentAt(call, call.read(2));
  if (document !== undefined) inspect(call, MEMORY, path, document);
  else if (path.isLegacy) reply.int(0);
  else reply.array(0);
}

/** JSON.ARRAPPEND, ARRINSERT, ARRTRIM and ARRPOP. */

import { atOnce } from '../../../datastructs/work.js';
import type { Call } from '../../../server/api/call.js';
import { isInt64 } from '../../../text/int64.js';
import { clampIndex } from '../path/evaluate.js';
import { copyOut } from '../stored-parts.js';
import { ARRAY } from '../value/item.js';
import { Json } from '../value/json.js';
import { Budget, MAX_DEPTH } from '../value/limits.js';
import { detach, sliceOf, withChild, withElements } from '../value/rewriter.js';
import { checkCount, formatAt, parserAt, pathAt } from './arguments.js';
import { hasOtherMeaning } from './dialects.js';
import { FORMAT_OF_LEGACY, NO_ARRAY, NOT_INTEGER, OUT_OF_BOUNDS, TOO_DEEP } from './errors.js';
import { JsonReply, replySmallText } from './json-reply.js';
import { replyEach, resize, update } from './write.js';

/** Inserts the arguments from `first` on. @param index undefined to append */
function insert(call: Call, first: number, index?: number): void {
  const { args } = call;
  const values: Json[] = [];
  let height = 0;
  for (let i = first; i < args.count; i++) {
    const parser = parserAt(args, i);
    values.push(detach(parser.parse()));
    height = Math.max(height, parser.height);
  }
  const seed = index ? undefined : { value: Json.empty(ARRAY), height: 1 + height };
  resize(call, pathAt(args, 2), ARRAY, { seed }, (array, budget, match) => {
    if (index !== undefined && Math.abs(index) > array.count()) throw OUT_OF_BOUNDS;
    if (match.depth + 1 + height > MAX_DEPTH) throw TOO_DEEP;
    return withElements(array, index && clampIndex(index, array.count()), values, budget);
  });
}

export function arrappend(call: Call): void {
  insert(call, 3);
}

export function arrinsert(call: Call): void {
  insert(call, 4, call.args.int(3, NOT_INTEGER));
}

export function arrtrim(call: Call): void {
  const { args } = call;
  const start = args.int(3, NOT_INTEGER);
  const stop = args.int(4, NOT_INTEGER);
  const { dirty } = call;
  /** What negative indexes come to in the arrays, as other arguments for this command. */
  const ranges = new Set<string>();
  const needsEffect = () => ranges.size > 1;
  resize(call, pathAt(args, 2), ARRAY, { needsEffect }, (array, budget) => {
    const count = array.count();
    let first = clampIndex(start, count);
    let end = clampIndex(stop, count) + 1;
    if (start < 0 || stop < 0) {
      const inValkey = [start < 0 ? 0 : first, stop < 0 ? 0 : end] as const;
      const differs = count > 0 && rangeText(first, end) !== rangeText(...inValkey);
      if (differs && hasOtherMeaning(call, 1, 'value')) [first, end] = inValkey;
      ranges.add(rangeText(first, end));
    }
    if (first === 0 && end >= count) return array;
    return sliceOf(array, first, Math.min(end, count), budget);
  });
  if (ranges.size === 1 && call.dirty > dirty && call.rewritten === undefined)
    call.propagateAs('JSON.ARRTRIM', args.view(1), args.view(2), ...[...ranges][0]!.split(' '));
}

/** The start and stop of a JSON.ARRTRIM that keeps the elements from `first` up to `end`. */
function rangeText(first: number, end: number): string {
  return first < end ? `${first} ${end - 1}` : '1 0';
}

/** Redis and respd 0.6 take an index that is not an integer for -1, and propagate it unchanged. */
function popIndexAt({ args, isReplayed }: Call, i: number): number {
  if (isReplayed && !isInt64(args.buf, args.off(i), args.len(i))) return -1;
  return args.int(i, NOT_INTEGER);
}

export function arrpop(call: Call): void {
  const { args } = call;
  const hasFormat = args.count > 3 && args.is(2, 'FORMAT');
  const format = hasFormat ? formatAt(call, 3, 'STRING') : 'STRINGS';
  const first = hasFormat ? 4 : 2;
  checkCount(call, first, first + 2);
  const path = pathAt(args, first);
  if (path.isLegacy && format !== 'STRINGS') throw FORMAT_OF_LEGACY;
  const wanted = args.count > first + 1 ? popIndexAt(call, first + 1) : -1;
  const popped = update<Json | null>(call, path, {
    fits: (value) => value.type === ARRAY,
    noMatch: NO_ARRAY,
    change(array, budget) {
      const count = array.count();
      if (count === 0) return [array, null];
      const index = Math.min(clampIndex(wanted, count), count - 1);
      return [withChild(array, index, undefined, budget), copyOut(array.child(index, budget)!)];
    },
  });
  const out = new JsonReply(call.reply, new Budget());
  replyEach(call, path, popped, (value) => {
    if (value === null) out.reply.nil();
    else if (format === 'STRINGS' && value.big === undefined)
      replySmallText(out.reply, value, false);
    else atOnce(out.value(value, format));
  });
}

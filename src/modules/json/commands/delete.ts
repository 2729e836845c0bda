/** JSON.DEL and JSON.CLEAR. A match that is nested in another match is not counted. */
import { atOnce } from '../../../datastructs/work.js';
import { EventClass } from '../../../keyspace/events.js';
import type { Call } from '../../../server/api/call.js';
import type { JsonDocument } from '../document.js';
import { type Edit, editOutermost } from '../edit.js';
import { findMatches } from '../path/evaluate.js';
import { Json } from '../value/json.js';
import { doubleOf, isNumber, jsonNumber } from '../value/scalars.js';
import { checkCount, documentAt, pathAt } from './arguments.js';
import { NO_KEY } from './errors.js';
import { store, writeBudget } from './write.js';

const ZERO = jsonNumber(0n);

function editAtPath(call: Call, { root }: JsonDocument, edit: Edit) {
  const path = pathAt(call.args, 2);
  const budget = writeBudget(call, path);
  let count = 0;
  const counting: Edit = (value, match) => {
    const changed = edit(value, match);
    if (changed !== value) count++;
    return changed;
  };
  const edited = editOutermost(root, atOnce(findMatches(root, path, budget)), counting, budget);
  return { count, root: edited };
}

export function del(call: Call): void {
  const e = call.write(1);
  const document = documentAt(call, e);
  const { count = 0, root } =
    document === undefined ? {} : editAtPath(call, document, () => undefined);
  call.reply.int(count);
  if (count === 0) return;
  if (root !== undefined && root.size > 0) store(call, 1, document, root, 'json.del');
  else {
    call.db.remove(e);
    call.changed(1, EventClass.Module, 'json.del');
  }
}

export function clear(call: Call): void {
  checkCount(call, 2, 3);
  const document = documentAt(call, call.write(1));
  if (document === undefined) throw NO_KEY;
  const { count, root } = editAtPath(call, document, (value) => {
    if (value.isContainer && value.size > 0) return Json.empty(value.type);
    return isNumber(value) && doubleOf(value) !== 0 ? ZERO : value;
  });
  if (count > 0) store(call, 1, document, root!);
  call.reply.int(count);
}

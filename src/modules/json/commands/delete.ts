/** JSON.DEL and JSON.CLEAR. A match that is nested in another match is not counted. */
import { atOnce } from '../../../datastructs/work.js';
import { EventClass } from '../../../keyspace/event-classes.js';
import type { Call } from '../../../server/api/call.js';
import type { JsonDocument } from '../document.js';
import { type Edit, editOutermost } from '../edit.js';
import { findMatches } from '../path/evaluate.js';
import { BOOLEAN, DOUBLE, STRING } from '../value/item.js';
import { Json } from '../value/json.js';
import { doubleOf, isNumber, isTrue, JSON_FALSE, jsonNumber } from '../value/scalars.js';
import { checkCount, documentAt, pathAt } from './arguments.js';
import { effectOf, hasOtherMeaning, propagateAll } from './dialects.js';
import { NO_KEY } from './errors.js';
import { store, writeBudget } from './write.js';

const ZERO = jsonNumber(0n);
const DOUBLE_ZERO = jsonNumber(0);

function editAtPath(call: Call, { root }: JsonDocument, edit: Edit) {
  const path = pathAt(call.args, 2);
  const budget = writeBudget(call, path);
  let count = 0;
  const counting: Edit = (value, match) => {
    const changed = edit(value, match);
    if (changed !== value) count++;
    return changed;
  };
  const matches = atOnce(findMatches(root, path, budget));
  const edited = editOutermost(root, matches, counting, budget);
  return { count, matches, root: edited };
}

export function del(call: Call): void {
  const e = call.write(1);
  const document = documentAt(call, e);
  const { count = 0, root } =
    document === undefined ? {} : editAtPath(call, document, () => undefined);
  call.reply.int(count);
  if (count === 0) return;
  if (root !== undefined && root.size > 0) store(call, 1, document, root, 'json.del');
  else if (root !== undefined && hasOtherMeaning(call, 1, 'emptied')) {
    store(call, 1, document, root, 'json.del');
    call.propagateAs('JSON.CLEAR', call.args.view(1), '$');
  } else {
    if (root !== undefined) call.propagateAs('JSON.DEL', call.args.view(1));
    call.db.remove(e);
    call.changed(1, EventClass.Module, 'json.del');
  }
}

export function clear(call: Call): void {
  checkCount(call, 2, 3);
  const document = documentAt(call, call.write(1));
  if (document === undefined) throw NO_KEY;
  let edit = editAtPath(call, document, cleared);
  const isDisputed = edit.matches.some(
    (match) => !match.isContainer && clearedInValkey(match) !== cleared(match),
  );
  if (isDisputed && call.isReplayed) {
    // Other servers log only a JSON.CLEAR that changed something.
    if (edit.count === 0 && !call.inScript) call.server.loading.jsonWriters?.foundValkey();
    if (hasOtherMeaning(call, 1, 'value')) edit = editAtPath(call, document, clearedInValkey);
  }
  const { count, matches, root } = edit;
  if (count > 0) {
    const effect = isDisputed ? effectOf(call, 1, root!, matches) : [];
    store(call, 1, document, root!);
    propagateAll(call, effect);
  }
  call.reply.int(count);
}

function cleared(value: Json): Json {
  if (value.isContainer && value.size > 0) return Json.empty(value.type);
  return isNumber(value) && doubleOf(value) !== 0 ? ZERO : value;
}

function clearedInValkey(value: Json): Json {
  if (value.type === STRING && value.size > 0) return Json.empty(STRING);
  if (value.type === BOOLEAN && isTrue(value)) return JSON_FALSE;
  return value.type === DOUBLE && doubleOf(value) !== 0 ? DOUBLE_ZERO : cleared(value);
}

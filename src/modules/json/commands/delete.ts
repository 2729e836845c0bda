/** JSON.DEL and JSON.CLEAR. A match that is nested in another match is not counted. */
import { EventClass } from '../../../keyspace/event-classes.js';
import type { Call } from '../../../server/api/call.js';
import type { JsonDocument } from '../document.js';
import { type Edit, editOutermost } from '../edit.js';
import { ARRAY, BOOLEAN, DOUBLE, STRING } from '../value/item.js';
import { Json } from '../value/json.js';
import { Budget } from '../value/limits.js';
import { doubleOf, isNumber, isTrue, JSON_FALSE, jsonNumber } from '../value/scalars.js';
import { checkCount, documentAt, pathAt } from './arguments.js';
import {
  effectOf,
  hasOtherMeaning,
  matchesOf,
  mayBePacked,
  overlap,
  propagateAll,
} from './dialects.js';
import { NO_KEY } from './errors.js';
import { store, writeBudget } from './write.js';

const ZERO = jsonNumber(0n);
const DOUBLE_ZERO = jsonNumber(0);

/** @param inRedis corrects the matches of a path that has Redis's meaning */
function editAtPath(
  call: Call,
  { root }: JsonDocument,
  edit: Edit,
  inRedis = (matches: Json[]) => matches,
) {
  const path = pathAt(call.args, 2);
  const budget = writeBudget(call, path);
  let count = 0;
  const counting: Edit = (value, match) => {
    const changed = edit(value, match);
    if (changed !== value) count++;
    return changed;
  };
  const found = matchesOf(call, 1, root, path, budget);
  const matches = budget.clampsIndexes ? inRedis(found) : found;
  const edited = editOutermost(root, matches, counting, budget);
  return { count, hasEarlyIndex: budget.hasEarlyIndex, matches, root: edited };
}

/**
 * Several indexes of a path can come to the first element. Redis deletes at that position once for each
 * of them, and so also deletes the elements that move up.
 */
function withSuccessors(matches: Json[]): Json[] {
  const placeOf = ({ index, parent }: Json): string =>
    parent ? `${placeOf(parent)} ${index}` : '';
  const taken = new Set<string>();
  return matches.flatMap((match) => {
    if (match.parent?.type !== ARRAY) return match;
    const array = placeOf(match.parent);
    let { index } = match;
    while (taken.has(`${array} ${index}`)) index++;
    taken.add(`${array} ${index}`);
    return index === match.index ? match : (match.parent.child(index, new Budget()) ?? []);
  });
}

export function del(call: Call): void {
  const e = call.write(1);
  const document = documentAt(call, e);
  const edit = document && editAtPath(call, document, () => undefined, withSuccessors);
  call.reply.int(edit?.count ?? 0);
  if (!edit?.count) return;
  const { hasEarlyIndex, matches, root } = edit;
  if (root !== undefined && root.size > 0) {
    const elements = call.propagating ? matches.filter(({ parent }) => parent?.type === ARRAY) : [];
    const isDisputed = hasEarlyIndex || overlap(document!.root, elements);
    const parents = isDisputed ? matches.map((match) => match.parent!) : undefined;
    const effect = parents ? effectOf(call, 1, root, parents) : [];
    store(call, 1, document, root, 'json.del');
    propagateAll(call, effect);
  } else if (root !== undefined && hasOtherMeaning(call, 1, 'emptied')) {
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
  const { count, hasEarlyIndex, matches, root } = edit;
  if (count > 0) {
    const changed = call.propagating ? matches.filter((match) => cleared(match) !== match) : [];
    const failsInRedis = changed.some(mayBePacked) || overlap(document.root, changed);
    const effect =
      isDisputed || hasEarlyIndex || failsInRedis ? effectOf(call, 1, root!, matches) : [];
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

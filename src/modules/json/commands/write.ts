/**
 * What all JSON writes share. A write builds a new root first, and stores it only if no limit was
 * exceeded.
 */

import { valueChanged } from '../../../commands/declare/lookup.js';
import { Kind } from '../../../keyspace/kinds.js';
import type { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import { DeepPath } from '../deep-paths.js';
import { JsonDocument } from '../document.js';
import { editMatches } from '../edit.js';
import type { JsonPath } from '../path/tree.js';
import { ARRAY } from '../value/item.js';
import type { Json } from '../value/json.js';
import { Budget, MAX_DEPTH, MAX_DOCUMENT_BYTES } from '../value/limits.js';
import { documentAt } from './arguments.js';
import { createsDeepPaths, effectOf, matchesOf, overlap, propagateAll } from './dialects.js';
import { NO_ARRAY, NO_KEY, NO_STRING, TOO_BIG, TOO_DEEP } from './errors.js';

/**
 * The limits of a write. A path to a single value needs none, since the request's size bounds
 * its work. Commands from the master or the AOF have already been accepted, and must not be
 * refused.
 */
export function writeBudget(
  { isReplayed, server }: Call,
  { isSingle }: Pick<JsonPath, 'isSingle'>,
): Budget {
  if (isReplayed) return Budget.forReplay();
  if (isSingle) return new Budget();
  const limit = server.config.values['json-max-write-steps'] || Number.POSITIVE_INFINITY;
  return new Budget(limit, 'json-max-write-steps', 2 * MAX_DOCUMENT_BYTES);
}

export function checkSize(call: Call, root: Json, document: JsonDocument | undefined): void {
  if (root.size <= MAX_DOCUMENT_BYTES || call.isReplayed) return;
  if (document === undefined || root.size > document.root.size) throw TOO_BIG;
}

/** Stores a new root in the key at argument `i`, and signals the change. */
export function store(
  call: Call,
  i: number,
  old: JsonDocument | undefined,
  root: Json,
  event = call.command.fullName,
): void {
  checkSize(call, root, old);
  const document = old ?? new JsonDocument(call.db.arena, root);
  if (old === undefined) call.addObject(i, Kind.Module, document);
  else old.store(root);
  valueChanged(call, i, document, event);
}

/** The places of a write to the key at argument `i`, if it is to create any. */
export function deepPathOf(
  call: Call,
  i: number,
  root: Json,
  path: JsonPath,
  budget: Budget,
): DeepPath | undefined {
  if (!createsDeepPaths(call)) return undefined;
  const deep = new DeepPath(root, path, budget, (start) => matchesOf(call, i, root, start, budget));
  return deep.depth > 0 ? deep : undefined;
}

interface UpdateOptions {
  /** The value that a created path starts with, and the nesting that it will get. */
  readonly seed?: { readonly value: Json; readonly height: number };
  /** Asked after several matches were changed: whether to propagate the effect. */
  needsEffect?(): boolean;
}

export interface Update<Result> extends UpdateOptions {
  fits(value: Json): boolean;
  /** The error for a legacy path that matches no value of a fitting type. */
  readonly noMatch: ReplyError | undefined;
  /**
   * @param match the value's location in the document
   * @returns the new value, and the result for the reply, which must not be a view of the old value
   */
  change(value: Json, budget: Budget, match: Json): [Json, Result];
}

/**
 * Changes each fitting match in the document at argument 1.
 * @returns the result for each match; undefined for one that does not fit
 */
export function update<Result>(
  call: Call,
  path: JsonPath,
  { change, fits, needsEffect, noMatch, seed }: Update<Result>,
): (Result | undefined)[] {
  const document = documentAt(call, call.write(1));
  if (document === undefined) throw NO_KEY;
  const { root } = document;
  const budget = writeBudget(call, path);
  const deep = seed && deepPathOf(call, 1, root, path, budget);
  if (deep && deep.depth + seed.height > MAX_DEPTH) throw TOO_DEEP;
  const matches = deep?.matches ?? matchesOf(call, 1, root, path, budget);
  if (path.isLegacy && noMatch !== undefined && !deep && !matches.some(fits)) throw noMatch;
  const results: (Result | undefined)[] = matches.map(() => undefined);
  const edit = (value: Json, i: number) => {
    if (!fits(value)) return value;
    const [changed, result] = change(value, budget, matches[i]!);
    results[i] = result;
    return changed;
  };
  const isDisputed = deep !== undefined || budget.hasEarlyIndex;
  if (matches.length === 1 && !isDisputed) {
    const value = edit(matches[0]!, 0);
    if (value === matches[0]) return results;
    if (document.overwrite(matches[0]!, value))
      valueChanged(call, 1, document, call.command.fullName);
    else store(call, 1, document, editMatches(root, matches, () => value, budget)!);
  } else {
    const changed = deep
      ? deep.write((old, i) => edit(old ?? seed.value, i))
      : editMatches(root, matches, edit, budget)!;
    if (changed === root) return results;
    const hasEffect =
      call.propagating && (isDisputed || needsEffect?.() || overlap(root, matches.filter(fits)));
    const effect = hasEffect ? effectOf(call, 1, changed, matches, deep?.missing) : [];
    store(call, 1, document, changed);
    propagateAll(call, effect);
  }
  return results;
}

/** Replies with all results or, for a legacy path, with the last defined one. */
export function replyEach<Result>(
  { reply }: Call,
  { isLegacy }: Pick<JsonPath, 'isLegacy'>,
  results: (Result | undefined)[],
  replyOne: (result: Result) => void,
): void {
  if (!isLegacy) reply.array(results.length);
  for (const result of isLegacy ? [results.findLast((one) => one !== undefined)] : results) {
    if (result === undefined) reply.nil();
    else replyOne(result);
  }
}

/** An update of strings or arrays that replies with their new lengths. */
export function resize(
  call: Call,
  path: JsonPath,
  type: number,
  { needsEffect, seed }: UpdateOptions,
  change: (value: Json, budget: Budget, match: Json) => Json,
): void {
  const lengths = update(call, path, {
    needsEffect,
    seed,
    fits: (value) => value.type === type,
    noMatch: type === ARRAY ? NO_ARRAY : NO_STRING,
    change(value, budget, match) {
      const changed = change(value, budget, match);
      return [changed, changed.count()];
    },
  });
  replyEach(call, path, lengths, (length) => call.reply.int(length));
}

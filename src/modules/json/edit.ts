/**
 * Applies a change at each match of a path. Each container on the way to the matches is rewritten
 * only once (match-walk.ts), so the time is linear. The result is a new root.
 */
import { MatchWalk } from './match-walk.js';
import { NULL, OBJECT, viewOf } from './value/item.js';
import { Cursor, Json } from './value/json.js';
import type { Budget } from './value/limits.js';
import { Rewriter, withChild } from './value/rewriter.js';

/**
 * @param match the index of the match
 * @returns the replacement: the value itself for no change, undefined to delete it
 */
export type Edit = (value: Json, match: number) => Json | undefined;

/** Computes the new form of the value that a `MatchWalk` has entered. */
type Visit = (value: Json, depth: number) => Json | undefined;

/**
 * Edits nested matches before those that contain them. @returns the new root; the old one if
 * nothing changed
 */
export function editMatches(
  root: Json,
  matches: readonly Json[],
  edit: Edit,
  budget: Budget,
): Json | undefined {
  const walk = new MatchWalk(root, matches, budget);
  const visit: Visit = (old, depth) => {
    const first = walk.position;
    const end = walk.takeMatches(depth);
    let value: Json | undefined = withChildren(old, depth, walk, visit, budget);
    for (let i = first; i < end; i++) value &&= apply(value, walk.order[i]!, edit, budget);
    return value;
  };
  return visit(root, 0);
}

/** Like `editMatches`, but skips duplicates, and matches that are nested in other matches. */
export function editOutermost(
  root: Json,
  matches: readonly Json[],
  edit: Edit,
  budget: Budget,
): Json | undefined {
  const walk = new MatchWalk(root, matches, budget);
  const visit: Visit = (old, depth) => {
    const first = walk.position;
    if (walk.takeMatches(depth) === first) return withChildren(old, depth, walk, visit, budget);
    walk.skip(depth);
    return apply(old, walk.order[first]!, edit, budget);
  };
  return visit(root, 0);
}

/** The value, with each child that is or contains a match replaced by its edited form. */
function withChildren(
  old: Json,
  depth: number,
  walk: MatchWalk,
  visit: Visit,
  budget: Budget,
): Json {
  let out: Rewriter | undefined;
  for (let child = walk.nextChild(depth); child; child = walk.nextChild(depth)) {
    const value = visit(child, depth + 1);
    if (value === child) continue;
    if (out === undefined && !walk.hasMore(depth))
      return withChild(old, child.index, value, budget);
    out = (out ?? new Rewriter(old, budget)).replace(child.index, value);
  }
  return out?.finish() ?? old;
}

function apply(value: Json, match: number, edit: Edit, budget: Budget): Json | undefined {
  budget.spend(5, value.end - value.start);
  const changed = edit(value, match);
  budget.grow((changed?.size ?? 0) - value.size);
  return changed;
}

/**
 * Merges the patch into each match, outer ones first. A match that an earlier merge has removed is
 * skipped.
 */
export function mergeMatches(
  root: Json,
  matches: readonly Json[],
  patch: Json,
  budget: Budget,
): Json {
  const walk = new MatchWalk(root, matches, budget);
  const merge: Edit = (value) => merged(value, patch, budget);
  /** @param inherited `old` after the merges into the containers around it */
  const visit = (old: Json, depth: number, inherited = old): Json => {
    let now = inherited;
    for (let i = walk.position, end = walk.takeMatches(depth); i < end; i++)
      now = apply(now, walk.order[i]!, merge, budget)!;
    if (now === old) return withChildren(old, depth, walk, visit, budget);
    if (now.type !== old.type) walk.skip(depth);
    if (!walk.hasMore(depth)) return now;
    // The merge may have moved or removed the children, so they are found again by name.
    const children = childrenByKey(now, budget);
    const changes: Change[] = [];
    const cursor = new Cursor(old);
    for (let child = walk.nextChild(depth), at = 0; child; child = walk.nextChild(depth)) {
      const moved = children.get(keyOf(cursor, cursor.skip(child.index - at).next()!));
      at = child.index + 1;
      if (moved === undefined) walk.skip(depth + 1);
      else changes.push([moved.index, visit(child, depth + 1, moved)]);
    }
    return rewritten(now, changes, budget).finish();
  };
  return visit(root, 0);
}

function childrenByKey(container: Json, budget: Budget): Map<string | number, Json> {
  const children = new Map<string | number, Json>();
  const cursor = new Cursor(container);
  for (let child = cursor.next(); child; child = cursor.next()) {
    budget.spend(1);
    children.set(keyOf(cursor, child), child);
  }
  return children;
}

/** The name or index of the child that the cursor returned last. */
function keyOf(cursor: Cursor, child: Json): string | number {
  return child.parent!.type === OBJECT ? viewOf(cursor.name).toString('latin1') : child.index;
}

/** A child's new value, or undefined to remove it. */
type Change = [index: number, value: Json | undefined];

/** Applies changes that may be in any order, and keeps all other children. */
function rewritten(container: Json, changes: Change[], budget: Budget): Rewriter {
  const out = new Rewriter(container, budget);
  if (changes.length > 1) changes.sort((a, b) => a[0] - b[0]);
  for (const [index, value] of changes) out.replace(index, value);
  return out.keepUntil();
}

/** JSON Merge Patch, RFC 7396. */
export function merged(old: Json | undefined, patch: Json, budget: Budget): Json {
  if (patch.type !== OBJECT) return patch;
  const target = old?.type === OBJECT ? old : Json.empty(OBJECT);
  const changed: Change[] = [];
  const added: [value: Json, name: Json][] = [];
  const cursor = new Cursor(patch);
  for (let inner = cursor.next(); inner; inner = cursor.next()) {
    const member = target.child(cursor.name, budget);
    const value = inner.type === NULL ? undefined : merged(member, inner, budget);
    if (member !== undefined) changed.push([member.index, value]);
    else if (value !== undefined) added.push([value, cursor.name]);
  }
  const out = rewritten(target, changed, budget);
  for (const [value, name] of added) out.add(value, name);
  return out.finish();
}

/**
 * Applies a change at each match of a path. Each container on the way to the matches is rewritten
 * only once (places.ts), so the time is linear. The result is a new root.
 */
import { type Place, placesOf } from './places.js';
import { NULL, OBJECT, viewOf } from './value/item.js';
import { Cursor, Json } from './value/json.js';
import type { Budget } from './value/limits.js';
import { Rewriter, withChild } from './value/rewriter.js';

/**
 * @param match the index of the match
 * @returns the replacement: the value itself for no change, undefined to delete it
 */
export type Edit = (value: Json, match: number) => Json | undefined;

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
  const edited = (place: Place): Json | undefined =>
    applyEach(place, withChildren(place, edited, budget), edit, budget);
  return edited(placesOf(root, matches, budget));
}

/** Like `editMatches`, but skips duplicates, and matches that are nested in other matches. */
export function editOutermost(
  root: Json,
  matches: readonly Json[],
  edit: Edit,
  budget: Budget,
): Json | undefined {
  const edited = (place: Place): Json | undefined =>
    place.match < 0
      ? withChildren(place, edited, budget)
      : apply(place.value, place.match, edit, budget);
  return edited(placesOf(root, matches, budget));
}

/** The value of a place, with each child that has a place replaced by its edited form. */
function withChildren(
  place: Place,
  edited: (child: Place) => Json | undefined,
  budget: Budget,
): Json {
  let out: Rewriter | undefined;
  for (let child = place.first; child; child = child.next) {
    const value = edited(child);
    if (value === child.value) continue;
    if (out === undefined && child.next === undefined)
      return withChild(place.value, child.value.index, value, budget);
    out = (out ?? new Rewriter(place.value, budget)).replace(child.value.index, value);
  }
  return out?.finish() ?? place.value;
}

function apply(value: Json, match: number, edit: Edit, budget: Budget): Json | undefined {
  budget.spend(5, value.end - value.start);
  const changed = edit(value, match);
  budget.grow((changed?.size ?? 0) - value.size);
  return changed;
}

/** Applies the edit once for each match at the place. */
function applyEach(place: Place, old: Json, edit: Edit, budget: Budget): Json | undefined {
  let value = place.match < 0 ? old : apply(old, place.match, edit, budget);
  if (place.repeats !== undefined)
    for (const match of place.repeats) value &&= apply(value, match, edit, budget);
  return value;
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
  const merge: Edit = (value) => merged(value, patch, budget);
  const edited = (place: Place, old = place.value): Json => {
    const now = applyEach(place, old, merge, budget)!;
    if (now === place.value) return withChildren(place, edited, budget);
    if (place.first === undefined || now.type !== place.value.type) return now;
    // The merge may have moved the children, so they are found again by name.
    const places = childrenByKey(place);
    const out = new Rewriter(now, budget);
    const cursor = new Cursor(now);
    for (let child = cursor.next(); child; child = cursor.next()) {
      budget.spend(1);
      const inner = places.get(keyOf(cursor, child));
      if (inner !== undefined) out.replace(child.index, edited(inner, child));
    }
    return out.finish();
  };
  return edited(placesOf(root, matches, budget));
}

function childrenByKey(place: Place): Map<string | number, Place> {
  const places = new Map<string | number, Place>();
  const cursor = new Cursor(place.value);
  for (let child = place.first, at = 0; child; child = child.next) {
    places.set(keyOf(cursor, cursor.skip(child.value.index - at).next()!), child);
    at = child.value.index + 1;
  }
  return places;
}

/** The name or index of the child that the cursor returned last. */
function keyOf(cursor: Cursor, child: Json): string | number {
  return child.parent!.type === OBJECT ? viewOf(cursor.name).toString('latin1') : child.index;
}

/** JSON Merge Patch, RFC 7396. */
function merged(old: Json | undefined, patch: Json, budget: Budget): Json {
  if (patch.type !== OBJECT) return patch;
  const target = old?.type === OBJECT ? old : Json.empty(OBJECT);
  const changed: [index: number, value: Json | undefined][] = [];
  const added: [value: Json, name: Json][] = [];
  const cursor = new Cursor(patch);
  for (let inner = cursor.next(); inner; inner = cursor.next()) {
    const member = target.child(cursor.name, budget);
    const value = inner.type === NULL ? undefined : merged(member, inner, budget);
    if (member !== undefined) changed.push([member.index, value]);
    else if (value !== undefined) added.push([value, cursor.name]);
  }
  const out = new Rewriter(target, budget);
  for (const [index, value] of changed.sort((a, b) => a[0] - b[0])) out.replace(index, value);
  out.keepUntil();
  for (const [value, name] of added) out.add(value, name);
  return out.finish();
}

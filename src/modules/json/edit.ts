/**
 * Applies a change at each match of a path. The matches are merged into a tree of locations first,
 * so each container on the way to them is rewritten only once. The result is a new root.
 */
import { follow } from './path/evaluate.js';
import type { Key } from './path/tree.js';
import { ARRAY, NULL, OBJECT } from './value/item.js';
import { Cursor, Json } from './value/json.js';
import type { Budget } from './value/limits.js';
import { Rewriter } from './value/rewriter.js';

/**
 * @param match the index of the match
 * @returns the replacement: the value itself for no change, undefined to delete it
 */
export type Edit = (value: Json, match: number) => Json | undefined;

/** A value that is a match, or contains matches. */
class Place {
  readonly matches: number[] = [];
  children: Map<number, Place> | undefined = undefined;

  constructor(readonly value: Json) {}
}

function placesOf(root: Json, matches: readonly Json[], budget: Budget): Place {
  const top = new Place(root);
  const placeOf = (value: Json): Place => {
    if (value.parent === undefined) return top;
    budget.spend(2);
    const outer = placeOf(value.parent);
    const place = outer.children?.get(value.index) ?? new Place(value);
    outer.children = (outer.children ?? new Map()).set(value.index, place);
    return place;
  };
  for (let i = 0; i < matches.length; i++) placeOf(matches[i]!).matches.push(i);
  return top;
}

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
  const edited = (place: Place): Json | undefined => {
    let out: Rewriter | undefined;
    for (const [index, child] of [...(place.children ?? [])].sort((a, b) => a[0] - b[0])) {
      const value = edited(child);
      if (value !== child.value)
        out = (out ?? new Rewriter(place.value, budget)).replace(index, value);
    }
    let value: Json | undefined = out?.finish() ?? place.value;
    for (const match of place.matches) {
      budget.spend(5, value && value.end - value.start);
      value &&= edit(value, match);
    }
    return value;
  };
  return edited(placesOf(root, matches, budget));
}

/** Removes duplicates, and matches that are nested in other matches. */
export function outermost(root: Json, matches: Json[], budget: Budget): Json[] {
  if (matches.length < 2) return matches;
  const within = (place: Place): Json[] =>
    place.matches.length > 0 ? [place.value] : [...place.children!.values()].flatMap(within);
  return within(placesOf(root, matches, budget));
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
  const levels: Json[][] = [];
  for (const match of matches) {
    levels[match.depth] ??= [];
    levels[match.depth]!.push(match);
  }
  return levels.reduce((now, level) => {
    const left =
      now === root ? level : level.flatMap((match) => follow(now, keysTo(match), budget) ?? []);
    return editMatches(now, left, (value) => merged(value, patch, budget), budget)!;
  }, root);
}

function keysTo({ parent, index }: Json): Key[] {
  if (parent === undefined) return [];
  if (parent.type === ARRAY) return [...keysTo(parent), index];
  const cursor = new Cursor(parent).skip(index);
  cursor.next();
  return [...keysTo(parent), cursor.name];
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

/**
 * JSON.SET, JSON.MSET and JSON.MERGE: the writes that can create a key or an object member.
 *
 * The steps of `JSON.SET key $.a.b value`:
 *
 *     path  ──compile (cached)──▶ JsonPath ──findMatches──▶ the values to replace
 *     value ──JsonParser────────▶ packed bytes                     │
 *                                      └──────────▶ editMatches ◀──┘   rewrites each container on the way,
 *                                                        │             and shares all the rest
 *                                                    new root ──store──▶ document; keyspace event; propagation
 *
 * Nothing changes until `store`, so a command that fails or exceeds a limit leaves the document as
 * it was. If the path matches nothing and ends in a member name, that member is added to its
 * parent.
 *
 * The common case has a fast path. When a simple path replaces one value in a small document, and
 * the result still fits the document's arena block, the bytes are overwritten in place.
 */

import { valueChanged } from '../../../commands/declare/lookup.js';
import { ArgCursor } from '../../../resp/arg-cursor.js';
import { SYNTAX_ERROR } from '../../../resp/errors.js';
import { raise } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import type { JsonDocument } from '../document.js';
import { editMatches, editOutermost, merged, mergeMatches } from '../edit.js';
import { follow } from '../path/evaluate.js';
import type { JsonPath } from '../path/tree.js';
import { OBJECT } from '../value/item.js';
import { Json } from '../value/json.js';
import { Budget, MAX_DEPTH } from '../value/limits.js';
import { detach, Rewriter } from '../value/rewriter.js';
import { FLOAT_KINDS, type FloatKind, withShortFloats } from '../value/short-floats.js';
import { checkCount, documentAt, parserAt, pathAt } from './arguments.js';
import {
  applyTtlRule,
  createsDeepPaths,
  effectOf,
  matchesOf,
  mayBePacked,
  overlap,
  propagateAll,
  type Requests,
} from './dialects.js';
import { BAD_FPHA, NOT_AT_ROOT, NOT_STATIC, OUT_OF_RANGE, TOO_DEEP } from './errors.js';
import { checkSize, deepPathOf, store, writeBudget } from './write.js';

interface SetOptions {
  condition: 'NX' | 'XX' | undefined;
  floats: FloatKind | undefined;
}
const NO_OPTIONS: SetOptions = { condition: undefined, floats: undefined };

/**
 * A value and the path to which it is assigned. The methods that return a new root return undefined
 * if the assignment is impossible.
 */
class Assignment {
  /** False once a match was skipped because the value would exceed the nesting limit there. */
  isComplete = true;
  /** What to propagate, if other servers would not give the command the same result. */
  effect: Requests = [];

  /** @param i the argument that has the key */
  constructor(
    private readonly call: Call,
    private readonly i: number,
    readonly path: JsonPath,
    private readonly value: Json,
    private readonly height: number,
    private readonly budget: Budget,
  ) {}

  /** Parses the path and the value that follow the key in argument `i`. */
  static at(call: Call, i: number, budgetFor: (path: JsonPath) => Budget): Assignment {
    const path = pathAt(call.args, i + 1);
    const parser = parserAt(call.args, i + 2);
    return new Assignment(call, i, path, detach(parser.parse()), parser.height, budgetFor(path));
  }

  get hasEarlyIndex(): boolean {
    return this.budget.hasEarlyIndex;
  }

  /** @param isOptional as for `matchesOf` */
  matchesIn(root: Json, isOptional = false): Json[] {
    return matchesOf(this.call, this.i, root, this.path, this.budget, isOptional);
  }

  /**
   * Assigns to the key, if that creates a deep path.
   * @param action what happens to the values that exist
   * @returns undefined if there is nothing to create, or null if it would be nested too deeply
   */
  createDeep(old: Json | undefined, action: 'keep' | 'replace' | 'merge'): Json | undefined | null {
    const { budget, call, height, i, path, value } = this;
    if (old === undefined && !path.isSingle) return undefined;
    const deep = deepPathOf(call, i, old ?? Json.empty(OBJECT), path, budget);
    if (deep === undefined) return undefined;
    if (deep.depth + height > MAX_DEPTH) return null;
    const root = deep.write((found, match) => {
      if (found === undefined) return value;
      if (action === 'keep' || !this.fitsAt(deep.matches[match]!)) return found;
      return action === 'merge' ? merged(found, value, budget) : value;
    });
    const addsOneMember = old !== undefined && path.isSingle && deep.missing.length === 1;
    if (!addsOneMember || this.hasEarlyIndex)
      this.effect = effectOf(call, i, root, deep.matches, old && deep.missing);
    return root;
  }

  /** The root of a new key. */
  create(): Json {
    if (this.path.keys?.length !== 0) throw NOT_AT_ROOT;
    return this.value;
  }

  /** Throws unless the path can name a new object member. */
  checkNew(): this {
    if (this.path.keys === undefined) throw NOT_STATIC;
    if (typeof this.path.keys.at(-1) === 'number') throw OUT_OF_RANGE;
    return this;
  }

  add(root: Json): Json | undefined {
    const { budget, height, value } = this;
    const { keys = [] } = this.path;
    const name = keys.at(-1);
    const parent = follow(root, keys.slice(0, -1), budget);
    if (typeof name !== 'object' || parent?.type !== OBJECT || keys.length + height > MAX_DEPTH)
      return undefined;
    const object = new Rewriter(parent, budget).keepUntil().add(value, name).finish();
    return this.withEffect(editMatches(root, [parent], () => object, budget)!, [parent], [name]);
  }

  replace(root: Json, matches: Json[]): Json | undefined {
    let count = 0;
    const assign = (match: Json) => {
      if (!this.fitsAt(match)) return match;
      count++;
      return this.value;
    };
    const replaced = editOutermost(root, matches, assign, this.budget);
    return count === 0 ? undefined : this.withEffect(replaced!, matches);
  }

  merge(root: Json, matches: Json[]): Json | undefined {
    const fitting = matches.filter((match) => this.fitsAt(match));
    if (fitting.length === 0) return undefined;
    const { budget, call, hasEarlyIndex, i, value } = this;
    const result = mergeMatches(root, fitting, value, budget);
    if (call.propagating && (hasEarlyIndex || matches.some(mayBePacked) || overlap(root, matches)))
      this.effect = effectOf(call, i, result, fitting);
    return result;
  }

  /** Sets `effect`, if the path needs that. @returns the new root */
  private withEffect(root: Json, matches: Json[], added?: Json[]): Json {
    if (this.hasEarlyIndex) this.effect = effectOf(this.call, this.i, root, matches, added);
    return root;
  }

  private fitsAt(match: Json): boolean {
    const fits = match.depth + this.height <= MAX_DEPTH;
    this.isComplete &&= fits;
    return fits;
  }
}

export function set(call: Call): void {
  const { args, reply } = call;
  const { condition, floats } = args.count === 4 ? NO_OPTIONS : parseOptions(call);
  const e = call.write(1);
  const document = documentAt(call, e);
  const path = pathAt(args, 2);
  const parser = parserAt(args, 3);
  const value = floats === undefined ? parser.parse() : withShortFloats(parser.parse(), floats);
  if (path.keys?.length === 0) {
    const isWanted = condition !== (document === undefined ? 'XX' : 'NX');
    conclude(call, document, isWanted ? value : undefined);
    if (isWanted && e !== 0 && call.db.isVolatile(e) && (call.propagating || call.isReplayed))
      propagateAll(call, [requestOf(call), ...applyTtlRule(call, 1)]);
  } else if (
    document !== undefined &&
    condition !== 'NX' &&
    overwrites(document, path, value, parser.height)
  ) {
    valueChanged(call, 1, document, 'json.set');
    reply.ok();
  } else {
    const budget = writeBudget(call, path);
    const assignment = new Assignment(call, 1, path, detach(value), parser.height, budget);
    conclude(call, document, assigned(document?.root, assignment, condition), assignment);
  }
}

/** The fast path, in place (bench: json). @returns whether it applied */
function overwrites(
  document: JsonDocument,
  { keys }: JsonPath,
  value: Json,
  height: number,
): boolean {
  const { root } = document;
  if (keys === undefined || keys.length + height > MAX_DEPTH || root.big !== undefined)
    return false;
  const old = follow(root, keys, new Budget());
  return old !== undefined && document.overwrite(old, value);
}

function requestOf({ args }: Call): Uint8Array[] {
  return Array.from({ length: args.count }, (_, i) => args.view(i));
}

function assigned(
  root: Json | undefined,
  assignment: Assignment,
  condition: SetOptions['condition'],
): Json | undefined {
  const action = condition === 'NX' ? 'keep' : 'replace';
  const created = condition === 'XX' ? undefined : assignment.createDeep(root, action);
  if (created !== undefined) return created ?? raise(TOO_DEEP);
  if (root === undefined) return condition === 'XX' ? undefined : assignment.create();
  if (condition === 'NX' && !assignment.path.isSingle) throw NOT_STATIC;
  const matches = assignment.matchesIn(root);
  if (matches.length > 0) return condition === 'NX' ? undefined : assignment.replace(root, matches);
  return condition === 'XX' ? undefined : assignment.checkNew().add(root);
}

function parseOptions(call: Call): SetOptions {
  const cursor = new ArgCursor(call.args, 4);
  const options = { ...NO_OPTIONS };
  while (cursor.hasNext) {
    if (options.condition === undefined && cursor.take('NX')) options.condition = 'NX';
    else if (options.condition === undefined && cursor.take('XX')) options.condition = 'XX';
    else if (cursor.take('FPHA')) {
      checkCount(call, cursor.at + 1);
      options.floats = FLOAT_KINDS.get(cursor.text().toUpperCase());
      if (options.floats === undefined) throw BAD_FPHA;
    } else throw SYNTAX_ERROR;
  }
  return options;
}

function conclude(
  call: Call,
  document: JsonDocument | undefined,
  root: Json | undefined,
  assignment?: Assignment,
): void {
  if (root !== undefined) store(call, 1, document, root);
  if (assignment !== undefined) propagateAll(call, assignment.effect);
  if (root === undefined || assignment?.isComplete === false) call.reply.nil();
  else call.reply.ok();
}

export function merge(call: Call): void {
  if (call.args.count > 4) throw SYNTAX_ERROR;
  const document = documentAt(call, call.write(1));
  const patch = Assignment.at(call, 1, (path) => writeBudget(call, path));
  conclude(call, document, patched(document?.root, patch), patch);
}

function patched(root: Json | undefined, patch: Assignment): Json | undefined {
  const created = patch.createDeep(root, 'merge');
  if (created !== undefined) return created ?? raise(TOO_DEEP);
  if (root === undefined) return patch.create();
  const matches = patch.matchesIn(root);
  return matches.length > 0 ? patch.merge(root, matches) : patch.checkNew().add(root);
}

/**
 * Each triplet is validated against its document as it was before the command, and applied on top
 * of the earlier triplets.
 */
export function mset(call: Call): void {
  const { args, reply } = call;
  checkCount(call, 1 + 3 * Math.ceil((args.count - 1) / 3));
  const shared = writeBudget(call, { isSingle: false });
  const changes = new Map<string, { i: number; document: JsonDocument | undefined; root: Json }>();
  const isDeep = createsDeepPaths(call);
  /** Whether to propagate each triplet that was applied as a JSON.SET. */
  let needsEffects = isDeep;
  const effects: Requests = [];
  const wholeKeys: number[] = [];
  let isComplete = true;
  for (let i = 1; i < args.count; i += 3) {
    const document = documentAt(call, call.write(i));
    const assignment = Assignment.at(call, i, (path) =>
      path.isSingle || call.isReplayed ? writeBudget(call, path) : shared,
    );
    const changed = changes.get(args.text(i))?.root;
    const now = changed ?? document?.root;
    // An earlier triplet may have created the key with a deep path.
    const before = document?.root ?? (isDeep ? now : undefined);
    let root = assignment.createDeep(now, 'replace');
    if (root === null && now === undefined) throw TOO_DEEP;
    if (root === undefined)
      root = appliedTo(before ?? assignment.create(), changed, assignment, args.count > 4);
    needsEffects ||= assignment.hasEarlyIndex;
    isComplete &&= Boolean(root) && assignment.isComplete;
    if (!root) continue;
    changes.set(args.text(i), { i, document, root });
    if (assignment.path.keys?.length === 0) wholeKeys.push(i);
    if (assignment.effect.length > 0) effects.push(...assignment.effect);
    else if (call.propagating)
      effects.push(['JSON.SET', args.view(i), args.view(i + 1), args.view(i + 2)]);
  }
  for (const { document, root } of changes.values()) checkSize(call, root, document);
  for (const { i, document, root } of changes.values()) store(call, i, document, root);
  const ttls = wholeKeys.flatMap((i) => applyTtlRule(call, i));
  if (needsEffects || ttls.length > 0)
    propagateAll(call, [...(needsEffects ? effects : [requestOf(call)]), ...ttls]);
  if (isComplete) reply.ok();
  else reply.nil();
}

/**
 * @param changed the root after the earlier triplets, if they have changed it
 * @param hasOthers whether the command has other triplets
 */
function appliedTo(
  first: Json,
  changed: Json | undefined,
  assignment: Assignment,
  hasOthers: boolean,
): Json | undefined {
  // Without a match, a path that cannot name a new member fails the whole command.
  const canAdd = typeof assignment.path.keys?.at(-1) === 'object';
  let matches = assignment.matchesIn(first, hasOthers && canAdd);
  if (matches.length === 0) assignment.checkNew();
  if (changed !== undefined) matches = assignment.matchesIn(changed, true);
  const now = changed ?? first;
  return matches.length > 0 ? assignment.replace(now, matches) : assignment.add(now);
}

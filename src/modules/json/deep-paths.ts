/**
 * Writes that create the objects missing along their path (`json-auto-create-deep-paths`). Only the
 * member names at the end of a path can be created: `b.c` in `$.a[*].b.c`, in each match of `$.a[*]`.
 */
import { editMatches } from './edit.js';
import type { JsonPath, Query } from './path/tree.js';
import { addMatch } from './path/values.js';
import { OBJECT } from './value/item.js';
import { Cursor, Json } from './value/json.js';
import type { Budget } from './value/limits.js';
import { Rewriter, withChild } from './value/rewriter.js';

/** @param old undefined for a value that is being created @returns the new value */
type Write = (old: Json | undefined, match: number) => Json;

export class DeepPath {
  /** The matches of the path, and the objects in which the rest of it is missing. */
  readonly matches: Json[] = [];
  /** The depth of the deepest value to create; 0 if there is none. */
  depth = 0;
  private readonly names: Json[] = [];
  /** For each match, how many of the names exist. */
  private readonly existing: number[] = [];

  /** @param find evaluates a path in `root` */
  constructor(
    private readonly root: Json,
    path: JsonPath,
    private readonly budget: Budget,
    find: (path: JsonPath) => Json[],
  ) {
    const selectors = [...(path.expression as Query).selectors];
    for (let last = selectors.at(-1); last?.kind === 'keys'; last = selectors.at(-1)) {
      const [name] = last.keys;
      if (last.keys.length > 1 || typeof name !== 'object') break;
      this.names.unshift(name);
      selectors.pop();
    }
    if (this.names.length === 0) return;
    const descends = selectors.at(-1)?.kind === 'descend';
    if (descends) selectors.pop();
    const expression: Query = { kind: 'query', from: '$', selectors, keys: undefined };
    for (const start of find({ ...path, expression })) this.visit(start, descends);
  }

  /** The names to create in the only match; none if there are several matches. */
  get missing(): Json[] {
    return this.matches.length === 1 ? this.names.slice(this.existing[0]) : [];
  }

  /** @returns the new root */
  write(write: Write): Json {
    const { budget, existing, matches, names, root } = this;
    const put = (old: Json | undefined, level: number, match: number): Json => {
      const name = names[level];
      if (name === undefined) return write(old, match);
      const object = old ?? Json.empty(OBJECT);
      // After `..`, the write at another match may have put a value in the way.
      if (object.type !== OBJECT) return object;
      const child = object.child(name, budget);
      const value = put(child, level + 1, match);
      if (child !== undefined) return withChild(object, child.index, value, budget);
      return new Rewriter(object, budget).keepUntil().add(value, name).finish();
    };
    return editMatches(root, matches, (value, i) => put(value, existing[i]!, i), budget)!;
  }

  private visit(start: Json, descends: boolean): void {
    const { budget, names } = this;
    let value = start;
    let level = 0;
    for (; level < names.length; level++) {
      const child = value.child(names[level]!, budget);
      if (child === undefined) break;
      value = child;
    }
    if (level === names.length || value.type === OBJECT) {
      addMatch(this.matches, value, budget);
      this.existing.push(level);
      if (level < names.length) this.depth = Math.max(this.depth, start.depth + names.length);
    }
    if (!descends || !start.isContainer) return;
    const cursor = new Cursor(start);
    for (let child = cursor.next(); child; child = cursor.next()) this.visit(child, true);
  }
}

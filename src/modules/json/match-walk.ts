/**
 * Visits the matches of a path in document order, so that a write passes each container on the way
 * to them once, front to back. Only the ancestors of the current match are held: a tree of all
 * matches would survive several garbage collections, which costs more than the write itself.
 *
 * The caller recurses from the root, at depth 0. At each value it calls `takeMatches`, and then
 * `nextChild` until that returns undefined. It must visit or `skip` each child that it gets.
 */
import type { Json } from './value/json.js';
import type { Budget } from './value/limits.js';

export class MatchWalk {
  /** The indexes of the matches, in document order. Duplicates keep their order. */
  readonly order: number[];
  /** The position of the current match in `order`. */
  position = -1;
  /** The values from the root down to the current match, by depth. */
  private readonly path: Json[];
  private depth = 0;
  /** The depth of the innermost visited value that is or contains the current match, or -1. */
  private within = 0;

  constructor(
    root: Json,
    private readonly matches: readonly Json[],
    private readonly budget: Budget,
  ) {
    this.path = [root];
    this.order = matches.map((_, i) => i);
    if (matches.some((match, i) => i > 0 && compare(matches[i - 1]!, match) > 0))
      this.order.sort((a, b) => compare(matches[a]!, matches[b]!));
    this.advance();
  }

  /** Passes the matches of the visited value itself. @returns the new `position` */
  takeMatches(depth: number): number {
    while (this.within === depth && this.depth === depth) this.advance();
    return this.position;
  }

  /** Whether the value that is visited at `depth` has more matches. */
  hasMore(depth: number): boolean {
    return this.within >= depth;
  }

  /** Enters the next child that is or contains a match. */
  nextChild(depth: number): Json | undefined {
    return this.hasMore(depth) ? this.path[++this.within] : undefined;
  }

  /** Passes all remaining matches in the value that is visited at `depth`. */
  skip(depth: number): void {
    while (this.hasMore(depth)) this.advance();
  }

  private advance(): void {
    const { order, path } = this;
    if (++this.position === order.length) {
      this.within = -1;
      return;
    }
    let value = this.matches[order[this.position]!]!;
    const { depth } = value;
    this.budget.spend(2 * depth);
    while (path.length <= depth) path.push(value);
    let shared = Math.min(depth, this.depth);
    for (let level = depth; level > 0; level--, value = value.parent!) {
      if (level <= shared && path[level]!.index !== value.index) shared = level - 1;
      path[level] = value;
    }
    this.depth = depth;
    this.within = shared;
  }
}

/** Document order. A container comes before the values in it. */
function compare(first: Json, second: Json): number {
  let a = first;
  let b = second;
  let result = a.depth - b.depth;
  for (let n = result; n > 0; n--) a = a.parent!;
  for (let n = result; n < 0; n++) b = b.parent!;
  for (; a !== b && a.parent !== undefined; a = a.parent, b = b.parent!)
    if (a.index !== b.index) result = a.index - b.index;
  return result;
}

/**
 * Intersections and unions of matchers. An intersection leapfrogs: its rarest child proposes a document, and
 * the others skip to it or past it. A union keeps its children in a heap, ordered by their next document.
 */
import { checkLimit, LIMITS } from '../limits.js';
import type { PostingCursor } from '../storage/posting-cursor.js';
import type { DocIterator, Matcher, QueryContext } from './matchers.js';
import { isCloseInAnyOrder, isCloseInOrder, Positions } from './proximity.js';

const NO_PARTS: readonly Matcher[] = [];
const POSITIONS_PER_STEP = 8;
const MAX_POSITIONS = LIMITS['steps to test a document'] * POSITIONS_PER_STEP;

function positionsOf(parts: readonly Matcher[], id: number, into: number[], from: number): number {
  let count = from;
  for (const { iterator } of parts) count = iterator.positions?.(id, into, count) ?? count;
  return count;
}

export class Intersection implements DocIterator {
  readonly estimate: number;
  private readonly byRarity: Matcher[];
  /** The children's cursors, if each child is one posting list. */
  private readonly cursors: PostingCursor[] | undefined;
  /** One list for each child. Undefined if the distance between the children does not matter. */
  private readonly lists: Positions[] | undefined;

  /** @param slop how many other words may come between the words of the children */
  constructor(
    private readonly parts: readonly Matcher[],
    private readonly context: QueryContext,
    private readonly slop: number,
    private readonly inOrder: boolean,
  ) {
    this.byRarity = parts.toSorted((a, b) => a.iterator.estimate - b.iterator.estimate);
    this.estimate = this.byRarity[0].iterator.estimate;
    const cursors = this.byRarity.map(({ iterator }) => iterator.wholeList);
    this.cursors = cursors.every((cursor) => cursor !== undefined) ? cursors : undefined;
    this.lists = slop < Infinity || inOrder ? parts.map(() => new Positions()) : undefined;
  }

  seek(target: number, limit: number, isFresh: boolean): number {
    const { cursors, lists } = this;
    for (const part of isFresh && cursors ? this.parts : NO_PARTS) {
      part.reset();
      part.next(target, limit);
    }
    for (let id = target; ; id++) {
      id = cursors ? this.inAllLists(cursors, id, limit) : this.inAllParts(id, limit);
      if (id >= limit || lists === undefined || this.isClose(id, lists)) return id;
    }
  }

  /** Like `inAllParts`, without the cost of the matchers. */
  private inAllLists(cursors: PostingCursor[], target: number, limit: number): number {
    let id = target;
    let seeks = 0;
    for (let i = 0; i < cursors.length && id < limit; seeks++) {
      const found = cursors[i].seek(id);
      i = found === id || i === 0 ? i + 1 : 0;
      id = found;
    }
    this.context.steps += seeks;
    return id;
  }

  private inAllParts(target: number, limit: number): number {
    const { byRarity } = this;
    let id = target;
    for (let i = 0; i < byRarity.length && id < limit;) {
      // The other children only test the proposal, so that a range does not scan ahead for its next match.
      const found = byRarity[i].next(id, i === 0 ? limit : id + 1);
      i = found === id || i === 0 ? i + 1 : 0;
      id = found;
    }
    return id;
  }

  /** Children without positions, such as numeric ranges, do not count. */
  private isClose(id: number, lists: Positions[]): boolean {
    let count = 0;
    let positions = 0;
    for (const part of this.parts) {
      positions += lists[count].read(part, id);
      if (positions > MAX_POSITIONS)
        checkLimit('steps to test a document', positions / POSITIONS_PER_STEP);
      if (lists[count].length > 0) count++;
    }
    this.context.steps += Math.ceil(positions / POSITIONS_PER_STEP);
    if (count < 2) return true;
    return (this.inOrder ? isCloseInOrder : isCloseInAnyOrder)(lists, count, this.slop + count - 1);
  }

  score(id: number): number {
    let sum = 0;
    for (const part of this.parts) sum += part.score(id);
    return sum;
  }

  positions(id: number, into: number[], from: number): number {
    return positionsOf(this.parts, id, into, from);
  }

  children(): Matcher[] {
    return this.inOrder ? [...this.parts] : this.byRarity;
  }
}

export class Union implements DocIterator {
  readonly estimate: number;
  /** A min-heap of the children's numbers. `bounds` has a lower bound on the next document of each. */
  private readonly heap: Int32Array;
  private readonly bounds: Int32Array;
  /** The numbers of the children that match, as set by `collect`. */
  private readonly found: Int32Array;
  private foundCount = 0;

  /** @param takesBest whether the score is the best child's, instead of the sum */
  constructor(
    private readonly parts: readonly Matcher[],
    private readonly takesBest: boolean,
  ) {
    this.estimate = parts.reduce((sum, { iterator }) => sum + iterator.estimate, 0);
    this.heap = Int32Array.from(parts.keys());
    this.bounds = new Int32Array(parts.length);
    this.found = new Int32Array(parts.length);
  }

  seek(target: number, limit: number, isFresh: boolean): number {
    const { bounds, heap, parts } = this;
    if (isFresh) bounds.fill(-1);
    for (;;) {
      const top = heap[0];
      const bound = bounds[top];
      if (bound >= limit) return bound;
      const id = parts[top].next(Math.max(bound, target), limit);
      if (id === bound) return id;
      bounds[top] = id;
      let at = 0;
      for (let below = 1; below < heap.length; below = 2 * at + 1) {
        if (below + 1 < heap.length && bounds[heap[below + 1]] < bounds[heap[below]]) below++;
        if (bounds[heap[below]] >= id) break;
        heap[at] = heap[below];
        at = below;
      }
      heap[at] = top;
    }
  }

  /** Lists the children that match, in query order, so that equal documents get exactly equal sums. */
  private collect(id: number, at = 0): void {
    const { found, heap } = this;
    if (at === 0) this.foundCount = 0;
    if (at >= heap.length || this.bounds[heap[at]] > id) return;
    const number = heap[at];
    if (this.parts[number].matches(id)) {
      let i = this.foundCount++;
      for (; i > 0 && found[i - 1] > number; i--) found[i] = found[i - 1];
      found[i] = number;
    }
    this.collect(id, 2 * at + 1);
    this.collect(id, 2 * at + 2);
  }

  score(id: number): number {
    this.collect(id);
    let total = 0;
    for (let i = 0; i < this.foundCount; i++) {
      const score = this.parts[this.found[i]].score(id);
      total = this.takesBest ? Math.max(total, score) : total + score;
    }
    return total;
  }

  positions(id: number, into: number[], from: number): number {
    return positionsOf(this.children(id), id, into, from);
  }

  children(id: number): Matcher[] {
    this.collect(id);
    const children: Matcher[] = [];
    for (let i = 0; i < this.foundCount; i++) children.push(this.parts[this.found[i]]);
    return children;
  }
}

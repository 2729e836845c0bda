/** The distances between matched words: for phrases, SLOP and INORDER, and for the scorers that use them. */
import type { Matcher } from './matchers.js';

/** The ascending positions of one matcher in one document. The array is reused. */
export class Positions {
  values: number[] = [];
  length = 0;
  /** The reader's index. */
  at = 0;

  /** @returns the number of positions */
  read({ iterator }: Matcher, id: number): number {
    const { values } = this;
    const length = iterator.positions?.(id, values, 0) ?? 0;
    this.length = length;
    this.at = 0;
    for (let i = 1; i < length; i++) {
      if (values[i] >= values[i - 1]) continue;
      this.values = Array.from(Int32Array.from(values.slice(0, length)).sort());
      break;
    }
    return length;
  }

  /** Skips the positions below `least`. @returns the next position, or -1 */
  from(least: number): number {
    while (this.at < this.length && this.values[this.at] < least) this.at++;
    return this.at < this.length ? this.values[this.at] : -1;
  }
}

/**
 * Whether one position can be chosen from each of the first `count` lists, ascending, with the last at most
 * `span` after the first.
 */
export function isCloseInOrder(lists: Positions[], count: number, span: number): boolean {
  for (let first = lists[0].from(0); first >= 0; first = lists[0].from(first + 1)) {
    let last = first;
    for (let i = 1; i < count; i++) {
      last = lists[i].from(last + 1);
      if (last < 0) return false;
    }
    if (last - first <= span) return true;
  }
  return false;
}

export function isCloseInAnyOrder(lists: Positions[], count: number, span: number): boolean {
  let last = 0;
  for (let before = -1; before < last;) {
    before = last;
    for (let i = 0; i < count; i++) {
      const position = lists[i].from(last - span);
      if (position < 0) return false;
      last = Math.max(last, position);
    }
  }
  return true;
}

/**
 * The number by which TFIDF and BM25 divide a score. The root's matching children are taken in pairs, and
 * this is the Euclidean norm of each pair's smallest distance.
 */
export function distancePenalty(root: Matcher, id: number): number {
  const children = root.iterator.children?.(id) ?? [];
  if (children.length < 2) return 1;
  const lists = children.flatMap((child) => {
    const list = new Positions();
    return list.read(child, id) > 0 ? [list] : [];
  });
  let squares = 0;
  for (let i = 1; i < lists.length; i += 2)
    squares += smallestDistance(lists[i - 1], lists[i]) ** 2;
  return squares > 0 ? Math.floor(Math.sqrt(squares)) : children.length - 1;
}

function smallestDistance(a: Positions, b: Positions): number {
  let least = Infinity;
  for (let i = 0, k = 0; i < a.length && k < b.length && least > 1;) {
    least = Math.min(least, Math.abs(a.values[i] - b.values[k]));
    if (a.values[i] < b.values[k]) i++;
    else k++;
  }
  return least;
}

/** A k-way merge and a sort that yield regularly, for use in long reads. */

import { siftDown } from '../../../datastructs/heap.js';
import type { Work } from '../../../datastructs/work.js';

/** The number of rows or keys between two yields. */
export const STEP = 256;
const SORT_STEP = 8 * STEP;

/**
 * Merges sorted runs: visits their items in order of rank. On a tie, the earlier run comes first.
 */
export function* merge<Rank extends number | bigint | string>(
  lengths: readonly number[],
  rankOf: (run: number, at: number) => Rank,
  visit: (run: number, at: number) => void,
): Work {
  type Head = { run: number; at: number; rank: Rank };
  // Reversed, so that the first item is on top of the heap.
  const compare = (a: Head, b: Head) =>
    a.rank === b.rank ? b.run - a.run : a.rank < b.rank ? 1 : -1;
  const heap: Head[] = [];
  for (const [run, length] of lengths.entries()) {
    if (length > 0 && heap.push({ run, at: 0, rank: rankOf(run, 0) }) % STEP === 0) yield;
  }
  for (let i = (heap.length >> 1) - 1; i >= 0; i--) {
    siftDown(heap, heap[i]!, i, heap.length, compare);
    if (i > 0 && i % STEP === 0) yield;
  }
  for (let n = 1; heap.length > 0; n++) {
    let head = heap[0]!;
    visit(head.run, head.at++);
    if (head.at < lengths[head.run]!) head.rank = rankOf(head.run, head.at);
    else head = heap.pop()!;
    if (heap.length > 0) siftDown(heap, head, 0, heap.length, compare);
    if (n % STEP === 0) yield;
  }
}

/** The distinct strings in order. It merges the runs that are in order already, as most keys are. */
export function* sorted(texts: Iterable<string>): Work<string[]> {
  let runs: string[][] = [];
  let run: string[] = [];
  let work = 0;
  for (const text of texts) {
    if (run.length > 0 && run[run.length - 1]! < text) run.push(text);
    else runs.push((run = [text]));
    if (++work % SORT_STEP === 0) yield;
  }
  while (runs.length > 1) {
    const longer: string[][] = [];
    for (let i = 0; i < runs.length; i += 2) {
      const merger = new Merger(runs[i]!, runs[i + 1] ?? []);
      while (!merger.advance()) yield;
      longer.push(merger.result);
      work += merger.result.length;
      if (work < SORT_STEP) continue;
      work = 0;
      yield;
    }
    runs = longer;
  }
  return runs[0] ?? [];
}

/** The union of two sorted lists of distinct strings. */
class Merger {
  readonly result: string[] = [];
  private i = 0;
  private k = 0;

  constructor(
    private readonly a: readonly string[],
    private readonly b: readonly string[],
  ) {}

  /** @returns whether the result is complete */
  advance(): boolean {
    const { a, b, result } = this;
    for (let n = 0; n < SORT_STEP; n++) {
      if (this.k === b.length) {
        if (this.i === a.length) return true;
        result.push(a[this.i++]!);
      } else if (this.i === a.length || b[this.k]! < a[this.i]!) result.push(b[this.k++]!);
      else if (b[this.k] === a[this.i]) this.k++;
      else result.push(a[this.i++]!);
    }
    return false;
  }
}

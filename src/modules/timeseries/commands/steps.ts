/** A k-way merge and a sort that yield regularly, for use in long reads. */

import { siftDown } from '../../../datastructs/heap.js';
import type { Work } from '../../../datastructs/work.js';

/** The number of rows or keys between two yields. */
export const STEP = 256;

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

export function* sorted(texts: Iterable<string>): Work<string[]> {
  let run: string[] = [];
  const runs = [];
  for (const text of texts) {
    if (run.push(text) < STEP) continue;
    runs.push(run.sort());
    run = [];
    yield;
  }
  const all = [...runs, run.sort()];
  const result: string[] = [];
  const textAt = (i: number, at: number) => all[i]![at]!;
  yield* merge(
    all.map(({ length }) => length),
    textAt,
    (i, at) => result.push(textAt(i, at)),
  );
  return result;
}

/**
 * A top-k sort that yields when the query's budget says so. A heap holds the best items so far, with the worst
 * of them on top.
 */
import { siftDown } from '../../datastructs/heap.js';
import type { Work } from '../../datastructs/work.js';
import type { Budget } from './budget.js';

/** The first `count` items in sorted order. */
export function* topK<T>(
  items: readonly T[],
  count: number,
  compare: (a: T, b: T) => number,
  budget: Budget,
): Work<T[]> {
  const heap = items.slice(0, count);
  const size = heap.length;
  if (size === 0) return heap;
  const sink = (item: T, from: number, end: number) => siftDown(heap, item, from, end, compare);
  for (let i = size >> 1; i >= 0; i--) if (budget.spend(sink(heap[i], i, size))) yield;
  for (let i = size; i < items.length; i++) {
    if (budget.spend(compare(items[i], heap[0]) < 0 ? sink(items[i], 0, size) : 1)) yield;
  }
  for (let end = size - 1; end > 0; end--) {
    const item = heap[end];
    heap[end] = heap[0];
    if (budget.spend(sink(item, 0, end))) yield;
  }
  return heap;
}

/** Sift-down for a binary heap in an array: the basis of heapify, replace-top and heapsort. */

/**
 * Puts `item` at index `from` and moves it down until no child before `end` is greater.
 * @returns the approximate number of comparisons
 */
export function siftDown<T>(
  heap: T[],
  item: T,
  from: number,
  end: number,
  compare: (a: T, b: T) => number,
): number {
  let at = from;
  let steps = 1;
  for (let child = 2 * at + 1; child < end; child = 2 * at + 1, steps += 2) {
    if (child + 1 < end && compare(heap[child + 1], heap[child]) > 0) child++;
    if (compare(heap[child], item) <= 0) break;
    heap[at] = heap[child];
    at = child;
  }
  heap[at] = item;
  return steps;
}

/** The one operation from which a binary heap in an array is built, replaced at its top, and sorted. */

/**
 * Puts `item` at index `from` and moves it down until no child below `end` is greater.
 * @returns about how many comparisons it took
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

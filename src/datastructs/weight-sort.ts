/**
 * Sorts by numbers that are known before: a stable merge sort that compares them in its own loop.
 * `Array.prototype.sort` calls a function for each comparison, and those calls are most of its time.
 */
import type { Compare } from './partial-sort.js';

/** @param tie the order of two indexes whose weights are equal @returns the indexes, by rising weight */
export function sortByWeight(weights: readonly number[], tie: Compare<number>): number[] {
  const count = weights.length;
  let from: number[] = [];
  for (let i = 0; i < count; i++) from.push(i);
  let to = from.slice();
  for (let width = 1; width < count; width *= 2) {
    for (let k = 0; k < count; ) {
      const middle = Math.min(k + width, count);
      const end = Math.min(middle + width, count);
      let left = k;
      let right = middle;
      while (left < middle && right < end) {
        const a = from[left]!;
        const b = from[right]!;
        const isRightFirst = weights[a] === weights[b] ? tie(a, b) > 0 : weights[a]! > weights[b]!;
        to[k++] = isRightFirst ? from[right++]! : from[left++]!;
      }
      while (left < middle) to[k++] = from[left++]!;
      while (right < end) to[k++] = from[right++]!;
    }
    [from, to] = [to, from];
  }
  return from;
}

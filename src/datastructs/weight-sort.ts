/**
 * A stable merge sort by precomputed numeric weights, with the comparison inlined.
 * `Array.prototype.sort` spends most of its time calling the comparator.
 */
import type { Compare } from './partial-sort.js';

/**
 * @param tie compares two indexes whose weights are equal
 * @returns the indexes, in ascending order of weight
 */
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

/**
 * A stable merge sort by precomputed numeric weights, with the comparison inlined.
 * `Array.prototype.sort` spends most of its time calling the comparator.
 *
 * It starts from the ascending runs of its input, so k sorted parts take log k passes.
 */
import type { Compare } from './partial-sort.js';

/** Allocating takes as long as sorting a hundred weights, so short inputs share their memory. */
const SHARED_MAX_COUNT = 4096;
let shared: Workspace | undefined;

/** The indexes before and after a pass, and the end of each run. */
type Workspace = readonly [Int32Array, Int32Array, Int32Array];

function workspace(count: number): Workspace {
  return [new Int32Array(count), new Int32Array(count), new Int32Array(count)];
}

/**
 * @param tie compares two indexes whose weights are equal
 * @returns an array that begins with the indexes below `count`, in ascending order of weight. It is
 *   valid until the next call.
 */
export function sortByWeight(
  weights: ArrayLike<number>,
  count: number,
  tie: Compare<number>,
): Int32Array {
  shared ??= workspace(SHARED_MAX_COUNT);
  let [from, to, ends] = count <= SHARED_MAX_COUNT ? shared : workspace(count);
  let runs = 0;
  for (let i = 0; i < count; i++) {
    from[i] = i;
    ends[runs] = i + 1;
    runs += i + 1 === count ? 1 : oneIfAbove(weights, tie, i, i + 1);
  }
  for (; runs > 1; runs = (runs + 1) >> 1) {
    for (let run = 0, k = 0; run < runs; run += 2) {
      const middle = ends[run]!;
      const end = ends[Math.min(run + 1, runs - 1)]!;
      ends[run >> 1] = end;
      let left = k;
      let right = middle;
      while (left < middle && right < end) {
        const a = from[left]!;
        const b = from[right]!;
        // A branch here would be mispredicted half of the time.
        const takesRight = oneIfAbove(weights, tie, a, b);
        to[k++] = a ^ ((a ^ b) & (0 - takesRight));
        right += takesRight;
        left += 1 - takesRight;
      }
      while (left < middle) to[k++] = from[left++]!;
      while (right < end) to[k++] = from[right++]!;
    }
    [from, to] = [to, from];
  }
  return from;
}

function oneIfAbove(
  weights: ArrayLike<number>,
  tie: Compare<number>,
  a: number,
  b: number,
): number {
  const x = weights[a]!;
  const y = weights[b]!;
  return x === y ? Number(tie(a, b) > 0) : Number(x > y);
}

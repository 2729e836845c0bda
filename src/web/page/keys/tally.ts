/**
 * Adds up the slices of a scan for one level of prefixes, in bounded memory. When there are too many
 * prefixes, the smallest are dropped. A prefix that is added after that may have been dropped
 * before, so its figures are lower bounds. The totals are always exact.
 */
import type { PrefixCounts } from '../../contract/keys.js';

export interface Branch {
  prefix: string;
  count: number;
  bytes: number;
  isExact: boolean;
}

/** The prefixes that survive a cut, for each of the two measures. */
export const BRANCHES_KEPT = 5000;

export class Tally {
  count = 0;
  bytes = 0;
  #branches: Map<string, Branch> = new Map();
  #hasDropped = false;

  add(slice: PrefixCounts) {
    this.count += slice.count;
    this.bytes += slice.bytes;
    for (const [prefix, count, bytes] of slice.branches) {
      const branch = this.#branches.get(prefix);
      if (branch === undefined) {
        this.#branches.set(prefix, { prefix, count, bytes, isExact: !this.#hasDropped });
      } else {
        branch.count += count;
        branch.bytes += bytes;
      }
    }
    if (this.#branches.size <= 3 * BRANCHES_KEPT) return;
    const kept = [...this.top('count', BRANCHES_KEPT), ...this.top('bytes', BRANCHES_KEPT)];
    this.#branches = new Map(kept.map((branch) => [branch.prefix, branch]));
    this.#hasDropped = true;
  }

  top(measure: 'count' | 'bytes', length: number) {
    return [...this.#branches.values()].sort((a, b) => b[measure] - a[measure]).slice(0, length);
  }
}

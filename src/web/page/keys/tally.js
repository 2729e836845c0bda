/**
 * Adds up the slices of a scan for one level of prefixes, in bounded memory. When there are too many
 * prefixes, the smallest are dropped. A prefix that is added after that may have been dropped
 * before, so its figures are lower bounds. The totals are always exact.
 */

/**
 * @typedef {{ prefix: string, count: number, bytes: number, isExact: boolean }} Branch
 * @typedef {object} Counts
 * @property {number} count
 * @property {number} bytes
 * @property {[prefix: string, count: number, bytes: number][]} branches prefixes in latin1
 */

/** The prefixes that survive a cut, for each of the two measures. */
export const BRANCHES_KEPT = 5000;

export class Tally {
  count = 0;
  bytes = 0;
  /** @type {Map<string, Branch>} */
  #branches = new Map();
  #hasDropped = false;

  /** @param {Counts} slice */
  add(slice) {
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

  /** @param {'count' | 'bytes'} measure @param {number} length */
  top(measure, length) {
    return [...this.#branches.values()].sort((a, b) => b[measure] - a[measure]).slice(0, length);
  }
}

/**
 * Uniform samples of a dict's entries. In a large dict each sample is a cache miss, so the numbers
 * for several evictions are drawn and loaded together, and their misses overlap.
 */

import type { Dict } from '../../datastructs/dict.js';
import { randomEntry } from '../../datastructs/dict-random.js';

const DRAWS_AT_ONCE = 64;
/** A smaller dict stays in the cache, and may change much between two draws. */
const LARGE_FROM = 16 * 1024;

export class EntrySampler {
  private readonly drawn = new Int32Array(DRAWS_AT_ONCE);
  private left = 0;
  /** Keeps the loads from being optimized away. */
  loaded = 0;

  /** @param dict must not be empty */
  next(dict: Dict, random: () => number): number {
    if (dict.size < LARGE_FROM) return randomEntry(dict, random);
    if (this.left === 0) this.draw(dict, random);
    const e = this.drawn[--this.left]!;
    return dict.isUsed(e) ? e : randomEntry(dict, random);
  }

  private draw(dict: Dict, random: () => number): void {
    const { drawn } = this;
    const count = dict.entryTop - 1;
    for (let i = 0; i < DRAWS_AT_ONCE; i++) drawn[i] = 1 + random() * count;
    let loaded = 0;
    for (let i = 0; i < DRAWS_AT_ONCE; i++) loaded ^= dict.meta(drawn[i]!);
    this.loaded = loaded & 1;
    this.left = DRAWS_AT_ONCE;
  }
}

/**
 * Heavy hitters: finds the names with the largest sums among very many, in little memory and time.
 *
 *     tracked names, with the largest sums       each has its bytes and a sum that is exact,
 *         | a 907 | q 811 | … | h 120 |          apart from the estimate that it entered with
 *
 *     count-min sketch, for all other names      2 rows of counters; a name hashes to one counter
 *         | 3 | 9 | 0 | 7 | …                    per row. A counter sums all names that share it,
 *         | 0 | 7 | 4 | 9 | …                    so the smaller of the two is an upper bound on
 *                                                the name's sum, and usually close to it
 *
 * A tracked name costs one index lookup. Any other name increments its two counters. Once its
 * estimate is clearly greater than the smallest tracked sum, it replaces that name. The replaced
 * name returns to the sketch, where its counters are raised to its sum if they are lower (a
 * conservative update).
 *
 * A sum is never underestimated. It is overestimated by the sketch's error at the time when the
 * name became tracked. With probability 15/16, that error is at most 4 / width of the sketch's
 * total (Markov's inequality, for two rows), where a row has at least 160 counters per requested
 * name. Names with the same 32-bit hash count as one, so the caller must use a hash that clients
 * cannot predict.
 *
 * Source: Cormode, Muthukrishnan: "An Improved Data Stream Summary: The Count-Min Sketch", 2005;
 * Estan, Varghese: "New Directions in Traffic Measurement and Accounting", 2002 (conservative
 * update); Roy, Khan, Alonso: "Augmented Sketch: Faster and More Accurate Stream Processing", 2016.
 */

import { DOUBLE_FIELD } from './double-field.js';
import { ownBytes } from './memory/own-bytes.js';

/** Names tracked per requested name, so that the last requested ranks are accurate too. */
const KEPT_PER_ASKED = 10;
/** Counters per row for each tracked name. */
const COUNTERS_PER_NAME = 16;
/**
 * A name replaces a tracked one only if its estimate is greater by this fraction of the mean
 * counter value. Otherwise names with similar sums would constantly evict each other.
 */
const NOISE = 1 / 8;
/** The first row is indexed by the hash's low bits, the second by the bits from this one up. */
const SECOND_ROW_SHIFT = 16;

export interface HeavyHitter {
  readonly name: Buffer;
  readonly sum: number;
}

export class HeavyHitters {
  /** The sum of all amounts added. */
  total = DOUBLE_FIELD;
  /** The sketch's two rows, concatenated. */
  private readonly counters: Float64Array;
  private readonly width: number;

  // The number of tracked names. Their positions in the arrays start at 1.
  private kept = 0;
  private readonly sums: Float64Array;
  private readonly hashes: Int32Array;
  private readonly names: Buffer[] = [];
  /** An estimate must exceed this to replace a tracked name. */
  private threshold = DOUBLE_FIELD;
  /** A chained hash index of the tracked names: bucket heads and next links; 0 means none. */
  private readonly heads: Int32Array;
  private readonly nexts: Int32Array;

  /** @param asked how many names `top` returns; at most 200 */
  constructor(private readonly asked: number) {
    this.total = 0;
    this.threshold = 0;
    const keptMax = asked * KEPT_PER_ASKED;
    this.sums = new Float64Array(1 + keptMax);
    this.hashes = new Int32Array(1 + keptMax);
    this.nexts = new Int32Array(1 + keptMax);
    this.width = 2 ** Math.ceil(Math.log2(keptMax * COUNTERS_PER_NAME));
    this.heads = new Int32Array(this.width);
    this.counters = new Float64Array(2 * this.width);
  }

  /**
   * Adds to the sum of the name `buf[off..off+len)`. Allocates only when a name becomes tracked.
   * @param hash the name's hash, with all 32 bits well distributed
   * @param amount greater than 0
   */
  add(buf: Buffer, off: number, len: number, hash: number, amount: number): void {
    this.total += amount;
    const at = this.find(hash);
    if (at !== 0) {
      this.sums[at]! += amount;
      return;
    }
    if (this.kept < this.sums.length - 1) {
      this.keep(++this.kept, buf, off, len, hash, amount);
      return;
    }
    const { counters, width, threshold } = this;
    const one = (counters[hash & (width - 1)]! += amount);
    const other = (counters[width + ((hash >>> SECOND_ROW_SHIFT) & (width - 1))]! += amount);
    if (one > threshold && other > threshold) {
      this.replaceSmallest(buf, off, len, hash, Math.min(one, other));
    }
  }

  /** Returns up to `asked` names with the largest sums, in descending order. */
  top(): HeavyHitter[] {
    const kept: HeavyHitter[] = [];
    for (let at = 1; at <= this.kept; at++) {
      kept.push({ name: this.names[at]!, sum: this.sums[at]! });
    }
    return kept
      .sort((a, b) => b.sum - a.sum || Buffer.compare(a.name, b.name))
      .slice(0, this.asked);
  }

  /** Replaces the tracked name with the smallest sum, if `sum` is clearly greater. */
  private replaceSmallest(buf: Buffer, off: number, len: number, hash: number, sum: number): void {
    const { sums } = this;
    let loser = 1;
    for (let at = 2; at <= this.kept; at++) if (sums[at]! < sums[loser]!) loser = at;
    this.threshold = sums[loser]! + (this.total / this.width) * NOISE;
    if (sum <= this.threshold) return;
    this.untrack(loser);
    this.keep(loser, buf, off, len, hash, sum);
  }

  private keep(
    place: number,
    buf: Buffer,
    off: number,
    len: number,
    hash: number,
    sum: number,
  ): void {
    this.sums[place] = sum;
    this.hashes[place] = hash;
    this.names[place] = ownBytes(buf, off, len);
    this.link(place);
  }

  /** Stops tracking a name and records its sum in the sketch. */
  private untrack(place: number): void {
    const { counters, width, sums } = this;
    const hash = this.hashes[place]!;
    const one = hash & (width - 1);
    const other = width + ((hash >>> SECOND_ROW_SHIFT) & (width - 1));
    counters[one] = Math.max(counters[one]!, sums[place]!);
    counters[other] = Math.max(counters[other]!, sums[place]!);
    this.unlink(place);
  }

  /** The position of the tracked name with this hash, or 0. */
  private find(hash: number): number {
    const { heads, nexts, hashes } = this;
    let at = heads[hash & (this.width - 1)]!;
    while (at !== 0 && hashes[at] !== hash) at = nexts[at]!;
    return at;
  }

  private link(place: number): void {
    const { heads, nexts, hashes } = this;
    const head = hashes[place]! & (this.width - 1);
    nexts[place] = heads[head]!;
    heads[head] = place;
  }

  private unlink(place: number): void {
    const { heads, nexts, hashes } = this;
    const head = hashes[place]! & (this.width - 1);
    if (heads[head] === place) {
      heads[head] = nexts[place]!;
      return;
    }
    let before = heads[head]!;
    while (nexts[before] !== place) before = nexts[before]!;
    nexts[before] = nexts[place]!;
  }
}

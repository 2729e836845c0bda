/**
 * The centroids (nodes) of a t-digest (Dunning and Ertl, 2019). Each stands for several
 * observations, by their mean and their count. New observations are appended unmerged. Compression
 * sorts all nodes and merges neighbours: many in the middle, and few near the tails, where
 * quantiles must be precise.
 *
 * The order of the floating-point operations matters: results equal RedisBloom's to the last digit.
 */

import type { RecordReader, RecordWriter } from '../../datastructs/record.js';
import { nextCount } from './sizes.js';

/** After this many comparisons per node, the quicksort has hit its worst case and gives up. */
const SORT_PATIENCE = 100;
/** Has room for the nodes of a digest with a compression of up to 1,000. */
const SCRATCH = new Float64Array(2 * 6010);

export class Centroids {
  /** Has the mean and the weight of each node, from `start` on. Its owner provides the room. */
  numbers: Float64Array = SCRATCH;
  start = 0;
  count = 0;
  min = Number.MAX_VALUE;
  max = -Number.MAX_VALUE;
  weight = 0;
  /** The number of nodes after the last compression, and their total weight. */
  merged = 0;
  mergedWeight = 0;
  compressions = 0;

  constructor(readonly compression: number) {}

  get capacity(): number {
    return 6 * this.compression + 10;
  }

  get unmerged(): number {
    return this.count - this.merged;
  }

  meanAt(i: number): number {
    return this.numbers[this.start + 2 * i]!;
  }

  weightAt(i: number): number {
    return this.numbers[this.start + 2 * i + 1]!;
  }

  set(i: number, mean: number, weight: number): void {
    this.numbers[this.start + 2 * i] = mean;
    this.numbers[this.start + 2 * i + 1] = weight;
  }

  append(mean: number, weight: number): void {
    if (mean < this.min) this.min = mean;
    if (mean > this.max) this.max = mean;
    this.set(this.count++, mean, weight);
    this.weight += weight;
  }

  /** Appends all means, then all weights. @returns the list */
  listAfter(list: number[]): number[] {
    for (let i = 0; i < this.count; i++) list.push(this.meanAt(i));
    for (let i = 0; i < this.count; i++) list.push(this.weightAt(i));
    return list;
  }

  /** Copies the nodes, and uses that copy. */
  moveInto(numbers: Float64Array, start: number): void {
    const { count, numbers: old, start: from } = this;
    for (let i = 0; i < 2 * count; i++) numbers[start + i] = old[from + i]!;
    this.numbers = numbers;
    this.start = start;
  }

  /** A copy that shares `numbers`. */
  alias(): Centroids {
    const copy = new Centroids(this.compression);
    copy.numbers = this.numbers;
    copy.start = this.start;
    copy.count = this.count;
    copy.min = this.min;
    copy.max = this.max;
    copy.weight = this.weight;
    copy.merged = this.merged;
    copy.mergedWeight = this.mergedWeight;
    copy.compressions = this.compressions;
    return copy;
  }

  /** This object if it is compressed. Otherwise a compressed copy, valid until the next one is made. */
  compressed(): Centroids {
    if (this.unmerged === 0) return this;
    const copy = this.alias();
    const length = 2 * this.count;
    copy.moveInto(length > SCRATCH.length ? new Float64Array(length) : SCRATCH, 0);
    copy.compress();
    return copy;
  }

  compress(): void {
    if (this.unmerged === 0) return;
    if (!this.quicksort()) this.stableSort();
    const { weight: total } = this;
    const scale = this.compression / (2 * Math.PI * total * Math.log(total));
    const capacityAt = (rank: number) => (rank / total) * (1 - rank / total);
    let last = 0;
    let before = 0;
    for (let i = 1; i < this.count; i++) {
      const joined = this.weightAt(last) + this.weightAt(i);
      if (joined * scale <= Math.min(capacityAt(before), capacityAt(before + joined))) {
        const mean =
          this.meanAt(last) + ((this.meanAt(i) - this.meanAt(last)) * this.weightAt(i)) / joined;
        const share = this.weightAt(i) / joined;
        const finite = Number.isFinite(mean)
          ? mean
          : Math.min(this.meanAt(i), this.meanAt(last) * (1 - share) + this.meanAt(i) * share);
        this.set(last, finite, joined);
      } else {
        before += this.weightAt(last++);
        this.swap(last, i);
      }
    }
    this.setCompressed(last + 1);
  }

  /** Notes that a compression has left `count` nodes. */
  setCompressed(count: number): void {
    this.count = count;
    this.merged = count;
    this.mergedWeight = this.weight;
    if (this.weight > 1) this.compressions = nextCount(this.compressions);
  }

  /** Writes everything but the nodes. */
  pack(out: RecordWriter): void {
    out.double(this.compression);
    out.int(this.count);
    out.int(this.merged);
    out.double(this.min);
    out.double(this.max);
    out.double(this.weight);
    out.double(this.mergedWeight);
    out.double(this.compressions);
  }

  static unpack(input: RecordReader): Centroids {
    const nodes = new Centroids(input.double());
    nodes.count = input.int();
    nodes.merged = input.int();
    nodes.min = input.double();
    nodes.max = input.double();
    nodes.weight = input.double();
    nodes.mergedWeight = input.double();
    nodes.compressions = input.double();
    return nodes;
  }

  /** Leaves equal means in the same order as Redis does. @returns false if it gave up */
  private quicksort(): boolean {
    const { numbers, start } = this;
    const ranges = [0, this.count - 1];
    let patience = SORT_PATIENCE * this.count;
    while (ranges.length > 0 && patience > 0) {
      const last = ranges.pop()!;
      const first = ranges.pop()!;
      if (last - first === 1 && this.meanAt(first) > this.meanAt(last)) this.swap(first, last);
      if (last - first <= 1) continue;
      this.swap((first + last) >> 1, last);
      const pivot = this.meanAt(last);
      let split = first;
      // No value in a range is below the node before it, so a run of equal values needs no
      // partitioning.
      if (first === 0 || this.meanAt(first - 1) !== pivot) {
        for (let i = first; i < last; i++)
          if (numbers[start + 2 * i]! < pivot) this.swap(i, split++);
        patience -= last - first;
      }
      this.swap(split, last);
      ranges.push(split + 1, last, first, split - 1);
    }
    return ranges.length === 0;
  }

  private stableSort(): void {
    const { count } = this;
    const old = this.listAfter([]);
    const order = Array.from({ length: count }, (_, i) => i).sort((a, b) => old[a]! - old[b]!);
    for (const [i, from] of order.entries()) this.set(i, old[from]!, old[count + from]!);
  }

  private swap(a: number, b: number): void {
    const { numbers, start } = this;
    const atA = start + 2 * a;
    const atB = start + 2 * b;
    const mean = numbers[atA]!;
    const weight = numbers[atA + 1]!;
    numbers[atA] = numbers[atB]!;
    numbers[atA + 1] = numbers[atB + 1]!;
    numbers[atB] = mean;
    numbers[atB + 1] = weight;
  }
}

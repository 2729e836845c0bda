/**
 * A count-min sketch (Cormode and Muthukrishnan, 2005). An item hashes to one counter in each row,
 * which it shares with other items. The smallest of its counters is the estimate, which is never
 * too low.
 */

import { murmur32 } from '../../datastructs/hashing/murmur32.js';
import type { Work } from '../../datastructs/work.js';
import type { ModuleLoad, ModuleWriter } from '../../keyspace/module/module-value.js';
import { ArraySketch } from './array-sketch.js';
import { copyOf, OBJECT_BYTES, wordsOf } from './sizes.js';

/** Counters saturate at this value. */
export const MAX_COUNTER = 0xffffffff;

export interface Weighted {
  readonly sketch: CountMin;
  readonly weight: bigint;
}

export class CountMin extends ArraySketch {
  private counters: Uint32Array;

  /**
   * @param bytes four for each counter
   * @param total the sum of all increments, mod 2^64
   */
  constructor(
    readonly width: number,
    readonly depth: number,
    bytes: Uint8Array,
    public total = 0n,
  ) {
    super();
    this.counters = wordsOf(bytes);
    this.pushArray(bytes);
  }

  get typeName(): string {
    return 'CMSk-TYPE';
  }

  get version(): number {
    return 0;
  }

  get memoryBytes(): number {
    return 1.5 * OBJECT_BYTES + this.outsideBytes;
  }

  /**
   * Adds to an item's counters, but not to `total`. An amount of 0 only reads. @returns the item's
   * estimate
   */
  raise(src: Uint8Array, off: number, len: number, amount: number): number {
    const { counters, depth, width } = this;
    let estimate = MAX_COUNTER;
    for (let row = 0; row < depth; row++) {
      const at = row * width + ((murmur32(src, off, len, row) >>> 0) % width);
      if (amount > 0) counters[at] = Math.min(counters[at]! + amount, MAX_COUNTER);
      estimate = Math.min(estimate, counters[at]!);
    }
    return estimate;
  }

  /**
   * Replaces the counters with the weighted sum of sketches of the same size. @returns false, with
   * nothing changed, on overflow
   */
  merge(sources: readonly Weighted[]): boolean {
    const total = sources.reduce((sum, { sketch, weight }) => sum + sketch.total * weight, 0n);
    if (total < 0n || total >= 2n ** 63n) return false;
    const weights = Float64Array.from(sources, ({ weight }) => Number(weight));
    const merged = new Uint32Array(this.counters.length);
    for (let at = 0; at < merged.length; at++) {
      let sum = 0;
      for (let i = 0; i < sources.length; i++) {
        sum += sources[i]!.sketch.counters[at]! * weights[i]!;
        // Beyond this, adding the next term might not be exact.
        if (Math.abs(sum) > 2 ** 52) return false;
      }
      if (sum < 0 || sum > MAX_COUNTER) return false;
      merged[at] = sum;
    }
    this.counters.set(merged);
    this.total = total;
    return true;
  }

  copy(): CountMin {
    return new CountMin(this.width, this.depth, copyOf(this.view(0)), this.total);
  }

  *save(out: ModuleWriter): Work {
    for (const n of [this.width, this.depth, BigInt.asIntN(64, this.total)]) out.unsigned(n);
    yield* out.longString(this.view(0));
  }

  protected override moved(array: Uint8Array): void {
    this.counters = wordsOf(array);
  }
}

export const loadCountMin: ModuleLoad = (input, version) => {
  if (version !== 0) return undefined;
  const width = input.unsigned();
  const depth = input.unsigned();
  const total = input.unsignedExact();
  const bytes = copyOf(input.view());
  if (bytes.length === 0 || bytes.length !== 4 * width * depth)
    throw input.fault('the number of counters does not match the width and depth');
  return new CountMin(width, depth, bytes, total);
};

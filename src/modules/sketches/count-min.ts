/**
 * A count-min sketch (Cormode and Muthukrishnan, 2005). An item hashes to one counter in each row,
 * which it shares with other items. The smallest of its counters is the estimate, which is never
 * too low.
 */

import { murmur32 } from '../../datastructs/hashing/murmur32.js';
import type { Work } from '../../datastructs/work.js';
import type { ModuleLoad, ModuleWriter } from '../../keyspace/module/module-value.js';
import { INT64_MAX } from '../../text/int64.js';
import { ArraySketch } from './array-sketch.js';
import { copyOf, OBJECT_BYTES } from './sizes.js';

/** Counters of 4 bytes saturate at this value. */
export const MAX_COUNTER = 0xffffffff;
/** By the size of a counter in bytes: the type of their array, and their greatest value. */
const CELLS = {
  1: { View: Uint8Array, max: 0xff },
  2: { View: Uint16Array, max: 0xffff },
  4: { View: Uint32Array, max: MAX_COUNTER },
  8: { View: BigInt64Array, max: INT64_MAX },
} as const;
/** The only size before Redis 8.12, and in version 0 of the encoding. */
export const USUAL_CELL_BYTES = 4;

type CellBytes = keyof typeof CELLS;
type Counters = Uint8Array | Uint16Array | Uint32Array | BigInt64Array;
type Count = number | bigint;

export function isCellBytes(n: number): n is CellBytes {
  return n in CELLS;
}

export interface Weighted {
  readonly sketch: CountMin;
  readonly weight: bigint;
}

export class CountMin extends ArraySketch {
  private counters: Counters;

  /**
   * @param bytes the counters, of 1, 2, 4 or 8 bytes each
   * @param total the sum of all increments, mod 2^64
   */
  constructor(
    readonly width: number,
    readonly depth: number,
    bytes: Uint8Array,
    public total = 0n,
  ) {
    super();
    this.counters = this.countersIn(bytes);
    this.pushArray(bytes);
  }

  get typeName(): string {
    return 'CMSk-TYPE';
  }

  get version(): number {
    return this.cellBytes === USUAL_CELL_BYTES ? 0 : 1;
  }

  get cellBytes(): CellBytes {
    return this.counters.BYTES_PER_ELEMENT as CellBytes;
  }

  get maxCount(): Count {
    return CELLS[this.cellBytes].max;
  }

  get memoryBytes(): number {
    return 1.5 * OBJECT_BYTES + this.outsideBytes;
  }

  /** Whether adding this amount keeps the item's counters and the total within their ranges. */
  fits(src: Uint8Array, off: number, len: number, amount: bigint): boolean {
    const least = -amount;
    const most = BigInt(this.maxCount) - amount;
    if (this.total < least || (amount > 0 && this.total + amount > INT64_MAX)) return false;
    for (let row = 0; row < this.depth; row++) {
      const count = this.counters[this.cellAt(src, off, len, row)]!;
      if (count < least || count > most) return false;
    }
    return true;
  }

  /**
   * Adds to an item's counters, but not to `total`. An amount of 0 only reads. The amount must fit,
   * except that counters of up to 4 bytes saturate. @returns the item's estimate
   */
  raise(src: Uint8Array, off: number, len: number, amount: Count): Count {
    const { counters, depth, maxCount } = this;
    let estimate = maxCount;
    for (let row = 0; row < depth; row++) {
      const at = this.cellAt(src, off, len, row);
      if (amount !== 0) {
        if (counters instanceof BigInt64Array) counters[at]! += BigInt(amount);
        else counters[at] = Math.min(counters[at]! + Number(amount), maxCount as number);
      }
      if (counters[at]! < estimate) estimate = counters[at]!;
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
    const { cellBytes, maxCount } = this;
    const bytes = new Uint8Array(this.counters.byteLength);
    const merged = this.countersIn(bytes);
    for (let at = 0; at < merged.length; at++) {
      const sum =
        cellBytes === 8 ? CountMin.wideSumAt(at, sources) : CountMin.sumAt(at, sources, weights);
      if (sum < 0 || sum > maxCount) return false;
      merged[at] = sum;
    }
    this.view(0).set(bytes);
    this.total = total;
    return true;
  }

  copy(): CountMin {
    return new CountMin(this.width, this.depth, copyOf(this.view(0)), this.total);
  }

  *save(out: ModuleWriter): Work {
    for (const n of [this.width, this.depth, BigInt.asIntN(64, this.total)]) out.unsigned(n);
    if (this.version > 0) out.unsigned(this.cellBytes);
    yield* out.longString(this.view(0));
  }

  protected override moved(array: Uint8Array): void {
    this.counters = this.countersIn(array);
  }

  private countersIn({ buffer, byteOffset, length }: Uint8Array): Counters {
    const count = this.width * this.depth;
    return new CELLS[(length / count) as CellBytes].View(buffer as ArrayBuffer, byteOffset, count);
  }

  private cellAt(src: Uint8Array, off: number, len: number, row: number): number {
    return row * this.width + ((murmur32(src, off, len, row) >>> 0) % this.width);
  }

  /** One counter of a merge, or -1 if a double might not hold it exactly. */
  private static sumAt(at: number, sources: readonly Weighted[], weights: Float64Array): number {
    let sum = 0;
    for (let i = 0; i < sources.length; i++) {
      sum += (sources[i]!.sketch.counters[at] as number) * weights[i]!;
      if (Math.abs(sum) > 2 ** 52) return -1;
    }
    return sum;
  }

  /** Like `sumAt`, for counters of 8 bytes. */
  private static wideSumAt(at: number, sources: readonly Weighted[]): bigint {
    let sum = 0n;
    for (const { sketch, weight } of sources) sum += (sketch.counters[at] as bigint) * weight;
    return sum;
  }
}

export const loadCountMin: ModuleLoad = (input, version) => {
  if (version > 1) return undefined;
  const width = input.unsigned();
  const depth = input.unsigned();
  const total = input.unsignedExact();
  const cellBytes = version === 0 ? USUAL_CELL_BYTES : input.unsigned();
  if (!isCellBytes(cellBytes)) throw input.fault('invalid cell size');
  const bytes = copyOf(input.view());
  if (bytes.length === 0 || bytes.length !== cellBytes * width * depth)
    throw input.fault('the number of counters does not match the width and depth');
  for (let high = 7; cellBytes === 8 && high < bytes.length; high += 8)
    if (bytes[high]! > 0x7f) throw input.fault('a counter is out of range');
  return new CountMin(width, depth, bytes, total);
};

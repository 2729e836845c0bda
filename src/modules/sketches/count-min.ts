/**
 * A count-min sketch (Cormode and Muthukrishnan, 2005). An item hashes to one counter in each row,
 * which it shares with other items. The smallest of its counters is the estimate, which is never
 * too low.
 */

import { murmur32 } from '../../datastructs/hashing/murmur32.js';
import type { RecordReader, RecordWriter } from '../../datastructs/record.js';
import type { Work } from '../../datastructs/work.js';
import type { ModuleLoad, ModuleWriter } from '../../keyspace/module/module-value.js';
import type { Packer } from '../../keyspace/packing/packer.js';
import { INT64_MAX } from '../../text/int64.js';
import { ArraySketch, SketchPacker } from './array-sketch.js';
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
/** Converts a total to and from two words. */
const TOTAL = new BigUint64Array(1);
const TOTAL_WORDS = new Int32Array(TOTAL.buffer);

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
  cellBytes: CellBytes = USUAL_CELL_BYTES;
  /** Has the counters at `start`. */
  private data: DataView = undefined!;
  private start = 0;

  /**
   * @param bytes the counters, of 1, 2, 4 or 8 bytes each; undefined only for unpacking
   * @param total the sum of all increments, mod 2^64
   */
  constructor(
    readonly width: number,
    readonly depth: number,
    bytes: Uint8Array | undefined,
    public total = 0n,
  ) {
    super();
    if (bytes === undefined) return;
    this.pushArray(bytes);
    this.moved();
  }

  get typeName(): string {
    return 'CMSk-TYPE';
  }

  get version(): number {
    return this.cellBytes === USUAL_CELL_BYTES ? 0 : 1;
  }

  override get packer(): Packer {
    return PACKER;
  }

  get maxCount(): Count {
    return CELLS[this.cellBytes].max;
  }

  get memoryBytes(): number {
    return OBJECT_BYTES + this.outsideBytes;
  }

  /** Whether adding this amount keeps the item's counters and the total within their ranges. */
  fits(src: Uint8Array, off: number, len: number, amount: bigint): boolean {
    const least = -amount;
    const most = BigInt(this.maxCount) - amount;
    if (this.total < least || (amount > 0 && this.total + amount > INT64_MAX)) return false;
    for (let row = 0; row < this.depth; row++) {
      const count = this.countAt(this.cellAt(src, off, len, row));
      if (count < least || count > most) return false;
    }
    return true;
  }

  /**
   * Adds to an item's counters, but not to `total`. An amount of 0 only reads. The amount must fit,
   * except that counters of up to 4 bytes saturate. @returns the item's estimate
   */
  raise(src: Uint8Array, off: number, len: number, amount: Count): Count {
    const { depth, maxCount } = this;
    let estimate = maxCount;
    for (let row = 0; row < depth; row++) {
      const at = this.cellAt(src, off, len, row);
      let count = this.countAt(at);
      if (amount !== 0) {
        if (typeof count === 'bigint') count += BigInt(amount);
        else count = Math.min(count + Number(amount), maxCount as number);
        this.setCount(at, count);
      }
      if (count < estimate) estimate = count;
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
    const bytes = new Uint8Array(this.lengthOf(0));
    const all = sources.map(({ sketch }) => this.countersIn(sketch.view(0)));
    const merged = this.countersIn(bytes);
    for (let at = 0; at < merged.length; at++) {
      const sum =
        cellBytes === 8 ? CountMin.wideSumAt(at, all, sources) : CountMin.sumAt(at, all, weights);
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

  packFields(out: RecordWriter): boolean {
    TOTAL[0] = this.total;
    out.int(TOTAL_WORDS[0]!);
    out.int(TOTAL_WORDS[1]!);
    out.int(this.width);
    out.int(this.depth);
    return true;
  }

  static unpackFields(input: RecordReader): CountMin {
    TOTAL_WORDS[0] = input.int();
    TOTAL_WORDS[1] = input.int();
    return new CountMin(input.int(), input.int(), undefined, TOTAL[0]);
  }

  protected override moved(): void {
    this.data = this.dataOf(0);
    this.start = this.offsetOf(0);
    this.cellBytes = ((this.lengthOf(0) / (this.width * this.depth)) | 0) as CellBytes;
  }

  private countAt(at: number): Count {
    const { cellBytes, data } = this;
    if (cellBytes === 4) return data.getUint32(at, true);
    if (cellBytes === 8) return data.getBigInt64(at, true);
    return cellBytes === 2 ? data.getUint16(at, true) : data.getUint8(at);
  }

  private setCount(at: number, count: Count): void {
    const { cellBytes, data } = this;
    if (typeof count === 'bigint') data.setBigInt64(at, count, true);
    else if (cellBytes === 4) data.setUint32(at, count, true);
    else if (cellBytes === 2) data.setUint16(at, count, true);
    else data.setUint8(at, count);
  }

  private countersIn({ buffer, byteOffset, length }: Uint8Array): Counters {
    const count = this.width * this.depth;
    return new CELLS[(length / count) as CellBytes].View(buffer as ArrayBuffer, byteOffset, count);
  }

  private cellAt(src: Uint8Array, off: number, len: number, row: number): number {
    const cell = row * this.width + ((murmur32(src, off, len, row) >>> 0) % this.width);
    return this.start + this.cellBytes * cell;
  }

  /** One counter of a merge, or -1 if a double might not hold it exactly. */
  private static sumAt(at: number, all: readonly Counters[], weights: Float64Array): number {
    let sum = 0;
    for (let i = 0; i < all.length; i++) {
      sum += (all[i]![at] as number) * weights[i]!;
      if (Math.abs(sum) > 2 ** 52) return -1;
    }
    return sum;
  }

  /** Like `sumAt`, for counters of 8 bytes. */
  private static wideSumAt(
    at: number,
    all: readonly Counters[],
    sources: readonly Weighted[],
  ): bigint {
    let sum = 0n;
    for (let i = 0; i < all.length; i++) sum += (all[i]![at] as bigint) * sources[i]!.weight;
    return sum;
  }
}

const PACKER = new SketchPacker(CountMin.unpackFields);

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

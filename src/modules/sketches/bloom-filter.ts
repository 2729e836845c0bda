/**
 * A scalable Bloom filter (Almeida and others, 2007). Adding an item sets bits in the newest layer
 * (sub-filter). When that layer reaches its capacity, a larger one with half the error rate is
 * added, so the rates of all layers sum to the requested one.
 *
 * Double hashing gives all bits of an item from two hashes a and b: the i-th is (a + i·b mod 2^64)
 * mod the layer's bits. Sizes and hashes are those of RedisBloom, so the false positives are the
 * same.
 */
import { murmur32 } from '../../datastructs/hashing/murmur32.js';
import { HASH_64, murmur64 } from '../../datastructs/hashing/murmur64.js';
import type { RecordReader, RecordWriter } from '../../datastructs/record.js';
import type { Work } from '../../datastructs/work.js';
import type { ModuleLoad, ModuleWriter } from '../../keyspace/module/module-value.js';
import type { Packer } from '../../keyspace/packing/packer.js';
import { SketchPacker } from './array-sketch.js';
import { LayeredFilter, Outcome } from './layered-filter.js';
import { allocate, copyOf, isCount, MAX_ARRAY_BYTES, nextCount } from './sizes.js';

/** The bits of `options`. Filters from RedisBloom's first releases have none of them set. */
export const BloomOption = { ExactSize: 1, WideHash: 4, NonScaling: 8 } as const;

/** Truncated to 15 digits, because stored filters depend on this exact value. */
const LN2 = Number(Math.LN2.toFixed(15));
const LN2_SQUARED = 0.480453013918201;
/** The number of hashes that the smallest possible error rate needs. */
const MAX_HASHES = 1075;
const SEED_HIGH = 0xc6a4a793 | 0;
const SEED_LOW = 0x5bd1e995;
const NARROW_SEED = 0x9747b28c | 0;

/** Measured heap sizes: of a filter whose shape is shared, and of each shape that is not. */
const FILTER_BYTES = 176;
const SHAPE_BYTES = 300;
const SHARED_MAX = 1024;
const SHARED_MAX_LAYERS = 32;
const NOT_SHARED = -1;

/** The parameters of one layer. */
interface BloomShape {
  readonly capacity: number;
  readonly errorRate: number;
  readonly hashes: number;
  readonly bitsPerItem: number;
  readonly bits: number;
  /** log2 of `bits` if the size was rounded to a power of two, otherwise 0. */
  readonly log2: number;
}

interface LayerShape extends BloomShape {
  /** The number of items in all older layers. */
  readonly itemsBefore: number;
  /** For `visit`: the bytes in use, their reciprocal, and 2^29 and 2^45 modulo them. */
  readonly bytes: number;
  readonly inverse: number;
  readonly at29: number;
  readonly at45: number;
}

/** Lists of `shapes`, by ID. Applications create many filters with the same parameters. */
const SHARED: LayerShape[][] = [[]];
const SHARED_IDS = new Map<string, number>();
/** The two hashes of the current item, each as its high and its low half. */
const HASHES = new Int32Array(4);

export class BloomFilter extends LayeredFilter {
  shapes: LayerShape[] = SHARED[0]!;
  private sharedId = 0;

  constructor(
    readonly options: number,
    readonly expansion: number,
  ) {
    super();
  }

  get typeName(): string {
    return 'MBbloom--';
  }

  get memoryBytes(): number {
    const ownShapes = this.sharedId === NOT_SHARED ? this.shapes.length : 0;
    return this.outsideBytes + FILTER_BYTES + SHAPE_BYTES * ownShapes;
  }

  override get packer(): Packer {
    return PACKER;
  }

  get isScaling(): boolean {
    return (this.options & BloomOption.NonScaling) === 0;
  }

  /** Whether the parameters from an RDB file or LOADCHUNK are consistent. */
  get isSound(): boolean {
    const { shapes } = this;
    return (
      shapes.length > 0 &&
      isCount(this.options, 0, 15) &&
      isCount(this.expansion, this.isScaling ? 1 : 0, 0xffffffff) &&
      isCount(this.items) &&
      shapes.every((shape, i) => fits(shape, this.lengthOf(i)))
    );
  }

  /** Adds an empty layer. @returns false if it would be too big */
  grow(asked: number, errorRate: number, limitBytes: number): boolean {
    const bitsPerItem = -Math.log(errorRate) / LN2_SQUARED;
    const needed = Math.max(1, Math.floor(asked * bitsPerItem));
    const isExact = (this.options & BloomOption.ExactSize) !== 0;
    const log2 = isExact ? 0 : Math.max(6, Math.floor(Math.log2(needed)) + 1);
    const bits = isExact ? 64 * Math.ceil(needed / 64) : 2 ** log2;
    const capacity = isExact ? asked : Math.floor(bits / bitsPerItem);
    const layer = allocate(bits / 8, limitBytes);
    if (layer === undefined) return false;
    const hashes = Math.ceil(LN2 * bitsPerItem);
    this.addLayer({ capacity, errorRate, hashes, bitsPerItem, bits, log2 }, layer, 0);
    return true;
  }

  addLayer(given: BloomShape, layer: Uint8Array, items: number): void {
    const shape = layerShape(given, this.items);
    if (this.sharedId === NOT_SHARED) this.shapes.push(shape);
    else {
      const shapes = [...this.shapes, shape];
      this.sharedId = share(shapes, this.sharedId);
      this.shapes = this.sharedId === NOT_SHARED ? shapes : SHARED[this.sharedId]!;
    }
    this.items += items;
    this.pushLayer(layer);
  }

  /** The number of items in one layer. */
  itemsOf(i: number): number {
    return (this.shapes[i + 1]?.itemsBefore ?? this.items) - this.shapes[i]!.itemsBefore;
  }

  has(src: Uint8Array, off: number, len: number): boolean {
    this.hash(src, off, len);
    for (let i = this.shapes.length - 1; i >= 0; i--) if (this.visit(i, 0)) return true;
    return false;
  }

  /** Allocates only when it adds a layer; bench/bloom.mjs guards it. */
  add(src: Uint8Array, off: number, len: number, limitBytes: number): Outcome {
    if (this.has(src, off, len)) return Outcome.Seen;
    const { shapes } = this;
    const { capacity, errorRate, itemsBefore } = shapes[shapes.length - 1]!;
    if (this.items - itemsBefore >= capacity) {
      if (!this.isScaling) return Outcome.Full;
      if (!this.grow(capacity * this.expansion, errorRate / 2, limitBytes)) return Outcome.TooBig;
    }
    this.visit(this.shapes.length - 1, 1);
    this.items = nextCount(this.items);
    return Outcome.Added;
  }

  copy(): BloomFilter {
    const copy = new BloomFilter(this.options, this.expansion);
    for (const [i, shape] of this.shapes.entries())
      copy.addLayer(shape, copyOf(this.view(i)), this.itemsOf(i));
    return copy;
  }

  *save(out: ModuleWriter): Work {
    for (const n of [this.items, this.shapes.length, this.options, this.expansion]) out.unsigned(n);
    for (const [i, shape] of this.shapes.entries()) {
      out.unsigned(shape.capacity);
      out.double(shape.errorRate);
      out.unsigned(shape.hashes);
      out.double(shape.bitsPerItem);
      out.unsigned(shape.bits);
      out.unsigned(shape.log2);
      yield* out.longString(this.view(i));
      out.unsigned(this.itemsOf(i));
      if (out.isFull) yield;
    }
  }

  packFields(out: RecordWriter): boolean {
    out.int(this.options);
    out.int(this.expansion);
    out.double(this.items);
    out.int(this.layerBytes);
    out.int(this.sharedId);
    if (this.sharedId === NOT_SHARED) {
      out.int(this.shapes.length);
      for (const shape of this.shapes) packShape(shape, out);
    }
    return true;
  }

  static unpackFields(input: RecordReader): BloomFilter {
    const filter = new BloomFilter(input.int(), input.int() >>> 0);
    filter.items = input.double();
    filter.layerBytes = input.int();
    filter.sharedId = input.int();
    if (filter.sharedId === NOT_SHARED) {
      filter.shapes = [];
      for (let left = input.int(); left > 0; left--) filter.shapes.push(unpackShape(input));
    } else filter.shapes = SHARED[filter.sharedId]!;
    return filter;
  }

  private hash(src: Uint8Array, off: number, len: number): void {
    if ((this.options & BloomOption.WideHash) === 0) {
      HASHES.fill(0);
      HASHES[1] = murmur32(src, off, len, NARROW_SEED);
      HASHES[3] = murmur32(src, off, len, HASHES[1]);
      return;
    }
    murmur64(src, off, len, SEED_HIGH, SEED_LOW);
    HASHES[0] = HASH_64[0]!;
    HASHES[1] = HASH_64[1]!;
    murmur64(src, off, len, HASHES[0], HASHES[1]);
    HASHES[2] = HASH_64[0]!;
    HASHES[3] = HASH_64[1]!;
  }

  /** ORs `mark` into the item's bits in one layer. @returns whether all of them are then set */
  private visit(index: number, mark: 0 | 1): boolean {
    const buffer = this.bufferOf(index);
    const offset = this.offsetOf(index);
    const { at29, at45, bytes, hashes, inverse } = this.shapes[index]!;
    const bHigh = HASHES[2]!;
    const bLow = HASHES[3]!;
    let high = HASHES[0];
    let low = HASHES[1];
    let all = 1;
    for (let i = 1; i <= hashes; i++) {
      // The lowest 3 bits select the bit in the byte. The other 61 are folded to 49 bits with the
      // same remainder, which a double holds exactly.
      const folded = (high >>> 16) * at45 + (high & 0xffff) * at29 + (low >>> 3);
      const at = (folded - Math.floor((folded + 0.5) * inverse) * bytes) | 0;
      if (mark === 1) buffer[offset + at]! |= 1 << (low & 7);
      else all &= buffer[offset + at]! >> (low & 7);
      // A branch on one bit is unpredictable. Three bits are seldom all set, so this branch
      // predicts well.
      if (i >= 3 && all === 0) return false;
      const sum = (low + bLow) | 0;
      const carry = ((low & bLow) | ((low | bLow) & ~sum)) >>> 31;
      high = (high + bHigh + carry) | 0;
      low = sum;
    }
    return all === 1;
  }
}

const PACKER = new SketchPacker(BloomFilter.unpackFields);

function packShape(shape: LayerShape, out: RecordWriter): void {
  out.double(shape.capacity);
  out.double(shape.errorRate);
  out.int(shape.hashes);
  out.double(shape.bitsPerItem);
  out.int(shape.bits);
  out.int(shape.log2);
  out.double(shape.itemsBefore);
  out.int(shape.bytes);
  out.double(shape.inverse);
  out.int(shape.at29);
  out.int(shape.at45);
}

function unpackShape(input: RecordReader): LayerShape {
  return {
    capacity: input.double(),
    errorRate: input.double(),
    hashes: input.int(),
    bitsPerItem: input.double(),
    bits: input.int(),
    log2: input.int(),
    itemsBefore: input.double(),
    bytes: input.int(),
    inverse: input.double(),
    at29: input.int(),
    at45: input.int(),
  };
}

function layerShape(shape: BloomShape, itemsBefore: number): LayerShape {
  const { capacity, errorRate, hashes, bitsPerItem, bits, log2 } = shape;
  const bytes = log2 === 0 ? bits / 8 : 2 ** (log2 - 3);
  return {
    capacity,
    errorRate,
    hashes,
    bitsPerItem,
    bits,
    log2,
    itemsBefore,
    bytes,
    inverse: 1 / bytes,
    at29: 2 ** 29 % bytes,
    at45: 2 ** 45 % bytes,
  };
}

/**
 * @param olderId the ID of the list without its last shape
 * @returns the ID of the list, or NOT_SHARED if too many others are shared already
 */
function share(shapes: LayerShape[], olderId: number): number {
  const { bits, bitsPerItem, capacity, errorRate, hashes, itemsBefore, log2 } = shapes.at(-1)!;
  const key = [olderId, bits, bitsPerItem, capacity, errorRate, hashes, itemsBefore, log2].join();
  const id = SHARED_IDS.get(key);
  if (id !== undefined) return id;
  if (SHARED.length === SHARED_MAX || shapes.length > SHARED_MAX_LAYERS) return NOT_SHARED;
  SHARED_IDS.set(key, SHARED.length);
  return SHARED.push(shapes) - 1;
}

function fits(shape: BloomShape, bytes: number): boolean {
  const { bits, errorRate, hashes, log2 } = shape;
  return (
    isCount(bytes, 1, MAX_ARRAY_BYTES) &&
    bits === 8 * bytes &&
    (log2 === 0 || (log2 >= 3 && 2 ** log2 <= bits)) &&
    errorRate > 0 &&
    errorRate < 1 &&
    isCount(hashes, 1, MAX_HASHES) &&
    hashes === Math.ceil(LN2 * shape.bitsPerItem) &&
    isCount(shape.capacity, 1)
  );
}

export const loadBloomFilter: ModuleLoad = (input, version) => {
  if (version < 1 || version > 4) return undefined;
  const items = input.unsigned();
  const layers = input.unsigned();
  const options = version >= 2 ? input.unsigned() : 0;
  const filter = new BloomFilter(options, version >= 4 ? input.unsigned() : 2);
  for (let i = 0; i < layers; i++) {
    const shape = {
      capacity: input.unsigned(),
      errorRate: input.double(),
      hashes: input.unsigned(),
      bitsPerItem: input.double(),
      bits: input.unsigned(),
      log2: input.unsigned(),
    };
    // RedisBloom 2.0 stores only the logarithm of a size that it has rounded.
    if (shape.bits === 0) shape.bits = 2 ** shape.log2;
    filter.addLayer(shape, copyOf(input.view()), input.unsigned());
  }
  if (!filter.isSound || filter.items !== items) throw input.fault('inconsistent filter sizes');
  return filter;
};

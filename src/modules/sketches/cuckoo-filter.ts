/**
 * A cuckoo filter (Fan and others, 2014). It stores a one-byte fingerprint of each item in one of
 * two buckets. Each bucket can be computed from the other and the fingerprint, so fingerprints can
 * be relocated to free a slot. When that fails, a layer (sub-filter) is added. A slot that holds 0
 * is free.
 *
 * A layer has a power of two of buckets, so the low half of a hash is enough to find one. Slots are
 * tried in RedisBloom's order, so the same commands produce the same bytes.
 */
import { MURMUR_FACTOR } from '../../datastructs/hashing/murmur32.js';
import { HASH_64, murmur64 } from '../../datastructs/hashing/murmur64.js';
import type { RecordReader, RecordWriter } from '../../datastructs/record.js';
import type { Work } from '../../datastructs/work.js';
import type { ModuleLoad, ModuleWriter } from '../../keyspace/module/module-value.js';
import type { Packer } from '../../keyspace/packing/packer.js';
import { SketchPacker } from './array-sketch.js';
import { LayeredFilter, Outcome } from './layered-filter.js';
import { allocate, copyOf, isCount, MAX_ARRAY_BYTES, nextCount, OBJECT_BYTES } from './sizes.js';

export const MAX_CUCKOO_LAYERS = 65536;
const FREE = 0;
/** The heap size of a layer's address and length. */
const LAYER_BYTES = 24;

export interface CuckooShape {
  /** The number of buckets in the first layer. */
  readonly buckets: number;
  readonly bucketSize: number;
  readonly maxIterations: number;
  /** 0 if the filter does not grow. */
  readonly expansion: number;
}

export class CuckooFilter extends LayeredFilter {
  /** Deletions since the last compaction. */
  deletions = 0;

  constructor(readonly shape: CuckooShape) {
    super();
  }

  get typeName(): string {
    return 'MBbloomCF';
  }

  get memoryBytes(): number {
    return this.outsideBytes + OBJECT_BYTES + LAYER_BYTES * this.arrayCount;
  }

  override get packer(): Packer {
    return PACKER;
  }

  /** Whether the parameters from an RDB file or LOADCHUNK are consistent. */
  get isSound(): boolean {
    const { buckets, bucketSize, expansion, maxIterations } = this.shape;
    return (
      isCount(this.arrayCount, 1, MAX_CUCKOO_LAYERS) &&
      isCount(this.items) &&
      isCount(this.deletions) &&
      isCount(bucketSize, 1, 255) &&
      isCount(maxIterations, 1, 65535) &&
      isCount(expansion, 0, 32768) &&
      [buckets, expansion].every((n) => (n & (n - 1)) === 0) &&
      Array.from({ length: this.arrayCount }, (_, i) => this.lengthOf(i)).every(
        (length, i) => isCount(length, 1, MAX_ARRAY_BYTES) && length === this.bytesOfLayer(i),
      )
    );
  }

  /** Adds an empty layer. @returns false if it would be too big */
  grow(limitBytes: number): boolean {
    const index = this.arrayCount;
    const layer =
      index < MAX_CUCKOO_LAYERS ? allocate(this.bytesOfLayer(index), limitBytes) : undefined;
    if (layer !== undefined) this.pushLayer(layer);
    return layer !== undefined;
  }

  has(src: Uint8Array, off: number, len: number): boolean {
    const print = fingerprint(src, off, len);
    return this.replace(HASH_64[1]!, print, print, print);
  }

  /** As in Redis, a bucket that is both of an item's buckets counts twice. */
  count(src: Uint8Array, off: number, len: number): number {
    const print = fingerprint(src, off, len);
    const hash = HASH_64[1]!;
    let count = 0;
    for (let layer = 0; layer < this.arrayCount; layer++) {
      const buffer = this.bufferOf(layer);
      const first = this.bucketAt(layer, hash);
      const second = this.bucketAt(layer, otherHash(hash, print));
      for (let i = 0; i < this.shape.bucketSize; i++) {
        if (buffer[first + i] === print) count++;
        if (buffer[second + i] === print) count++;
      }
    }
    return count;
  }

  add(src: Uint8Array, off: number, len: number, limitBytes: number): Outcome {
    const print = fingerprint(src, off, len);
    const hash = HASH_64[1]!;
    while (!this.replace(hash, print, FREE, print) && !this.displace(hash, print)) {
      if (this.shape.expansion === 0) return Outcome.Full;
      if (!this.grow(limitBytes)) return Outcome.TooBig;
    }
    this.items = nextCount(this.items);
    return Outcome.Added;
  }

  delete(src: Uint8Array, off: number, len: number): boolean {
    const print = fingerprint(src, off, len);
    if (!this.replace(HASH_64[1]!, print, print, FREE)) return false;
    // A loaded filter may hold more items than its count says.
    this.items = Math.max(0, this.items - 1);
    this.deletions = nextCount(this.deletions);
    if (this.arrayCount > 1 && this.deletions > this.items * 0.1) this.compact('while-emptied');
    return true;
  }

  /**
   * Moves fingerprints into older layers, starting with the newest layer, and drops empty layers at
   * the end.
   */
  compact(reach: 'all' | 'while-emptied'): void {
    for (let i = this.arrayCount - 1; i > 0; i--) {
      if (this.drain(i) && i === this.arrayCount - 1) this.layerBytes -= this.popArray();
      else if (reach === 'while-emptied') break;
    }
    this.deletions = 0;
    this.offerPacking();
  }

  copy(): CuckooFilter {
    const copy = new CuckooFilter(this.shape);
    copy.items = this.items;
    copy.deletions = this.deletions;
    for (let layer = 0; layer < this.arrayCount; layer++) copy.pushLayer(copyOf(this.view(layer)));
    return copy;
  }

  *save(out: ModuleWriter): Work {
    const { buckets, bucketSize, expansion, maxIterations } = this.shape;
    for (const n of [this.arrayCount, buckets, this.items, this.deletions]) out.unsigned(n);
    for (const n of [bucketSize, maxIterations, expansion]) out.unsigned(n);
    for (let layer = 0; layer < this.arrayCount; layer++) {
      out.unsigned(this.lengthOf(layer) / bucketSize);
      yield* out.longString(this.view(layer));
      if (out.isFull) yield;
    }
  }

  packFields(out: RecordWriter): boolean {
    const { shape } = this;
    out.int(shape.buckets);
    out.int(shape.bucketSize);
    out.int(shape.maxIterations);
    out.int(shape.expansion);
    out.int(this.layerBytes);
    out.double(this.items);
    out.double(this.deletions);
    return true;
  }

  static unpackFields(input: RecordReader): CuckooFilter {
    const filter = new CuckooFilter({
      buckets: input.int(),
      bucketSize: input.int(),
      maxIterations: input.int(),
      expansion: input.int(),
    });
    filter.layerBytes = input.int();
    filter.items = input.double();
    filter.deletions = input.double();
    return filter;
  }

  private bytesOfLayer(index: number): number {
    const { buckets, bucketSize, expansion } = this.shape;
    return buckets * bucketSize * expansion ** index;
  }

  /** A position in `bufferOf(layer)`. */
  private bucketAt(layer: number, hash: number): number {
    const { bucketSize } = this.shape;
    return this.offsetOf(layer) + (hash & (this.lengthOf(layer) / bucketSize - 1)) * bucketSize;
  }

  /**
   * Replaces the first slot that holds `from` in the item's buckets with `to`, newest layer first.
   * @returns whether there was one
   */
  private replace(hash: number, print: number, from: number, to: number): boolean {
    const other = otherHash(hash, print);
    for (let layer = this.arrayCount - 1; layer >= 0; layer--) {
      if (this.replaceIn(layer, hash, from, to) || this.replaceIn(layer, other, from, to))
        return true;
    }
    return false;
  }

  private replaceIn(layer: number, hash: number, from: number, to: number): boolean {
    const buffer = this.bufferOf(layer);
    const start = this.bucketAt(layer, hash);
    for (let at = start; at < start + this.shape.bucketSize; at++) {
      if (buffer[at] !== from) continue;
      buffer[at] = to;
      return true;
    }
    return false;
  }

  /**
   * Evicts a fingerprint in the newest layer to its other bucket, and so on. If no free slot turns
   * up, all moves are undone.
   */
  private displace(firstHash: number, print: number): boolean {
    const { bucketSize, maxIterations } = this.shape;
    const layer = this.arrayCount - 1;
    const buffer = this.bufferOf(layer);
    const taken: number[] = [];
    let hash = firstHash;
    let homeless = print;
    while (taken.length < maxIterations) {
      const at = this.bucketAt(layer, hash) + (taken.length % bucketSize);
      taken.push(at);
      homeless = exchange(buffer, at, homeless);
      hash = otherHash(hash, homeless);
      if (this.replaceIn(layer, hash, FREE, homeless)) return true;
    }
    for (const at of taken.reverse()) homeless = exchange(buffer, at, homeless);
    return false;
  }

  /** Moves a layer's fingerprints into older layers. @returns whether it is empty now */
  private drain(index: number): boolean {
    const buffer = this.view(index);
    let isEmpty = true;
    for (let at = 0; at < buffer.length; at++) {
      const print = buffer[at]!;
      if (print === FREE) continue;
      const hash = Math.floor(at / this.shape.bucketSize);
      const other = otherHash(hash, print);
      for (let older = 0; older < index && buffer[at] !== FREE; older++) {
        if (this.replaceIn(older, hash, FREE, print) || this.replaceIn(older, other, FREE, print))
          buffer[at] = FREE;
      }
      isEmpty &&= buffer[at] === FREE;
    }
    return isEmpty;
  }
}

const PACKER = new SketchPacker(CuckooFilter.unpackFields);

/** The hash mod 255, plus 1; 2^32 mod 255 is 1. Leaves the hash in HASH_64. */
function fingerprint(src: Uint8Array, off: number, len: number): number {
  murmur64(src, off, len, 0, 0);
  return ((((HASH_64[0]! >>> 0) % 255) + ((HASH_64[1]! >>> 0) % 255)) % 255) + 1;
}

function otherHash(hash: number, print: number): number {
  return hash ^ Math.imul(print, MURMUR_FACTOR);
}

function exchange(buffer: Uint8Array, at: number, print: number): number {
  const before = buffer[at]!;
  buffer[at] = print;
  return before;
}

export const loadCuckooFilter: ModuleLoad = (input, version) => {
  if (version !== 4) return undefined;
  const layers = input.unsigned();
  const buckets = input.unsigned();
  const items = Number(input.signedExact());
  const deletions = input.unsigned();
  const bucketSize = input.unsigned();
  const filter = new CuckooFilter({
    buckets,
    bucketSize,
    maxIterations: input.unsigned(),
    expansion: input.unsigned(),
  });
  // RedisBloom counts below zero if a filter holds more items than its count says.
  if (items < 0) input.repaired('a cuckoo filter with a negative number of items');
  filter.items = Math.max(0, items);
  filter.deletions = deletions;
  for (let i = 0; i < layers; i++) {
    const bytes = input.unsigned() * bucketSize;
    const layer = copyOf(input.view());
    if (layer.length !== bytes) throw input.fault('a sub-filter does not have its declared size');
    filter.pushLayer(layer);
  }
  if (!filter.isSound) throw input.fault('inconsistent filter sizes');
  return filter;
};

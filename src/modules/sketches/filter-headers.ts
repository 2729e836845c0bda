/**
 * The first chunk of SCANDUMP: a filter's parameters, without the bytes of its layers. The fields
 * and their sizes, little-endian:
 *
 *     Bloom    items 8, layers 4, options 4, expansion 4; then for each layer:
 *              bytes 8, bits 8, items 8, error rate 8, bits per item 8, hashes 4, capacity 8, log2 1
 *     cuckoo   items 8, buckets 8, deletions 8, layers 8, bucket size 2, iterations 2, expansion 2
 *
 * The readers return a filter with empty layers, or undefined if the header is invalid or the
 * filter would exceed `limitBytes`.
 */
import { BloomFilter } from './bloom-filter.js';
import { CuckooFilter } from './cuckoo-filter.js';
import { allocate } from './sizes.js';

const BLOOM_BYTES = 20;
const BLOOM_LAYER_BYTES = 53;
export const CUCKOO_HEADER_BYTES = 38;

const read64 = (header: Buffer, at: number) => Number(header.readBigUInt64LE(at));

export function bloomHeader(filter: BloomFilter): Buffer {
  const { expansion, items, options, shapes } = filter;
  const header = Buffer.alloc(BLOOM_BYTES + BLOOM_LAYER_BYTES * shapes.length);
  let at = header.writeBigUInt64LE(BigInt(items));
  for (const n of [shapes.length, options, expansion]) at = header.writeUInt32LE(n, at);
  for (const [i, shape] of shapes.entries()) {
    for (const n of [shape.bits / 8, shape.bits, filter.itemsOf(i)])
      at = header.writeBigUInt64LE(BigInt(n), at);
    at = header.writeDoubleLE(shape.errorRate, at);
    at = header.writeDoubleLE(shape.bitsPerItem, at);
    at = header.writeUInt32LE(shape.hashes, at);
    at = header.writeBigUInt64LE(BigInt(shape.capacity), at);
    at = header.writeUInt8(shape.log2, at);
  }
  return header;
}

export function readBloomHeader(header: Buffer, limitBytes: number): BloomFilter | undefined {
  const layers = (header.length - BLOOM_BYTES) / BLOOM_LAYER_BYTES;
  if (layers < 1 || layers !== header.readUInt32LE(8)) return undefined;
  const filter = new BloomFilter(header.readUInt32LE(12), header.readUInt32LE(16));
  for (let at = BLOOM_BYTES; at < header.length; at += BLOOM_LAYER_BYTES) {
    const layer = allocate(read64(header, at), limitBytes - filter.memoryBytes);
    if (layer === undefined) return undefined;
    const shape = {
      capacity: read64(header, at + 44),
      errorRate: header.readDoubleLE(at + 24),
      hashes: header.readUInt32LE(at + 40),
      bitsPerItem: header.readDoubleLE(at + 32),
      bits: read64(header, at + 8),
      log2: header[at + 52]!,
    };
    filter.addLayer(shape, layer, read64(header, at + 16));
  }
  return filter.isSound && filter.items === read64(header, 0) ? filter : undefined;
}

export function cuckooHeader({ arrayCount, deletions, items, shape }: CuckooFilter): Buffer {
  const header = Buffer.alloc(CUCKOO_HEADER_BYTES);
  let at = 0;
  for (const n of [items, shape.buckets, deletions, arrayCount])
    at = header.writeBigUInt64LE(BigInt(n), at);
  for (const n of [shape.bucketSize, shape.maxIterations, shape.expansion])
    at = header.writeUInt16LE(n, at);
  return header;
}

/** @param header exactly CUCKOO_HEADER_BYTES long */
export function readCuckooHeader(header: Buffer, limitBytes: number): CuckooFilter | undefined {
  const filter = new CuckooFilter({
    buckets: read64(header, 8),
    bucketSize: header.readUInt16LE(32),
    maxIterations: header.readUInt16LE(34),
    expansion: header.readUInt16LE(36),
  });
  filter.items = read64(header, 0);
  filter.deletions = read64(header, 16);
  const layers = read64(header, 24);
  while (filter.arrayCount < layers)
    if (!filter.grow(limitBytes - filter.memoryBytes)) return undefined;
  return filter.isSound ? filter : undefined;
}

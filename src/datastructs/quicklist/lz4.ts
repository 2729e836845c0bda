/**
 * Compresses the interior nodes of a quicklist (`list-compress-depth`) as LZ4 blocks.
 *
 * LZ4 is used only in memory; the RDB format requires LZF. The buffers here keep no state between
 * calls.
 *
 * Source: https://github.com/lz4/lz4/blob/dev/doc/lz4_Block_format.md
 */
import { compressBlock, compressBound, decompressBlock } from 'lz4js';

/** Smaller nodes are not compressed. */
const MIN_BYTES = 48;
/** A node stays uncompressed unless compression saves more than this many bytes. */
const MIN_GAIN = 8;
/** Larger nodes are not compressed: compressing this size takes about 2 ms. */
const MAX_BYTES = 256 * 1024;

const hashTable = new Uint32Array(1 << 16);

/** The output of `pack`. */
export let packed = new Uint8Array(0);

/**
 * Compresses buf[off .. off + len) into `packed`.
 * @returns the compressed length, 0 when it is not worth it
 */
export function pack(buf: Uint8Array, off: number, len: number): number {
  if (len < MIN_BYTES || len > MAX_BYTES) return 0;
  const bound = compressBound(len);
  if (packed.length < bound) packed = new Uint8Array(bound);
  // Clear the match positions of the previous call.
  hashTable.fill(0);
  const size = compressBlock(buf, packed, off, len, hashTable);
  return size + MIN_GAIN >= len ? 0 : size;
}

/** Decompresses buf[off .. off + len) to `to[at ..)`. */
export function unpack(
  buf: Uint8Array,
  off: number,
  len: number,
  to: Uint8Array,
  at: number,
): void {
  decompressBlock(buf, to, off, len, at);
}

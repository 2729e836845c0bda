/**
 * MurmurHash64A (Austin Appleby, public domain).
 *
 * For short inputs, the 64-bit arithmetic is done on 32-bit halves, so nothing is allocated.
 */
import { endianness } from 'node:os';
import { copyBytes } from '../memory/move-bytes.js';
import { readUint32 } from '../memory/uint32.js';

/** Murmur's multiplier, 0xc6a4a7935bd1e995. */
const M_HIGH = 0xc6a4a793 | 0;
const M_LOW = 0x5bd1e995;

/** The result of the last `murmur64` call: the high half, then the low half. */
export const HASH_64 = new Int32Array(2);

/** From this length on, copying the blocks for `mixBlocks` pays off. */
const LONG_BYTES = endianness() === 'LE' ? 96 : Infinity;
/** The hash so far, and the multiplier. */
const STATE = BigUint64Array.of(0n, 0xc6a4a7935bd1e995n);
const HALVES = new Int32Array(STATE.buffer);
const BLOCKS = new BigUint64Array(512);
const BLOCK_BYTES = new Uint8Array(BLOCKS.buffer);

/** Hashes the bytes and stores the result in HASH_64. */
export function murmur64(
  src: Uint8Array,
  off: number,
  len: number,
  seedHigh: number,
  seedLow: number,
): void {
  const blocksEnd = off + (len & ~7);
  let high = productHigh(0, len) ^ seedHigh;
  let low = Math.imul(len, M_LOW) ^ seedLow;
  let at = off;
  if (len >= LONG_BYTES) {
    HALVES[0] = low;
    HALVES[1] = high;
    mixBlocks(src, off, blocksEnd);
    low = HALVES[0];
    high = HALVES[1];
    at = blocksEnd;
  }
  for (; at < off + len; at += 8) {
    if (at < blocksEnd) {
      const word = readUint32(src, at);
      const mixedHigh = productHigh(readUint32(src, at + 4), word);
      const mixedLow = Math.imul(word, M_LOW) ^ (mixedHigh >>> 15);
      high ^= productHigh(mixedHigh, mixedLow);
      low ^= Math.imul(mixedLow, M_LOW);
    } else {
      for (let i = 0; i < (len & 7); i++) {
        if (i < 4) low ^= src[at + i]! << (8 * i);
        else high ^= src[at + i]! << (8 * (i - 4));
      }
    }
    high = productHigh(high, low);
    low = Math.imul(low, M_LOW);
  }
  low ^= high >>> 15;
  high = productHigh(high, low);
  HASH_64[0] = high;
  HASH_64[1] = Math.imul(low, M_LOW) ^ (high >>> 15);
}

/** Mixes whole blocks into STATE. V8 compiles this to 64-bit instructions, without bigints. */
function mixBlocks(src: Uint8Array, from: number, end: number): void {
  for (let at = from; at < end; at += BLOCK_BYTES.length) {
    const size = Math.min(end - at, BLOCK_BYTES.length);
    copyBytes(src, at, size, BLOCK_BYTES, 0);
    for (let i = 0; i < size >> 3; i++) {
      const m = STATE[1]!;
      const k = BigInt.asUintN(64, BLOCKS[i]! * m);
      STATE[0] = (STATE[0]! ^ BigInt.asUintN(64, (k ^ (k >> 47n)) * m)) * m;
    }
  }
}

/** The high half of a 64-bit number times the multiplier. Kept short so that V8 inlines it. */
function productHigh(high: number, low: number): number {
  // The double is off by less than 2^11, and the true product minus its low half is a multiple of
  // 2^32, so rounding recovers the exact carry.
  const carry = (((low >>> 0) * M_LOW - (Math.imul(low, M_LOW) >>> 0)) * 2 ** -32 + 0.5) | 0;
  return (carry + Math.imul(high, M_LOW) + Math.imul(low, M_HIGH)) | 0;
}

/**
 * MurmurHash64A (Austin Appleby, public domain).
 *
 * 64-bit arithmetic in halves of 32 bits, held as signed integers; nothing is allocated.
 */
import { readWord } from './words.js';

/** Murmur's multiplier, 0xc6a4a7935bd1e995, and the lower half again in halves. */
const M_HIGH = 0xc6a4a793 | 0;
const M_LOW = 0x5bd1e995;
const M_LOW_LOW = 0xe995;
const M_LOW_HIGH = 0x5bd1;

/** The hash made last: its high half, then its low one. */
export const HASH_64 = new Int32Array(2);

/** Product of the multiplication done last. */
let high = 0;
let low = 0;

/** The answer is in HASH_64. */
export function murmur64(
  src: Uint8Array,
  off: number,
  len: number,
  seedHigh: number,
  seedLow: number,
): void {
  const blocksEnd = off + (len & ~7);
  multiply(0, len | 0);
  let h = high ^ seedHigh;
  let l = low ^ seedLow;
  let at = off;
  for (; at < blocksEnd; at += 8) {
    multiply(readWord(src, at + 4), readWord(src, at));
    multiply(high, low ^ (high >>> 15));
    multiply(h ^ high, l ^ low);
    h = high;
    l = low;
  }
  const rest = len & 7;
  if (rest > 0) {
    for (let i = 0; i < rest; i++) {
      const byte = src[at + i]!;
      if (i < 4) l ^= byte << (8 * i);
      else h ^= byte << (8 * (i - 4));
    }
    multiply(h, l);
    h = high;
    l = low;
  }
  multiply(h, l ^ (h >>> 15));
  HASH_64[0] = high;
  HASH_64[1] = low ^ (high >>> 15);
}

/** Sets `high` and `low` to (h, l) times the multiplier, modulo 2^64. */
function multiply(h: number, l: number): void {
  const l0 = l & 0xffff;
  const l1 = l >>> 16;
  const first = (Math.imul(l1, M_LOW_LOW) + (Math.imul(l0, M_LOW_LOW) >>> 16)) | 0;
  const second = (Math.imul(l0, M_LOW_HIGH) + (first & 0xffff)) | 0;
  const carry = Math.imul(l1, M_LOW_HIGH) + (first >>> 16) + (second >>> 16);
  high = (carry + Math.imul(h, M_LOW) + Math.imul(l, M_HIGH)) | 0;
  low = Math.imul(l, M_LOW);
}

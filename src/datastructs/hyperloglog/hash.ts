/**
 * Maps an element to a HyperLogLog register and value, using MurmurHash64A (Austin Appleby, public
 * domain) with Redis's seed. The low 14 bits of the hash are the register index. The value is the
 * position of the lowest set bit among the remaining bits, counted from 1.
 */
import { HASH_64, murmur64 } from '../hashing/murmur64.js';

const SEED = 0xadc83b19 | 0;

const INDEX_BITS = 14;
const INDEX_MASK = (1 << INDEX_BITS) - 1;

/** The result of `hashElement`: the register index and the value for that register. */
export let hashedIndex = 0;
export let hashedRank = 0;

/** Hashes an element, and sets `hashedIndex` and `hashedRank` (1 to 51). */
export function hashElement(src: Uint8Array, off: number, len: number): void {
  murmur64(src, off, len, 0, SEED);
  place(HASH_64[0]!, HASH_64[1]!);
}

/** Splits a hash into register index and value. A sentinel bit above the hash bounds the value. */
function place(h: number, l: number): void {
  hashedIndex = l & INDEX_MASK;
  const restLow = (l >>> INDEX_BITS) | (h << (32 - INDEX_BITS));
  const restHigh = (h >>> INDEX_BITS) | (1 << (32 - INDEX_BITS));
  hashedRank = restLow !== 0 ? lowestBit(restLow) + 1 : lowestBit(restHigh) + 33;
}

function lowestBit(word: number): number {
  return 31 - Math.clz32(word & -word);
}

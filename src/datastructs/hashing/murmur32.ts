/** MurmurHash2 with 32 bits (Austin Appleby, public domain). */
import { readUint32 } from '../memory/uint32.js';

export const MURMUR_FACTOR = 0x5bd1e995;

/** @returns the hash as a signed integer */
export function murmur32(src: Uint8Array, off: number, len: number, seed: number): number {
  const wordsEnd = off + (len & ~3);
  let hash = seed ^ len;
  for (let at = off; at < wordsEnd; at += 4) {
    const word = Math.imul(readUint32(src, at), MURMUR_FACTOR);
    hash = Math.imul(hash, MURMUR_FACTOR) ^ Math.imul(word ^ (word >>> 24), MURMUR_FACTOR);
  }
  const rest = len & 3;
  for (let i = 0; i < rest; i++) hash ^= src[wordsEnd + i]! << (8 * i);
  if (rest > 0) hash = Math.imul(hash, MURMUR_FACTOR);
  hash = Math.imul(hash ^ (hash >>> 13), MURMUR_FACTOR);
  return hash ^ (hash >>> 15);
}

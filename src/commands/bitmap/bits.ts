/**
 * Counting and finding bits in a byte range. Long ranges are counted in aligned 32-bit words, and
 * the unaligned bytes at both ends one at a time. A SIMD kernel counts still longer ones.
 */
import { kernelsFor } from './kernels.js';

/** Minimum length in bytes for which creating an Int32Array view pays off. */
const WORDS_FROM = 64;
/** Block sizes in which `skipBytes` advances, largest first. */
const STRETCH_BYTES = [16_384, 1024, 128];
/** Number of set bits of each byte. */
const ONES = Uint8Array.from({ length: 256 }, (_, byte) => popcount(byte));

/** Number of set bits from bit `from` to bit `to` (both included) of the bytes at `off`. */
export function countOnes(buf: Uint8Array, off: number, from: number, to: number): number {
  const first = off + Math.floor(from / 8);
  const last = off + Math.floor(to / 8);
  const before = buf[first]! & ~(0xff >>> (from % 8));
  const behind = buf[last]! & (0x7f >>> (to % 8));
  return countBytes(buf, first, last + 1) - ONES[before & 0xff]! - ONES[behind]!;
}

/** Position of the first bit equal to `bit` from `from` to `to` (inclusive), or -1. */
export function findBit(
  buf: Uint8Array,
  off: number,
  from: number,
  to: number,
  bit: number,
): number {
  const flip = bit === 1 ? 0 : 0xff;
  const last = off + Math.floor(to / 8);
  let at = off + Math.floor(from / 8);
  let wanted = (buf[at]! ^ flip) & (0xff >>> (from % 8));
  if (wanted === 0) {
    at = skipBytes(buf, at + 1, last + 1, flip);
    if (at > last) return -1;
    wanted = buf[at]! ^ flip;
  }
  const found = (at - off) * 8 + Math.clz32(wanted) - 24;
  return found <= to ? found : -1;
}

function countBytes(buf: Uint8Array, start: number, end: number): number {
  let count = 0;
  let at = start;
  const simd = kernelsFor(end - start);
  if (simd !== undefined) return simd.countOnes(buf, start, end);
  if (end - start >= WORDS_FROM) {
    while (((buf.byteOffset + at) & 3) !== 0) count += ONES[buf[at++]!]!;
    const words = new Int32Array(buf.buffer, buf.byteOffset + at, (end - at) >>> 2);
    count += countWords(words);
    at += words.length * 4;
  }
  while (at < end) count += ONES[buf[at++]!]!;
  return count;
}

/**
 * Harley-Seal population count. A carry-save adder sums eight words per bit position: bit k of
 * `ones`, `twos` and `fours` holds the sum of column k. Only the carries out of `fours` need a
 * population count in the loop.
 */
function countWords(words: Int32Array): number {
  let ones = 0;
  let twos = 0;
  let fours = 0;
  let eights = 0;
  let i = 0;
  for (const last = words.length - 8; i <= last; i += 8) {
    const a = carry(ones, words[i]!, words[i + 1]!);
    ones ^= words[i]! ^ words[i + 1]!;
    const b = carry(ones, words[i + 2]!, words[i + 3]!);
    ones ^= words[i + 2]! ^ words[i + 3]!;
    const c = carry(ones, words[i + 4]!, words[i + 5]!);
    ones ^= words[i + 4]! ^ words[i + 5]!;
    const d = carry(ones, words[i + 6]!, words[i + 7]!);
    ones ^= words[i + 6]! ^ words[i + 7]!;
    const first = carry(twos, a, b);
    twos ^= a ^ b;
    const second = carry(twos, c, d);
    twos ^= c ^ d;
    eights += popcount(carry(fours, first, second));
    fours ^= first ^ second;
  }
  let count = 8 * eights + 4 * popcount(fours) + 2 * popcount(twos) + popcount(ones);
  for (; i < words.length; i++) count += popcount(words[i]!);
  return count;
}

/** The bits that are set in at least two of three words. */
function carry(a: number, b: number, c: number): number {
  return (b & c) | (a & (b ^ c));
}

/** Offset of the first byte other than `skipped` (0 or 255), or `end` if there is none. */
function skipBytes(buf: Uint8Array, start: number, end: number, skipped: number): number {
  let at = start;
  // A block is uniform if it equals itself shifted by one byte, which Buffer.compare checks
  // quickly.
  for (const stretch of STRETCH_BYTES) {
    while (at + stretch < end && buf[at] === skipped) {
      const moved = buf.subarray(at + 1, at + stretch + 1);
      if (Buffer.compare(buf.subarray(at, at + stretch), moved) !== 0) break;
      at += stretch;
    }
  }
  while (at < end && buf[at] === skipped) at++;
  return at;
}

/**
 * Population count of a 32-bit word: parallel sums of 2, 4 and 8 bits, added up by a
 * multiplication.
 */
function popcount(word: number): number {
  let n = (word - ((word >>> 1) & 0x55555555)) | 0;
  n = (n & 0x33333333) + ((n >>> 2) & 0x33333333);
  return Math.imul((n + (n >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24;
}

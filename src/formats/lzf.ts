/**
 * LZF, the compression of strings in RDB files. It favors speed over ratio.
 *
 *     000lllll                        l + 1 literal bytes follow (1 to 32)
 *     lllooooo oooooooo               a copy of l + 2 bytes (3 to 8), from o + 1 bytes back
 *     111ooooo llllllll oooooooo      a copy of l + 9 bytes (9 to 264)
 *
 * A copy may overlap its output: a run of one byte is a copy from one byte back.
 *
 * The compressor keeps a hash table with the last position of each three-byte sequence. The table
 * is not cleared between calls. Positions keep increasing instead, so entries from earlier calls
 * are below `base` and are ignored. In incompressible data, the search skips positions.
 *
 * The functions here are the scalar twins of WebAssembly kernels (kernels.ts), which produce the same bytes.
 *
 * Source: M. Lehmann's liblzf (the format), http://oldhome.schmorp.de/marc/liblzf.html
 */
import { rdbKernels } from './kernels.js';

/** Shorter strings are decompressed faster than they are copied to the kernel and back. */
const MIN_KERNEL_BYTES = 128;
const MAX_LITERAL = 32;
const MAX_DISTANCE = 8192;
const MAX_COPY = 264;
const HASH_BITS = 15;
/** The search step grows by one for every 2^6 bytes without a match, up to MAX_STEP. */
const STEP_SHIFT = 6;
const MAX_STEP = 16;
/** The table is cleared and positions restart before they exceed 31 bits. */
const MAX_POSITION = 0x7fffffff;
/** The maximum ratio of decompressed to compressed size. */
export const LZF_MAX_RATIO = MAX_COPY / 3;

// The hash table. Entries from earlier calls are ignored.
const lastSeen = new Int32Array(1 << HASH_BITS);
const state = { base: 1 };

/**
 * Compresses src[off .. off + len) to dst[at ..].
 * @param max the maximum output size
 * @returns the output size, or 0 if it would exceed `max`
 */
export function lzfCompress(
  src: Uint8Array,
  off: number,
  len: number,
  dst: Uint8Array,
  at: number,
  max: number,
): number {
  const kernels = rdbKernels.for(len);
  return kernels?.fits(len, max)
    ? kernels.compress(src, off, len, dst, at, max)
    : scalarCompress(src, off, len, dst, at, max);
}

export function scalarCompress(
  src: Uint8Array,
  off: number,
  len: number,
  dst: Uint8Array,
  at: number,
  max: number,
): number {
  const base = takePositions(len) - off;
  const end = off + len;
  const limit = at + max;
  let from = off; // first byte not yet written
  let out = at;
  let i = off;
  // Three bytes are read as part of a 32-bit word, so a fourth must exist.
  const lastTriple = end - 4;
  const words = new DataView(src.buffer, src.byteOffset, src.length);
  while (i <= lastTriple) {
    const triple = tripleAt(words, i);
    const h = slotOf(triple);
    const seen = lastSeen[h]! - base;
    lastSeen[h] = i + base;
    const distance = i - seen;
    if (seen < off || distance > MAX_DISTANCE || tripleAt(words, seen) !== triple) {
      i += Math.min(1 + ((i - from) >> STEP_SHIFT), MAX_STEP);
      continue;
    }
    if (from < i) out = writeLiterals(src, from, i, dst, out, limit);
    if (out === 0 || out + 3 > limit) return 0;
    const n = matchLength(words, seen, i, Math.min(end - i, MAX_COPY));
    out = writeCopy(dst, out, distance - 1, n - 2);
    i += n;
    from = i;
    if (i > lastTriple) break;
    // Index the last two positions of the match, so that later data can refer to them.
    const around = words.getInt32(i - 2);
    lastSeen[slotOf(around >>> 8)] = i - 2 + base;
    lastSeen[slotOf(around & 0xffffff)] = i - 1 + base;
  }
  out = writeLiterals(src, from, end, dst, out, limit);
  return out === 0 ? 0 : out - at;
}

/**
 * Decompresses src[off .. off + len) to dst[at .. at + size). Safe for untrusted input.
 * @returns whether the input is valid and yields exactly `size` bytes
 */
export function lzfDecompress(
  src: Uint8Array,
  off: number,
  len: number,
  dst: Uint8Array,
  at: number,
  size: number,
): boolean {
  const kernels = size < MIN_KERNEL_BYTES ? undefined : rdbKernels.for(size);
  return kernels?.fits(len, size)
    ? kernels.decompress(src, off, len, dst, at, size)
    : scalarDecompress(src, off, len, dst, at, size);
}

export function scalarDecompress(
  src: Uint8Array,
  off: number,
  len: number,
  dst: Uint8Array,
  at: number,
  size: number,
): boolean {
  const end = off + len;
  const limit = at + size;
  let i = off;
  let out = at;
  while (i < end) {
    const control = src[i++]!;
    if (control < MAX_LITERAL) {
      const n = control + 1;
      if (i + n > end || out + n > limit) return false;
      for (let k = 0; k < n; k++) dst[out + k] = src[i + k]!;
      i += n;
      out += n;
      continue;
    }
    let n = control >>> 5;
    if (n === 7) {
      if (i >= end) return false;
      n += src[i++]!;
    }
    if (i >= end) return false;
    n += 2;
    const from = out - (((control & 0x1f) << 8) | src[i++]!) - 1;
    if (from < at || out + n > limit) return false;
    if (n > 32 && out - from >= n) dst.copyWithin(out, from, from + n);
    else for (let k = 0; k < n; k++) dst[out + k] = dst[from + k]!;
    out += n;
  }
  return out === limit;
}

function tripleAt(words: DataView, at: number): number {
  return words.getInt32(at) >>> 8;
}

function slotOf(triple: number): number {
  return Math.imul(triple, 0x9e3779b1) >>> (32 - HASH_BITS);
}

/**
 * The length of the match at `a` and `b`, whose first three bytes are equal. Compares four bytes at
 * a time.
 */
function matchLength(words: DataView, a: number, b: number, longest: number): number {
  let n = 3;
  for (; n + 4 <= longest; n += 4) {
    const difference = words.getInt32(a + n) ^ words.getInt32(b + n);
    if (difference !== 0) return n + (Math.clz32(difference) >> 3);
  }
  while (n < longest && words.getUint8(a + n) === words.getUint8(b + n)) n++;
  return n;
}

/** Reserves `len` positions. @returns the first */
function takePositions(len: number): number {
  if (state.base > MAX_POSITION - len) {
    lastSeen.fill(0);
    state.base = 1;
  }
  const first = state.base;
  state.base = first + len;
  return first;
}

/** @returns the output position after them, or 0 if they would exceed `limit` */
function writeLiterals(
  src: Uint8Array,
  from: number,
  to: number,
  dst: Uint8Array,
  at: number,
  limit: number,
): number {
  const count = to - from;
  if (count === 0) return at;
  if (at + count + (((count + MAX_LITERAL - 1) / MAX_LITERAL) | 0) > limit) return 0;
  let out = at;
  for (let i = from; i < to;) {
    const n = Math.min(MAX_LITERAL, to - i);
    dst[out++] = n - 1;
    for (let k = 0; k < n; k++) dst[out + k] = src[i + k]!;
    out += n;
    i += n;
  }
  return out;
}

/**
 * @param distance the distance minus 1 @param n the length minus 2 @returns the next output
 *   position
 */
function writeCopy(dst: Uint8Array, at: number, distance: number, n: number): number {
  let out = at;
  if (n < 7) dst[out++] = (n << 5) | (distance >>> 8);
  else {
    dst[out++] = 0xe0 | (distance >>> 8);
    dst[out++] = n - 7;
  }
  dst[out++] = distance & 0xff;
  return out;
}

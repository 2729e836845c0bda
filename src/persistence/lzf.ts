/**
 * LZF: the compression of strings in RDB files. Quick rather than thorough.
 *
 *     000lllll                        the next l + 1 bytes as they are (1 to 32)
 *     lllooooo oooooooo               a copy of l + 2 bytes (3 to 8), from o + 1 bytes back
 *     111ooooo llllllll oooooooo      a copy of l + 9 bytes (9 to 264)
 *
 * A copy may reach into what it is writing: a run of one byte is a copy from one byte back.
 *
 * To compress, a table remembers where each three bytes were seen last, by their hash. It need not be
 * cleared between calls: positions are counted on from call to call, so what an earlier one left is
 * below `base` and means nothing. Where nothing repeats, as in an image, only some places are tried.
 *
 * Source: M. Lehmann's liblzf (the format), http://oldhome.schmorp.de/marc/liblzf.html
 */

const MAX_LITERAL = 32;
const MAX_DISTANCE = 8192;
const MAX_COPY = 264;
const HASH_BITS = 15;
/** The search takes longer steps, by one for each 2^6 bytes without a copy, up to so many bytes. */
const STEP_SHIFT = 6;
const MAX_STEP = 16;
/** Positions begin anew, with a cleared table, before they leave 31 bits. */
const MAX_POSITION = 0x7fffffff;
/** Bytes become at most so many times their number. */
export const LZF_MAX_RATIO = MAX_COPY / 3;

// What it holds means nothing between calls.
const lastSeen = new Int32Array(1 << HASH_BITS);
const state = { base: 1 };

/**
 * Compresses src[off .. off + len) to dst[at ..].
 * @param max bytes that it may take at most
 * @returns how many it took, 0 if they do not suffice
 */
export function lzfCompress(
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
  // A triple is read as part of a word.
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
    // So that what follows is found behind the copy too.
    const around = words.getInt32(i - 2);
    lastSeen[slotOf(around >>> 8)] = i - 2 + base;
    lastSeen[slotOf(around & 0xffffff)] = i - 1 + base;
  }
  out = writeLiterals(src, from, end, dst, out, limit);
  return out === 0 ? 0 : out - at;
}

/**
 * Decompresses src[off .. off + len) to dst[at .. at + size).
 * @returns whether that is just what the bytes say; any bytes may be given
 */
export function lzfDecompress(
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

/** How many bytes are the same at two places, the first three known to be. Four are compared at a time. */
function matchLength(words: DataView, a: number, b: number, longest: number): number {
  let n = 3;
  for (; n + 4 <= longest; n += 4) {
    const difference = words.getInt32(a + n) ^ words.getInt32(b + n);
    if (difference !== 0) return n + (Math.clz32(difference) >> 3);
  }
  while (n < longest && words.getUint8(a + n) === words.getUint8(b + n)) n++;
  return n;
}

/** Positions for so many bytes. @returns the first */
function takePositions(len: number): number {
  if (state.base > MAX_POSITION - len) {
    lastSeen.fill(0);
    state.base = 1;
  }
  const first = state.base;
  state.base = first + len;
  return first;
}

/** @returns where it ends, 0 if that would be beyond the limit */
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
  for (let i = from; i < to; ) {
    const n = Math.min(MAX_LITERAL, to - i);
    dst[out++] = n - 1;
    for (let k = 0; k < n; k++) dst[out + k] = src[i + k]!;
    out += n;
    i += n;
  }
  return out;
}

/** @param distance less one @param n length less two @returns where it ends */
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

/**
 * CRC-64 and LZF, in AssemblyScript. ../../../formats/crc64.ts and lzf.ts describe them, and have the scalar
 * twins. The LZF kernels copy 16 or 32 bytes at a time, so they may read and write 32 bytes past a range.
 */

/** The bytes of one slice of the CRC table. */
const SLICE = 2048;
const MAX_LITERAL: usize = 32;
const MAX_DISTANCE: usize = 8192;
const MAX_COPY: usize = 264;
const HASH_BITS = 15;
const STEP_SHIFT: usize = 6;
const MAX_STEP: usize = 16;

/** The CRC table is at address 0, and has 16 slices. This derives the others from the first. */
export function extendCrcTable(): void {
  for (let at: usize = 0; at < 15 * SLICE; at += 8) {
    const entry = load<u64>(at);
    store<u64>(at, (entry >> 8) ^ load<u64>(usize(entry & 0xff) << 3), SLICE);
  }
}

/** Adds `n` bytes, a multiple of 16, to the checksum at the address `sum`. */
export function crc64(sum: usize, at: usize, n: usize): void {
  let crc = load<u64>(sum);
  for (const end = at + n; at < end; at += 16) {
    // The second half does not depend on the checksum so far, so the CPU can work ahead on it.
    let next = load<u64>(usize(load<u8>(at, 8)) << 3, 7 * SLICE);
    next ^= load<u64>(usize(load<u8>(at, 9)) << 3, 6 * SLICE);
    next ^= load<u64>(usize(load<u8>(at, 10)) << 3, 5 * SLICE);
    next ^= load<u64>(usize(load<u8>(at, 11)) << 3, 4 * SLICE);
    next ^= load<u64>(usize(load<u8>(at, 12)) << 3, 3 * SLICE);
    next ^= load<u64>(usize(load<u8>(at, 13)) << 3, 2 * SLICE);
    next ^= load<u64>(usize(load<u8>(at, 14)) << 3, SLICE);
    next ^= load<u64>(usize(load<u8>(at, 15)) << 3);
    const first = crc ^ load<u64>(at);
    const low = u32(first);
    const high = u32(first >> 32);
    const a = load<u64>((low & 0xff) << 3, 15 * SLICE) ^ load<u64>((low >> 5) & 0x7f8, 14 * SLICE);
    const b = load<u64>((low >> 13) & 0x7f8, 13 * SLICE) ^ load<u64>((low >> 24) << 3, 12 * SLICE);
    const c =
      load<u64>((high & 0xff) << 3, 11 * SLICE) ^ load<u64>((high >> 5) & 0x7f8, 10 * SLICE);
    const d = load<u64>((high >> 13) & 0x7f8, 9 * SLICE) ^ load<u64>((high >> 24) << 3, 8 * SLICE);
    crc = next ^ a ^ b ^ (c ^ d);
  }
  store<u64>(sum, crc);
}

/** @returns whether the input is valid and yields exactly `size` bytes */
export function decompress(at: usize, n: usize, output: usize, size: usize): bool {
  const end = at + n;
  const limit = output + size;
  let out = output;
  while (at < end) {
    const control = usize(load<u8>(at++));
    if (control < MAX_LITERAL) {
      v128.store(out, v128.load(at));
      v128.store(out, v128.load(at, 16), 16);
      at += control + 1;
      out += control + 1;
      if (out > limit) return false;
      continue;
    }
    let length = (control >> 5) + 2;
    if (length === 9) length += load<u8>(at++);
    const distance = (((control & 0x1f) << 8) | load<u8>(at++)) + 1;
    const stop = out + length;
    if (distance > out - output || stop > limit) return false;
    // If the copy overlaps its output, each step yields only `step` valid bytes, and doubles the pattern.
    let step = distance;
    for (; step < 16 && out < stop; out += step, step <<= 1) v128.store(out, v128.load(out - step));
    for (; out < stop; out += 16) v128.store(out, v128.load(out - step));
    out = stop;
  }
  return at === end && out === limit;
}

function tripleAt(at: usize): u32 {
  return load<u32>(at) & 0xffffff;
}

function slotOf(at: usize): usize {
  const triple = (u32(load<u8>(at)) << 16) | (u32(load<u8>(at, 1)) << 8) | load<u8>(at, 2);
  return ((triple * 0x9e3779b1) >> (32 - HASH_BITS)) << 2;
}

function matchLength(a: usize, b: usize, longest: usize): usize {
  let n: usize = 0;
  for (; n < longest; n += 8) {
    const difference = load<u64>(a + n) ^ load<u64>(b + n);
    if (difference !== 0) return min(n + usize(ctz(difference) >> 3), longest);
  }
  return longest;
}

/** @returns the output position after them, or 0 if they would exceed `limit` */
function writeLiterals(at: usize, end: usize, out: usize, limit: usize): usize {
  if (out + (end - at) + (end - at + MAX_LITERAL - 1) / MAX_LITERAL > limit) return 0;
  for (; at < end; at += MAX_LITERAL) {
    const n = min(MAX_LITERAL, end - at);
    store<u8>(out, n - 1);
    v128.store(out, v128.load(at), 1);
    v128.store(out, v128.load(at, 16), 17);
    out += n + 1;
  }
  return out;
}

/**
 * @param table the address of the hash table
 * @param position the table's entry for the first byte, greater than all its entries so far
 * @returns the output size, or 0 if it would exceed `max`
 */
export function compress(
  input: usize,
  n: usize,
  output: usize,
  max: usize,
  table: usize,
  position: usize,
): usize {
  const base = position - input;
  const end = input + n;
  const limit = output + max;
  let pending = input;
  let out = output;
  for (let at = input; at + 4 <= end;) {
    const slot = table + slotOf(at);
    const entry = usize(load<u32>(slot));
    store<u32>(slot, at + base);
    const seen = entry - base;
    if (entry < position || at - seen > MAX_DISTANCE || tripleAt(seen) !== tripleAt(at)) {
      at += min<usize>(1 + ((at - pending) >> STEP_SHIFT), MAX_STEP);
      continue;
    }
    if (pending < at) out = writeLiterals(pending, at, out, limit);
    if (out === 0 || out + 3 > limit) return 0;
    const length = matchLength(seen, at, min(end - at, MAX_COPY));
    const distance = at - seen - 1;
    store<u8>(out++, (min(length - 2, 7) << 5) | (distance >> 8));
    if (length >= 9) store<u8>(out++, length - 9);
    store<u8>(out++, distance);
    at += length;
    pending = at;
    if (at + 4 > end) break;
    store<u32>(table + slotOf(at - 2), at - 2 + base);
    store<u32>(table + slotOf(at - 1), at - 1 + base);
  }
  out = writeLiterals(pending, end, out, limit);
  return out === 0 ? 0 : out - output;
}

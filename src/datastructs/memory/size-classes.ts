/** The sizes to which an arena (arena.ts) rounds its blocks. */
import { GRAIN_BYTES, PAGE_BYTES, SEGMENT_BYTES } from './address.js';
import { SIZES_SHIFT } from './free-extents.js';

/** The largest block in a page, in bytes. */
export const MAX_SMALL = 4096;

/** The size classes in bytes: multiples of 8 up to 128, then eight classes per doubling. */
export const CLASS_BYTES: readonly number[] = (() => {
  const sizes: number[] = [0];
  for (let size = 8; size <= 128; size += 8) sizes.push(size);
  for (let base = 128; base < MAX_SMALL; base *= 2) {
    for (let i = 1; i <= 8; i++) sizes.push(base + (base / 8) * i);
  }
  return sizes;
})();

export const CLASS_SIZE = Int32Array.from(CLASS_BYTES);
/** The size class, indexed by (size + 7) >> 3. */
export const CLASS_OF = (() => {
  const table = new Uint8Array(MAX_SMALL / 8 + 1);
  let cls = 1;
  for (let units = 1; units < table.length; units++) {
    while (CLASS_BYTES[cls]! < units * 8) cls++;
    table[units] = cls;
  }
  return table;
})();

/** The actual size of a block for `size` bytes. */
export function blockBytes(size: number): number {
  return size > MAX_SMALL ? extentBytes(size) : CLASS_SIZE[CLASS_OF[(size + 7) >>> 3]!]!;
}

/** Whether two sizes round up to the same block size, so that a block can be resized in place. */
export function sameClass(a: number, b: number): boolean {
  if (a > MAX_SMALL || b > MAX_SMALL) return blockBytes(a) === blockBytes(b);
  return CLASS_OF[(a + 7) >>> 3] === CLASS_OF[(b + 7) >>> 3];
}

export function extentBytes(size: number): number {
  const step =
    size > SEGMENT_BYTES
      ? PAGE_BYTES
      : Math.max(1 << (31 - Math.clz32(size) - SIZES_SHIFT), GRAIN_BYTES);
  return Math.ceil(size / step) * step;
}

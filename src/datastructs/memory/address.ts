/**
 * The address of a block in an arena (arena.ts). Blocks are aligned to units of 8 bytes, so a positive 32-bit
 * integer covers 16 GiB.
 *
 *     address = segment * 2^22 + offset / 8         (0 is "no block")
 */

/**
 * log2 of the units per segment: 2^22 units are 32 MiB, glibc's maximum mmap threshold. A C library keeps smaller
 * allocations in its heap, zeroes them in a loop on reuse, and rarely returns them to the system. A segment of
 * this size is mapped and unmapped as a whole, and only the part that has been touched is resident. Under `maxmemory`
 * segments are smaller, and are reused through a pool (segment-pool.ts).
 */
export const SEGMENT_SHIFT = 22;
export const SEGMENT_MASK = (1 << SEGMENT_SHIFT) - 1;
export const SEGMENT_BYTES = 1 << (SEGMENT_SHIFT + 3);
export const MAX_SEGMENTS = 1 << (31 - SEGMENT_SHIFT);

export const PAGE_SHIFT = 13;
export const PAGE_UNITS = 1 << PAGE_SHIFT;
export const PAGE_BYTES = PAGE_UNITS * 8;

/** Extents start and end at multiples of a grain, which is 2^5 units. */
export const GRAIN_SHIFT = 5;
export const GRAIN_BYTES = 8 << GRAIN_SHIFT;

/** The first page boundary at or after an offset, in units. */
export function pageAligned(offset: number): number {
  return (offset + PAGE_UNITS - 1) & -PAGE_UNITS;
}

/** Size limits, allocation and validation helpers that all sketches share. */
import { borrowTemporary, SPARE_MAX_BYTES } from '../../datastructs/memory/buffer-pool.js';

/** The approximate heap size of a sketch that is not packed. */
export const OBJECT_BYTES = 300;
/**
 * The limit of one array, whatever the configuration allows, because indexes are 32-bit integers.
 */
export const MAX_ARRAY_BYTES = 2 ** 31 - 1;
/** The limit of all arrays of a filter, because a value is loaded through one Buffer. */
export const MAX_FILTER_BYTES = 2 ** 32 - 2 ** 24;

/** A larger array has a buffer of its own, which the system zeroes page by page. */
export const MAX_BLOCK_BYTES = SPARE_MAX_BYTES;

export function zeroed(bytes: number): Uint8Array {
  return bytes > MAX_BLOCK_BYTES ? new Uint8Array(bytes) : borrowTemporary(bytes).fill(0);
}

/** A zeroed array. @returns undefined if the size exceeds the limit, or the allocation fails */
export function allocate(bytes: number, limitBytes: number): Uint8Array | undefined {
  if (!(bytes <= Math.min(limitBytes, MAX_ARRAY_BYTES))) return undefined;
  try {
    return zeroed(bytes);
  } catch {
    return undefined;
  }
}

export function copyOf(bytes: Uint8Array): Uint8Array {
  if (bytes.length > MAX_BLOCK_BYTES) return new Uint8Array(bytes);
  const copy = borrowTemporary(bytes.length);
  copy.set(bytes);
  return copy;
}

export function isCount(n: number, min = 0, max = Number.MAX_SAFE_INTEGER): boolean {
  return Number.isInteger(n) && n >= min && n <= max;
}

/** Stops at the greatest count that can be loaded again. */
export function nextCount(n: number): number {
  return n < Number.MAX_SAFE_INTEGER ? n + 1 : n;
}

export function sumOf<T>(all: readonly T[], amount: (one: T) => number): number {
  return all.reduce((sum, one) => sum + amount(one), 0);
}

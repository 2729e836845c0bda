/** Size limits, allocation and validation helpers that all sketches share. */

/** The approximate heap overhead of an object with a typed array. */
export const OBJECT_BYTES = 300;
/**
 * The limit of one array, whatever the configuration allows, because indexes are 32-bit integers.
 */
export const MAX_ARRAY_BYTES = 2 ** 31 - 1;
/** The limit of all arrays of a filter, because a value is loaded through one Buffer. */
export const MAX_FILTER_BYTES = 2 ** 32 - 2 ** 24;

/** @returns undefined if the size exceeds the limit, or the allocation fails */
export function allocate(bytes: number, limitBytes: number): Uint8Array | undefined {
  if (!(bytes <= Math.min(limitBytes, MAX_ARRAY_BYTES))) return undefined;
  try {
    return new Uint8Array(bytes);
  } catch {
    return undefined;
  }
}

export function isCount(n: number, min = 0, max = Number.MAX_SAFE_INTEGER): boolean {
  return Number.isInteger(n) && n >= min && n <= max;
}

export function sumOf<T>(all: readonly T[], amount: (one: T) => number): number {
  return all.reduce((sum, one) => sum + amount(one), 0);
}

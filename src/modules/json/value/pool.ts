/**
 * Allocates temporary values as ranges of a shared buffer. A write may build several for each
 * match, and creating a Buffer costs more than filling it. A range is never reused; the garbage
 * collector frees a buffer together with its last value.
 */
import { Json, NO_BYTES } from './json.js';

const POOL_BYTES = 16 * 1024;

let pool: Uint8Array = NO_BYTES;
let used = 0;

/** A value whose body the caller must fill. */
export function allocateJson(type: number, length: number): Json {
  if (length > POOL_BYTES / 4) return new Json(type, Buffer.allocUnsafe(length), 0, length);
  if (used + length > pool.length) {
    pool = Buffer.allocUnsafeSlow(POOL_BYTES);
    used = 0;
  }
  used += length;
  return new Json(type, pool, used - length, used);
}

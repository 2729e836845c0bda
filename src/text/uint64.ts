/** Parses unsigned 64-bit integers as Redis does. */
import { untilNul } from './c-string.js';

export const UINT64_MAX = 2n ** 64n - 1n;

/** Parses like C's strtoull, but requires the whole string to be consumed. */
export function parseUint64(buf: Uint8Array, off: number, len: number): bigint | undefined {
  const text = untilNul(Buffer.from(buf.subarray(off, off + len)).toString('latin1'));
  const match = /^[ \t-\r]*([+-]?)(\d+)$/.exec(text);
  if (match === null) return undefined;
  // A canonical negative int64 is rejected. Any other negative number wraps around, as in C.
  if (/^-[1-9]/.test(text) && BigInt(text) >= -(2n ** 63n)) return undefined;
  const magnitude = BigInt(match[2]!);
  if (magnitude > UINT64_MAX) return undefined;
  return match[1] === '-' ? BigInt.asUintN(64, -magnitude) : magnitude;
}

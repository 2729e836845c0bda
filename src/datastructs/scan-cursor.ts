/** SCAN's cursor, which visits buckets in reverse binary order (see dict.ts). */

/** Increments the cursor's bits within `mask`, carrying from the highest bit downwards. */
export function nextCursor(v: number, mask: number): number {
  const zeros = ~v & mask;
  if (zeros === 0) return 0;
  const bit = 1 << (31 - Math.clz32(zeros));
  return (v & (bit - 1)) | bit;
}

/**
 * The bit-parallel LCS in words of 64 bits, in AssemblyScript. ../../../text/lcs.ts describes it, and has the
 * scalar twin. A bit set or a column takes `stride` bytes, a multiple of 8.
 */

/** Builds, at address 0, the set of positions of each byte value among the `n` bytes at `a`. */
export function findPositions(a: usize, n: usize, stride: usize): void {
  memory.fill(0, 0, 256 * stride);
  for (let i: usize = 0; i < n; i++) {
    const at = usize(load<u8>(a + i)) * stride + (i >> 3);
    store<u8>(at, load<u8>(at) | (1 << u8(i & 7)));
  }
}

/** Computes a column for each of the `n` bytes at `b`, each `step` bytes after the one before. */
export function nextColumns(b: usize, n: usize, stride: usize, column: usize, step: usize): void {
  for (const end = b + n; b < end; b++, column += step) {
    let set = usize(load<u8>(b)) * stride;
    let carry: u64 = 0;
    for (let at = column; at < column + stride; at += 8, set += 8) {
      const v = load<u64>(at);
      const u = v & load<u64>(set);
      const sum = v + u + carry;
      // Every bit of u is set in v, which simplifies the carry of a full adder.
      carry = (u | (v & ~sum)) >> 63;
      store<u64>(at + step, sum | (v ^ u));
    }
  }
}

/**
 * The kernels of BITCOUNT and BITOP, in AssemblyScript. Each works on `n` bytes. Their scalar
 * twins are in ../../../commands/bitmap.
 */

/** `n` is a multiple of 64. */
export function countOnes(at: usize, n: usize): i32 {
  let s: u64 = 0;
  let t: u64 = 0;
  for (const end = at + n; at < end; at += 64) {
    s += popcnt(load<u64>(at)) + popcnt(load<u64>(at, 8));
    t += popcnt(load<u64>(at, 16)) + popcnt(load<u64>(at, 24));
    s += popcnt(load<u64>(at, 32)) + popcnt(load<u64>(at, 40));
    t += popcnt(load<u64>(at, 48)) + popcnt(load<u64>(at, 56));
  }
  return i32(s + t);
}

// The others combine the bytes at `right` into those at `left`. They may round `n` up to a multiple of 64.

export function AND(left: usize, right: usize, n: usize): void {
  for (const end = left + n; left < end; left += 64, right += 64) {
    v128.store(left, v128.and(v128.load(left), v128.load(right)));
    v128.store(left, v128.and(v128.load(left, 16), v128.load(right, 16)), 16);
    v128.store(left, v128.and(v128.load(left, 32), v128.load(right, 32)), 32);
    v128.store(left, v128.and(v128.load(left, 48), v128.load(right, 48)), 48);
  }
}

export function OR(left: usize, right: usize, n: usize): void {
  for (const end = left + n; left < end; left += 64, right += 64) {
    v128.store(left, v128.or(v128.load(left), v128.load(right)));
    v128.store(left, v128.or(v128.load(left, 16), v128.load(right, 16)), 16);
    v128.store(left, v128.or(v128.load(left, 32), v128.load(right, 32)), 32);
    v128.store(left, v128.or(v128.load(left, 48), v128.load(right, 48)), 48);
  }
}

export function XOR(left: usize, right: usize, n: usize): void {
  for (const end = left + n; left < end; left += 64, right += 64) {
    v128.store(left, v128.xor(v128.load(left), v128.load(right)));
    v128.store(left, v128.xor(v128.load(left, 16), v128.load(right, 16)), 16);
    v128.store(left, v128.xor(v128.load(left, 32), v128.load(right, 32)), 32);
    v128.store(left, v128.xor(v128.load(left, 48), v128.load(right, 48)), 48);
  }
}

export function NOT(left: usize, _right: usize, n: usize): void {
  for (const end = left + n; left < end; left += 64) {
    v128.store(left, v128.not(v128.load(left)));
    v128.store(left, v128.not(v128.load(left, 16)), 16);
    v128.store(left, v128.not(v128.load(left, 32)), 32);
    v128.store(left, v128.not(v128.load(left, 48)), 48);
  }
}

export function DIFF(left: usize, right: usize, n: usize): void {
  for (const end = left + n; left < end; left += 32, right += 32) {
    v128.store(left, v128.andnot(v128.load(right), v128.load(left)));
    v128.store(left, v128.andnot(v128.load(right, 16), v128.load(left, 16)), 16);
  }
}

export function DIFF1(left: usize, right: usize, n: usize): void {
  for (const end = left + n; left < end; left += 32, right += 32) {
    v128.store(left, v128.andnot(v128.load(left), v128.load(right)));
    v128.store(left, v128.andnot(v128.load(left, 16), v128.load(right, 16)), 16);
  }
}

/** `seen` holds the bits that are set in any source so far. */
export function ONE(left: usize, right: usize, n: usize, seen: usize): void {
  for (const end = left + n; left < end; left += 16, right += 16, seen += 16) {
    const bits = v128.load(right);
    const before = v128.load(seen);
    v128.store(left, v128.xor(v128.or(v128.load(left), bits), v128.and(before, bits)));
    v128.store(seen, v128.or(before, bits));
  }
}

/**
 * The kernels of the XXH3 hash, in AssemblyScript. The secret is at address 0, followed by the eight
 * lanes. Their scalar twins are in ../../hashing/xxh3.ts.
 */

const LANES: usize = 192;
const STRIPE_BYTES: usize = 64;
const BLOCK_BYTES: usize = 1024;
const P32_1: u64 = 0x9e3779b1;
// The linter reads a literal as a double, so these are written in halves.
const P64_1: u64 = (u64(0x9e3779b1) << 32) | 0x85ebca87;
const MIX_1: u64 = (u64(0x16566791) << 32) | 0x9e3779f9;

/** The hash of 17 to 240 bytes. */
export function hashShort(input: usize, n: usize): u64 {
  const last = input + n - 16;
  let sum = u64(n) * P64_1;
  if (n <= 128) {
    for (let i: usize = 0; i * 2 < n; i += 16)
      sum += mix(input + i, i * 2) + mix(last - i, i * 2 + 16);
    return avalanche(sum);
  }
  for (let i: usize = 0; i < 128; i += 16) sum += mix(input + i, i);
  sum = avalanche(sum);
  for (let i: usize = 128; i + 16 <= n; i += 16) sum += mix(input + i, i - 125);
  return avalanche(sum + mix(last, 119));
}

/** Sets the first two lanes to the accumulators of the 128-bit hash of 17 to 240 bytes. */
export function addShortPairs(input: usize, n: usize): void {
  const last = input + n - 16;
  store<u64>(LANES, u64(n) * P64_1);
  store<u64>(LANES + 8, 0);
  if (n <= 128) {
    for (let i = isize(16 * ((n - 1) >> 5)); i >= 0; i -= 16) addPair(input + i, last - i, i * 2);
    return;
  }
  for (let i: usize = 0; i < 128; i += 32) addPair(input + i, input + i + 16, i);
  store<u64>(LANES, avalanche(load<u64>(LANES)));
  store<u64>(LANES + 8, avalanche(load<u64>(LANES + 8)));
  for (let i: usize = 128; i + 32 <= n; i += 32) addPair(input + i, input + i + 16, i - 125);
  addPair(last, last - 16, 103);
}

function addPair(a: usize, b: usize, secret: usize): void {
  store<u64>(LANES, (load<u64>(LANES) + mix(a, secret)) ^ (load<u64>(b) + load<u64>(b, 8)));
  const high = load<u64>(LANES + 8) + mix(b, secret + 16);
  store<u64>(LANES + 8, high ^ (load<u64>(a) + load<u64>(a, 8)));
}

/** Adds `n` bytes of whole blocks to the lanes. More input must follow. */
export function addBlocks(input: usize, n: usize): void {
  for (const end = input + n; input < end; input += BLOCK_BYTES) {
    addStripes(input, input + BLOCK_BYTES, 0);
    for (let i: usize = 0; i < STRIPE_BYTES; i += 16) {
      const lanes = v128.load(i, LANES);
      const mixed = v128.xor(v128.xor(lanes, i64x2.shr_u(lanes, 47)), v128.load(i, 128));
      v128.store(i, i64x2.mul(mixed, i64x2.splat(P32_1)), LANES);
    }
  }
}

/** Adds the last `n` bytes, which are at least a stripe. @returns the hash of all `length` bytes */
export function finish(input: usize, n: usize, length: f64): u64 {
  const whole = (n - 1) & ~(BLOCK_BYTES - 1);
  const last = input + n - STRIPE_BYTES;
  addBlocks(input, whole);
  addStripes(input + whole, last, 0);
  addStripes(last, last + 1, 121);
  let sum = u64(length) * P64_1;
  for (let i: usize = 0; i < STRIPE_BYTES; i += 16) sum += mix(LANES + i, i + 11);
  return avalanche(sum);
}

/** Adds the stripes that begin before `end`, four lanes in each pass. */
function addStripes(input: usize, end: usize, secret: usize): void {
  for (let half: usize = 0; half < STRIPE_BYTES; half += 32) {
    let productsA = v128.load(half, LANES);
    let productsB = v128.load(half, LANES + 16);
    let inputsA = i64x2.splat(0);
    let inputsB = inputsA;
    for (
      let at = input + half, key = secret + half;
      at < end + half;
      at += STRIPE_BYTES, key += 8
    ) {
      const a = v128.load(at);
      const b = v128.load(at, 16);
      const x = v128.xor(a, v128.load(key));
      const y = v128.xor(b, v128.load(key, 16));
      const lows = v128.shuffle<u32>(x, y, 0, 2, 4, 6);
      const highs = v128.shuffle<u32>(x, y, 1, 3, 5, 7);
      productsA = i64x2.add(productsA, i64x2.extmul_low_i32x4_u(lows, highs));
      productsB = i64x2.add(productsB, i64x2.extmul_high_i32x4_u(lows, highs));
      inputsA = i64x2.add(inputsA, a);
      inputsB = i64x2.add(inputsB, b);
    }
    // Each lane also gets the input of its neighbour.
    v128.store(half, i64x2.add(productsA, v128.shuffle<u64>(inputsA, inputsA, 1, 0)), LANES);
    v128.store(half, i64x2.add(productsB, v128.shuffle<u64>(inputsB, inputsB, 1, 0)), LANES + 16);
  }
}

/** Multiplies two keyed words, and folds the 128 bits of the product. */
function mix(at: usize, secret: usize): u64 {
  const a = load<u64>(at) ^ load<u64>(secret);
  const b = load<u64>(at, 8) ^ load<u64>(secret, 8);
  const first = (a >> 32) * u32(b) + ((u64(u32(a)) * u32(b)) >> 32);
  const second = (b >> 32) * u32(a) + u32(first);
  return (a * b) ^ ((a >> 32) * (b >> 32) + (first >> 32) + (second >> 32));
}

function avalanche(sum: u64): u64 {
  const h = (sum ^ (sum >> 37)) * MIX_1;
  return h ^ (h >> 32);
}

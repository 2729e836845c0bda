/**
 * The XXH3 hashes of 64 and 128 bits, with seed 0 and the default secret. The algorithm has a separate
 * formula for each range of input lengths.
 *
 * Source: https://github.com/Cyan4973/xxHash/blob/dev/doc/xxhash_spec.md
 */
import { LazyKernels } from '../simd/lazy-kernels.js';
import { startXxh3Kernels } from '../simd/xxh3.js';

const SECRET_BYTES = Buffer.from(
  'b8fe6c3923a44bbe7c01812cf721ad1cded46de9839097db7240a4a4b7b3671f' +
    'cb79e64eccc0e578825ad07dccff7221b8084674f743248ee03590e6813a264c' +
    '3c2852bb91c300cb88d0658b1b532ea371644897a20df94e3819ef46a9deacd8' +
    'a8fa763fe39c343ff9dcbbc7c70b4f1d8a51e04bcdb45931c89f7ec9d9787364' +
    'eac5ac8334d3ebc3c581a0fffa1363eb170ddd51b7f0da49d316552629d4689e' +
    '2b16be587d47a1fc8ff8b8d17ad031ce45cb3a8f95160428afd7fbcabb4b407e',
  'hex',
);
const SECRET = viewOf(SECRET_BYTES);
const P32_1 = 0x9e3779b1n;
const P32_2 = 0x85ebca77n;
const P32_3 = 0xc2b2ae3dn;
const P64_1 = 0x9e3779b185ebca87n;
const P64_2 = 0xc2b2ae3d27d4eb4fn;
const P64_3 = 0x165667b19e3779f9n;
const P64_4 = 0x85ebca77c2b2ae63n;
const P64_5 = 0x27d4eb2f165667c5n;
const MIX_1 = 0x165667919e3779f9n;
const MIX_2 = 0x9fb21c651e98df25n;
const LANES = 8;
const STRIPE_BYTES = 64;
const BLOCK_BYTES = 1024;
const FIRST_LANES = BigUint64Array.of(P32_3, P64_1, P64_2, P64_3, P64_4, P32_2, P64_5, P32_1);
const SCALAR_BYTES = 16_384;
/** For reversing the bytes of a word. */
const WORD = new DataView(new ArrayBuffer(8));

const kernels = new LazyKernels(() => startXxh3Kernels(SECRET_BYTES, FIRST_LANES), SCALAR_BYTES);

export function xxh3(buf: Uint8Array, off = 0, len = buf.length): bigint {
  const kernel = len > 16 ? kernels.for(len) : undefined;
  return kernel?.hash(buf, off, len) ?? scalarXxh3(buf.subarray(off, off + len));
}

/** The low and the high half of a 128-bit hash. */
export type Halves = [low: bigint, high: bigint];

/** @param bytes at least 4 */
export function xxh128(bytes: Uint8Array): Halves {
  const { length } = bytes;
  if (length <= 8) return wideUpTo8(viewOf(bytes), length);
  if (length <= 16) return wideUpTo16(viewOf(bytes), length);
  const lanes =
    kernels.for(length)?.lanesOf(bytes) ??
    (length <= 240 ? pairOf : lanesOf)(viewOf(bytes), length);
  const size = BigInt(length);
  if (length > 240) return [merge(lanes, 11, size * P64_1), merge(lanes, 117, ~(size * P64_2))];
  const [low, high] = [lanes[0]!, lanes[1]!];
  return [avalanche(low + high), u64(-avalanche(low * P64_1 + high * P64_4 + size * P64_2))];
}

export function scalarXxh3(bytes: Uint8Array): bigint {
  const { length } = bytes;
  const input = viewOf(bytes);
  if (length === 0) return avalancheOf64(secret(56) ^ secret(64));
  if (length <= 3) return upTo3(bytes, length);
  if (length <= 8) return upTo8(input, length);
  if (length <= 16) return upTo16(input, length);
  if (length <= 128) return upTo128(input, length);
  return length <= 240
    ? upTo240(input, length)
    : merge(lanesOf(input, length), 11, BigInt(length) * P64_1);
}

function upTo3(bytes: Uint8Array, length: number): bigint {
  const word = bytes[length - 1]! | (length << 8) | (bytes[0]! << 16) | (bytes[length >> 1]! << 24);
  return avalancheOf64(BigInt((word ^ SECRET.getInt32(0, true) ^ SECRET.getInt32(4, true)) >>> 0));
}

function upTo8(input: DataView, length: number): bigint {
  const ends =
    (BigInt(input.getUint32(0, true)) << 32n) | BigInt(input.getUint32(length - 4, true));
  let h = ends ^ secret(8) ^ secret(16);
  h = u64((h ^ ((h << 49n) | (h >> 15n)) ^ ((h << 24n) | (h >> 40n))) * MIX_2);
  h = u64((h ^ ((h >> 35n) + BigInt(length))) * MIX_2);
  return h ^ (h >> 28n);
}

function upTo16(input: DataView, length: number): bigint {
  const low = input.getBigUint64(0, true) ^ secret(24) ^ secret(32);
  const lowSwapped = input.getBigUint64(0) ^ SECRET.getBigUint64(24) ^ SECRET.getBigUint64(32);
  const high = input.getBigUint64(length - 8, true) ^ secret(40) ^ secret(48);
  return avalanche(BigInt(length) + lowSwapped + high + folded(low * high));
}

function upTo128(input: DataView, length: number): bigint {
  let sum = BigInt(length) * P64_1;
  for (let at = 0; 2 * at < length; at += 16) {
    sum += mixAt(input, at, 2 * at) + mixAt(input, length - at - 16, 2 * at + 16);
  }
  return avalanche(sum);
}

function upTo240(input: DataView, length: number): bigint {
  let sum = BigInt(length) * P64_1;
  for (let at = 0; at < 128; at += 16) sum += mixAt(input, at, at);
  sum = avalanche(sum);
  for (let at = 128; at + 16 <= length; at += 16) sum += mixAt(input, at, at - 125);
  return avalanche(sum + mixAt(input, length - 16, 119));
}

function wideUpTo8(input: DataView, length: number): Halves {
  const ends =
    (BigInt(input.getUint32(length - 4, true)) << 32n) | BigInt(input.getUint32(0, true));
  const product = (ends ^ secret(16) ^ secret(24)) * (P64_1 + BigInt(4 * length));
  const high = u64((product >> 64n) + (product << 1n));
  let low = u64(product) ^ (high >> 3n);
  low = u64((low ^ (low >> 35n)) * MIX_2);
  return [low ^ (low >> 28n), avalanche(high)];
}

function wideUpTo16(input: DataView, length: number): Halves {
  const last = input.getBigUint64(length - 8, true);
  const product = (input.getBigUint64(0, true) ^ last ^ secret(32) ^ secret(40)) * P64_1;
  const keyed = last ^ secret(48) ^ secret(56);
  const high = u64((product >> 64n) + keyed + BigInt.asUintN(32, keyed) * (P32_2 - 1n));
  WORD.setBigUint64(0, high, true);
  const low = u64(product + (BigInt(length - 1) << 54n)) ^ WORD.getBigUint64(0);
  const whole = low * P64_2;
  return [avalanche(whole), avalanche((whole >> 64n) + high * P64_2)];
}

/** The two accumulators of the 128-bit hash of 17 to 240 bytes. */
function pairOf(input: DataView, length: number): BigUint64Array {
  let low = BigInt(length) * P64_1;
  let high = 0n;
  const sumAt = (at: number) => input.getBigUint64(at, true) + input.getBigUint64(at + 8, true);
  const add = (first: number, second: number, secretAt: number): void => {
    low = u64((low + mixAt(input, first, secretAt)) ^ sumAt(second));
    high = u64((high + mixAt(input, second, secretAt + 16)) ^ sumAt(first));
  };
  if (length <= 128) {
    for (let at = 16 * ((length - 1) >> 5); at >= 0; at -= 16) add(at, length - at - 16, 2 * at);
  } else {
    for (let at = 0; at < 128; at += 32) add(at, at + 16, at);
    [low, high] = [avalanche(low), avalanche(high)];
    for (let at = 128; at + 32 <= length; at += 32) add(at, at + 16, at - 125);
    add(length - 16, length - 32, 103);
  }
  return BigUint64Array.of(low, high);
}

/** The accumulators after more than 240 bytes. */
function lanesOf(input: DataView, length: number): BigUint64Array {
  const lanes = FIRST_LANES.slice();
  const sums = new Float64Array(2 * LANES);
  const lastStripe = length - STRIPE_BYTES;
  for (let block = 0; block < length; block += BLOCK_BYTES) {
    const isLast = block + BLOCK_BYTES >= length;
    const end = isLast ? lastStripe : block + BLOCK_BYTES;
    sums.fill(0);
    for (let at = block; at < end; at += STRIPE_BYTES)
      addStripe(sums, input, at, (at - block) >> 3);
    if (isLast) addStripe(sums, input, lastStripe, 121);
    for (let i = 0; i < LANES; i++) {
      const lane = u64(lanes[i]! + BigInt(sums[i]!) + (BigInt(sums[LANES + i]!) << 16n));
      lanes[i] = isLast ? lane : (lane ^ (lane >> 47n) ^ secret(128 + 8 * i)) * P32_1;
    }
  }
  return lanes;
}

function merge(lanes: BigUint64Array, secretAt: number, start: bigint): bigint {
  let sum = start;
  for (let i = 0; i < LANES; i += 2) sum += mix(lanes[i]!, lanes[i + 1]!, secretAt + 8 * i);
  return avalanche(sum);
}

/**
 * Accumulates one stripe without bigints. A block adds `sums[i] + sums[LANES + i] * 2^16` to lane
 * `i`. Each sum has 32 terms below 2^48, so a double holds it exactly.
 */
function addStripe(sums: Float64Array, input: DataView, at: number, secretAt: number): void {
  for (let i = 0; i < LANES; i++) {
    const low = input.getUint32(at + 8 * i, true);
    const high = input.getUint32(at + 8 * i + 4, true);
    const a = (low ^ SECRET.getInt32(secretAt + 8 * i, true)) >>> 0;
    const b = high ^ SECRET.getInt32(secretAt + 8 * i + 4, true);
    sums[i]! += a * (b & 0xffff);
    sums[LANES + i]! += a * (b >>> 16);
    sums[i ^ 1]! += low;
    sums[LANES + (i ^ 1)]! += high * 0x10000;
  }
}

function mixAt(input: DataView, at: number, secretAt: number): bigint {
  return mix(input.getBigUint64(at, true), input.getBigUint64(at + 8, true), secretAt);
}

function mix(a: bigint, b: bigint, secretAt: number): bigint {
  return folded((a ^ secret(secretAt)) * (b ^ secret(secretAt + 8)));
}

function folded(product: bigint): bigint {
  return u64(product) ^ (product >> 64n);
}

function avalanche(sum: bigint): bigint {
  const h = u64((sum ^ (u64(sum) >> 37n)) * MIX_1);
  return h ^ (h >> 32n);
}

/** The final avalanche step of XXH64. */
function avalancheOf64(word: bigint): bigint {
  let h = u64((word ^ (word >> 33n)) * P64_2);
  h = u64((h ^ (h >> 29n)) * P64_3);
  return h ^ (h >> 32n);
}

function secret(at: number): bigint {
  return SECRET.getBigUint64(at, true);
}

function u64(n: bigint): bigint {
  return BigInt.asUintN(64, n);
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

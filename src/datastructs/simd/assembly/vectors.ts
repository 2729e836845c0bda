/**
 * The distance kernels, in AssemblyScript. Each compares the `n` elements at the addresses `a` and `b`.
 * ../../vectors/kernels.ts has their scalar twins, which must round in the same order.
 */

function sumOfLanes(s0: v128, s1: v128, s2: v128, s3: v128): f32 {
  const s = f32x4.add(f32x4.add(s0, s1), f32x4.add(s2, s3));
  const low = f32x4.extract_lane(s, 0) + f32x4.extract_lane(s, 1);
  return low + (f32x4.extract_lane(s, 2) + f32x4.extract_lane(s, 3));
}

export function dotOfFloats(a: usize, b: usize, n: usize): f32 {
  const end = a + 4 * n;
  let s0 = f32x4.splat(0);
  let s1 = s0;
  let s2 = s0;
  let s3 = s0;
  for (; a + 64 <= end; a += 64, b += 64) {
    s0 = f32x4.add(s0, f32x4.mul(v128.load(a), v128.load(b)));
    s1 = f32x4.add(s1, f32x4.mul(v128.load(a, 16), v128.load(b, 16)));
    s2 = f32x4.add(s2, f32x4.mul(v128.load(a, 32), v128.load(b, 32)));
    s3 = f32x4.add(s3, f32x4.mul(v128.load(a, 48), v128.load(b, 48)));
  }
  let sum = sumOfLanes(s0, s1, s2, s3);
  for (; a < end; a += 4, b += 4) sum += load<f32>(a) * load<f32>(b);
  return sum;
}

function addSquare(sum: v128, x: v128, y: v128): v128 {
  const difference = f32x4.sub(x, y);
  return f32x4.add(sum, f32x4.mul(difference, difference));
}

export function squaredDistance(a: usize, b: usize, n: usize): f32 {
  const end = a + 4 * n;
  let s0 = f32x4.splat(0);
  let s1 = s0;
  let s2 = s0;
  let s3 = s0;
  for (; a + 64 <= end; a += 64, b += 64) {
    s0 = addSquare(s0, v128.load(a), v128.load(b));
    s1 = addSquare(s1, v128.load(a, 16), v128.load(b, 16));
    s2 = addSquare(s2, v128.load(a, 32), v128.load(b, 32));
    s3 = addSquare(s3, v128.load(a, 48), v128.load(b, 48));
  }
  let sum = sumOfLanes(s0, s1, s2, s3);
  for (; a < end; a += 4, b += 4) {
    const difference = load<f32>(a) - load<f32>(b);
    sum += difference * difference;
  }
  return sum;
}

function addProducts(sum: v128, x: v128, y: v128): v128 {
  return i32x4.add(sum, i32x4.dot_i16x8_s(x, y));
}

export function dotOfBytes(a: usize, b: usize, n: usize): i32 {
  const end = a + n;
  let s = i32x4.splat(0);
  let t = s;
  for (; a + 32 <= end; a += 32, b += 32) {
    s = addProducts(s, v128.load_ext<i8>(a), v128.load_ext<i8>(b));
    t = addProducts(t, v128.load_ext<i8>(a, 8), v128.load_ext<i8>(b, 8));
    s = addProducts(s, v128.load_ext<i8>(a, 16), v128.load_ext<i8>(b, 16));
    t = addProducts(t, v128.load_ext<i8>(a, 24), v128.load_ext<i8>(b, 24));
  }
  s = i32x4.add(s, t);
  let sum = i32x4.extract_lane(s, 0) + i32x4.extract_lane(s, 1);
  sum += i32x4.extract_lane(s, 2) + i32x4.extract_lane(s, 3);
  for (; a < end; a++, b++) sum += i32(load<i8>(a)) * i32(load<i8>(b));
  return sum;
}

/** The elements are 32-bit words, and `n` is even. */
export function differingBits(a: usize, b: usize, n: usize): i32 {
  let sum: i64 = 0;
  for (const end = a + 4 * n; a < end; a += 8, b += 8) sum += popcnt(load<i64>(a) ^ load<i64>(b));
  return i32(sum);
}

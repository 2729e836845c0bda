/**
 * The kernels for dense HyperLogLogs, in AssemblyScript. `registers` is the address of 16384 registers of one
 * byte each, and `dense` that of the same number packed in 6 bits each, followed by 4 spare bytes. Their scalar
 * twins are in ../../hyperloglog/hyperloglog.ts.
 */

const REGISTERS: usize = 16384;
/** A lane of 8 bits can count the matches in this many bytes. */
const COUNTED_BYTES: usize = 2048;
/** This many registers are counted faster one by one than by another pass. */
const FEW_REGISTERS = 128;

/** Raises each register to its packed counterpart. */
export function merge(registers: usize, dense: usize): void {
  const lowHalf = i32x4.splat(0xfff);
  const highHalf = i32x4.splat(0xfff0000);
  const even = i16x8.splat(0x3f);
  const odd = i16x8.splat(0x3f00);
  for (const end = registers + REGISTERS; registers < end; registers += 16, dense += 12) {
    const bytes = v128.load(dense);
    // Three bytes go to each 32-bit lane, then 12 bits to each half of it, then 6 to each byte.
    const fours = i8x16.shuffle(bytes, bytes, 0, 1, 2, 2, 3, 4, 5, 5, 6, 7, 8, 8, 9, 10, 11, 11);
    const pairs = v128.or(v128.and(fours, lowHalf), v128.and(i32x4.shl(fours, 4), highHalf));
    const values = v128.or(v128.and(pairs, even), v128.and(i32x4.shl(pairs, 2), odd));
    v128.store(registers, i8x16.max_u(v128.load(registers), values));
  }
}

export function pack(registers: usize, dense: usize): void {
  const even = i16x8.splat(0x3f);
  const odd = i16x8.splat(0xfc0);
  const weights = i32x4.splat(0x10000001);
  for (const end = registers + REGISTERS; registers < end; registers += 16, dense += 12) {
    const values = v128.load(registers);
    const pairs = v128.or(v128.and(values, even), v128.and(i16x8.shr_u(values, 2), odd));
    const fours = i32x4.dot_i16x8_s(pairs, weights);
    v128.store(
      dense,
      i8x16.shuffle(fours, fours, 0, 1, 2, 4, 5, 6, 8, 9, 10, 12, 13, 14, 0, 0, 0, 0),
    );
  }
}

function smallest(registers: usize): i32 {
  let lanes = i8x16.splat(63);
  for (let at = registers; at < registers + REGISTERS; at += 64) {
    const a = i8x16.min_u(v128.load(at), v128.load(at, 16));
    lanes = i8x16.min_u(lanes, i8x16.min_u(a, i8x16.min_u(v128.load(at, 32), v128.load(at, 48))));
  }
  let value = 0;
  while (!v128.any_true(i8x16.eq(lanes, i8x16.splat(i8(value))))) value++;
  return value;
}

/** Adds the sum of the lanes to the counter at an address. @returns that sum */
function addLanes(counter: usize, lanes: v128): i32 {
  const s = i32x4.extadd_pairwise_i16x8_u(i16x8.extadd_pairwise_i8x16_u(lanes));
  const low = i32x4.extract_lane(s, 0) + i32x4.extract_lane(s, 1);
  const sum = low + i32x4.extract_lane(s, 2) + i32x4.extract_lane(s, 3);
  store<i32>(counter, load<i32>(counter) + sum);
  return sum;
}

/** Counts the registers that hold `value` or one of the next three values. @returns their number */
function countFour(registers: usize, counts: usize, value: i32): i32 {
  const v0 = i8x16.splat(i8(value));
  const v1 = i8x16.splat(i8(value + 1));
  const v2 = i8x16.splat(i8(value + 2));
  const v3 = i8x16.splat(i8(value + 3));
  const counter = counts + 4 * value;
  let total = 0;
  for (let at = registers; at < registers + REGISTERS;) {
    let n0 = i8x16.splat(0);
    let n1 = n0;
    let n2 = n0;
    let n3 = n0;
    for (const end = at + COUNTED_BYTES; at < end; at += 32) {
      const a = v128.load(at);
      const b = v128.load(at, 16);
      // An equal lane is -1.
      n0 = i8x16.sub(n0, i8x16.add(i8x16.eq(a, v0), i8x16.eq(b, v0)));
      n1 = i8x16.sub(n1, i8x16.add(i8x16.eq(a, v1), i8x16.eq(b, v1)));
      n2 = i8x16.sub(n2, i8x16.add(i8x16.eq(a, v2), i8x16.eq(b, v2)));
      n3 = i8x16.sub(n3, i8x16.add(i8x16.eq(a, v3), i8x16.eq(b, v3)));
    }
    total += addLanes(counter, n0) + addLanes(counter + 4, n1);
    total += addLanes(counter + 8, n2) + addLanes(counter + 12, n3);
  }
  return total;
}

/**
 * Counts the registers by value, into 32-bit counters at `counts`: 64, and 3 spare ones. Nearly all registers are
 * within 12 of the smallest, so a few passes of four values each leave only a few to be counted one by one.
 */
export function histogram(registers: usize, counts: usize): void {
  memory.fill(counts, 0, 4 * 67);
  let value = smallest(registers);
  for (let left = i32(REGISTERS); left > FEW_REGISTERS && value < 64; value += 4)
    left -= countFour(registers, counts, value);
  const counted = i8x16.splat(i8(value - 1));
  for (let at = registers; at < registers + REGISTERS; at += 32) {
    const low = i8x16.bitmask(i8x16.gt_s(v128.load(at), counted));
    let rest = low | (i8x16.bitmask(i8x16.gt_s(v128.load(at, 16), counted)) << 16);
    for (; rest !== 0; rest &= rest - 1) {
      const counter = counts + 4 * usize(load<u8>(at + ctz(rest)));
      store<i32>(counter, load<i32>(counter) + 1);
    }
  }
}

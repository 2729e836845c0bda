/**
 * The distance kernels, in AssemblyScript. ../../vectors/kernels.ts has their scalar twins, which must round in
 * the same order.
 *
 * Each kernel compares the `n` elements at the address `query` with `count` rows. `list` is an array of 32-bit
 * row addresses, and `out` an array of doubles for the results. Rows are read four at a time, so that their
 * cache misses overlap and the query is loaded once for all four.
 */

const DOT = 0;
const SQUARES = 1;
const BYTES = 2;
const DOUBLE_DOT = 3;
const DOUBLE_SQUARES = 4;

/** The loop that five kernels share. Inlining removes the tests of `kind`. */
// biome-ignore lint/complexity/noStaticOnlyClass: TypeScript syntax allows @inline only on methods
class Loop {
  /** The bytes of a row that one register holds. Bytes are widened to 16 bits. */
  @inline
  static stepOf(kind: i32): usize {
    return kind === BYTES ? 8 : 16;
  }

  @inline
  static first(kind: i32, at: usize): v128 {
    return kind === BYTES ? v128.load_ext<i8>(at) : v128.load(at);
  }

  @inline
  static second(kind: i32, at: usize): v128 {
    return kind === BYTES ? v128.load_ext<i8>(at, 8) : v128.load(at, 16);
  }

  @inline
  static accumulate(kind: i32, sum: v128, x: v128, y: v128): v128 {
    if (kind === BYTES) return i32x4.add(sum, i32x4.dot_i16x8_s(y, x));
    if (kind === DOT) return f32x4.add(sum, f32x4.mul(x, y));
    if (kind === DOUBLE_DOT) return f64x2.add(sum, f64x2.mul(x, y));
    if (kind === DOUBLE_SQUARES) return f64x2.add(sum, f64x2.mul(f64x2.sub(x, y), f64x2.sub(x, y)));
    const difference = f32x4.sub(x, y);
    return f32x4.add(sum, f32x4.mul(difference, difference));
  }

  /** Adds the lanes of both sums, and then the elements from the offset `at` to `end`. */
  @inline
  static finish(kind: i32, s: v128, t: v128, query: usize, row: usize, at: usize, end: usize): f64 {
    if (kind === BYTES) {
      s = i32x4.add(s, t);
      let whole = i32x4.extract_lane(s, 0) + i32x4.extract_lane(s, 1);
      whole += i32x4.extract_lane(s, 2) + i32x4.extract_lane(s, 3);
      for (let i = at; i < end; i++) whole += i32(load<i8>(query + i)) * i32(load<i8>(row + i));
      return f64(whole);
    }
    if (kind >= DOUBLE_DOT) {
      s = f64x2.add(s, t);
      let total = f64x2.extract_lane(s, 0) + f64x2.extract_lane(s, 1);
      for (let i = at; i < end; i += 8) {
        const x = load<f64>(query + i);
        const y = load<f64>(row + i);
        total += kind === DOUBLE_DOT ? x * y : (x - y) * (x - y);
      }
      return total;
    }
    s = f32x4.add(s, t);
    let sum = f32x4.extract_lane(s, 0) + f32x4.extract_lane(s, 1);
    sum += f32x4.extract_lane(s, 2) + f32x4.extract_lane(s, 3);
    for (let i = at; i < end; i += 4) {
      const x = load<f32>(query + i);
      const y = load<f32>(row + i);
      sum += kind === DOT ? x * y : (x - y) * (x - y);
    }
    return f64(sum);
  }

  @inline
  static compareRows(
    kind: i32,
    query: usize,
    end: usize,
    list: usize,
    count: i32,
    out: usize,
  ): void {
    const step = Loop.stepOf(kind) << 1;
    const whole = end & ~(step - 1);
    const zero = i32x4.splat(0);
    for (; count >= 4; count -= 4, list += 16, out += 32) {
      const a = load<usize>(list);
      const b = load<usize>(list, 4);
      const c = load<usize>(list, 8);
      const d = load<usize>(list, 12);
      let a0 = zero;
      let a1 = zero;
      let b0 = zero;
      let b1 = zero;
      let c0 = zero;
      let c1 = zero;
      let d0 = zero;
      let d1 = zero;
      for (let at: usize = 0; at < whole; at += step) {
        const x = Loop.first(kind, query + at);
        const y = Loop.second(kind, query + at);
        a0 = Loop.accumulate(kind, a0, x, Loop.first(kind, a + at));
        a1 = Loop.accumulate(kind, a1, y, Loop.second(kind, a + at));
        b0 = Loop.accumulate(kind, b0, x, Loop.first(kind, b + at));
        b1 = Loop.accumulate(kind, b1, y, Loop.second(kind, b + at));
        c0 = Loop.accumulate(kind, c0, x, Loop.first(kind, c + at));
        c1 = Loop.accumulate(kind, c1, y, Loop.second(kind, c + at));
        d0 = Loop.accumulate(kind, d0, x, Loop.first(kind, d + at));
        d1 = Loop.accumulate(kind, d1, y, Loop.second(kind, d + at));
      }
      store<f64>(out, Loop.finish(kind, a0, a1, query, a, whole, end));
      store<f64>(out, Loop.finish(kind, b0, b1, query, b, whole, end), 8);
      store<f64>(out, Loop.finish(kind, c0, c1, query, c, whole, end), 16);
      store<f64>(out, Loop.finish(kind, d0, d1, query, d, whole, end), 24);
    }
    for (; count > 0; count--, list += 4, out += 8) {
      const row = load<usize>(list);
      let s = zero;
      let t = zero;
      for (let at: usize = 0; at < whole; at += step) {
        s = Loop.accumulate(kind, s, Loop.first(kind, query + at), Loop.first(kind, row + at));
        t = Loop.accumulate(kind, t, Loop.second(kind, query + at), Loop.second(kind, row + at));
      }
      store<f64>(out, Loop.finish(kind, s, t, query, row, whole, end));
    }
  }
}

export function dotOfFloats(query: usize, n: usize, list: usize, count: i32, out: usize): void {
  Loop.compareRows(DOT, query, 4 * n, list, count, out);
}

export function squaredDistance(query: usize, n: usize, list: usize, count: i32, out: usize): void {
  Loop.compareRows(SQUARES, query, 4 * n, list, count, out);
}

export function dotOfDoubles(query: usize, n: usize, list: usize, count: i32, out: usize): void {
  Loop.compareRows(DOUBLE_DOT, query, 8 * n, list, count, out);
}

export function squaresOfDoubles(
  query: usize,
  n: usize,
  list: usize,
  count: i32,
  out: usize,
): void {
  Loop.compareRows(DOUBLE_SQUARES, query, 8 * n, list, count, out);
}

export function dotOfBytes(query: usize, n: usize, list: usize, count: i32, out: usize): void {
  Loop.compareRows(BYTES, query, n, list, count, out);
}

/** The elements are 32-bit words, and `n` is even. */
export function differingBits(query: usize, n: usize, list: usize, count: i32, out: usize): void {
  for (; count > 0; count--, list += 4, out += 8) {
    const row = load<usize>(list);
    let sum: i64 = 0;
    for (let at: usize = 0; at < 4 * n; at += 8)
      sum += popcnt(load<i64>(query + at) ^ load<i64>(row + at));
    store<f64>(out, f64(sum));
  }
}

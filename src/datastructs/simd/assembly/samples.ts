/**
 * Decodes a compressed chunk of a time series, in AssemblyScript. ../../../modules/timeseries/compressed-chunk.ts
 * describes the encoding, and has the scalar twin. The chunk must be valid.
 */

/** The width of a delta of delta after n ones, in byte n. */
const STEP_BITS: u64 = 0x40200f0b080500;
const WIDEST: u64 = 6;

/** At least 57 bits from the bit address `at` on. */
function peek(at: u64): u64 {
  return load<u64>(usize(at >> 3)) >> (at & 7);
}

function peekAll(at: u64): u64 {
  return peek(at) | ((u64(load<u8>(usize(at >> 3), 8)) << 1) << (63 - (at & 7)));
}

/** Writes `count` pairs of a time and a value from address 0 on. The first pair must be there. */
export function decode(chunk: usize, count: usize): void {
  let at = u64(chunk) << 3;
  let time = load<f64>(0);
  let value = load<u64>(8);
  let step: f64 = 0;
  let lead: u64 = 0;
  let length: u64 = 0;
  for (let out: usize = 16; out < 16 * count; out += 16) {
    let head = peek(at);
    if ((head & 1) === 0) {
      at++;
      head >>= 1;
    } else {
      const ones = ctz(~head | (1 << WIDEST));
      const width = (STEP_BITS >> (8 * ones)) & 0xff;
      at += min(ones + 1, WIDEST);
      step += f64(i64(peekAll(at) << (64 - width)) >> i64(64 - width));
      at += width;
      head = peek(at);
    }
    time += step;
    if ((head & 1) === 0) at++;
    else {
      // Whether a new window follows is unpredictable, so nothing branches on it.
      const isNew = (head & 2) !== 0;
      lead = select<u64>((head >> 2) & 31, lead, isNew);
      length = select<u64>(((head >> 7) & 63) + 1, length, isNew);
      at += select<u64>(13, 2, isNew);
      value ^= (peekAll(at) << (64 - length)) >> lead;
      at += length;
    }
    store<f64>(out, time);
    store<u64>(out, value, 8);
  }
}

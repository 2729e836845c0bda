/**
 * Decodes and encodes a compressed chunk of a time series, in AssemblyScript. A chunk must be valid.
 * ../../../modules/timeseries/compressed-chunk.ts describes the encoding, and has the scalar twins.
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

/** The encoder's bit address, and the bits before it in the same byte. */
let end: u64 = 0;
let pending: u64 = 0;

/** Appends up to 56 bits. */
function put(bits: u64, length: u64): void {
  const all = pending | ((bits & ((1 << length) - 1)) << (end & 7));
  store<u64>(usize(end >> 3), all);
  pending = all >> (((end & 7) + length) & ~7);
  end += length;
}

/**
 * The reverse of `decode`.
 * @returns the number of bits * 4096 + the last window's leading zeros * 64 + its trailing zeros
 */
export function encode(chunk: usize, count: usize): f64 {
  end = u64(chunk) << 3;
  pending = 0;
  let step: f64 = 0;
  let lead: u64 = 32;
  let trail: u64 = 32;
  for (let at: usize = 0; at < 16 * (count - 1); at += 16) {
    const next = load<f64>(at, 16) - load<f64>(at);
    // The zero for an unchanged step is written with the value's head.
    const skip = u64(next === step);
    if (next !== step) {
      const change = i64(next - step);
      const needed = 65 - clz(change ^ (change >> 63));
      const ones =
        1 +
        u64(needed > 5) +
        u64(needed > 8) +
        u64(needed > 11) +
        u64(needed > 15) +
        u64(needed > 32);
      const head = min(ones + 1, WIDEST);
      const width = min<u64>((STEP_BITS >> (8 * ones)) & 0xff, 32);
      inline.always(put((u64(change) << head) | ((1 << ones) - 1), head + width));
      if (ones === WIDEST) inline.always(put(change >> 32, 32));
      step = next;
    }
    const xor = load<u64>(at, 24) ^ load<u64>(at, 8);
    if (xor === 0) {
      inline.always(put(0, skip + 1));
      continue;
    }
    const ownLead = min<u64>(clz(xor), 31);
    const ownTrail = ctz(xor);
    const stays =
      i32(ownLead >= lead) & i32(ownTrail >= trail) & i32(ownLead - lead + ownTrail - trail < 11);
    lead = select<u64>(lead, ownLead, stays);
    trail = select<u64>(trail, ownTrail, stays);
    const length = 64 - lead - trail;
    const head = select<u64>(1, 3 | (lead << 2) | ((length - 1) << 7), stays) << skip;
    const headBits = select<u64>(2, 13, stays) + skip;
    inline.always(put(head | ((xor >> trail) << headBits), headBits + min<u64>(length, 32)));
    if (length > 32) inline.always(put(xor >> (trail + 32), length - 32));
  }
  // Zeros fill the last word.
  put(0, 0);
  return f64(((end - (u64(chunk) << 3)) << 12) | (lead << 6) | trail);
}

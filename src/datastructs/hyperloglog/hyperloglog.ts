/**
 * HyperLogLog: estimates the number of distinct elements in 12 KiB, with a standard error of 0.81%.
 *
 * An element's hash selects one of 16384 registers and a value, and each register keeps the maximum
 * value that it has seen (P. Flajolet et al., "HyperLogLog", 2007). The format is that of Redis's
 * hyperloglog.c:
 *
 *     +------+----------+----------+------------------+-----------
 *     | HYLL | encoding | 3 unused | cached count: 8  | registers
 *     +------+----------+----------+------------------+-----------
 *
 * The cached count is little-endian, and its highest bit marks it as stale. The dense encoding (0)
 * packs the registers in 6 bits each, least significant first. The sparse encoding (1) is
 * run-length encoded:
 *
 *     00llllll            ZERO   l + 1 registers of 0
 *     01llllll llllllll   XZERO  l + 1 registers of 0
 *     1vvvvvll            VAL    l + 1 registers of v + 1
 *
 * A sparse string is promoted to dense when it would exceed `hll-sparse-max-bytes`, or when a value
 * is greater than 32.
 *
 * `HyperLogLog` is a reusable view of such a string. Dense registers are updated in place. A sparse
 * string is copied to a scratch buffer on `open`, where it can grow or be promoted; the caller
 * stores those bytes if `moved` is set. Clients can supply arbitrary bytes, so a sparse string
 * whose runs do not add up to 16384 registers is detected, and is never read past its end.
 *
 * The first dense string that is merged or counted starts the SIMD kernels. From then on `emptyRegisters`
 * returns an array in their memory. The scalar code serves any other array.
 */

import { onDemand } from '../../platform/on-demand.js';
import { readUint32 } from '../memory/uint32.js';
import { startDenseKernels } from '../simd/hyperloglog.js';
import { LazyKernels } from '../simd/lazy-kernels.js';
import { estimate } from './estimate.js';
import { hashElement, hashedIndex, hashedRank } from './hash.js';

export const REGISTERS = 16384;
export const HEADER_BYTES = 16;
export const DENSE_BYTES = HEADER_BYTES + (REGISTERS * 6) / 8;

const MAGIC = [0x48, 0x59, 0x4c, 0x4c];
const ENCODING_AT = 4;
const COUNT_AT = 8;
const DENSE = 0;
const SPARSE = 1;

const XZERO_BIT = 0x40;
const VAL_BIT = 0x80;
const ZERO_MAX_RUN = 64;
const VAL_MAX_RUN = 4;
const VAL_MAX_VALUE = 32;
/** The number of runs checked for merging after a change. */
const MERGE_RUNS = 5;
/** A generous bound on the bytes that one change adds to a sparse string. */
const MAX_GROWTH = 8;
/** A scratch buffer longer than this is not kept. */
const SCRATCH_MAX = 64 * 1024;

/** The results of `add` and `set`. */
export const Outcome = { Same: 0, Changed: 1, Corrupted: -1 } as const;

/** An empty HyperLogLog, sparse: one run of zeros. */
export const EMPTY_HYPERLOGLOG: Uint8Array = (() => {
  const bytes = new Uint8Array(HEADER_BYTES + 2);
  bytes.set(MAGIC);
  bytes[ENCODING_AT] = SPARSE;
  bytes[HEADER_BYTES] = XZERO_BIT | ((REGISTERS - 1) >> 8);
  bytes[HEADER_BYTES + 1] = (REGISTERS - 1) & 0xff;
  return bytes;
})();

/** Whether the bytes have a valid HyperLogLog header and, if dense, the right length. */
export function isHyperLogLog(buf: Uint8Array, off: number, len: number): boolean {
  if (len < HEADER_BYTES) return false;
  for (let i = 0; i < MAGIC.length; i++) if (buf[off + i] !== MAGIC[i]) return false;
  const encoding = buf[off + ENCODING_AT];
  return encoding === SPARSE || (encoding === DENSE && len === DENSE_BYTES);
}

export function isDense(buf: Uint8Array, off: number): boolean {
  return buf[off + ENCODING_AT] === DENSE;
}

/** Whether the cached count is up to date. */
export function hasCount(buf: Uint8Array, off: number): boolean {
  return buf[off + COUNT_AT + 7]! < 0x80;
}

/** @returns a bigint only from 2^32 on */
export function cachedCount(buf: Uint8Array, off: number): number | bigint {
  if (readUint32(buf, off + COUNT_AT + 4) === 0) return readUint32(buf, off + COUNT_AT) >>> 0;
  return new DataView(buf.buffer, buf.byteOffset + off + COUNT_AT, 8).getBigUint64(0, true);
}

export function cacheCount(buf: Uint8Array, off: number, count: number): void {
  const view = new DataView(buf.buffer, buf.byteOffset + off + COUNT_AT, 8);
  view.setBigUint64(0, BigInt.asUintN(64, BigInt(count)), true);
}

export function forgetCount(buf: Uint8Array, off: number): void {
  buf[off + COUNT_AT + 7]! |= 0x80;
}

/** Length of the run at `p`, in registers. @param end where the string ends */
function runAt(buf: Uint8Array, p: number, end: number): number {
  const code = buf[p]!;
  if (code >= VAL_BIT) return (code & 3) + 1;
  if (code < XZERO_BIT) return code + 1;
  return (((code & 0x3f) << 8) | (p + 1 < end ? buf[p + 1]! : 0)) + 1;
}

/** The size of a run's opcode, in bytes. */
function codeBytes(code: number): number {
  return code >= XZERO_BIT && code < VAL_BIT ? 2 : 1;
}

function runValue(code: number): number {
  return code >= VAL_BIT ? ((code >> 2) & 0x1f) + 1 : 0;
}

function valCode(value: number, run: number): number {
  return VAL_BIT | ((value - 1) << 2) | (run - 1);
}

/** Reads a register of a dense string. @param at the offset of the string */
export function denseRegister(buf: Uint8Array, at: number, index: number): number {
  const bit = index * 6;
  const p = at + HEADER_BYTES + (bit >> 3);
  const shift = bit & 7;
  if (shift <= 2) return (buf[p]! >> shift) & 63;
  return ((buf[p]! >> shift) | (buf[p + 1]! << (8 - shift))) & 63;
}

/** @param at the offset of the dense string */
export function setDenseRegister(buf: Uint8Array, at: number, index: number, value: number): void {
  const bit = index * 6;
  const p = at + HEADER_BYTES + (bit >> 3);
  const shift = bit & 7;
  buf[p] = (buf[p]! & ~(63 << shift)) | (value << shift);
  if (shift <= 2) return;
  buf[p + 1] = (buf[p + 1]! & ~(63 >> (8 - shift))) | (value >> (8 - shift));
}

/**
 * Merges a HyperLogLog into `max` (one byte per register) by taking each register's maximum.
 * @returns whether the HyperLogLog is valid
 */
export function mergeInto(max: Uint8Array, buf: Uint8Array, off: number, len: number): boolean {
  if (isDense(buf, off)) {
    const simd = kernels.for(len);
    if (max === simd?.registers) simd.merge(buf, off + HEADER_BYTES);
    else mergeDense(wordsOf(max), buf, off);
    return true;
  }
  const end = off + len;
  let index = 0;
  for (let p = off + HEADER_BYTES; p < end; p += codeBytes(buf[p]!)) {
    const run = runAt(buf, p, end);
    const value = runValue(buf[p]!);
    if (value !== 0) {
      if (index + run > REGISTERS) return false;
      for (let i = index; i < index + run; i++) if (value > max[i]!) max[i] = value;
    }
    index += run;
  }
  return index === REGISTERS;
}

/** A view for reading one-byte registers four at a time. */
function wordsOf(registers: Uint8Array): DataView {
  return new DataView(registers.buffer, registers.byteOffset, REGISTERS);
}

/**
 * Merges four registers at a time (SWAR): their three bytes are unpacked into one word and compared
 * in parallel.
 */
function mergeDense(max: DataView, buf: Uint8Array, off: number): void {
  const dense = new DataView(buf.buffer, buf.byteOffset + off, DENSE_BYTES);
  for (let i = 0, p = HEADER_BYTES - 1; i < REGISTERS; i += 4, p += 3) {
    const n = dense.getInt32(p, true) >>> 8;
    const four = (n & 0x3f) | ((n << 2) & 0x3f00) | ((n << 4) & 0x3f0000) | ((n << 6) & 0x3f000000);
    const old = max.getInt32(i, true);
    // Bit 6 of a byte survives the subtraction if the old register is at least the new one.
    const stays = ((old | 0x40404040) - four) & 0x40404040;
    const mask = stays - (stays >> 6);
    max.setInt32(i, (old & mask) | (four & ~mask), true);
  }
}

/** Estimates the cardinality from unpacked registers (one byte each). */
export function countRegisters(registers: Uint8Array): number {
  const simd = kernels.started;
  if (registers === simd?.registers) return estimate(simd.histogram());
  const histogram = HISTOGRAM.fill(0);
  const words = new Int32Array(registers.buffer, registers.byteOffset, REGISTERS / 4);
  let zeros = REGISTERS;
  for (let i = 0; i < REGISTERS / 4; i += 4) {
    if ((words[i]! | words[i + 1]! | words[i + 2]! | words[i + 3]!) === 0) continue;
    for (let k = i; k < i + 4; k++) {
      const four = words[k]!;
      if (four === 0) continue;
      zeros -= 4;
      histogram[four & 63]!++;
      histogram[(four >> 8) & 63]!++;
      histogram[(four >> 16) & 63]!++;
      histogram[(four >> 24) & 63]!++;
    }
  }
  histogram[0]! += zeros;
  return estimate(histogram);
}

/** Returns zeroed unpacked registers, valid until the next call to this function or to `count`. */
export function emptyRegisters(): Uint8Array {
  return (kernels.started?.registers ?? UNPACKED).fill(0);
}

const kernels = new LazyKernels(() => onDemand(startDenseKernels)());

// Scratch arrays; their content is meaningless between calls.
const HISTOGRAM = new Int32Array(64);
const UNPACKED = new Uint8Array(REGISTERS);

/** Estimates the cardinality, ignoring the cached count. Returns NaN for a corrupt string. */
export function count(buf: Uint8Array, off: number, len: number): number {
  if (isDense(buf, off)) {
    const registers = emptyRegisters();
    mergeInto(registers, buf, off, len);
    return countRegisters(registers);
  }
  const histogram = HISTOGRAM.fill(0);
  const end = off + len;
  let index = 0;
  for (let p = off + HEADER_BYTES; p < end; p += codeBytes(buf[p]!)) {
    const run = runAt(buf, p, end);
    histogram[runValue(buf[p]!)]! += run;
    index += run;
  }
  return index === REGISTERS ? estimate(histogram) : Number.NaN;
}

/** The runs of a sparse string in PFDEBUG's notation: `Z:100 v:3,1 z:10`. */
export function describeRuns(buf: Uint8Array, off: number, len: number): string {
  const end = off + len;
  const words: string[] = [];
  for (let p = off + HEADER_BYTES; p < end; p += codeBytes(buf[p]!)) {
    const run = runAt(buf, p, end);
    const code = buf[p]!;
    if (code >= VAL_BIT) words.push(`v:${runValue(code)},${run}`);
    else words.push(code >= XZERO_BIT ? `Z:${run}` : `z:${run}`);
  }
  return words.join(' ');
}

export class HyperLogLog {
  /** The string's bytes: the caller's, or the scratch buffer. */
  buf: Uint8Array = EMPTY_HYPERLOGLOG;
  off = 0;
  len = 0;
  /** Whether the bytes are in the scratch buffer and differ from those that were opened. */
  moved = false;

  /** Reused across strings. */
  private scratch = new Uint8Array(DENSE_BYTES);
  private readonly sequence = new Uint8Array(5);
  /**
   * The offset and first register of a run that the last change did not move. The next search can
   * resume there.
   */
  private knownAt = HEADER_BYTES;
  private knownFirst = 0;

  /** Opens a string, which must satisfy `isHyperLogLog`. */
  open(buf: Uint8Array, off: number, len: number): void {
    this.moved = false;
    this.knownAt = HEADER_BYTES;
    this.knownFirst = 0;
    this.len = len;
    if (isDense(buf, off)) {
      this.buf = buf;
      this.off = off;
      return;
    }
    if (this.scratch.length > SCRATCH_MAX) this.scratch = new Uint8Array(DENSE_BYTES);
    if (this.scratch.length < len + MAX_GROWTH) this.scratch = new Uint8Array(len + MAX_GROWTH);
    this.scratch.set(buf.subarray(off, off + len));
    this.buf = this.scratch;
    this.off = 0;
  }

  /**
   * Adds an element.
   * @param sparseMax the maximum length of a sparse string, in bytes
   * @returns an Outcome
   */
  add(src: Uint8Array, off: number, len: number, sparseMax: number): number {
    hashElement(src, off, len);
    return this.set(hashedIndex, hashedRank, sparseMax);
  }

  /** Raises a register to `value` (1 to 63). @returns an Outcome */
  set(index: number, value: number, sparseMax: number): number {
    return isDense(this.buf, this.off)
      ? this.setDense(index, value)
      : this.setSparse(index, value, sparseMax);
  }

  /** Sets all registers. @param registers one byte each, none less than its current value */
  raiseTo(registers: Uint8Array, sparseMax: number): void {
    const { buf, off } = this;
    const simd = kernels.started;
    if (registers === simd?.registers && isDense(buf, off)) {
      simd.pack(buf, off + HEADER_BYTES);
      return;
    }
    const words = wordsOf(registers);
    if (isDense(buf, off)) {
      for (let i = 0, p = off + HEADER_BYTES; i < REGISTERS; i += 4, p += 3) {
        const n = words.getInt32(i, true);
        buf[p] = (n & 0x3f) | ((n >> 2) & 0xc0);
        buf[p + 1] = ((n >> 10) & 0x0f) | ((n >> 12) & 0xf0);
        buf[p + 2] = ((n >> 20) & 0x03) | ((n >> 22) & 0xfc);
      }
      return;
    }
    for (let i = 0; i < REGISTERS; i += 8) {
      if ((words.getInt32(i, true) | words.getInt32(i + 4, true)) === 0) continue;
      for (let k = i; k < i + 8; k++) if (registers[k] !== 0) this.set(k, registers[k]!, sparseMax);
    }
  }

  /** Converts the string to the dense encoding. @returns whether it is valid */
  toDense(): boolean {
    if (isDense(this.buf, this.off)) return true;
    const { buf, len } = this;
    const dense = new Uint8Array(DENSE_BYTES);
    dense.set(buf.subarray(0, HEADER_BYTES));
    dense[ENCODING_AT] = DENSE;
    let index = 0;
    for (let p = HEADER_BYTES; p < len; p += codeBytes(buf[p]!)) {
      const run = runAt(buf, p, len);
      const value = runValue(buf[p]!);
      if (value !== 0) {
        if (index + run > REGISTERS) return false;
        for (let i = index; i < index + run; i++) setDenseRegister(dense, 0, i, value);
      }
      index += run;
    }
    if (index !== REGISTERS) return false;
    this.buf = dense;
    this.len = DENSE_BYTES;
    this.moved = true;
    return true;
  }

  private setDense(index: number, value: number): number {
    if (value <= denseRegister(this.buf, this.off, index)) return Outcome.Same;
    setDenseRegister(this.buf, this.off, index, value);
    return Outcome.Changed;
  }

  private setSparse(index: number, value: number, sparseMax: number): number {
    if (value > VAL_MAX_VALUE) return this.promote(index, value);
    const { buf, len } = this;
    const isBehind = index >= this.knownFirst + runAt(buf, this.knownAt, len);
    let p = isBehind ? this.knownAt : HEADER_BYTES;
    let first = isBehind ? this.knownFirst : 0;
    let before = p;
    let beforeFirst = first;
    let run = 0;
    while (p < len) {
      run = runAt(buf, p, len);
      if (index < first + run) break;
      before = p;
      beforeFirst = first;
      first += run;
      p += codeBytes(buf[p]!);
    }
    if (p >= len) return Outcome.Corrupted;
    this.knownAt = before;
    this.knownFirst = beforeFirst;
    const old = runValue(buf[p]!);
    if (old >= value) return Outcome.Same;
    if (!this.splitRun(p, index - first, run, value, sparseMax)) return this.promote(index, value);
    this.mergeRuns(before);
    forgetCount(this.buf, 0);
    this.moved = true;
    return Outcome.Changed;
  }

  /**
   * Sets one register within the run at `p`, splitting the run into up to three.
   * @returns false if the string would exceed `sparseMax`
   */
  private splitRun(p: number, at: number, run: number, value: number, sparseMax: number): boolean {
    const { buf, sequence } = this;
    const oldCode = buf[p]!;
    const oldBytes = codeBytes(oldCode);
    let n = this.putRun(0, oldCode, at);
    sequence[n++] = valCode(value, 1);
    n = this.putRun(n, oldCode, run - at - 1);
    const growth = n - oldBytes;
    if (growth > 0 && this.len + growth > sparseMax) return false;
    const buffer = this.growScratch();
    if (growth !== 0) buffer.copyWithin(p + n, p + oldBytes, this.len);
    for (let i = 0; i < n; i++) buffer[p + i] = sequence[i]!;
    this.len += growth;
    return true;
  }

  /** Writes the remainder of a split run at `sequence[n]`. @returns the offset after it */
  private putRun(n: number, code: number, run: number): number {
    const { sequence } = this;
    if (run === 0) return n;
    if (code >= VAL_BIT) {
      sequence[n] = valCode(runValue(code), run);
      return n + 1;
    }
    if (run <= ZERO_MAX_RUN) {
      sequence[n] = run - 1;
      return n + 1;
    }
    sequence[n] = XZERO_BIT | ((run - 1) >> 8);
    sequence[n + 1] = (run - 1) & 0xff;
    return n + 2;
  }

  /** Merges adjacent runs with the same value, starting at `from` and scanning as far as Redis. */
  private mergeRuns(from: number): void {
    const { buf } = this;
    let p = from;
    for (let i = 0; i < MERGE_RUNS && p < this.len; i++) {
      const code = buf[p]!;
      const next = p + 1 < this.len ? buf[p + 1]! : 0;
      const run = (code & 3) + (next & 3) + 2;
      const isPair = code >= VAL_BIT && next >= VAL_BIT && runValue(code) === runValue(next);
      if (!isPair || run > VAL_MAX_RUN) {
        p += codeBytes(code);
        continue;
      }
      buf[p + 1] = valCode(runValue(code), run);
      buf.copyWithin(p, p + 1, this.len);
      this.len--;
    }
  }

  /** Ensures that the scratch buffer has capacity for one more change, and returns it. */
  private growScratch(): Uint8Array {
    if (this.scratch.length < this.len + MAX_GROWTH) {
      const longer = new Uint8Array(2 * this.len + MAX_GROWTH);
      longer.set(this.scratch.subarray(0, this.len));
      this.scratch = longer;
      this.buf = longer;
    }
    return this.buf;
  }

  private promote(index: number, value: number): number {
    return this.toDense() ? this.setDense(index, value) : Outcome.Corrupted;
  }
}

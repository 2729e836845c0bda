/**
 * CRC-64 with the Jones polynomial: the checksum of RDB files and DUMP payloads.
 *
 *     polynomial 0xad93d23594c935a9, reflected, initial value 0, no final XOR
 *     crc64("123456789") = 0xe9c6d914c4b8d9ca
 *
 * JavaScript's bit operations have 32 bits, so a checksum is two words, `low` and `high`. The
 * implementation uses slicing-by-8: table k holds the contribution of a byte that is followed by k
 * more bytes, so the eight lookups of a step are independent of each other. About 1.2 GB/s.
 * A WebAssembly kernel (kernels.ts) is twice as fast.
 *
 * Source: Redis's crc64.c (the parameters); M. Kounavis, F. Berry: A Systematic Approach to
 * Building High Performance Software-Based CRC Generators (2005).
 */

import { copyBytes } from '../datastructs/memory/move-bytes.js';
import type { RdbKernels } from '../datastructs/simd/rdb.js';
import { rdbKernels } from './kernels.js';

/** The reflected polynomial. */
const POLY_LOW = 0xac4bc9b5 | 0;
const POLY_HIGH = 0x95ac9329 | 0;
const X_TO_THE_8_HIGH = 1 << 23;
const SLICES = 8;
const BLOCK_BYTES = 4096;
const MIN_KERNEL_BYTES = 256;
export const CRC64_BYTES = 8;

/** The low and high word for byte `b` in slice `k` are at 2 * (256 * k + b). */
const TABLE = makeTable();
/**
 * Input is copied here first: V8 reads words from a constant view much faster than single bytes.
 */
const BLOCK = new Uint8Array(BLOCK_BYTES);
const BLOCK_WORDS = new DataView(BLOCK.buffer);

export class Crc64 {
  low = 0;
  high = 0;

  reset(): void {
    this.low = 0;
    this.high = 0;
  }

  get isZero(): boolean {
    return (this.low | this.high) === 0;
  }

  /** Adds buf[off .. off + len) to the checksum. @param kernels those whose `input` is `buf` */
  update(buf: Uint8Array, off: number, len: number, kernels?: RdbKernels): void {
    kernels ??= len < MIN_KERNEL_BYTES ? undefined : rdbKernels.for(len);
    const end = off + len;
    let at = off + (kernels?.updateCrc(this, TABLE, buf, off, len) ?? 0);
    // Work in blocks: V8 optimizes a frequently called function better than one loop over
    // megabytes.
    for (; at + BLOCK_BYTES < end; at += BLOCK_BYTES) this.updateBlock(buf, at, BLOCK_BYTES);
    this.updateBlock(buf, at, end - at);
  }

  private updateBlock(buf: Uint8Array, off: number, len: number): void {
    const t = TABLE;
    let { low, high } = this;
    const whole = len - (len % SLICES);
    copyBytes(buf, off, whole, BLOCK, 0);
    for (let at = 0; at < whole; at += SLICES) {
      const a = low ^ BLOCK_WORDS.getInt32(at, true);
      const b = high ^ BLOCK_WORDS.getInt32(at + 4, true);
      const i0 = 3584 + ((a & 0xff) << 1);
      const i1 = 3072 + ((a >>> 7) & 0x1fe);
      const i2 = 2560 + ((a >>> 15) & 0x1fe);
      const i3 = 2048 + ((a >>> 23) & 0x1fe);
      const i4 = 1536 + ((b & 0xff) << 1);
      const i5 = 1024 + ((b >>> 7) & 0x1fe);
      const i6 = 512 + ((b >>> 15) & 0x1fe);
      const i7 = (b >>> 23) & 0x1fe;
      low = t[i0]! ^ t[i1]! ^ t[i2]! ^ t[i3]! ^ t[i4]! ^ t[i5]! ^ t[i6]! ^ t[i7]!;
      high =
        t[i0 + 1]! ^
        t[i1 + 1]! ^
        t[i2 + 1]! ^
        t[i3 + 1]! ^
        t[i4 + 1]! ^
        t[i5 + 1]! ^
        t[i6 + 1]! ^
        t[i7 + 1]!;
    }
    for (let at = off + whole; at < off + len; at++) {
      const i = ((low ^ buf[at]!) & 0xff) << 1;
      low = ((low >>> 8) | (high << 24)) ^ t[i]!;
      high = (high >>> 8) ^ t[i + 1]!;
    }
    this.low = low;
    this.high = high;
  }

  /**
   * Combines two checksums: this becomes the checksum of its data followed by `len` bytes whose
   * checksum is `next`. That lets a file's header be chosen after the rest has been written.
   */
  append(next: Crc64, len: number): void {
    // A zero byte multiplies a checksum by x^8, so `len` of them take a square-and-multiply.
    const power = new Crc64();
    power.high = X_TO_THE_8_HIGH;
    for (let rest = len; rest > 0; rest = Math.floor(rest / 2)) {
      if (rest % 2 === 1) this.multiply(power);
      power.multiply(power);
    }
    this.low ^= next.low;
    this.high ^= next.high;
  }

  /** Multiplies as polynomials over GF(2), modulo the CRC's. Bit 63 is the coefficient of x^0. */
  private multiply(factor: Crc64): void {
    let { low, high } = this;
    let sumLow = 0;
    let sumHigh = 0;
    for (let bit = 63; bit >= 0; bit--) {
      if (((bit < 32 ? factor.low : factor.high) >>> (bit % 32)) & 1) {
        sumLow ^= low;
        sumHigh ^= high;
      }
      const carry = -(low & 1);
      low = ((low >>> 1) | (high << 31)) ^ (POLY_LOW & carry);
      high = (high >>> 1) ^ (POLY_HIGH & carry);
    }
    this.low = sumLow;
    this.high = sumHigh;
  }

  /** Writes it as in RDB files: 8 bytes, little-endian. */
  write(buf: Uint8Array, at: number): void {
    for (let i = 0; i < 4; i++) {
      buf[at + i] = this.low >>> (8 * i);
      buf[at + 4 + i] = this.high >>> (8 * i);
    }
  }

  /** Whether it equals the checksum stored at `at`. */
  equals(buf: Uint8Array, at: number): boolean {
    for (let i = 0; i < 4; i++) {
      if (buf[at + i] !== ((this.low >>> (8 * i)) & 0xff)) return false;
      if (buf[at + 4 + i] !== ((this.high >>> (8 * i)) & 0xff)) return false;
    }
    return true;
  }

  toBigInt(): bigint {
    return (BigInt(this.high >>> 0) << 32n) | BigInt(this.low >>> 0);
  }

  /** Hexadecimal without leading zeros, as Redis prints it. */
  toString(): string {
    return this.toBigInt().toString(16);
  }
}

function makeTable(): Int32Array {
  const table = new Int32Array(SLICES * 256 * 2);
  for (let b = 0; b < 256; b++) {
    let low = b;
    let high = 0;
    for (let bit = 0; bit < 8; bit++) {
      const carry = low & 1;
      low = (low >>> 1) | (high << 31);
      high >>>= 1;
      if (carry === 0) continue;
      low ^= POLY_LOW;
      high ^= POLY_HIGH;
    }
    table[2 * b] = low;
    table[2 * b + 1] = high;
  }
  for (let at = 512; at < table.length; at += 2) {
    const low = table[at - 512]!;
    const high = table[at - 511]!;
    const i = (low & 0xff) << 1;
    table[at] = ((low >>> 8) | (high << 24)) ^ table[i]!;
    table[at + 1] = (high >>> 8) ^ table[i + 1]!;
  }
  return table;
}

/**
 * The CRC-32 of zlib and gzip: the checksum of AOF files. A lookup table serves short inputs, for which
 * a native call costs more.
 */
import { crc32 as zlibCrc32 } from 'node:zlib';
import { onDemand } from '../platform/on-demand.js';

/** The reflected polynomial. */
const POLY = 0xedb88320 | 0;
const NATIVE_MIN_BYTES = 128;

let table: Int32Array | undefined;
let native: typeof zlibCrc32 | undefined;

/** @param crc the checksum of what precedes bytes[from .. to). Like the result, a signed integer. */
export function crc32(bytes: Uint8Array, from: number, to: number, crc = 0): number {
  if (to - from >= NATIVE_MIN_BYTES) {
    native ??= onDemand(zlibCrc32);
    return native(new Uint8Array(bytes.buffer, bytes.byteOffset + from, to - from), crc >>> 0) | 0;
  }
  table ??= makeTable();
  const steps = table;
  let state = ~crc;
  for (let at = from; at < to; at++) state = steps[(state ^ bytes[at]!) & 0xff]! ^ (state >>> 8);
  return ~state;
}

/**
 * Finds the single flipped bit that would turn one checksum into the other. Their difference depends
 * only on that bit's distance from the end. Unrelated inputs give a result with a chance of `length` in 2^29.
 * @returns the index of its byte among the last `length` bytes, or -1
 */
export function findFlippedBit(expected: number, actual: number, length: number): number {
  let difference = 1;
  for (let bit = 8 * length - 1; bit >= 0; bit--) {
    difference = shift(difference);
    if (difference === (expected ^ actual)) return bit >>> 3;
  }
  return -1;
}

function shift(state: number): number {
  return (state >>> 1) ^ (POLY & -(state & 1));
}

function makeTable(): Int32Array {
  return Int32Array.from({ length: 256 }, (_, byte) => {
    let state = byte;
    for (let bit = 0; bit < 8; bit++) state = shift(state);
    return state;
  });
}

/**
 * A Bloom filter of the member names in one part of a big object. A lookup scans only the parts
 * that may have the name.
 */
import { bodyAt, endAt, quickHash } from './item.js';

/** Two bytes per name give about one false positive in a thousand. */
const NAME_BYTES = 2;
const PROBES = 6;

export function filterBytes(names: number): number {
  return (names + 1) * NAME_BYTES;
}

/** @param bytes the members up to `end`, followed by the space for the filter */
export function writeFilter(bytes: Uint8Array, end: number): void {
  bytes.fill(0, end);
  for (let at = 0; at < end;) {
    const value = endAt(bytes, at);
    let hash = quickHash(bytes, bodyAt(bytes, at), value);
    for (let i = 0; i < PROBES; i++, hash = nextHash(hash)) {
      const bit = bitOf(hash, bytes.length - end);
      bytes[end + (bit >> 3)]! |= 1 << (bit & 7);
    }
    at = value < end ? endAt(bytes, value) : end;
  }
}

export function mayHaveName(bytes: Uint8Array, end: number, nameHash: number): boolean {
  for (let i = 0, hash = nameHash; i < PROBES; i++, hash = nextHash(hash)) {
    const bit = bitOf(hash, bytes.length - end);
    if ((bytes[end + (bit >> 3)]! & (1 << (bit & 7))) === 0) return false;
  }
  return true;
}

function nextHash(hash: number): number {
  return (Math.imul(hash, 0x2c9277b5) + 1) | 0;
}

function bitOf(hash: number, size: number): number {
  return Math.imul(hash >>> 16, size) >>> 13;
}

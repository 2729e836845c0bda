/**
 * The key length and value length at the start of a dict block. Each is a varint (LEB128): 7 bits
 * per byte, least significant first, with the high bit set if more bytes follow. A typical key and
 * value therefore need a header of two bytes.
 */

/** The size of a block for this key and value, including both lengths. */
export function blockSize(keyLen: number, valLen: number): number {
  return lengthBytes(keyLen) + lengthBytes(valLen) + keyLen + valLen;
}

/** The encoded size of a length, in bytes. */
export function lengthBytes(n: number): number {
  return n < 0x80 ? 1 : n < 0x4000 ? 2 : n < 0x200000 ? 3 : n < 0x10000000 ? 4 : 5;
}

/** Reads the length at `at`. */
export function readLength(bytes: Uint8Array, at: number): number {
  let n = 0;
  for (let shift = 0; ; shift += 7) {
    const b = bytes[at++]!;
    n |= (b & 0x7f) << shift;
    if (b < 0x80) return n;
  }
}

/** Writes a length at `at`. @returns the offset after it */
export function writeLength(bytes: Uint8Array, at: number, n: number): number {
  while (n >= 0x80) {
    bytes[at++] = (n & 0x7f) | 0x80;
    n >>>= 7;
  }
  bytes[at] = n;
  return at + 1;
}

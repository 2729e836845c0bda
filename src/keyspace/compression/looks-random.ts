/** Recognizes compressed and encrypted data in under a microsecond, by how many different bytes it has. */

/** Two pieces of this length are read, so a value must have twice as many bytes. */
const PIECE_BYTES = 64;
/** 128 random bytes have 101 different values, with a standard deviation of 4. Text has 30 to 60. */
const DIFFERENT_MIN = 86;

const seen = new Uint8Array(256);

export function looksRandom(buf: Uint8Array, off: number, len: number): boolean {
  const gap = Math.floor((len - 2 * PIECE_BYTES) / 3);
  let different = 0;
  seen.fill(0);
  for (let i = 0; i < 2 * PIECE_BYTES; i++) {
    const byte = buf[off + i + (i < PIECE_BYTES ? gap : 2 * gap)]!;
    different += 1 - seen[byte]!;
    seen[byte] = 1;
  }
  return different >= DIFFERENT_MIN;
}

/**
 * Computes the cluster hash slot of a key: CRC16 (XMODEM) modulo 16384. If the key has a hash tag,
 * a non-empty string between its first `{` and the next `}`, only the tag is hashed, so that
 * related keys can share a slot.
 *
 * Source:
 * https://redis.io/docs/latest/operate/oss_and_stack/reference/cluster-spec/#key-distribution-model
 */
/** Slots 0 to 16383. */
export const SLOT_COUNT = 16384;

const POLYNOMIAL = 0x1021;
const LAST_SLOT = SLOT_COUNT - 1;
const OPEN = 0x7b;
const CLOSE = 0x7d;

/** A flag above the 16 checksum bits: the input contains `{`. */
const HAS_OPEN = 1 << 16;

/** Slicing-by-4 tables: the contribution of a byte that is followed by 0, 1, 2 or 3 more bytes. */
const TABLE = Uint16Array.from({ length: 4 * 256 }, (_, i) => {
  let crc = (i & 0xff) << 8;
  for (let bits = 8 + 8 * (i >> 8); bits > 0; bits--) {
    crc = (crc << 1) ^ ((crc & 0x8000) !== 0 ? POLYNOMIAL : 0);
  }
  return crc;
});

/**
 * Runs for every request in cluster mode. Allocates nothing; guarded by `npm run bench -- cluster`.
 */
export function keySlot(buf: Uint8Array, off: number, len: number): number {
  const end = off + len;
  const whole = crc16(buf, off, end);
  if (whole < HAS_OPEN) return whole & LAST_SLOT;
  const open = indexOf(buf, OPEN, off, end);
  const close = indexOf(buf, CLOSE, open + 1, end);
  return (close < end && close > open + 1 ? crc16(buf, open + 1, close) : whole) & LAST_SLOT;
}

/** @returns `end` if the byte is not there */
function indexOf(buf: Uint8Array, byte: number, off: number, end: number): number {
  let i = off;
  while (i < end && buf[i] !== byte) i++;
  return i;
}

/**
 * Processes four bytes at a time, so that the table lookups are independent.
 * @returns the checksum, with the HAS_OPEN flag
 */
export function crc16(buf: Uint8Array, off: number, end: number): number {
  let crc = 0;
  let found = 0;
  let i = off;
  for (; i + 4 <= end; i += 4) {
    const a = buf[i]!;
    const b = buf[i + 1]!;
    const c = buf[i + 2]!;
    const d = buf[i + 3]!;
    if (a === OPEN || b === OPEN || c === OPEN || d === OPEN) found = HAS_OPEN;
    const high = TABLE[768 + ((crc >> 8) ^ a)]! ^ TABLE[512 + ((crc & 0xff) ^ b)]!;
    crc = high ^ TABLE[256 + c]! ^ TABLE[d]!;
  }
  for (; i < end; i++) {
    if (buf[i] === OPEN) found = HAS_OPEN;
    crc = ((crc << 8) & 0xffff) ^ TABLE[(crc >> 8) ^ buf[i]!]!;
  }
  return crc | found;
}

/** @param name latin1 */
export function slotOfName(name: string): number {
  return keySlot(Buffer.from(name, 'latin1'), 0, name.length);
}

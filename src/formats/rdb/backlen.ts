/**
 * The two forms of a listpack's backlen, for strings of 16,378, 2,097,146 and 268,435,450 bytes.
 *
 *     wide     00 ff ff   the original form, which respd has in memory
 *     narrow      7f ff   Redis 8.8 and Valkey 9.1
 *
 * Such a string is called ambiguous here. Nothing in a file tells its form, and a server that expects
 * the other one crashes. respd reads both. It writes an ambiguous string outside of any listpack,
 * except in a stream, which has no other encoding.
 */
import { elementBytes, LISTPACK_HEADER_BYTES } from '../../datastructs/listpack.js';
import { readUint32, writeUint32 } from '../../datastructs/memory/uint32.js';
import { checkElement, STRING32, STRING32_BODY } from './check-listpack.js';
import type { StringSlot } from './input.js';

/** No smaller listpack has an ambiguous string. */
export const AMBIGUOUS_MIN_BYTES = 2 ** 14;
/** The values of the backlens that have two forms. */
const AMBIGUOUS = [2 ** 14 - 1, 2 ** 21 - 1, 2 ** 28 - 1];
/** How the forms begin. All their other bytes are 0xff. */
const NARROW_START = Uint8Array.of(0x7f);
const WIDE_START = Uint8Array.of(0, 0xff);

interface Bytes {
  readonly buf: Uint8Array;
  readonly off: number;
  readonly len: number;
}

export function hasAmbiguousString(listpack: Bytes): boolean {
  return listpack.len >= AMBIGUOUS_MIN_BYTES && ambiguousBacklens(listpack).length > 0;
}

export function isAmbiguousLength(stringBytes: number): boolean {
  return AMBIGUOUS.includes(stringBytes + STRING32_BODY);
}

/**
 * Converts a listpack that has been read, and not yet validated, to the wide form.
 * @returns whether it has an ambiguous string, in either form
 */
export function widenBacklens(slot: StringSlot): boolean {
  if (!hasAmbiguousString(slot)) return false;
  const wide = converted(slot, NARROW_START, WIDE_START);
  slot.set(wide, 0, wide.length);
  return true;
}

export function withNarrowBacklens(listpack: Bytes): Uint8Array {
  return converted(listpack, WIDE_START, NARROW_START);
}

function converted(listpack: Bytes, from: Uint8Array, to: Uint8Array): Uint8Array {
  const { buf, off, len } = listpack;
  const pieces: Uint8Array[] = [];
  let start = off;
  for (const at of ambiguousBacklens(listpack)) {
    if (buf[at] !== from[0]) continue;
    pieces.push(buf.subarray(start, at), to);
    start = at + from.length;
  }
  pieces.push(buf.subarray(start, off + len));
  const copy = Buffer.concat(pieces);
  // A wrong size in the header must remain wrong.
  writeUint32(copy, 0, readUint32(copy, 0) + copy.length - len);
  return copy;
}

/** Where the backlens of ambiguous strings begin, up to the first malformed element. */
function ambiguousBacklens({ buf, off, len }: Bytes): number[] {
  const found: number[] = [];
  const end = off + len - 1;
  for (let at = off + LISTPACK_HEADER_BYTES, size = 1; at < end && size > 0; at += size) {
    const body = buf[at] === STRING32 ? readUint32(buf, at + 1) + STRING32_BODY : 0;
    if (AMBIGUOUS.includes(body) && at + body < end) {
      found.push(at + body);
      size = elementBytes(buf, at) - (buf[at + body] === NARROW_START[0] ? 1 : 0);
    } else size = checkElement(buf, at, end);
  }
  return found;
}

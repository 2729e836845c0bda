/**
 * Copies of a few bytes: a loop is faster than a native call, whose fixed cost is that of some 40
 * bytes. V8 checks both arrays anew in each round of a loop, so a round takes four bytes.
 */
const NATIVE_COPY = 40;
/** … and within one array, where no view has to be made. */
const NATIVE_MOVE = 16;

/** Copies `len` bytes to another place; the two may not overlap. */
export function copyBytes(
  from: Uint8Array,
  off: number,
  len: number,
  to: Uint8Array,
  at: number,
): void {
  if (len >= NATIVE_COPY) {
    if (from === to) to.copyWithin(at, off, off + len);
    // A Buffer's `subarray` costs a third more.
    else to.set(new Uint8Array(from.buffer, from.byteOffset + off, len), at);
    return;
  }
  const end = off + len;
  let i = off;
  let k = at;
  for (; i < end - 3; i += 4, k += 4) {
    to[k] = from[i]!;
    to[k + 1] = from[i + 1]!;
    to[k + 2] = from[i + 2]!;
    to[k + 3] = from[i + 3]!;
  }
  while (i < end) to[k++] = from[i++]!;
}

/** Moves buf[from .. end) so that it begins at `to`; the two may overlap. */
export function moveBytes(buf: Uint8Array, to: number, from: number, end: number): void {
  if (end - from >= NATIVE_MOVE) {
    buf.copyWithin(to, from, end);
  } else if (to < from) {
    for (let i = from; i < end; i++) buf[to + i - from] = buf[i]!;
  } else {
    for (let i = end - 1; i >= from; i--) buf[to + i - from] = buf[i]!;
  }
}

/** Whether a[aOff .. aOff + len) and b[bOff .. bOff + len) are the same. From the end: names often begin alike. */
export function sameBytes(
  a: Uint8Array,
  aOff: number,
  b: Uint8Array,
  bOff: number,
  len: number,
): boolean {
  let i = aOff + len;
  let k = bOff + len;
  for (; i > aOff + 3; i -= 4, k -= 4) {
    const last = (a[i - 1]! ^ b[k - 1]!) | (a[i - 2]! ^ b[k - 2]!);
    if ((last | (a[i - 3]! ^ b[k - 3]!) | (a[i - 4]! ^ b[k - 4]!)) !== 0) return false;
  }
  while (i > aOff) if (a[--i] !== b[--k]) return false;
  return true;
}

/** Order of two byte strings, as memcmp and then by length: negative, 0 or positive. */
export function compareBytes(
  a: Uint8Array,
  aOff: number,
  aLen: number,
  b: Uint8Array,
  bOff: number,
  bLen: number,
): number {
  const n = Math.min(aLen, bLen);
  for (let i = 0; i < n; i++) {
    const difference = a[aOff + i]! - b[bOff + i]!;
    if (difference !== 0) return difference;
  }
  return aLen - bLen;
}

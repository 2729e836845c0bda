/**
 * Copying and comparing short byte ranges. A loop is faster than a native call, whose fixed cost equals
 * 30 to 40 steps. Between buffers that have views (views.ts), a step is four bytes. Otherwise the loops
 * are unrolled, because V8 rechecks both arrays in every iteration.
 */
import { IS_DENO } from '../../platform/runtime.js';
import { rangeOf, viewOf } from './views.js';

const NATIVE_COPY = 40;
const NATIVE_COPY_WITH_VIEWS = 128;
const WORD_BYTES = 4;
/** The threshold for a native call within one array, where no view has to be created. */
const NATIVE_MOVE = 16;
const COMPARED_AT_ONCE = 16;
/** From this length on, ranges that begin alike are compared natively. */
const NATIVE_COMPARE = 96;
/** It takes any Uint8Array, and needs no views. */
const nativeCompare: Buffer['compare'] = Buffer.prototype.compare;
/** Optimized code would look the method up on each call. */
const nativeSet = Uint8Array.prototype.set;

/** Copies `len` bytes. The ranges must not overlap (memcpy). */
export function copyBytes(
  from: Uint8Array,
  off: number,
  len: number,
  to: Uint8Array,
  at: number,
): void {
  const source = viewOf(from);
  const target = viewOf(to);
  const isWordy = len >= WORD_BYTES && len < NATIVE_COPY_WITH_VIEWS;
  if (isWordy && source !== undefined && target !== undefined && areInt32(off + len, at + len))
    copyWords(source, off, len, target, at);
  else copyWithoutViews(from, off, len, to, at);
}

/** A query buffer can exceed 2 GiB. */
function areInt32(a: number, b: number): boolean {
  return (a | b) >= 0;
}

/** The last step may overlap the previous one. Without `| 0`, overflow checks would double the time. */
function copyWords(from: DataView, off: number, len: number, to: DataView, at: number): void {
  const last = (off + len - WORD_BYTES) | 0;
  const distance = (at - off) | 0;
  for (let i = off; i < last; i = (i + WORD_BYTES) | 0)
    to.setInt32((i + distance) | 0, from.getInt32(i, true), true);
  to.setInt32((last + distance) | 0, from.getInt32(last, true), true);
}

function copyWithoutViews(
  from: Uint8Array,
  off: number,
  len: number,
  to: Uint8Array,
  at: number,
): void {
  if (len >= NATIVE_COPY) {
    if (from === to) to.copyWithin(at, off, off + len);
    else nativeSet.call(to, rangeOf(from, off, len), at);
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

/** Moves buf[from .. end) to offset `to`. The ranges may overlap (memmove). */
export function moveBytes(buf: Uint8Array, to: number, from: number, end: number): void {
  if (end - from >= NATIVE_MOVE) {
    buf.copyWithin(to, from, end);
  } else if (to < from) {
    for (let i = from; i < end; i++) buf[to + i - from] = buf[i]!;
  } else {
    for (let i = end - 1; i >= from; i--) buf[to + i - from] = buf[i]!;
  }
}

/**
 * Whether a[aOff .. aOff + len) equals b[bOff .. bOff + len). Compares from the end, because keys
 * often share a prefix.
 */
export function sameBytes(
  a: Uint8Array,
  aOff: number,
  b: Uint8Array,
  bOff: number,
  len: number,
): boolean {
  let i = aOff + len;
  let k = bOff + len;
  const aView = viewOf(a);
  const bView = viewOf(b);
  if (len >= WORD_BYTES && aView !== undefined && bView !== undefined) {
    for (; i > aOff + 4; i -= 4, k -= 4)
      if (aView.getInt32(i - 4, true) !== bView.getInt32(k - 4, true)) return false;
    return aView.getInt32(aOff, true) === bView.getInt32(bOff, true);
  }
  for (; i > aOff + 3; i -= 4, k -= 4) {
    const last = (a[i - 1]! ^ b[k - 1]!) | (a[i - 2]! ^ b[k - 2]!);
    if ((last | (a[i - 3]! ^ b[k - 3]!) | (a[i - 4]! ^ b[k - 4]!)) !== 0) return false;
  }
  while (i > aOff) if (a[--i] !== b[--k]) return false;
  return true;
}

/** The highest offset at which two ranges differ, or -1 if they are equal. */
export function lastDifference(
  a: Uint8Array,
  aOff: number,
  b: Uint8Array,
  bOff: number,
  len: number,
): number {
  let end = len;
  while (
    end >= COMPARED_AT_ONCE &&
    sameBytes(a, aOff + end - COMPARED_AT_ONCE, b, bOff + end - COMPARED_AT_ONCE, COMPARED_AT_ONCE)
  )
    end -= COMPARED_AT_ONCE;
  while (end > 0 && a[aOff + end - 1] === b[bOff + end - 1]) end--;
  return end - 1;
}

/** Compares two byte strings like memcmp, then by length: negative, 0 or positive. */
export function compareBytes(
  a: Uint8Array,
  aOff: number,
  aLen: number,
  b: Uint8Array,
  bOff: number,
  bLen: number,
): number {
  const n = Math.min(aLen, bLen);
  const looped = n < NATIVE_COMPARE ? n : COMPARED_AT_ONCE;
  const aView = viewOf(a);
  const bView = viewOf(b);
  let i = 0;
  if (aView !== undefined && bView !== undefined)
    while (i < looped - 3 && aView.getInt32(aOff + i, true) === bView.getInt32(bOff + i, true))
      i += 4;
  for (; i < looped; i++) {
    const difference = a[aOff + i]! - b[bOff + i]!;
    if (difference !== 0) return difference;
  }
  if (looped === n) return aLen - bLen;
  // Deno checks the end in `b` against the length of `a`.
  if (IS_DENO) return Buffer.compare(rangeOf(a, aOff, aLen), rangeOf(b, bOff, bLen));
  return nativeCompare.call(a, b, bOff, bOff + bLen, aOff, aOff + aLen);
}

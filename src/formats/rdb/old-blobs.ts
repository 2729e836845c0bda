/**
 * Readers for ziplists and zipmaps, the compact encodings that preceded listpacks.
 *
 *     ziplist  [ size: 4 | offset of the last element: 4 | count: 2 | element … | 0xff ]
 *     element  [ length of the previous element: 1, or 0xfe and 4 | encoding | data ]
 *
 *     00llllll                     string of up to 63 bytes
 *     01llllll l                   up to 16383 (big-endian)
 *     10______ llll                longer (big-endian)
 *     0xc0 0xd0 0xe0 0xf0 0xfe     integer of 16, 32, 64, 24, 8 bits
 *     1111xxxx                     x - 1: an integer from 0 to 12
 *
 *     zipmap   [ pairs: 1 | { length | field | length | free: 1 | value | free bytes } … | 0xff ]
 *     length   1 byte, or 0xfe and 4
 *
 * Every length is checked before it is used. A string element points into the blob. An integer's
 * digits go into the reader's own buffer, because the blob may itself be in a shared scratch buffer
 * (see StringSlot).
 *
 * Sources: Redis's ziplist.c and zipmap.c (the layouts).
 */
import { readUint32 } from '../../datastructs/memory/uint32.js';
import { INT64_MAX_LENGTH, writeInteger } from '../../text/int64.js';

const ZIPLIST_HEADER_BYTES = 10;
const END = 0xff;
const BIG_LENGTH = 0xfe;
const UNCOUNTED = 0xffff;
const ZIPMAP_UNCOUNTED = 254;

/** Iterates over the elements of a ziplist or zipmap. */
export interface ElementReader {
  // The element's bytes: valid until `next`.
  readonly buf: Uint8Array;
  readonly off: number;
  readonly len: number;
  /**
   * The element count in the header, with a pair counting as two. Undefined if the header has none.
   */
  readonly told: number | undefined;
  /** @returns false at the end or on an error; `isWhole` distinguishes the two */
  next(): boolean;
  /** Whether the iteration has reached the end without an error. */
  readonly isWhole: boolean;
}

export class ZiplistReader implements ElementReader {
  buf: Uint8Array;
  off = 0;
  len = 0;
  readonly told: number | undefined;
  isWhole = false;
  private at: number;
  private readonly end: number;
  private count = 0;
  private before = 0;
  /** Buffer for an integer's digits, allocated on first use. */
  private digits: Uint8Array | undefined = undefined;

  constructor(
    private readonly blob: Uint8Array,
    private readonly from: number,
    len: number,
  ) {
    this.buf = blob;
    this.at = from + ZIPLIST_HEADER_BYTES;
    this.end = from + len - 1;
    const isOne =
      len > ZIPLIST_HEADER_BYTES && readUint32(blob, from) >>> 0 === len && blob[this.end] === END;
    if (!isOne) this.at = -1;
    const told = isOne ? blob[from + 8]! | (blob[from + 9]! << 8) : 0;
    this.told = told === UNCOUNTED ? undefined : told;
  }

  next(): boolean {
    const { blob: buf, end, at } = this;
    if (at < 0) return false;
    if (at === end) {
      const last = this.count === 0 ? end : at - this.before;
      const tail = this.from + (readUint32(buf, this.from + 4) >>> 0);
      // In an empty ziplist, the tail offset points at the end marker.
      this.isWhole = tail === last && (this.told === undefined || this.told === this.count);
      return false;
    }
    const isLong = buf[at] === BIG_LENGTH;
    if (buf[at] === END || (isLong && at + 5 > end)) return this.fail();
    const before = isLong ? readUint32(buf, at + 1) >>> 0 : buf[at]!;
    if (before !== this.before) return this.fail();
    const from = at + (isLong ? 5 : 1);
    const to = from < end ? this.element(from) : 0;
    if (to === 0 || to > end) return this.fail();
    this.before = to - at;
    this.at = to;
    this.count++;
    return true;
  }

  private fail(): false {
    this.at = -1;
    return false;
  }

  /** @returns the offset after the element; 0 or an offset past the end if it is malformed */
  private element(at: number): number {
    const { blob: buf } = this;
    const b = buf[at]!;
    if (b < 0xc0) {
      const bytes = b < 0x40 ? 1 : b < 0x80 ? 2 : 5;
      if (at + bytes > this.end) return 0;
      let len = b & 0x3f;
      if (bytes === 2) len = (len << 8) | buf[at + 1]!;
      if (bytes === 5) {
        len =
          buf[at + 1]! * 0x1000000 + ((buf[at + 2]! << 16) | (buf[at + 3]! << 8) | buf[at + 4]!);
      }
      this.buf = buf;
      this.off = at + bytes;
      this.len = len;
      return at + bytes + len;
    }
    return this.integer(at, b);
  }

  private integer(at: number, b: number): number {
    const { blob: buf } = this;
    const bytes = INTEGER_BYTES.get(b);
    if (bytes === undefined) {
      if (b < 0xf1 || b > 0xfd) return 0;
      this.setNumber((b & 15) - 1);
      return at + 1;
    }
    if (at + 1 + bytes > this.end) return 0;
    if (bytes === 8) {
      const high = BigInt(readUint32(buf, at + 5));
      this.setNumber((high << 32n) | BigInt(readUint32(buf, at + 1) >>> 0));
      return at + 9;
    }
    let n = 0;
    for (let i = 0; i < bytes; i++) n |= buf[at + 1 + i]! << (8 * i);
    const shift = 32 - 8 * bytes;
    this.setNumber((n << shift) >> shift);
    return at + 1 + bytes;
  }

  private setNumber(n: number | bigint): void {
    this.digits ??= new Uint8Array(INT64_MAX_LENGTH);
    const { digits } = this;
    this.buf = digits;
    this.off = 0;
    if (typeof n === 'number' || Number.isSafeInteger(Number(n))) {
      this.len = writeInteger(digits, 0, Number(n));
      return;
    }
    const text = n.toString();
    for (let i = 0; i < text.length; i++) digits[i] = text.charCodeAt(i);
    this.len = text.length;
  }
}

const INTEGER_BYTES: ReadonlyMap<number, number> = new Map([
  [0xc0, 2],
  [0xd0, 4],
  [0xe0, 8],
  [0xf0, 3],
  [0xfe, 1],
]);

export class ZipmapReader implements ElementReader {
  off = 0;
  len = 0;
  readonly told: number | undefined;
  isWhole = false;
  private at: number;
  private readonly end: number;
  private count = 0;

  constructor(
    readonly buf: Uint8Array,
    off: number,
    len: number,
  ) {
    this.end = off + len - 1;
    this.at = len >= 2 && buf[this.end] === END ? off + 1 : -1;
    const told = buf[off]!;
    this.told = told >= ZIPMAP_UNCOUNTED ? undefined : 2 * told;
  }

  next(): boolean {
    const { buf, end } = this;
    if (this.at < 0) return false;
    if (this.at === end) {
      // Unlike ziplists, zipmaps were never written empty.
      const hasPairs = this.count > 0 && this.count % 2 === 0;
      this.isWhole = hasPairs && (this.told === undefined || this.told === this.count);
      return false;
    }
    let { at } = this;
    let len = buf[at++]!;
    if (len === END) return this.fail();
    if (len === BIG_LENGTH) {
      if (at + 4 > end) return this.fail();
      len = readUint32(buf, at) >>> 0;
      at += 4;
    }
    const isValue = this.count % 2 === 1;
    let free = 0;
    if (isValue) {
      if (at >= end) return this.fail();
      free = buf[at++]!;
    }
    if (at + len + free > end) return this.fail();
    this.off = at;
    this.len = len;
    this.at = at + len + free;
    this.count++;
    return true;
  }

  private fail(): false {
    this.at = -1;
    return false;
  }
}

/**
 * Listpack: a list of strings and integers in one contiguous byte range, traversable in both
 * directions. A small hash, set, sorted set or list is a single listpack; large lists and streams
 * consist of many.
 *
 *     [ bytes: 4 | elements: 2 | element | element | … | 0xff ]
 *
 *     element   [ encoding, which may include a short length or small integer | data | backlen ]
 *
 *     0xxxxxxx            integer 0 … 127
 *     10llllll            string of up to 63 bytes
 *     110xxxxx x          signed 13-bit integer
 *     1110llll l          string of up to 4095 bytes
 *     0xf0 llll           string with a 4-byte length
 *     0xf1 … 0xf4         integer of 16, 24, 32 or 64 bits
 *
 * The backlen is the size of the element's encoding and data. It has 7 bits per byte and is read
 * from its last byte, which allows backward traversal. All other numbers are little-endian, except
 * the 12-bit string length and the 13-bit integer. The format is byte for byte that of Redis's
 * listpack.c, because RDB files contain it verbatim.
 *
 * A string that is the canonical form of a 64-bit integer is stored as an integer, and `read`
 * converts it back. A position is a byte offset from the start of the listpack; 0 means "no
 * element".
 *
 * Source: "Listpack specification", https://github.com/antirez/listpack
 */
import { INT64_MAX_LENGTH, parseInteger, writeInteger } from '../text/int64.js';
import { Int64Words, lowerWord } from './intset-value.js';
import type { ByteRange, ByteStore } from './memory/byte-store.js';
import { copyBytes, lastDifference, moveBytes, sameBytes } from './memory/move-bytes.js';
import { readUint32, writeUint32 } from './memory/uint32.js';

/** The header size, which is also the position of the first element. */
export const LISTPACK_HEADER_BYTES = 6;
const HEADER_BYTES = LISTPACK_HEADER_BYTES;
/** The size of an empty listpack. */
export const EMPTY_LISTPACK_BYTES = HEADER_BYTES + 1;
const END = 0xff;
/** The header's element count when the real count does not fit in 16 bits. */
const UNCOUNTED = 0xffff;
/** The maximum size of a listpack in bytes (Redis's limit). */
export const LISTPACK_MAX_BYTES = 1 << 30;
/** The maximum size of an integer element. */
export const LISTPACK_INTEGER_BYTES = 10;

const STRING12 = 0xe0;
const STRING32 = 0xf0;
const INT13 = 0xc0;
const INT16 = 0xf1;
const INT24 = 0xf2;
const INT32 = 0xf3;
const INT64 = 0xf4;
const NINE = 57;

export class Listpack {
  /** The listpack's bytes, which belong to `store`. */
  range: ByteRange;

  // The result of `read`: an element's bytes.
  buf: Uint8Array = EMPTY;
  off = 0;
  len = 0;

  /** The decimal form of the integer last read. */
  private readonly digits = new Uint8Array(INT64_MAX_LENGTH + 4);

  // The element about to be written, set by `measure`.
  private isNumber = false;
  private low = 0;
  private high = 0;
  /**
   * The encoding of the measured element: its first byte without data bits (0 for 7-bit integers).
   */
  private code = 0;
  /** The size of encoding and data together, which is the value of the backlen. */
  private body = 0;

  // Between `beginAppend` and `endAppend`: the write offset in `buf`, and the elements written.
  private appendAt = 0;
  private appended = 0;

  constructor(private store: ByteStore) {
    this.range = store.range;
  }

  /** Attaches to another listpack. */
  attach(store: ByteStore): this {
    this.store = store;
    this.range = store.range;
    return this;
  }

  /** Initializes the store as an empty listpack. */
  static init(store: ByteStore): void {
    store.resize(EMPTY_LISTPACK_BYTES);
    const { buf, off } = store.range;
    writeHeader(buf, off, EMPTY_LISTPACK_BYTES, 0);
    buf[off + HEADER_BYTES] = END;
  }

  /** The total size in bytes. */
  get byteLength(): number {
    return this.range.len;
  }

  /** Number of elements. */
  get count(): number {
    const { buf, off } = this.range;
    const n = buf[off + 4]! | (buf[off + 5]! << 8);
    if (n !== UNCOUNTED) return n;
    let counted = 0;
    for (let p = this.first(); p !== 0; p = this.next(p)) counted++;
    if (counted < UNCOUNTED) this.writeCount(counted);
    return counted;
  }

  // ---- traversal

  /** Position of the first element, 0 if there is none. */
  first(): number {
    const { buf, off } = this.range;
    return buf[off + HEADER_BYTES] === END ? 0 : HEADER_BYTES;
  }

  /** Position of the last element, 0 if there is none. */
  last(): number {
    return this.prev(this.range.len - 1);
  }

  /** Position of the next element, 0 if there is none. */
  next(p: number): number {
    const { buf, off } = this.range;
    const at = p + elementBytes(buf, off + p);
    return buf[off + at] === END ? 0 : at;
  }

  /** Skips `n` elements, which must exist. @returns the new position, or 0 at the end */
  skip(p: number, n: number): number {
    const { buf, off } = this.range;
    let at = off + p;
    for (let i = 0; i < n; i++) at += elementBytes(buf, at);
    return buf[at] === END ? 0 : at - off;
  }

  /** Position of the previous element, 0 if there is none. `p` may be the terminator's position. */
  prev(p: number): number {
    if (p === HEADER_BYTES) return 0;
    const { buf, off } = this.range;
    return p - elementBytesBefore(buf, off + p);
  }

  /** Position of the element with this index (negative: from the end), 0 if there is none. */
  seek(index: number): number {
    const { count } = this;
    const i = index < 0 ? index + count : index;
    if (i < 0 || i >= count) return 0;
    if (i <= count >>> 1) {
      const { buf, off } = this.range;
      let at = off + HEADER_BYTES;
      for (let k = 0; k < i; k++) at += elementBytes(buf, at);
      return at - off;
    }
    let p = this.last();
    for (let k = count - 1; k > i; k--) p = this.prev(p);
    return p;
  }

  // ---- reading

  /**
   * Sets `buf`, `off` and `len` to the element's bytes, formatting an integer in decimal. They are
   * valid until the next `read` or change.
   */
  read(p: number): void {
    const { buf, off } = this.range;
    const at = off + p;
    const b = buf[at]!;
    if (b < 0x80) {
      this.readDigits(b);
    } else if (b < 0xc0) {
      this.buf = buf;
      this.off = at + 1;
      this.len = b & 0x3f;
    } else if (b >= STRING12 && b < STRING32) {
      this.buf = buf;
      this.off = at + 2;
      this.len = ((b & 15) << 8) | buf[at + 1]!;
    } else if (b === STRING32) {
      this.buf = buf;
      this.off = at + 5;
      this.len = readUint32(buf, at + 1);
    } else if (b === INT64) {
      WORDS.low = readUint32(buf, at + 1);
      WORDS.high = readUint32(buf, at + 5);
      this.readFromDigits(WORDS.write(this.digits, 0));
    } else {
      this.readDigits(integerAt(buf, at));
    }
  }

  /** Returns a copy of every element. */
  copies(): Buffer[] {
    const all: Buffer[] = [];
    for (let p = this.first(); p !== 0; p = this.next(p)) {
      this.read(p);
      all.push(Buffer.from(this.buf.subarray(this.off, this.off + this.len)));
    }
    return all;
  }

  /** Whether the element has an integer encoding. */
  isInteger(p: number): boolean {
    return isIntegerCode(this.range.buf[this.range.off + p]!);
  }

  /** The value of an integer element; beyond ±2^53, the nearest double. */
  integer(p: number): number {
    return integerAt(this.range.buf, this.range.off + p);
  }

  /** The exact value of an integer element minus `nearest`, the result of `integer`. */
  roundingError(p: number, nearest: number): number {
    const { buf, off } = this.range;
    return buf[off + p] === INT64 ? (readUint32(buf, off + p + 1) - (nearest | 0)) | 0 : 0;
  }

  /** The exact value of an integer element. */
  integer64(p: number): bigint {
    const { buf, off } = this.range;
    const at = off + p;
    if (buf[at] !== INT64) return BigInt(integerAt(buf, at));
    const low = BigInt(readUint32(buf, at + 1) >>> 0);
    return (BigInt(readUint32(buf, at + 5)) << 32n) | low;
  }

  /** Whether the element equals these bytes. */
  is(p: number, bytes: Uint8Array, off: number, len: number): boolean {
    this.read(p);
    return this.len === len && sameBytes(this.buf, this.off, bytes, off, len);
  }

  /** Like `is`, but formats no integer. @param n the result of `parseInteger` for the bytes */
  matches(p: number, n: number, bytes: Uint8Array, off: number, len: number): boolean {
    const { buf } = this.range;
    const at = this.range.off + p;
    const b = buf[at]!;
    if (b >> 6 === 2 && (b - 0x80 !== len || (len > 0 && buf[at + len] !== bytes[off + len - 1]))) {
      return false; // a short string with another length or last byte
    }
    if (isIntegerCode(b)) return sameInteger(buf, at, n, bytes, off, len);
    return Number.isNaN(n) && this.is(p, bytes, off, len);
  }

  /**
   * Finds the first element equal to these bytes, starting at position `p`. Allocates nothing;
   * guarded by `npm run bench -- hashes`.
   * @param skip elements to skip after each comparison; 1 compares only the keys of key-value pairs
   * @returns its position, 0 if there is none
   */
  find(p: number, bytes: Uint8Array, off: number, len: number, skip: number): number {
    if (p === 0) return 0;
    const { range } = this;
    const { buf } = range;
    // The integer that the bytes would be stored as; NaN if they would be a string.
    const wanted = mayBeInteger(bytes, off, len) ? parseInteger(bytes, off, len) : Number.NaN;
    const wantsNumber = !Number.isNaN(wanted);
    let at = range.off + p;
    if (!wantsNumber && len > 0 && len < 64) {
      at = findShort(buf, at, bytes, off, len, skip);
      return at < 0 ? 0 : at - range.off;
    }
    let skipping = 0;
    // Long elements of one length tend to differ at the same offset, so that is compared first.
    let differsAt = len - 1;
    for (;;) {
      const b = buf[at]!;
      if (b === END) return 0;
      if (skipping > 0) {
        skipping--;
        at += elementBytes(buf, at);
        continue;
      }
      skipping = skip;
      if (b >= 0x80 && b < 0xc0) {
        const n = b & 0x3f;
        if (n === len && !wantsNumber && sameBytes(buf, at + 1, bytes, off, len)) {
          return at - range.off;
        }
        at += n + 2; // up to 64 bytes, so the backlen is one byte
        continue;
      }
      if (isIntegerCode(b)) {
        if (wantsNumber && sameInteger(buf, at, wanted, bytes, off, len)) return at - range.off;
      } else if (!wantsNumber) {
        const from = b === STRING32 ? 5 : 2;
        const n = b === STRING32 ? readUint32(buf, at + 1) : ((b & 15) << 8) | buf[at + 1]!;
        if (n === len && (len === 0 || buf[at + from + differsAt] === bytes[off + differsAt])) {
          differsAt = lastDifference(buf, at + from, bytes, off, len);
          if (differsAt < 0) return at - range.off;
        }
      }
      at += elementBytes(buf, at);
    }
  }

  // ---- modification: the bytes passed in must not be in this listpack's store

  append(bytes: Uint8Array, off: number, len: number): void {
    this.insertBefore(this.range.len - 1, bytes, off, len);
  }

  /** Appends two elements with a single resize of the store. */
  appendPair(
    a: Uint8Array,
    aOff: number,
    aLen: number,
    b: Uint8Array,
    bOff: number,
    bLen: number,
  ): void {
    const { range, store } = this;
    const at = range.len - 1;
    const more = this.bytesFor(b, bOff, bLen);
    const size = this.bytesFor(a, aOff, aLen);
    store.resize(at + 1 + size + more);
    this.writeElement(at, a, aOff);
    this.measure(b, bOff, bLen);
    this.writeElement(at + size, b, bOff);
    range.buf[range.off + range.len - 1] = END;
    this.writeLength();
    this.countMore(2);
  }

  prepend(bytes: Uint8Array, off: number, len: number): void {
    this.insertBefore(HEADER_BYTES, bytes, off, len);
  }

  appendInteger(n: number): void {
    this.measureNumber(n);
    this.writeMeasured(this.range.len - 1, 0, EMPTY, 0);
  }

  /**
   * Starts a batch of `put` and `putInteger` calls, which must end with `endAppend` before any
   * other call. The header is written once, at the end.
   * @param capacity an upper bound on their total size, see `elementOverhead`
   */
  beginAppend(capacity: number): void {
    const { range, store } = this;
    this.appendAt = range.len - 1;
    this.appended = 0;
    store.resize(range.len + capacity);
    this.buf = range.buf;
    this.appendAt += range.off;
  }

  /** Appends an element, between `beginAppend` and `endAppend`. */
  put(bytes: Uint8Array, off: number, len: number): void {
    this.measure(bytes, off, len);
    this.putMeasured(bytes, off);
  }

  /** Like `put`, for an integer. */
  putInteger(n: number): void {
    if (n >= 0 && n <= 127) {
      const { buf, appendAt } = this;
      buf[appendAt] = n;
      buf[appendAt + 1] = 1;
      this.appendAt = appendAt + 2;
      this.appended++;
      return;
    }
    this.measureNumber(n);
    this.putMeasured(EMPTY, 0);
  }

  /** Like `put`, for `count` elements of another listpack. */
  putEncoded(bytes: Uint8Array, off: number, len: number, count: number): void {
    copyBytes(bytes, off, len, this.buf, this.appendAt);
    this.appendAt += len;
    this.appended += count;
  }

  /** Ends the batch started by `beginAppend`. */
  endAppend(): void {
    const { range, store } = this;
    this.buf[this.appendAt] = END;
    store.resize(this.appendAt + 1 - range.off);
    const { buf, off } = range;
    const n = buf[off + 4]! | (buf[off + 5]! << 8);
    if (n !== UNCOUNTED) this.writeCount(n + this.appended);
    this.writeLength();
  }

  /** Rotates the listpack, so that the element at `p` becomes the first. */
  moveToFront(p: number): void {
    const { buf, len, off } = this.range;
    const moved = Buffer.from(buf.subarray(off + p, off + len - 1));
    moveBytes(buf, off + HEADER_BYTES + moved.length, off + HEADER_BYTES, off + p);
    buf.set(moved, off + HEADER_BYTES);
  }

  /** Replaces the element with an integer. */
  replaceByInteger(p: number, n: number): void {
    const { buf, off } = this.range;
    if (n >= 0 && n <= 127 && buf[off + p]! <= 127) {
      buf[off + p] = n; // most counters and flags are this small
      return;
    }
    this.measureNumber(n);
    this.writeMeasured(p, elementBytes(buf, off + p), EMPTY, 0);
  }

  /** Inserts an element at `p`, which may be the terminator's position. */
  insertBefore(p: number, bytes: Uint8Array, off: number, len: number): void {
    this.measure(bytes, off, len);
    this.writeMeasured(p, 0, bytes, off);
  }

  insertAfter(p: number, bytes: Uint8Array, off: number, len: number): void {
    const { buf, off: base } = this.range;
    this.insertBefore(p + elementBytes(buf, base + p), bytes, off, len);
  }

  /** Replaces the element at `p`, which keeps its position. */
  replace(p: number, bytes: Uint8Array, off: number, len: number): void {
    this.measure(bytes, off, len);
    const { buf, off: base } = this.range;
    this.writeMeasured(p, elementBytes(buf, base + p), bytes, off);
  }

  /**
   * Removes up to `n` elements, starting at `p`.
   * @returns the position of the following element, 0 if there is none
   */
  remove(p: number, n = 1): number {
    const { buf, off } = this.range;
    let end = off + p;
    let removed = 0;
    for (; removed < n && buf[end] !== END; removed++) end += elementBytes(buf, end);
    const counted = this.count;
    moveBytes(buf, off + p, end, off + this.range.len);
    this.store.resize(this.range.len - (end - off - p));
    this.writeLength();
    this.writeCount(counted - removed);
    return this.range.buf[this.range.off + p] === END ? 0 : p;
  }

  /** Removes `n` elements, starting at `index` (negative counts from the end). */
  removeRange(index: number, n: number): void {
    const p = this.seek(index);
    if (p !== 0 && n > 0) this.remove(p, n);
  }

  /** The encoded size of an element with these bytes. Also measures it for `fillGap`. */
  bytesFor(bytes: Uint8Array, off: number, len: number): number {
    this.measure(bytes, off, len);
    return this.body + backlenBytes(this.body);
  }

  /**
   * Writes the element last measured by `bytesFor` into a prepared gap, and updates the header of
   * the listpack at buf[off .. off + len). A quicklist node uses this, because it moves the start
   * or end of its listpack instead of the elements. The store is not used.
   * @param p position of the gap
   * @param count the new number of elements
   */
  fillGap(
    buf: Uint8Array,
    off: number,
    len: number,
    p: number,
    bytes: Uint8Array,
    from: number,
    count: number,
  ): void {
    this.writeBody(buf, off + p, bytes, from);
    writeBacklen(buf, off + p + this.body, this.body);
    writeHeader(buf, off, len, count);
  }

  /** Rewrites the header, for an owner that has moved the start of the listpack. */
  writeHeader(count: number): void {
    writeHeader(this.range.buf, this.range.off, this.range.len, count);
  }

  private readDigits(n: number): void {
    this.readFromDigits(writeInteger(this.digits, 0, n));
  }

  private readFromDigits(length: number): void {
    this.buf = this.digits;
    this.off = 0;
    this.len = length;
  }

  /** Chooses the encoding for these bytes and computes its size. */
  private measure(bytes: Uint8Array, off: number, len: number): void {
    if (mayBeInteger(bytes, off, len) && WORDS.parse(bytes, off, len)) {
      this.measureWords(WORDS.low, WORDS.high);
      return;
    }
    this.isNumber = false;
    this.low = len;
    this.code = len < 64 ? 0x80 : len < 4096 ? STRING12 : STRING32;
    this.body = len + (len < 64 ? 1 : len < 4096 ? 2 : 5);
  }

  private measureNumber(n: number): void {
    this.measureWords(n | 0, Math.floor(n / 0x100000000) | 0);
  }

  private measureWords(low: number, high: number): void {
    this.isNumber = true;
    this.low = low;
    this.high = high;
    if (high !== low >> 31) this.setCode(INT64, 9);
    else if (low >= 0 && low <= 127) this.setCode(0, 1);
    else if (low >= -4096 && low <= 4095) this.setCode(INT13, 2);
    else if (low >= -0x8000 && low <= 0x7fff) this.setCode(INT16, 3);
    else if (low >= -0x800000 && low <= 0x7fffff) this.setCode(INT24, 4);
    else this.setCode(INT32, 5);
  }

  private setCode(code: number, body: number): void {
    this.code = code;
    this.body = body;
  }

  private putMeasured(bytes: Uint8Array, from: number): void {
    const { appendAt, body, buf } = this;
    this.writeBody(buf, appendAt, bytes, from);
    writeBacklen(buf, appendAt + body, body);
    this.appendAt = appendAt + body + backlenBytes(body);
    this.appended++;
  }

  /** Writes the measured element in place of the `replaced` bytes at `p`. */
  private writeMeasured(p: number, replaced: number, bytes: Uint8Array, from: number): void {
    const { body, range, store } = this;
    const size = body + backlenBytes(body);
    const before = range.len;
    const tail = p + replaced;
    // Grow before moving the tail and shrink after it, so that nothing is truncated.
    if (size > replaced) store.resize(before + size - replaced);
    const { buf, off } = range;
    if (size !== replaced) moveBytes(buf, off + p + size, off + tail, off + before);
    if (size < replaced) store.resize(before + size - replaced);
    this.writeElement(p, bytes, from);
    if (size === replaced) return;
    this.writeLength();
    if (replaced === 0) this.countMore(1);
  }

  /** Writes the measured element into a gap of the right size. */
  private writeElement(p: number, bytes: Uint8Array, from: number): void {
    const { buf, off } = this.range;
    this.writeBody(buf, off + p, bytes, from);
    writeBacklen(buf, off + p + this.body, this.body);
  }

  private writeBody(buf: Uint8Array, at: number, bytes: Uint8Array, from: number): void {
    const { code, low } = this;
    if (this.isNumber) {
      this.writeNumber(buf, at);
      return;
    }
    if (code === STRING32) {
      buf[at] = STRING32;
      writeUint32(buf, at + 1, low);
      copyBytes(bytes, from, low, buf, at + 5);
    } else if (code === STRING12) {
      buf[at] = STRING12 | (low >>> 8);
      buf[at + 1] = low & 0xff;
      copyBytes(bytes, from, low, buf, at + 2);
    } else {
      buf[at] = 0x80 | low;
      copyBytes(bytes, from, low, buf, at + 1);
    }
  }

  private writeNumber(buf: Uint8Array, at: number): void {
    const { code, low } = this;
    if (code === 0) {
      buf[at] = low;
      return;
    }
    if (code === INT13) {
      buf[at] = INT13 | ((low >>> 8) & 0x1f);
      buf[at + 1] = low & 0xff;
      return;
    }
    buf[at] = code;
    for (let i = 1; i < this.body && i < 5; i++) buf[at + i] = low >>> ((i - 1) * 8);
    if (code === INT64) writeUint32(buf, at + 5, this.high);
  }

  private countMore(more: number): void {
    const { buf, off } = this.range;
    const n = buf[off + 4]! | (buf[off + 5]! << 8);
    if (n !== UNCOUNTED) this.writeCount(n + more);
  }

  private writeLength(): void {
    writeUint32(this.range.buf, this.range.off, this.range.len);
  }

  private writeCount(n: number): void {
    const { buf, off } = this.range;
    const count = Math.min(n, UNCOUNTED);
    buf[off + 4] = count & 0xff;
    buf[off + 5] = count >>> 8;
  }
}

const EMPTY = new Uint8Array(0);
/** Scratch state; its content is meaningless between calls. */
const WORDS = new Int64Words();

/**
 * The fast path of `find`, for a string of 1 to 63 bytes.
 * @returns its offset in `buf`, or -1
 */
function findShort(
  buf: Uint8Array,
  from: number,
  bytes: Uint8Array,
  off: number,
  len: number,
  skip: number,
): number {
  const code = 0x80 | len;
  const last = bytes[off + len - 1]!;
  for (let at = from; ;) {
    const b = buf[at]!;
    if (b === code) {
      if (buf[at + len] === last && sameBytes(buf, at + 1, bytes, off, len - 1)) return at;
      at += len + 2;
    } else if (b >> 6 === 2) at += b - 0x7e;
    else if (b === END) return -1;
    else if (isPaddedString(buf, at, bytes, off, len)) return at;
    else at += elementBytes(buf, at);
    for (let i = 0; i < skip; i++) {
      if (buf[at] === END) return -1;
      at += elementBytes(buf, at);
    }
  }
}

/** Whether the element is this short string in a non-minimal encoding, which a file may contain. */
function isPaddedString(
  buf: Uint8Array,
  at: number,
  bytes: Uint8Array,
  off: number,
  len: number,
): boolean {
  if (buf[at] === STRING12) return buf[at + 1] === len && sameBytes(buf, at + 2, bytes, off, len);
  return (
    buf[at] === STRING32 &&
    readUint32(buf, at + 1) === len &&
    sameBytes(buf, at + 5, bytes, off, len)
  );
}

/** The size of the element at `at`, including its backlen. */
export function elementBytes(buf: Uint8Array, at: number): number {
  const b = buf[at]!;
  if (b < 0x80) return 2;
  if (b < 0xc0) return (b & 0x3f) + 2;
  if (b < STRING12) return 3;
  if (b === INT16) return 4;
  if (b === INT24) return 5;
  if (b === INT32) return 6;
  if (b === INT64) return 10;
  const body = b === STRING32 ? readUint32(buf, at + 1) + 5 : (((b & 15) << 8) | buf[at + 1]!) + 2;
  return body + backlenBytes(body);
}

/** The maximum overhead of an element of this length. */
export function elementOverhead(length: number): number {
  return length < 64 ? 2 : length < 4096 ? 4 : 10;
}

/** Writes the header of a listpack at buf[off .. off + len). */
export function writeHeader(buf: Uint8Array, off: number, len: number, count: number): void {
  const stored = Math.min(count, UNCOUNTED);
  writeUint32(buf, off, len);
  buf[off + 4] = stored & 0xff;
  buf[off + 5] = stored >>> 8;
}

/** The size of the element that ends at `end`, read from its backlen. */
export function elementBytesBefore(buf: Uint8Array, end: number): number {
  let at = end - 1;
  let body = buf[at]! & 127;
  if (buf[at]! >= 128) {
    let scale = 128;
    do {
      at--;
      body += (buf[at]! & 127) * scale;
      scale *= 128;
    } while (buf[at]! >= 128);
  }
  return body + backlenBytes(body);
}

/** A quick test that most strings fail: digits and the minus sign come before the letters. */
function mayBeInteger(bytes: Uint8Array, off: number, len: number): boolean {
  return len > 0 && len <= INT64_MAX_LENGTH && bytes[off]! <= NINE;
}

function isIntegerCode(b: number): boolean {
  return b < 0x80 || (b >= INT13 && b < STRING12) || (b >= INT16 && b <= INT64);
}

/** Whether the integer element at `at` has these digits. @param n their nearest double */
function sameInteger(
  buf: Uint8Array,
  at: number,
  n: number,
  bytes: Uint8Array,
  off: number,
  len: number,
): boolean {
  if (integerAt(buf, at) !== n) return false;
  return Number.isSafeInteger(n) || readUint32(buf, at + 1) === lowerWord(bytes, off, off + len);
}

function integerAt(buf: Uint8Array, at: number): number {
  const b = buf[at]!;
  if (b < 0x80) return b;
  if (b < STRING12) return ((((b & 0x1f) << 8) | buf[at + 1]!) << 19) >> 19;
  if (b === INT16) return ((buf[at + 1]! | (buf[at + 2]! << 8)) << 16) >> 16;
  if (b === INT24) {
    return ((buf[at + 1]! | (buf[at + 2]! << 8) | (buf[at + 3]! << 16)) << 8) >> 8;
  }
  const low = readUint32(buf, at + 1);
  if (b === INT32) return low;
  return readUint32(buf, at + 5) * 0x100000000 + (low >>> 0);
}

/**
 * The size of the backlen for `body` bytes. As in Redis 7, the limits above one byte are one less
 * than 7 bits per byte would allow (formats/rdb/backlen.ts).
 */
function backlenBytes(body: number): number {
  return body < 128 ? 1 : body < 16383 ? 2 : body < 2097151 ? 3 : body < 268435455 ? 4 : 5;
}

function writeBacklen(buf: Uint8Array, at: number, body: number): void {
  const n = backlenBytes(body);
  let rest = body;
  for (let i = n - 1; i > 0; i--) {
    buf[at + i] = (rest & 127) | 128;
    rest >>>= 7;
  }
  buf[at] = rest;
}

/**
 * Writes RDB primitives (lengths, strings, numbers) into a growing buffer, from which the caller
 * takes chunks. Chunk boundaries leave no trace in the output.
 *
 * Strings get their most compact encoding: small integers as integers, and strings of 21 bytes or
 * more LZF-compressed if that saves at least 4 bytes.
 *
 * Compression takes ten times as long as all other encoding, so it can be deferred to the worker
 * process. Strings are then written uncompressed, and `places` records the offsets of those worth
 * compressing.
 */

import { MAX_BUFFER_BYTES } from '../../datastructs/memory/buffer-limit.js';
import { borrowBuffer, returnBuffer } from '../../datastructs/memory/buffer-pool.js';
import { copyBytes } from '../../datastructs/memory/move-bytes.js';
import { withView } from '../../datastructs/memory/views.js';
import { parseInteger } from '../../text/int64.js';
import { lzfCompress } from '../lzf.js';
import { ENCODED, LENGTH_14BIT, LENGTH_32BIT, LENGTH_64BIT, RdbString } from './format.js';

const FIRST_BYTES = 64 * 1024;
/** A buffer larger than this is replaced by one of FIRST_BYTES when it is cleared. */
const KEPT_BYTES = 1024 * 1024;
const LENGTH_MAX_BYTES = 9;
/** Longer strings are not compressed later, because the worker would have to buffer them whole. */
const LATER_MAX_BYTES = 32 * 1024 * 1024;
const FIRST_PLACES = 1024;
/** Maximum length of an int32 in decimal. */
const INT32_DIGITS = 11;
/** Shorter strings are never compressed. */
const COMPRESS_FROM = 21;
const COMPRESS_SAVES = 4;
const WORD = 0x100000000;

/** When strings are compressed: never, immediately, or later by the consumer of the chunks. */
export type Compression = boolean | 'later';

export class ChunkWriter {
  /** Borrowed. A view of it is valid until the next write or `clear`. */
  buf = withView(borrowBuffer(FIRST_BYTES));
  /** Bytes written and not yet taken. */
  length = 0;
  /**
   * Offsets of the length prefixes of the strings to compress later. The first `placeCount` are
   * valid.
   */
  places = NO_PLACES;
  placeCount = 0;

  constructor(
    /** `rdbcompression`. */
    public compresses: Compression = true,
  ) {}

  /** Returns a copy of the written bytes, and clears the writer. */
  take(): Buffer {
    const chunk = Buffer.from(this.buf.subarray(0, this.length));
    this.clear();
    return chunk;
  }

  /** Moves the written bytes to a new writer, without copying. */
  detach(): ChunkWriter {
    const chunk = new ChunkWriter(this.compresses);
    [chunk.buf, this.buf] = [this.buf, chunk.buf];
    [chunk.places, this.places] = [this.places, chunk.places];
    chunk.length = this.length;
    chunk.placeCount = this.placeCount;
    this.clear();
    return chunk;
  }

  /** Discards the written bytes. */
  clear(): void {
    this.length = 0;
    this.placeCount = 0;
    if (this.buf.length <= KEPT_BYTES) return;
    returnBuffer(this.buf);
    this.buf = withView(borrowBuffer(FIRST_BYTES));
  }

  byte(value: number): void {
    this.reserve(1);
    this.buf[this.length++] = value;
  }

  bytes(from: Uint8Array, off: number, len: number): void {
    this.reserve(len);
    copyBytes(from, off, len, this.buf, this.length);
    this.length += len;
  }

  /** Writes a length-encoded integer from 0 to 2^53. */
  count(n: number): void {
    this.reserve(LENGTH_MAX_BYTES);
    const { buf } = this;
    if (n < 0x40) buf[this.length++] = n;
    else if (n < 0x4000) {
      buf[this.length++] = LENGTH_14BIT | (n >>> 8);
      buf[this.length++] = n & 0xff;
    } else if (n < WORD) {
      buf[this.length++] = LENGTH_32BIT;
      this.wordBigEndian(n);
    } else {
      buf[this.length++] = LENGTH_64BIT;
      this.wordBigEndian(Math.floor(n / WORD));
      this.wordBigEndian(n % WORD);
    }
  }

  /** Writes a length-encoded uint64, given as two words. */
  countWords(high: number, low: number): void {
    if (high === 0) {
      this.count(low);
      return;
    }
    this.reserve(LENGTH_MAX_BYTES);
    this.buf[this.length++] = LENGTH_64BIT;
    this.wordBigEndian(high);
    this.wordBigEndian(low);
  }

  /** Writes a length-encoded int64. Negative values are cast to uint64, as in C. */
  countSigned(n: number | bigint): void {
    if (typeof n === 'number' && n >= 0) {
      this.count(n);
      return;
    }
    const bits = BigInt.asUintN(64, BigInt(n));
    this.countWords(Number(bits >> 32n), Number(bits & 0xffffffffn));
  }

  /** Writes a little-endian int64. */
  int64(n: number | bigint): void {
    this.reserve(8);
    if (typeof n === 'number') {
      this.buf.writeInt32LE(n | 0, this.length);
      this.buf.writeInt32LE(Math.floor(n / WORD) | 0, this.length + 4);
    } else this.buf.writeBigInt64LE(BigInt.asIntN(64, n), this.length);
    this.length += 8;
  }

  double(n: number): void {
    this.reserve(8);
    this.buf.writeDoubleLE(n, this.length);
    this.length += 8;
  }

  text(text: string): void {
    const bytes = Buffer.from(text);
    this.string(bytes, 0, bytes.length);
  }

  string(from: Uint8Array, off: number, len: number): void {
    if (len <= INT32_DIGITS && this.integer(from, off, len)) return;
    if (len >= COMPRESS_FROM) {
      if (this.compresses === 'later') this.notePlace(len);
      else if (this.compresses && this.compressed(from, off, len)) return;
    }
    this.count(len);
    this.bytes(from, off, len);
  }

  /** Starts a long string whose bytes follow in pieces. It can only be compressed later. */
  beginString(len: number): void {
    if (this.compresses === 'later') this.notePlace(len);
    this.count(len);
  }

  /** Ensures capacity for `more` bytes. */
  reserve(more: number): void {
    const needed = this.length + more;
    if (needed <= this.buf.length) return;
    const bigger = borrowBuffer(Math.max(needed, Math.min(this.buf.length * 2, MAX_BUFFER_BYTES)));
    bigger.set(this.buf.subarray(0, this.length));
    returnBuffer(this.buf);
    this.buf = withView(bigger);
  }

  private notePlace(len: number): void {
    if (len > LATER_MAX_BYTES) return;
    if (this.placeCount === this.places.length) {
      const more = new Int32Array(Math.max(FIRST_PLACES, 2 * this.placeCount));
      more.set(this.places);
      this.places = more;
    }
    this.places[this.placeCount++] = this.length;
  }

  private wordBigEndian(n: number): void {
    const { buf, length } = this;
    buf[length] = n >>> 24;
    buf[length + 1] = n >>> 16;
    buf[length + 2] = n >>> 8;
    buf[length + 3] = n;
    this.length = length + 4;
  }

  /** Writes the string as an integer. @returns false if it is not an int32 */
  private integer(from: Uint8Array, off: number, len: number): boolean {
    const n = parseInteger(from, off, len);
    if (!(n >= -0x80000000 && n <= 0x7fffffff)) return false;
    this.reserve(5);
    const { buf, length } = this;
    buf[length + 1] = n;
    if (n >= -0x80 && n <= 0x7f) {
      buf[length] = ENCODED | RdbString.Int8;
      this.length = length + 2;
      return true;
    }
    buf[length + 2] = n >> 8;
    if (n >= -0x8000 && n <= 0x7fff) {
      buf[length] = ENCODED | RdbString.Int16;
      this.length = length + 3;
      return true;
    }
    buf[length] = ENCODED | RdbString.Int32;
    buf[length + 3] = n >> 16;
    buf[length + 4] = n >> 24;
    this.length = length + 5;
    return true;
  }

  /** Writes the string LZF-compressed. @returns false if that does not save enough */
  private compressed(from: Uint8Array, off: number, len: number): boolean {
    // Compress after the longest possible header, then move the result next to the real header.
    const capacity = 1 + 2 * LENGTH_MAX_BYTES;
    this.reserve(capacity + len);
    const start = this.length;
    const size = lzfCompress(from, off, len, this.buf, start + capacity, len - COMPRESS_SAVES);
    if (size === 0) return false;
    this.buf[this.length++] = ENCODED | RdbString.Lzf;
    this.count(size);
    this.count(len);
    this.buf.copyWithin(this.length, start + capacity, start + capacity + size);
    this.length += size;
    return true;
  }
}

const NO_PLACES = new Int32Array(0);

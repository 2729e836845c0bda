/**
 * Incremental input for RDB parsing: bytes arrive in chunks, and are read item by item.
 *
 *     base ....... mark ....... at ....... end
 *     consumed     | the item   |          received so far
 *
 * An item is the unit that is read in one go: an opcode with its operands, a key with a small
 * value, or one member of a large collection. `mark` records its start. If the item is incomplete,
 * reading throws SHORT. The driver then rewinds to the mark, feeds more bytes and restarts the
 * item. The parsing code thus need not know about chunks, and `wanted` avoids useless retries on a
 * long string.
 *
 * If the source's size is known, a length that reaches past its end is rejected. Otherwise memory
 * grows only with the bytes that really arrive.
 *
 * A large source is buffered in the memory of its own kernels, which checksum and decompress it in place.
 */
import { copyBytes } from '../../datastructs/memory/move-bytes.js';
import { readUint32 } from '../../datastructs/memory/uint32.js';
import { type Viewed, withView } from '../../datastructs/memory/views.js';
import type { RdbKernels } from '../../datastructs/simd/rdb.js';
import { writeInteger } from '../../text/int64.js';
import { CRC64_BYTES, Crc64 } from '../crc64.js';
import { newRdbKernels, SCALAR_BYTES } from '../kernels.js';
import { LZF_MAX_RATIO, lzfDecompress } from '../lzf.js';
import { RdbFault, SHORT } from './fault.js';
import { ENCODED, LENGTH_32BIT, LENGTH_64BIT, RdbString } from './format.js';

/** Maximum string length in bytes. */
const STRING_MAX = 0x7fffffff;
const WORD = 0x100000000;
const DIGITS = 20;
const MIN_OWN_BYTES = 64;
/** Larger buffers are not kept for reuse. */
const KEPT_BYTES = 256 * 1024;

/**
 * Holds a string that was read. It is valid until the slot is reused or more input is fed. A
 * decompressed or integer-encoded string lives in the slot's own buffer, so the slot must not be
 * used as scratch space meanwhile.
 */
export class StringSlot {
  buf: Uint8Array = EMPTY;
  off = 0;
  len = 0;
  private own = EMPTY;
  /** Its buffer in the memory of the input's kernels. A slot serves one input that has any. */
  output: Viewed | undefined = undefined;

  set(buf: Uint8Array, off: number, len: number): void {
    this.buf = buf;
    this.off = off;
    this.len = len;
  }

  /** Points the slot at `len` bytes of its own buffer. */
  allocate(len: number): Uint8Array {
    if (this.own.length < len || this.own.length > KEPT_BYTES)
      this.own = withView(Buffer.allocUnsafeSlow(Math.max(len, MIN_OWN_BYTES)));
    this.set(this.own, 0, len);
    return this.own;
  }

  /** Makes the string valid until the slot is reused. */
  hold(): void {
    const { buf, off, len } = this;
    if (buf !== this.own) copyBytes(buf, off, len, this.allocate(len), 0);
  }

  /** The bytes, without a copy. */
  view(): Uint8Array {
    return this.buf.subarray(this.off, this.off + this.len);
  }
}

/** The stored (`found`) and computed (`expected`) checksums, in hex. */
export interface Checksum {
  readonly matches: boolean;
  readonly found: string;
  readonly expected: string;
}

export class RdbInput {
  buf: Uint8Array = EMPTY;
  /** Next byte to read. */
  at = 0;
  /** High and low word of the last length read by `words`. */
  high = 0;
  low = 0;
  /**
   * Whether an impossibly large element count fails immediately, rather than at the end of the
   * data.
   */
  doubtsCounts = true;
  /** Bytes needed from the mark on before the item is worth retrying. */
  wanted = 0;

  private end = 0;
  private start = 0;
  /** Offset of buf[0] in the source. */
  private base = 0;
  /** Holds the unconsumed bytes of earlier chunks, unless the kernels' `input` does. */
  private kept = EMPTY;
  /** Undefined until the source has turned out to be large; null if there are none. */
  private kernels: RdbKernels | undefined | null = undefined;
  private readonly crc = new Crc64();
  /** The buffer offset up to which the checksum has been computed. */
  private summed = 0;

  /** @param total the source's size, if known */
  constructor(
    readonly total: number | undefined,
    private readonly sums: boolean,
  ) {}

  /** An input whose bytes are all available. */
  static of(bytes: Uint8Array, off: number, len: number): RdbInput {
    const input = new RdbInput(len, false);
    input.buf = bytes;
    input.base = -off;
    input.at = off;
    input.start = off;
    input.end = off + len;
    return input;
  }

  /** Offset of the next byte in the source. */
  get offset(): number {
    return this.base + this.at;
  }

  /** Bytes received but not read yet. */
  get available(): number {
    return this.end - this.at;
  }

  /** Bytes left in the source; infinite if its size is unknown. */
  get remaining(): number {
    return this.total === undefined ? Number.POSITIVE_INFINITY : this.total - this.offset;
  }

  /** Adds a chunk, which must not be modified until `keep` is called. */
  feed(chunk: Uint8Array): void {
    if (this.kernels === undefined && (this.total ?? this.base) > SCALAR_BYTES)
      this.kernels = newRdbKernels() ?? null;
    const left = this.end - this.start;
    if (left === 0) {
      const input = this.kernels?.input;
      this.base += this.end;
      this.buf = input !== undefined && chunk.length <= input.length ? input : chunk;
      if (this.buf !== chunk) this.buf.set(chunk);
      this.start = 0;
      this.end = chunk.length;
    } else {
      // `keep` has moved the leftover bytes to the front of `buf`.
      const needed = left + chunk.length;
      if (needed > this.buf.length) {
        const larger = this.keptFor(needed, 2 * this.kept.length);
        larger.set(this.buf.subarray(0, left));
        this.buf = larger;
      }
      this.buf.set(chunk, left);
      this.end = needed;
    }
    this.at = this.start;
    this.summed = this.start;
  }

  /**
   * Rewinds to the mark and copies the unconsumed bytes, so that the caller can reuse the chunk.
   */
  keep(): void {
    this.rewind();
    this.sumUp();
    const { buf, end, start } = this;
    const left = end - start;
    if (left === 0) this.buf = EMPTY;
    else this.buf = this.kernels && left <= KEPT_BYTES ? this.kernels.input : this.keptFor(left);
    if (this.buf !== buf) this.buf.set(buf.subarray(start, end));
    else if (start > 0) buf.copyWithin(0, start, end);
    if (this.buf !== this.kept && this.kept.length > KEPT_BYTES) this.kept = EMPTY;
    this.base += start;
    this.start = 0;
    this.at = 0;
    this.summed = 0;
    this.end = left;
  }

  /** @param least the minimum size if `kept` must grow */
  private keptFor(bytes: number, least = 0): Uint8Array {
    if (bytes > this.kept.length) this.kept = Buffer.allocUnsafeSlow(Math.max(bytes, least));
    return this.kept;
  }

  /**
   * Replaces `feed` when the whole source is in memory: rewinds to the mark, and makes only `n`
   * bytes readable.
   * @param source the same bytes as were passed to `of`
   */
  reveal(source: Uint8Array, n: number): void {
    this.buf = source;
    this.rewind();
    this.end = this.at + Math.min(n, this.remaining);
  }

  /** Marks the start of an item. */
  mark(): void {
    this.start = this.at;
  }

  /** The bytes of the item so far. */
  item(): Uint8Array {
    return this.buf.subarray(this.start, this.at);
  }

  rewind(): void {
    this.at = this.start;
  }

  /** The bytes received but not read yet. */
  rest(): Uint8Array {
    return this.buf.subarray(this.at, this.end);
  }

  /** Throws SHORT, or a fault at the end of the source, unless `n` more bytes are available. */
  need(n: number): void {
    if (this.at + n <= this.end) return;
    if (this.total !== undefined && this.offset + n > this.total) {
      throw this.cutShort('unexpected end of data');
    }
    this.wanted = this.at + n - this.start;
    throw SHORT;
  }

  fault(reason: string): RdbFault {
    return new RdbFault(reason, this.offset);
  }

  /** A fault for data that needs a feature that respd lacks. */
  unsupported(reason: string): RdbFault {
    const fault = this.fault(reason);
    fault.isUnsupported = true;
    return fault;
  }

  /** A fault for truncated data. */
  cutShort(reason: string): RdbFault {
    const fault = this.fault(reason);
    fault.isCutShort = true;
    return fault;
  }

  byte(): number {
    if (this.at >= this.end) this.need(1);
    return this.buf[this.at++]!;
  }

  /** Reads a little-endian int32. */
  int32(): number {
    this.need(4);
    const value = readUint32(this.buf, this.at);
    this.at += 4;
    return value;
  }

  /** Reads a little-endian int64, rounded to a double beyond 2^53. */
  int64(): number {
    this.need(8);
    const low = readUint32(this.buf, this.at) >>> 0;
    const high = readUint32(this.buf, this.at + 4);
    this.at += 8;
    return high * WORD + low;
  }

  /** Like `int64`, but exact. */
  int64Exact(): bigint {
    this.need(8);
    const low = readUint32(this.buf, this.at) >>> 0;
    const high = readUint32(this.buf, this.at + 4);
    this.at += 8;
    return (BigInt(high) << 32n) | BigInt(low);
  }

  double(): number {
    this.need(8);
    for (let i = 0; i < 8; i++) DOUBLE_BYTES[i] = this.buf[this.at + i]!;
    this.at += 8;
    return DOUBLE[0]!;
  }

  /** Reads a length, rounded to a double beyond 2^53. */
  count(): number {
    const first = this.byte();
    if (first < 0x40) return first;
    if (first < 0x80) return ((first & 0x3f) << 8) | this.byte();
    this.bigWords(first);
    return this.high * WORD + this.low;
  }

  /** Reads a length of up to 64 bits into `high` and `low`, unsigned. */
  words(): void {
    const first = this.byte();
    this.high = 0;
    if (first < 0x40) this.low = first;
    else if (first < 0x80) this.low = ((first & 0x3f) << 8) | this.byte();
    else this.bigWords(first);
  }

  /** Reads a length of up to 64 bits as a signed number. */
  signedExact(): bigint {
    this.words();
    return BigInt.asIntN(64, (BigInt(this.high) << 32n) | BigInt(this.low));
  }

  /**
   * Reads an element count, and checks it against the remaining size.
   * @param bytes the minimum size of an element
   */
  elements(bytes: number): number {
    const from = this.offset;
    const n = this.count();
    if (n * bytes > this.remaining && this.doubtsCounts) {
      throw new RdbFault(`element count ${n} exceeds the remaining data`, from);
    }
    return n;
  }

  /** Reads a string in any encoding into a slot. */
  string(slot: StringSlot): void {
    const first = this.byte();
    let len: number;
    if (first < 0x40) len = first;
    else if (first < 0x80) len = ((first & 0x3f) << 8) | this.byte();
    else if (first >= ENCODED) {
      this.encodedString(first & 0x3f, slot);
      return;
    } else {
      this.bigWords(first);
      len = this.high * WORD + this.low;
      if (len > STRING_MAX) throw this.tooLong(len);
    }
    if (this.at + len > this.end) this.need(len);
    slot.set(this.buf, this.at, len);
    this.at += len;
  }

  /** Skips `n` bytes, which stay in the buffer. @returns their offset in `buf` */
  take(n: number): number {
    this.need(n);
    const at = this.at;
    this.at += n;
    return at;
  }

  /** Reads the stored checksum, and compares it with that of all bytes before the mark. */
  checksum(): Checksum {
    this.need(CRC64_BYTES);
    this.sumUp();
    const matches = this.crc.equals(this.buf, this.at);
    const found = BigInt.asUintN(64, this.int64Exact()).toString(16);
    return { matches, found, expected: this.crc.toString() };
  }

  private tooLong(len: number): RdbFault {
    if (len > this.remaining) return this.cutShort('unexpected end of data');
    return this.fault(`a string of ${len} bytes is too long`);
  }

  private sumUp(): void {
    if (this.sums) this.crc.update(this.buf, this.summed, this.start - this.summed, this.inPlace);
    this.summed = this.start;
  }

  private bigWords(first: number): void {
    const isLong = first === LENGTH_64BIT;
    if (!isLong && first !== LENGTH_32BIT) {
      throw this.fault(`Unknown length encoding ${first >>> 6} in rdbLoadLen()`);
    }
    if (isLong) this.need(8);
    this.high = isLong ? this.wordBigEndian() : 0;
    this.low = this.wordBigEndian();
  }

  private wordBigEndian(): number {
    this.need(4);
    const { buf, at } = this;
    this.at = at + 4;
    return ((buf[at]! << 24) | (buf[at + 1]! << 16) | (buf[at + 2]! << 8) | buf[at + 3]!) >>> 0;
  }

  private encodedString(encoding: number, slot: StringSlot): void {
    let n: number;
    if (encoding === RdbString.Int8) n = (this.byte() << 24) >> 24;
    else if (encoding === RdbString.Int16) {
      this.need(2);
      n = ((this.buf[this.at]! | (this.buf[this.at + 1]! << 8)) << 16) >> 16;
      this.at += 2;
    } else if (encoding === RdbString.Int32) n = this.int32();
    else if (encoding === RdbString.Lzf) {
      this.lzfString(slot);
      return;
    } else throw this.fault(`Unknown RDB string encoding type ${encoding}`);
    const digits = slot.allocate(DIGITS);
    slot.len = writeInteger(digits, 0, n);
  }

  private lzfString(slot: StringSlot): void {
    const compressed = this.count();
    const len = this.count();
    if (compressed > STRING_MAX) throw this.tooLong(compressed);
    const at = this.take(compressed);
    const mayBe = len <= STRING_MAX && len <= compressed * LZF_MAX_RATIO;
    if (!mayBe || !this.decompress(at, compressed, slot, len))
      throw this.fault('Invalid LZF compressed string');
  }

  private decompress(at: number, compressed: number, slot: StringSlot, len: number): boolean {
    const kernels = this.inPlace;
    const output = kernels && (slot.output ??= kernels.newOutput());
    if (output === undefined || len > output.length)
      return lzfDecompress(this.buf, at, compressed, slot.allocate(len), 0, len);
    slot.set(output, 0, len);
    return kernels!.decompressInPlace(at, compressed, output, len);
  }

  /** The kernels, if `buf` is their input. */
  private get inPlace(): RdbKernels | undefined {
    return this.kernels?.input === this.buf ? this.kernels : undefined;
  }
}

const EMPTY: Uint8Array = withView(new Uint8Array(0));
const DOUBLE = new Float64Array(1);
const DOUBLE_BYTES = new Uint8Array(DOUBLE.buffer);

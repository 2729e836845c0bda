/**
 * A stream entry ID: the time in milliseconds at which the entry was added, and a sequence number
 * within that millisecond. The IDs of a stream strictly increase.
 *
 *     1526919030474-55      each part is an unsigned 64-bit integer
 *
 * A JavaScript number is exact only up to 2^53, so each part is stored as two 32-bit halves. As a
 * radix tree key, an ID is 16 big-endian bytes, so that keys sort like IDs. Arithmetic uses numbers
 * for parts below 2^53, which covers all real timestamps, and bigints beyond that.
 */

import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import { writeInteger } from '../../text/int64.js';

/** Size of an ID encoded as a rax key. */
export const ID_KEY_BYTES = 16;
/** Maximum length of an ID as a string. */
const ID_TEXT_BYTES = 41;

const WORD = 0x100000000;
const WORD_MAX = 0xffffffff;
/** A part is below 2^53 if its high half is below this. */
const SAFE_HIGH = 1 << 21;
const DASH = 45;

export class StreamId {
  msHigh = DOUBLE_FIELD;
  msLow = DOUBLE_FIELD;
  seqHigh = DOUBLE_FIELD;
  seqLow = DOUBLE_FIELD;

  constructor() {
    this.setZero();
  }

  static of(ms: bigint | number, seq: bigint | number): StreamId {
    const id = new StreamId();
    id.setMs(BigInt(ms));
    id.setSeq(BigInt(seq));
    return id;
  }

  static max(): StreamId {
    return new StreamId().setMax();
  }

  setZero(): this {
    this.msHigh = 0;
    this.msLow = 0;
    this.seqHigh = 0;
    this.seqLow = 0;
    return this;
  }

  setMax(): this {
    this.msHigh = WORD_MAX;
    this.msLow = WORD_MAX;
    this.seqHigh = WORD_MAX;
    this.seqLow = WORD_MAX;
    return this;
  }

  copyFrom(id: StreamId): this {
    this.msHigh = id.msHigh;
    this.msLow = id.msLow;
    this.seqHigh = id.seqHigh;
    this.seqLow = id.seqLow;
    return this;
  }

  /** Sets this to the first ID of a millisecond. @param ms a safe integer */
  setTime(ms: number): this {
    this.msHigh = Math.floor(ms / WORD);
    this.msLow = ms - this.msHigh * WORD;
    this.seqHigh = 0;
    this.seqLow = 0;
    return this;
  }

  /** @param ms taken modulo 2^64 */
  setMs(ms: bigint): void {
    this.msHigh = Number(BigInt.asUintN(32, ms >> 32n));
    this.msLow = Number(BigInt.asUintN(32, ms));
  }

  /** @param seq taken modulo 2^64 */
  setSeq(seq: bigint): void {
    this.seqHigh = Number(BigInt.asUintN(32, seq >> 32n));
    this.seqLow = Number(BigInt.asUintN(32, seq));
  }

  /** The millisecond part; beyond 2^53, the nearest double. */
  get ms(): number {
    return this.msHigh * WORD + this.msLow;
  }

  /** The sequence number; beyond 2^53, the nearest double. */
  get seq(): number {
    return this.seqHigh * WORD + this.seqLow;
  }

  get msExact(): bigint {
    return (BigInt(this.msHigh) << 32n) | BigInt(this.msLow);
  }

  get seqExact(): bigint {
    return (BigInt(this.seqHigh) << 32n) | BigInt(this.seqLow);
  }

  get isZero(): boolean {
    return this.msLow === 0 && this.seqLow === 0 && this.msHigh === 0 && this.seqHigh === 0;
  }

  get isMax(): boolean {
    return this.hasLastSeq && this.msLow === WORD_MAX && this.msHigh === WORD_MAX;
  }

  /** Whether the sequence number is at its maximum. */
  get hasLastSeq(): boolean {
    return this.seqLow === WORD_MAX && this.seqHigh === WORD_MAX;
  }

  /** Negative, 0 or positive if this ID is less than, equal to or greater than `id`. */
  compare(id: StreamId): number {
    if (this.msHigh !== id.msHigh) return this.msHigh - id.msHigh;
    if (this.msLow !== id.msLow) return this.msLow - id.msLow;
    if (this.seqHigh !== id.seqHigh) return this.seqHigh - id.seqHigh;
    return this.seqLow - id.seqLow;
  }

  sameMs(id: StreamId): boolean {
    return this.msLow === id.msLow && this.msHigh === id.msHigh;
  }

  /** Advances to the next ID. @returns false if it wrapped around to 0-0 */
  increment(): boolean {
    if (this.seqLow !== WORD_MAX) {
      this.seqLow++;
      return true;
    }
    this.seqLow = 0;
    if (this.seqHigh !== WORD_MAX) {
      this.seqHigh++;
      return true;
    }
    this.seqHigh = 0;
    if (this.msLow !== WORD_MAX) {
      this.msLow++;
      return true;
    }
    this.msLow = 0;
    const wrapped = this.msHigh === WORD_MAX;
    this.msHigh = wrapped ? 0 : this.msHigh + 1;
    return !wrapped;
  }

  /** Steps back to the previous ID. @returns false if it wrapped around to the maximum ID */
  decrement(): boolean {
    if (this.seqLow !== 0) {
      this.seqLow--;
      return true;
    }
    this.seqLow = WORD_MAX;
    if (this.seqHigh !== 0) {
      this.seqHigh--;
      return true;
    }
    this.seqHigh = WORD_MAX;
    if (this.msLow !== 0) {
      this.msLow--;
      return true;
    }
    this.msLow = WORD_MAX;
    const wrapped = this.msHigh === 0;
    this.msHigh = wrapped ? WORD_MAX : this.msHigh - 1;
    return !wrapped;
  }

  // ---- deltas, as stored by the entries of a macro node (modulo 2^64)

  /** The millisecond delta from `base`, or NaN if a number could not hold it exactly. */
  msSince(base: StreamId): number {
    if (this.msHigh >= SAFE_HIGH || base.msHigh >= SAFE_HIGH) return Number.NaN;
    return (this.msHigh - base.msHigh) * WORD + (this.msLow - base.msLow);
  }

  /** Like `msSince`, for the sequence numbers. */
  seqSince(base: StreamId): number {
    if (this.seqHigh >= SAFE_HIGH || base.seqHigh >= SAFE_HIGH) return Number.NaN;
    return (this.seqHigh - base.seqHigh) * WORD + (this.seqLow - base.seqLow);
  }

  /** Sets this ID to `base` plus the deltas. @returns false if that needs bigint arithmetic */
  setSince(base: StreamId, ms: number, seq: number): boolean {
    const newMs = base.msHigh * WORD + base.msLow + ms;
    const newSeq = base.seqHigh * WORD + base.seqLow + seq;
    if (!(newMs >= 0 && newSeq >= 0 && newMs < SAFE && newSeq < SAFE)) return false;
    if (base.msHigh >= SAFE_HIGH || base.seqHigh >= SAFE_HIGH) return false;
    const msHigh = Math.floor(newMs / WORD); // a remainder (%) of doubles is slow
    this.msHigh = msHigh;
    this.msLow = newMs - msHigh * WORD;
    const seqHigh = newSeq < WORD ? 0 : Math.floor(newSeq / WORD);
    this.seqHigh = seqHigh;
    this.seqLow = newSeq - seqHigh * WORD;
    return true;
  }

  // ---- serialization

  /** Writes the ID as a 16-byte rax key. */
  writeKey(bytes: Uint8Array, at: number): void {
    writeBigEndian(bytes, at, this.msHigh);
    writeBigEndian(bytes, at + 4, this.msLow);
    writeBigEndian(bytes, at + 8, this.seqHigh);
    writeBigEndian(bytes, at + 12, this.seqLow);
  }

  readKey(bytes: Uint8Array, at: number): this {
    this.msHigh = readBigEndian(bytes, at);
    this.msLow = readBigEndian(bytes, at + 4);
    this.seqHigh = readBigEndian(bytes, at + 8);
    this.seqLow = readBigEndian(bytes, at + 12);
    return this;
  }

  /** Writes the ID into ID_TEXT. @returns its length */
  writeText(): number {
    const { msHigh, msLow } = this;
    if (msLow !== msText.low || msHigh !== msText.high) msText.set(msHigh, msLow);
    return writePart(ID_TEXT, msText.length, this.seqHigh, this.seqLow);
  }

  toString(): string {
    return `${this.msExact}-${this.seqExact}`;
  }
}

const SAFE = SAFE_HIGH * WORD;

/** The output buffer of `writeText`. No other code may write to it. */
export const ID_TEXT = new Uint8Array(ID_TEXT_BYTES);

/**
 * Caches the millisecond part and dash at the start of ID_TEXT, which consecutive IDs usually
 * share.
 */
class MsText {
  high = DOUBLE_FIELD;
  low = DOUBLE_FIELD;
  length = 0;

  constructor() {
    this.set(0, 0);
  }

  set(high: number, low: number): void {
    this.high = high;
    this.low = low;
    this.length = writePart(ID_TEXT, 0, high, low);
    ID_TEXT[this.length++] = DASH;
  }
}

const msText = new MsText();

function writePart(bytes: Uint8Array, at: number, high: number, low: number): number {
  if (high < SAFE_HIGH) return writeInteger(bytes, at, high * WORD + low);
  const text = ((BigInt(high) << 32n) | BigInt(low)).toString();
  for (let i = 0; i < text.length; i++) bytes[at + i] = text.charCodeAt(i);
  return at + text.length;
}

function writeBigEndian(bytes: Uint8Array, at: number, word: number): void {
  bytes[at] = word >>> 24;
  bytes[at + 1] = word >>> 16;
  bytes[at + 2] = word >>> 8;
  bytes[at + 3] = word;
}

function readBigEndian(bytes: Uint8Array, at: number): number {
  return (
    ((bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!) >>> 0
  );
}

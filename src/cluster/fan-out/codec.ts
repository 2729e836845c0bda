/**
 * The format of the messages that nodes send with CLUSTER PEER: the byte `R`, a version byte, and one value.
 * A value is a tag byte and a body. Counts are unsigned LEB128 of at most 32 bits, and doubles are little-endian.
 *
 *     0 undefined   1 null   2 false   3 true     8 bytes      count, bytes
 *     4 integer     count                         9 doubles    count, 8 bytes each
 *     5 double      8 bytes                      10 array      count, values
 *     6 latin1      count, bytes                 11 set        count, values
 *     7 UTF-16LE    count, 2 bytes each          12 map        count, pairs of values
 *    14 bigint      8 bytes, signed              13 record     count, pairs of a string and a value
 *
 * A reader ignores the fields of a record that it does not know, so a release may add optional ones. Any other
 * change to a message needs a new version. The reply to LOGIN is the highest version that a node reads. A request
 * has the highest version that both nodes know, and its reply has the same.
 */
import { isFloat64Array, isUint8Array } from 'node:util/types';

export const VERSION = 1;

const MAGIC = 0x52;
/** Above the depth of any JSON document or query tree, and below what the stack holds. */
const MAX_DEPTH = 2000;
/** From this length on, a native copy is faster than a loop. */
const LONG_STRING = 48;
const NOT_LATIN1 = /[\u0100-\uffff]/;
/** A tag, and a count or a double. */
const HEAD_BYTES = 9;

const Tag = {
  Undefined: 0,
  Null: 1,
  False: 2,
  True: 3,
  Integer: 4,
  Double: 5,
  Latin1: 6,
  Utf16: 7,
  Bytes: 8,
  Doubles: 9,
  Array: 10,
  Set: 11,
  Map: 12,
  Record: 13,
  BigInt: 14,
} as const;

export function encode(value: unknown, version: number): Buffer {
  return new Writer().message(value, version);
}

/** @returns undefined if the message is damaged, or has a version that this node does not read */
export function decode(message: unknown): unknown {
  if (!isUint8Array(message)) return undefined;
  try {
    if (message[0] !== MAGIC || message[1] !== VERSION) return undefined;
    return new Reader(Buffer.from(message.buffer, message.byteOffset, message.length)).message();
  } catch {
    return undefined;
  }
}

/** @param message one that `decode` has accepted */
export function versionOf(message: Uint8Array): number {
  return message[1]!;
}

class Writer {
  private buf = Buffer.allocUnsafe(1024);
  private at = 0;

  message(value: unknown, version: number): Buffer {
    this.buf[this.at++] = MAGIC;
    this.buf[this.at++] = version;
    this.value(value);
    return this.buf.subarray(0, this.at);
  }

  private value(value: unknown): void {
    if (typeof value === 'string') this.string(value);
    else if (typeof value === 'number') this.number(value);
    else if (value === undefined) this.tag(Tag.Undefined);
    else if (value === null) this.tag(Tag.Null);
    else if (typeof value === 'object') this.object(value);
    else if (typeof value === 'boolean') this.tag(value ? Tag.True : Tag.False);
    else if (typeof value === 'bigint') {
      this.tag(Tag.BigInt);
      this.at = this.buf.writeBigInt64LE(value, this.at);
    } else throw new TypeError(`A message cannot contain a ${typeof value}`);
  }

  private object(value: object): void {
    if (Array.isArray(value)) {
      this.head(Tag.Array, value.length);
      for (let i = 0; i < value.length; i++) this.value(value[i]);
    } else if (ArrayBuffer.isView(value)) this.typedArray(value);
    else if (value instanceof Map) {
      this.head(Tag.Map, value.size);
      for (const [key, item] of value) {
        this.value(key);
        this.value(item);
      }
    } else if (value instanceof Set) {
      this.head(Tag.Set, value.size);
      for (const item of value) this.value(item);
    } else {
      const names = Object.keys(value);
      this.head(Tag.Record, names.length);
      for (const name of names) {
        this.string(name);
        this.value((value as Record<string, unknown>)[name]);
      }
    }
  }

  private typedArray(value: ArrayBufferView): void {
    if (isUint8Array(value)) {
      this.head(Tag.Bytes, value.length, value.length);
      this.buf.set(value, this.at);
      this.at += value.length;
    } else if (isFloat64Array(value)) {
      this.head(Tag.Doubles, value.length, value.byteLength);
      const view = new DataView(this.buf.buffer, this.buf.byteOffset + this.at);
      for (let i = 0; i < value.length; i++) view.setFloat64(8 * i, value[i]!, true);
      this.at += value.byteLength;
    } else throw new TypeError(`A message cannot contain a ${value.constructor.name}`);
  }

  private number(value: number): void {
    if (Object.is(value >>> 0, value)) this.head(Tag.Integer, value);
    else {
      this.tag(Tag.Double);
      this.at = this.buf.writeDoubleLE(value, this.at);
    }
  }

  private string(text: string): void {
    const start = this.at;
    this.head(Tag.Latin1, text.length, text.length);
    if (this.latin1(text)) return;
    this.at = start;
    this.head(Tag.Utf16, text.length, 2 * text.length);
    this.at += this.buf.write(text, this.at, 'utf16le');
  }

  /** @returns whether each character fits into a byte */
  private latin1(text: string): boolean {
    const { at, buf } = this;
    this.at += text.length;
    if (text.length >= LONG_STRING) {
      buf.write(text, at, 'latin1');
      return !NOT_LATIN1.test(text);
    }
    let bits = 0;
    for (let i = 0; i < text.length; i++) bits |= buf[at + i] = text.charCodeAt(i);
    return bits < 0x100;
  }

  private head(tag: number, count: number, bodyBytes = 0): void {
    this.tag(tag, bodyBytes);
    let rest = count;
    for (; rest >= 0x80; rest >>>= 7) this.buf[this.at++] = rest | 0x80;
    this.buf[this.at++] = rest;
  }

  /** Also makes room for what follows. */
  private tag(tag: number, bodyBytes = 0): void {
    const needed = this.at + HEAD_BYTES + bodyBytes;
    if (needed > this.buf.length) {
      const larger = Buffer.allocUnsafe(needed + 2 * this.at);
      this.buf.copy(larger, 0, 0, this.at);
      this.buf = larger;
    }
    this.buf[this.at++] = tag;
  }
}

/** Throws a RangeError for a damaged message. It allocates only for bytes that it has read. */
class Reader {
  private at = 2;
  /** The whole message. Slicing it is much faster than converting each string. */
  private readonly text: string;

  constructor(private readonly buf: Buffer) {
    this.text = buf.toString('latin1');
  }

  message(): unknown {
    const value = this.value(0);
    if (this.at !== this.buf.length) throw new RangeError('trailing bytes');
    return value;
  }

  private value(depth: number): unknown {
    const { buf } = this;
    const tag = buf[this.skip(1)]!;
    switch (tag) {
      case Tag.Latin1:
        return this.text.slice(this.skip(this.count()), this.at);
      case Tag.Integer:
        return this.count();
      case Tag.Double:
        return buf.readDoubleLE(this.skip(8));
      case Tag.Undefined:
        return undefined;
      case Tag.Null:
        return null;
      case Tag.False:
      case Tag.True:
        return tag === Tag.True;
      case Tag.Utf16:
        return buf.toString('utf16le', this.skip(2 * this.count()), this.at);
      case Tag.Bytes:
        return Buffer.from(buf.subarray(this.skip(this.count()), this.at));
      case Tag.Doubles:
        return this.doubles(this.count());
      case Tag.BigInt:
        return buf.readBigInt64LE(this.skip(8));
      default:
        return this.collection(tag, this.count(), depth + 1);
    }
  }

  private collection(tag: number, count: number, depth: number): object {
    if (depth > MAX_DEPTH) throw new RangeError('nested too deeply');
    if (tag === Tag.Array || tag === Tag.Set) {
      const items: unknown[] = [];
      for (let i = 0; i < count; i++) items.push(this.value(depth));
      return tag === Tag.Set ? new Set(items) : items;
    }
    if (tag === Tag.Map) {
      const map = new Map<unknown, unknown>();
      for (let i = 0; i < count; i++) map.set(this.value(depth), this.value(depth));
      return map;
    }
    if (tag !== Tag.Record) throw new RangeError('unknown tag');
    const record: Record<string, unknown> = {};
    for (let i = 0; i < count; i++) {
      const name = this.value(depth);
      if (typeof name !== 'string' || name === '__proto__') throw new RangeError('invalid field');
      record[name] = this.value(depth);
    }
    return record;
  }

  private doubles(count: number): Float64Array {
    const view = new DataView(this.buf.buffer, this.buf.byteOffset + this.skip(8 * count));
    const values = new Float64Array(count);
    for (let i = 0; i < count; i++) values[i] = view.getFloat64(8 * i, true);
    return values;
  }

  private count(): number {
    let count = 0;
    for (let shift = 0; ; shift += 7) {
      const byte = this.buf[this.skip(1)]!;
      if (shift === 28 && byte > 0x0f) throw new RangeError('count above 32 bits');
      count |= (byte & 0x7f) << shift;
      if (byte < 0x80) return count >>> 0;
    }
  }

  /** @returns where the bytes start */
  private skip(bytes: number): number {
    const start = this.at;
    this.at += bytes;
    if (this.at > this.buf.length) throw new RangeError('truncated');
    return start;
  }
}

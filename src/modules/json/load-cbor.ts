/**
 * Reads RDB encoding version 4: the subset of CBOR (RFC 8949) that JSON needs, with the typed
 * arrays of RFC 8746.
 */
import { INT64_MIN } from '../../text/int64.js';
import type { JsonBuilder } from './value/builder.js';
import { ARRAY, OBJECT } from './value/item.js';
import { JsonError } from './value/limits.js';
import { JSON_FALSE, JSON_NULL, JSON_TRUE } from './value/scalars.js';
import { FLOAT_KINDS, shortest } from './value/short-floats.js';

const Major = {
  Unsigned: 0,
  Negative: 1,
  Bytes: 2,
  Text: 3,
  Array: 4,
  Map: 5,
  Tag: 6,
  Simple: 7,
} as const;
const INDEFINITE = 31;
const BREAK = 0xff;

type NumberFormat = readonly [size: number, read: (bytes: Buffer, at: number) => number | bigint];

const WORDS = new Map([
  [20, JSON_FALSE],
  [21, JSON_TRUE],
  [22, JSON_NULL],
]);
const FLOATS = new Map<number, NumberFormat>([
  [25, [2, (bytes, at) => float16(bytes.readUInt16BE(at), 10)]],
  [26, [4, (bytes, at) => bytes.readFloatBE(at)]],
  [27, [8, (bytes, at) => bytes.readDoubleBE(at)]],
]);
const unsigned = (size: number): NumberFormat => [
  size,
  (bytes, at) => BigInt(bytes.readUIntLE(at, size)),
];
const signed = (size: number): NumberFormat => [
  size,
  (bytes, at) => BigInt(bytes.readIntLE(at, size)),
];
/** Reads a float as the decimal that JSON.SET stores with FPHA: 0.1, not 0.10000000149011612. */
const short =
  (kind: string, read: (bytes: Buffer, at: number) => number) => (bytes: Buffer, at: number) => {
    const n = read(bytes, at);
    return Number.isFinite(n) ? shortest(n, FLOAT_KINDS.get(kind)!) : n;
  };
/** The element format for each tag. The last tag is Redis's own, for bfloat16. */
const TYPED_ARRAYS = new Map<number, NumberFormat>([
  [64, unsigned(1)],
  [69, unsigned(2)],
  [70, unsigned(4)],
  [71, [8, (bytes, at) => bytes.readBigUInt64LE(at)]],
  [72, signed(1)],
  [77, signed(2)],
  [78, signed(4)],
  [79, [8, (bytes, at) => bytes.readBigInt64LE(at)]],
  [84, [2, short('FP16', (bytes, at) => float16(bytes.readUInt16LE(at), 10))]],
  [85, [4, short('FP32', (bytes, at) => bytes.readFloatLE(at))]],
  [86, [8, (bytes, at) => bytes.readDoubleLE(at)]],
  [65536, [2, short('BF16', (bytes, at) => float16(bytes.readUInt16LE(at), 7))]],
]);

function float16(bits: number, fractionBits: number): number {
  const one = 1 << fractionBits;
  const top = 0x7fff >> fractionBits;
  const exponent = (bits >> fractionBits) & top;
  if (exponent === top) return Number.NaN;
  const size =
    ((bits % one) / one + Math.sign(exponent)) * 2 ** (Math.max(exponent, 1) - (top >> 1));
  return bits > 0x7fff ? -size : size;
}

export class CborReader {
  private at = 0;

  constructor(
    private readonly bytes: Buffer,
    private readonly out: JsonBuilder,
  ) {}

  /** @throws JsonError */
  read(): void {
    this.value();
    if (this.at < this.bytes.length) throw new JsonError('trailing bytes after the CBOR data');
  }

  private value(): void {
    const { bytes, out } = this;
    const head = bytes[this.take(1)]!;
    const major = head >> 5;
    const info = head & 31;
    if (major === Major.Simple) this.simple(info);
    else if (major === Major.Array) this.container(ARRAY, info);
    else if (major === Major.Map) this.container(OBJECT, info);
    else if (major === Major.Tag) this.typedArray(Number(this.argument(info)));
    else if (major === Major.Unsigned) out.number(this.argument(info));
    else if (major === Major.Negative) {
      const n = -1n - this.argument(info);
      out.number(n < INT64_MIN ? Number(n) : n);
    } else {
      this.at--;
      out.string(this.string(Major.Text));
    }
  }

  private simple(info: number): void {
    const float = FLOATS.get(info);
    if (float !== undefined) this.out.number(float[1](this.bytes, this.take(float[0])));
    else if (WORDS.has(info)) this.out.value(WORDS.get(info)!);
    else throw new JsonError(`CBOR simple value ${info} has no JSON equivalent`);
  }

  private container(type: number, info: number): void {
    const count = info === INDEFINITE ? undefined : Number(this.argument(info));
    this.out.container(type, () => {
      for (let i = 0; count === undefined ? this.bytes[this.at] !== BREAK : i < count; i++) {
        if (type === OBJECT) this.out.string(this.string(Major.Text));
        this.value();
      }
    });
    if (count === undefined) this.at++;
  }

  private typedArray(tag: number): void {
    if (!TYPED_ARRAYS.has(tag)) throw new JsonError(`unknown CBOR tag ${tag}`);
    const [size, read] = TYPED_ARRAYS.get(tag)!;
    const bytes = this.string(Major.Bytes);
    if (bytes.length % size !== 0) throw new JsonError('truncated CBOR typed array');
    this.out.container(ARRAY, () => {
      for (let at = 0; at < bytes.length; at += size) this.out.number(read(bytes, at));
    });
  }

  private string(major: number): Buffer {
    const head = this.bytes[this.take(1)]!;
    if (head >> 5 !== major) throw new JsonError(`expected CBOR type ${major}, got ${head >> 5}`);
    return this.bytes.subarray(this.take(Number(this.argument(head & 31))), this.at);
  }

  private argument(info: number): bigint {
    if (info < 24) return BigInt(info);
    if (info > 27) throw new JsonError('invalid CBOR length');
    const size = 1 << (info - 24);
    const at = this.take(size);
    return size === 8 ? this.bytes.readBigUInt64BE(at) : BigInt(this.bytes.readUIntBE(at, size));
  }

  /** Consumes `size` bytes. @returns their offset */
  private take(size: number): number {
    if (size > this.bytes.length - this.at) throw new JsonError('truncated CBOR data');
    this.at += size;
    return this.at - size;
  }
}

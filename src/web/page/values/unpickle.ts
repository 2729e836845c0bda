/**
 * Shows a pickle as text. Nothing that it names is looked up or run: an object is shown as the call
 * that would create it.
 *
 * pickleparser does the stack, the memo, strings and containers. It misreads long integers, loops on
 * a negative length, and can take exponential time to apply a state. So its reader replaces those
 * opcodes by two others, which make a tuple of the operands and pass it to the hook for persistent
 * IDs. Parsing then takes linear time.
 */
import { hexOf } from './hex.js';
import { type Block, Literal, listBlock, mapBlock, print } from './notation.js';
import { BufferReader, Parser } from './pickleparser.js';

/** The opcodes that make a tuple of 0 to 3 values. */
const TUPLES = [0x29, 0x85, 0x86, 0x87];
const BINPERSID = 0x51;
/** Persistent IDs, and the opcodes that only Python 2 and the protocols 0 and 1 write. */
const UNSUPPORTED = 'PQFILSTUVdio';
const UTF8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const STATE = new Literal('state');

class Bytes {
  constructor(readonly data: Uint8Array) {}
}

/** The parser calls `push` and `set` for an object that is like a list or a dict. */
class Call {
  readonly added: unknown[][] = [];

  constructor(
    readonly callee: unknown,
    readonly args: unknown,
    readonly keywords: unknown = new Map(),
  ) {}

  push(...elements: unknown[]): void {
    for (const element of elements) this.added.push([element]);
  }

  set(key: unknown, value: unknown): this {
    this.added.push([key, value]);
    return this;
  }
}

type Step = [operands: number, run: (reader: Reader, operands: unknown[]) => unknown];

const call: Step[1] = (_, [callee, args, keywords]) => new Call(callee, args, keywords);

const REPLACED: Record<number, Step | undefined> = {
  66: [0, (reader) => new Bytes(reader.take(reader.uint32()))], // BINBYTES
  67: [0, (reader) => new Bytes(reader.take(reader.byte()))], // SHORT_BINBYTES
  71: [0, (reader) => float(reader.float64())], // BINFLOAT
  82: [2, call], // REDUCE
  98: [2, (_, [object, state]) => (object as Call).set(STATE, state)], // BUILD
  99: [0, (reader) => globalName([reader.line(), reader.line()])], // GLOBAL
  129: [2, call], // NEWOBJ
  138: [0, (reader) => integer(reader.take(reader.byte()))], // LONG1
  139: [0, (reader) => integer(reader.take(reader.uint32()))], // LONG4
  142: [0, (reader) => new Bytes(reader.take(reader.uint64()))], // BINBYTES8
  146: [3, call], // NEWOBJ_EX
  147: [2, (_, names) => globalName(names)], // STACK_GLOBAL
  150: [0, (reader) => new Bytes(reader.take(reader.uint64()))], // BYTEARRAY8
};

class Reader extends BufferReader {
  private isAtOpcode = false;
  private step: Step | undefined;

  /** The parser asks this before each opcode. */
  override hasNext(): boolean {
    this.isAtOpcode = true;
    return super.hasNext();
  }

  override byte(): number {
    if (!this.isAtOpcode) return super.byte();
    this.isAtOpcode = false;
    if (this.step !== undefined) return BINPERSID;
    const opcode = super.byte();
    if (UNSUPPORTED.includes(String.fromCharCode(opcode))) throw new Error('Unsupported opcode.');
    this.step = REPLACED[opcode];
    return this.step === undefined ? opcode : TUPLES[this.step[0]];
  }

  override string(size: number): string {
    return UTF8.decode(this.take(size));
  }

  take(size: number): Uint8Array {
    return this.bytes(size) as Uint8Array;
  }

  /** The hook for persistent IDs. */
  resolve(operands: unknown): unknown {
    const [, run] = this.step!;
    this.step = undefined;
    return run(this, operands as unknown[]);
  }
}

/** @throws unless the bytes are exactly one pickle; RangeError beyond the limits of notation.ts */
export function unpickle(bytes: Uint8Array, maxCharacters?: number): string {
  const reader = new Reader(bytes);
  const root = new Parser({ persistentResolver: reader, unpicklingTypeOfDictionary: 'Map' }).read(
    reader,
  );
  if (reader.hasNext()) throw new Error('Trailing bytes.');
  return print(root, describe, maxCharacters);
}

function globalName([module, name]: unknown[]): Literal {
  if (typeof module !== 'string' || typeof name !== 'string') throw new TypeError('Invalid name.');
  return new Literal(`${module}.${name}`);
}

/** @param bytes little-endian, in two's complement */
function integer(bytes: Uint8Array): Literal {
  return new Literal(
    `${BigInt.asIntN(8 * bytes.length, BigInt(`0x0${hexOf(bytes.toReversed())}`))}`,
  );
}

function float(value: number): Literal {
  return new Literal(Object.is(value, -0) ? '-0.0' : `${value}`.replace(/^-?\d+$/, '$&.0'));
}

function describe(value: unknown): string | Block {
  if (value === null) return 'None';
  if (typeof value === 'boolean') return value ? 'True' : 'False';
  if (typeof value === 'number' || typeof value === 'string') return JSON.stringify(value);
  if (Array.isArray(value)) return listBlock(value);
  if (value instanceof Map) return mapBlock(value);
  const bytes = bytesIn(value);
  if (bytes !== undefined) return `b"${Array.from(bytes, byteText).join('')}"`;
  const { added, args, callee, keywords } = value as Call;
  if (!Array.isArray(args) || !(keywords instanceof Map)) throw new TypeError('Invalid call.');
  const isNamed = callee instanceof Literal;
  const all = isNamed ? withIsoDate(callee.text, args) : [callee, ...args];
  const items = [...listBlock(all).items, ...keywords, ...added];
  return { open: `${isNamed ? callee.text : 'call'}(`, items, close: ')' };
}

/** Protocol 2 has no opcode for bytes, and writes a call that encodes a text. */
function bytesIn(value: unknown): Uint8Array | undefined {
  if (value instanceof Bytes) return value.data;
  if (!(value instanceof Call) || (value.callee as Literal).text !== '_codecs.encode')
    return undefined;
  const [text, encoding] = value.args as unknown[];
  if (typeof text !== 'string' || encoding !== 'latin1') return undefined;
  return Uint8Array.from(text, (character) => character.charCodeAt(0));
}

function byteText(byte: number): string {
  if (byte < 0x20 || byte > 0x7e) return `\\x${hexOf(Uint8Array.of(byte))}`;
  return String.fromCharCode(byte).replace(/["\\]/, '\\$&');
}

/** Python packs a date into 4 bytes, and a datetime into 10, with `fold` in the month's top bit. */
function withIsoDate(name: string, args: unknown[]): unknown[] {
  const bytes = /^datetime\.date(time)?$/.test(name) ? bytesIn(args[0]) : undefined;
  if (bytes?.length !== 4 && bytes?.length !== 10) return args;
  const pad = (value: number, digits = 2) => `${value}`.padStart(digits, '0');
  const [high, low, month, day, hour, minute, second, ...micros] = bytes;
  let text = `${pad(256 * high + low, 4)}-${pad(month & 0x7f)}-${pad(day)}`;
  if (micros.length > 0) {
    const fraction = micros.reduce((sum, byte) => 256 * sum + byte);
    text += `T${pad(hour)}:${pad(minute)}:${pad(second)}.${pad(fraction, 6)}`;
  }
  return [text, ...args.slice(1), ...(month > 0x7f ? [new Literal('fold: 1')] : [])];
}

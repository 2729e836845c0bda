/**
 * cjson.encode: serializes Lua values as JSON.
 *
 * A table becomes an array if all its keys are positive integers (holes become null), and an object
 * otherwise. Deciding that takes a scan of its keys before any output. Strings are bytes: non-ASCII
 * bytes pass through unchanged, whether or not they are valid UTF-8. Metamethods are ignored.
 *
 *     {"a":[1,{"b":…     three open tables. Each Frame records the kind (array or object), the
 *     ^    ^  ^          position of the next entry or index, and an array's last index
 *
 * `run` loops over that stack instead of recursing, so that it can pause anywhere: in an array of a
 * million numbers, inside a long string, or while it scans a table's keys.
 */
import { formatG } from '../../text/format-g.js';
import type { LuaRuntime } from '../runtime.js';
import { type LuaError, LuaTable, type LuaValue, typeName, type Userdata } from '../value.js';
import type { ByteSink } from './byte-sink.js';
import { MAX_C_STACK } from './c-stack.js';
import { ARRAY_MARK, InvalidNumbers, type JsonOptions } from './cjson-options.js';

/** The characters of a string that are written in one step. */
const PIECE = 2048;
/** Values or keys processed between two budget checks. */
const BATCH = 64;
/** The cost in steps of a value, including its share of the table. */
const STEPS_PER_VALUE = 4;
/** The number of characters, and of scanned keys, that cost as much as one value. */
const CHARS_PER_VALUE = 32;
const KEYS_PER_VALUE = 4;

/** The longest escape, `\u001f`. */
const MAX_ESCAPE_BYTES = 6;
const INT_MAX = 2 ** 31 - 1;
/** The result of C's (int) cast for a number that is too large. */
const INT_MIN = -(2 ** 31);

const QUOTE = 34;
const COMMA = 44;
const COLON = 58;
/** Opening brackets. The code of each closing bracket is 2 higher. */
const BRACKET = 91;
const BRACE = 123;
const BACKSLASH = 92;
const ZERO = 48;
const LETTER_U = 117;
const HEX = Buffer.from('0123456789abcdef');

/** For each byte: 0 if it needs no escape, otherwise the escape letter (`u` for \u00xx). */
const ESCAPES = new Uint8Array(256);
ESCAPES.fill(LETTER_U, 0, 32);
ESCAPES[127] = LETTER_U;
for (const [byte, letter] of ['""', '\\\\', '//', '\bb', '\tt', '\nn', '\ff', '\rr']) {
  ESCAPES[byte!.charCodeAt(0)] = letter!.charCodeAt(0);
}

/** The states of a Frame. */
const SCANNING = 0;
const LIST = 1;
const OBJECT = 2;
/** In an object, between a key and its value. */
const OBJECT_VALUE = 3;

/** A table whose serialization is in progress. */
class Frame {
  state = SCANNING;
  /** The position of the next entry; for an array, the next index. */
  position = 0;
  /** Array: the last index. While scanning: the largest key so far. Object: entries written. */
  end = 0;
  keyCount = 0;

  constructor(
    readonly table: LuaTable,
    /** The frame of the enclosing table. */
    readonly outer: Frame | undefined,
    readonly depth: number,
  ) {}
}

export class JsonEncoder {
  private frame: Frame | undefined = undefined;
  /** The number of Lua stack slots that lua-cjson would be using. */
  private slots = 1;

  /** A long string that is partly written, and the offset reached. */
  private text: string | undefined = undefined;
  private textAt = 0;
  /** Work done since the last budget check. */
  private work = 0;

  constructor(
    private readonly lua: LuaRuntime,
    private readonly options: JsonOptions,
    private readonly sink: ByteSink,
    private readonly nothing: Userdata,
  ) {}

  /** Starts encoding. Call `run` until it returns true, then `finish`. */
  begin(value: LuaValue): void {
    this.forget();
    this.sink.begin();
    this.work = 0;
    this.slots = 1;
    this.value(value);
  }

  finish(): string {
    this.forget();
    return this.sink.finish();
  }

  /** Steps not yet charged to the budget. */
  get steps(): number {
    return this.work * STEPS_PER_VALUE;
  }

  /** Drops references, including any left by a failed call, so that they can be collected. */
  forget(): void {
    this.frame = undefined;
    this.text = undefined;
  }

  /** @returns false if it is time to pause */
  run(): boolean {
    for (;;) {
      const { frame } = this;
      if (this.text !== undefined) this.continueText(this.text);
      else if (frame === undefined) return true;
      else if (frame.state === LIST) this.nextElement(frame);
      else if (frame.state === SCANNING) this.scan(frame);
      else this.nextPair(frame);
      if (++this.work >= BATCH) {
        const { steps } = this;
        this.work = 0;
        if (this.lua.spend(steps)) return false;
      }
    }
  }

  private nextElement(frame: Frame): void {
    const index = frame.position;
    if (index > frame.end) this.close(frame, BRACKET + 2);
    else {
      if (index > 1) this.sink.byte(COMMA);
      frame.position = index + 1;
      this.value(frame.table.getIndex(index));
    }
  }

  private nextPair(frame: Frame): void {
    const { table } = frame;
    if (frame.state === OBJECT) {
      const position = table.seek(frame.position);
      if (position < 0) {
        this.close(frame, BRACE + 2);
        return;
      }
      if (frame.end++ > 0) this.sink.byte(COMMA);
      frame.position = position;
      frame.state = OBJECT_VALUE;
      this.key(table.keyAt(position));
      // A long key must be finished before the colon.
      if (this.text !== undefined) return;
    }
    this.sink.byte(COLON);
    frame.state = OBJECT;
    this.value(table.valueAt(frame.position++));
  }

  private key(key: LuaValue): void {
    if (typeof key === 'string') this.string(key);
    else if (typeof key === 'number') {
      this.sink.byte(QUOTE);
      this.number(key);
      this.sink.byte(QUOTE);
    } else throw this.refusal(key, 'table key must be a number or string');
  }

  private value(value: LuaValue): void {
    if (typeof value === 'string') this.string(value);
    else if (typeof value === 'number') this.number(value);
    else if (value instanceof LuaTable) this.open(value);
    else if (value === undefined || value === this.nothing) this.sink.string('null');
    else if (typeof value === 'boolean') this.sink.string(value ? 'true' : 'false');
    else throw this.refusal(value, 'type not supported');
  }

  private number(n: number): void {
    this.sink.string(Number.isFinite(n) ? formatG(n, this.options.precision) : this.noNumber(n));
  }

  /** Formats Infinity or NaN. */
  private noNumber(n: number): string {
    const how = this.options.encodeInvalidNumbers;
    if (how === InvalidNumbers.Refuse) throw this.refusal(n, 'must not be NaN or Inf');
    return how === InvalidNumbers.Null ? 'null' : formatG(n, this.options.precision);
  }

  private string(text: string): void {
    if (text.length > PIECE) {
      this.text = text;
      this.textAt = 0;
      this.sink.byte(QUOTE);
      return;
    }
    this.sink.reserve(text.length * MAX_ESCAPE_BYTES + 2);
    const { sink } = this;
    sink.buffer[sink.n++] = QUOTE;
    this.escape(text, 0, text.length);
    sink.buffer[sink.n++] = QUOTE;
  }

  private continueText(text: string): void {
    const from = this.textAt;
    const to = Math.min(from + PIECE, text.length);
    this.sink.reserve((to - from) * MAX_ESCAPE_BYTES + 1);
    this.escape(text, from, to);
    this.textAt = to;
    if (to < text.length) return;
    this.text = undefined;
    this.sink.byte(QUOTE);
  }

  /** Hot path. The caller must have reserved enough capacity. */
  private escape(text: string, from: number, to: number): void {
    const { buffer } = this.sink;
    let n = this.sink.n;
    for (let i = from; i < to; i++) {
      const byte = text.charCodeAt(i);
      const letter = ESCAPES[byte]!;
      if (letter === 0) {
        buffer[n++] = byte;
        continue;
      }
      buffer[n++] = BACKSLASH;
      buffer[n++] = letter;
      if (letter !== LETTER_U) continue;
      buffer[n++] = ZERO;
      buffer[n++] = ZERO;
      buffer[n++] = HEX[byte >> 4]!;
      buffer[n++] = HEX[byte & 15]!;
    }
    this.sink.n = n;
    this.work += ((to - from) / CHARS_PER_VALUE) | 0;
  }

  private open(table: LuaTable): void {
    const { frame } = this;
    if (frame !== undefined) this.slots += slotsWithin(frame);
    const depth = frame === undefined ? 1 : frame.depth + 1;
    if (depth > this.options.encodeMaxDepth || this.slots + 3 > MAX_C_STACK) {
      throw this.lua.error(`Cannot serialise, excessive nesting (${depth})`);
    }
    this.frame = new Frame(table, frame, depth);
    if (!this.options.knowsArrayMark) return;
    const mark = table.metatable?.getString(ARRAY_MARK);
    if (mark !== undefined && mark !== false) this.beginArray(this.frame, table.length);
  }

  private close(frame: Frame, bracket: number): void {
    this.sink.byte(bracket);
    this.frame = frame.outer;
    if (frame.outer !== undefined) this.slots -= slotsWithin(frame.outer);
  }

  /** Scans the next batch of keys to decide whether the table is an array. */
  private scan(frame: Frame): void {
    const { table } = frame;
    let at = frame.position;
    const until = frame.keyCount + BATCH;
    while (frame.keyCount < until) {
      at = table.seek(at);
      if (at < 0) {
        this.scanned(frame);
        return;
      }
      const key = table.keyAt(at++);
      if (typeof key !== 'number' || key < 1 || Math.floor(key) !== key) {
        this.beginObject(frame);
        return;
      }
      if (key > frame.end) frame.end = key <= INT_MAX ? key : INT_MIN;
      frame.keyCount++;
    }
    frame.position = at;
    this.work += BATCH / KEYS_PER_VALUE;
  }

  /** Called when the scan has found only positive integer keys. */
  private scanned(frame: Frame): void {
    const { sparseRatio, sparseSafe, sparseConvert } = this.options;
    const { end, keyCount } = frame;
    const isSparse = sparseRatio > 0 && end > Math.imul(keyCount, sparseRatio) && end > sparseSafe;
    if (isSparse && !sparseConvert) throw this.refusal(frame.table, 'excessively sparse array');
    if (isSparse || end <= 0) this.beginObject(frame);
    else this.beginArray(frame, end);
  }

  private beginArray(frame: Frame, length: number): void {
    this.sink.byte(BRACKET);
    frame.state = LIST;
    frame.position = 1;
    frame.end = length;
  }

  private beginObject(frame: Frame): void {
    this.sink.byte(BRACE);
    frame.state = OBJECT;
    frame.position = 0;
    frame.end = 0;
  }

  private refusal(value: LuaValue, reason: string): LuaError {
    return this.lua.error(`Cannot serialise ${typeName(value)}: ${reason}`);
  }
}

/** The stack slots that lua-cjson holds for an enclosing table: the value, and an object's key. */
function slotsWithin(frame: Frame): number {
  return frame.state === LIST ? 1 : 2;
}

/**
 * Parses JSON text (RFC 8259) into packed values. JSON.parse would lose 64-bit integers, the
 * difference between `1` and `1.0`, and the order of members.
 */

import { isUtf8 } from 'node:buffer';
import { borrowBuffer, returnBuffer } from '../../../datastructs/memory/buffer-pool.js';
import { INT64_MIN } from '../../../text/int64.js';
import { latin1Text } from '../../../text/latin1.js';
import { UINT64_MAX } from '../../../text/uint64.js';
import { JsonBuilder } from './builder.js';
import { ARRAY, DOUBLE, INTEGER, OBJECT, STRING } from './item.js';
import { Json } from './json.js';
import { JsonError, MAX_DEPTH } from './limits.js';
import { doubleText, JSON_FALSE, JSON_NULL, JSON_TRUE, jsonString } from './scalars.js';

export const NOT_UTF8_TEXT = "Couldn't parse as UTF-8 string";

const END = -1;
const QUOTE = 0x22;
const PLUS = 0x2b;
const COMMA = 0x2c;
const MINUS = 0x2d;
const DOT = 0x2e;
const SLASH = 0x2f;
const ZERO = 0x30;
const COLON = 0x3a;
const BACKSLASH = 0x5c;
const LETTER_E = 0x65;
const LETTER_U = 0x75;
const OPEN_ARRAY = 0x5b;
const CLOSE_ARRAY = 0x5d;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
const WORDS = new Map([JSON_TRUE, JSON_FALSE, JSON_NULL].map((word) => [word.bytes[0]!, word]));
/** The escapes that are stored and printed unchanged. */
const KEPT_ESCAPES = new Set(Buffer.from('"\\bfnrt'));
/** A number of up to this many characters is exact as a double, and in range as an integer. */
const SHORT_NUMBER = 16;
/** Byte order marks, in hex. Redis rejects them too, and the errors start with its text. */
const UTF8_MARK = 'efbbbf';
const UTF16_MARKS = ['fffe', 'feff'];
/** The output buffer for short texts. The next parse overwrites it. */
const SCRATCH = Buffer.allocUnsafeSlow(32 * 1024);
/** The one for a long text. It is returned by the next such parse, or when the current task ends. */
let borrowed: Buffer | undefined;

function longScratch(bytes: number): Buffer {
  if (borrowed === undefined) void Promise.resolve().then(returnScratch);
  returnScratch();
  borrowed = borrowBuffer(bytes);
  return borrowed;
}

function returnScratch(): void {
  if (borrowed !== undefined) returnBuffer(borrowed);
  borrowed = undefined;
}

export class JsonParser {
  /** The deepest nesting seen so far. */
  height = 0;
  private at: number;
  private readonly out: JsonBuilder;

  constructor(
    private readonly text: Buffer,
    private readonly start = 0,
    private readonly end = text.length,
  ) {
    this.at = start;
    this.out = new JsonBuilder(
      end - start > SCRATCH.length ? longScratch(end - start + 64) : SCRATCH,
    );
  }

  /**
   * @returns a view that is invalid once another text is parsed: see `detach`
   * @throws JsonError
   */
  parse(): Json {
    this.value(0);
    if (this.token() !== END) throw this.error('trailing characters');
    return Json.at(this.out.bytes, 0);
  }

  private value(depth: number): void {
    const c = this.token();
    if (c === QUOTE) this.string();
    else if (c === MINUS || isDigit(c)) this.number();
    else if (c === OPEN_OBJECT) this.container(OBJECT, CLOSE_OBJECT, depth + 1);
    else if (c === OPEN_ARRAY) this.container(ARRAY, CLOSE_ARRAY, depth + 1);
    else this.word(WORDS.get(c));
  }

  private word(word: Json | undefined): void {
    if (word === undefined) throw this.unexpected('expected value');
    for (let i = 0; i < word.end; i++)
      if (!this.takes(word.bytes[i]!)) throw this.unexpected('expected ident');
    this.out.value(word);
  }

  private container(type: number, closer: number, depth: number): void {
    if (depth > MAX_DEPTH) throw this.error('recursion limit exceeded');
    if (depth > this.height) this.height = depth;
    const place = this.out.open(type);
    this.at++;
    for (let count = 0; this.token() !== closer; count++) {
      if (count === 0 ? this.peek() === END : !this.takes(COMMA))
        throw this.unexpected(
          `expected \`,\` or \`${String.fromCharCode(closer)}\``,
          type === ARRAY ? 'a list' : 'an object',
        );
      if (this.token() === closer) throw this.error('trailing comma');
      if (type === OBJECT) this.name();
      this.value(depth);
    }
    this.at++;
    this.out.close(place, type);
  }

  private name(): void {
    if (this.peek() !== QUOTE) throw this.unexpected('key must be a string');
    this.string();
    if (this.token() !== COLON) throw this.unexpected('expected `:`', 'an object');
    this.at++;
  }

  private string(): void {
    const { out, text } = this;
    let first = ++this.at;
    if (this.passPlain() === QUOTE) {
      out.item(STRING, text, first, this.at++);
      return;
    }
    const place = out.open(STRING);
    do {
      out.append(text, first, this.at);
      this.escape();
      first = this.at;
    } while (this.passPlain() !== QUOTE);
    out.append(text, first, this.at++);
    out.close(place, STRING);
  }

  /** Advances to the next quote or backslash. @returns that character */
  private passPlain(): number {
    const { end, text } = this;
    let at = this.at;
    let bits = 0;
    for (; at < end; at++) {
      const c = text[at]!;
      if (c === QUOTE || c === BACKSLASH || c < 0x20) break;
      bits |= c;
    }
    if (bits > 0x7f && !isUtf8(text.subarray(this.at, at))) throw new JsonError(NOT_UTF8_TEXT);
    this.at = at;
    if (this.peek() >= 0x20) return text[at]!;
    throw this.unexpected(
      'control character (\\u0000-\\u001F) found while parsing a string',
      'a string',
    );
  }

  private escape(): void {
    const { out, text } = this;
    const first = this.at++;
    if (KEPT_ESCAPES.has(this.peek())) out.append(text, first, ++this.at);
    else if (this.takes(SLASH)) out.append(text, first + 1, this.at);
    else {
      let units = this.codeUnit();
      while (this.peek() === BACKSLASH && text[this.at + 1] === LETTER_U) {
        this.at++;
        units += this.codeUnit();
      }
      if (/\p{Surrogate}/u.test(units)) throw this.error('lone leading surrogate in hex escape');
      const { bytes, end } = jsonString(units);
      out.append(bytes, 0, end);
    }
  }

  private codeUnit(): string {
    const written = latin1Text(this.text, this.at, Math.min(5, this.end - this.at));
    if (!/^u[\da-fA-F]{4}/.test(written)) throw this.unexpected('invalid escape', 'a string');
    this.at += 5;
    return String.fromCharCode(Number.parseInt(written.slice(1), 16));
  }

  private number(): void {
    const { at: first, text } = this;
    const isNegative = this.takes(MINUS);
    const isBelowOne = this.takes(ZERO);
    if (!isBelowOne) this.digits();
    else if (isDigit(this.peek())) throw this.error('invalid number');
    let type = isNegative && isBelowOne ? DOUBLE : INTEGER;
    let isAsPrinted = type === INTEGER;
    if (this.takes(DOT)) {
      const fraction = this.at;
      this.digits();
      type = DOUBLE;
      // A number such as 0.000001 is printed with an exponent. Testing two digits is enough to catch it.
      const mayBeTiny = isBelowOne && text[fraction] === ZERO && text[fraction + 2] === ZERO;
      isAsPrinted = text[this.at - 1] !== ZERO && !mayBeTiny;
    }
    if ((this.peek() | 0x20) === LETTER_E) {
      this.at++;
      if (!this.takes(PLUS)) this.takes(MINUS);
      this.digits();
      type = DOUBLE;
      isAsPrinted = false;
    }
    if (isAsPrinted && this.at - first <= SHORT_NUMBER) this.out.item(type, text, first, this.at);
    else this.convert(type, latin1Text(text, first, this.at - first));
  }

  private convert(type: number, written: string): void {
    const n = Number(written);
    if (!Number.isFinite(n)) throw this.error('number out of range', this.at);
    if (type === INTEGER && BigInt(written) >= INT64_MIN && BigInt(written) <= UINT64_MAX)
      this.out.ascii(INTEGER, written);
    else this.out.ascii(DOUBLE, doubleText(n));
  }

  private digits(): void {
    if (!isDigit(this.peek())) throw this.unexpected('invalid number');
    while (isDigit(this.peek())) this.at++;
  }

  private peek(): number {
    return this.at < this.end ? this.text[this.at]! : END;
  }

  private takes(c: number): boolean {
    if (this.peek() !== c) return false;
    this.at++;
    return true;
  }

  /** Skips whitespace. @returns the next character */
  private token(): number {
    for (; ; this.at++) {
      const c = this.peek();
      if (c > 0x20 || (c !== 0x20 && c !== 0x0a && c !== 0x0d && c !== 0x09)) return c;
    }
  }

  private unexpected(reason: string, within = 'a value'): JsonError {
    return this.error(this.at < this.end ? reason : `EOF while parsing ${within}`);
  }

  private error(reason: string, end = Math.min(this.at + 1, this.end)): JsonError {
    const text = this.text.subarray(this.start, this.end);
    if (!isUtf8(text))
      return new JsonError(
        UTF16_MARKS.includes(text.toString('hex', 0, 2))
          ? `${NOT_UTF8_TEXT}: the JSON text starts with a UTF-16 byte order mark (BOM); convert it to UTF-8`
          : NOT_UTF8_TEXT,
      );
    let line = 1;
    let lineStart = this.start;
    for (let at = this.start; at < end; at++) {
      if (this.text[at] !== 0x0a) continue;
      line++;
      lineStart = at + 1;
    }
    const hint =
      text.toString('hex', 0, 3) === UTF8_MARK
        ? ': the JSON text starts with a UTF-8 byte order mark (BOM); remove it'
        : '';
    return new JsonError(`${reason} at line ${line} column ${end - lineStart}${hint}`);
  }
}

function isDigit(c: number): boolean {
  return c >= ZERO && c <= ZERO + 9;
}

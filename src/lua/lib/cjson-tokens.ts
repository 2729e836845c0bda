/**
 * The JSON tokenizer, with the same tokens as lua-cjson.
 *
 * One call of `next` examines at most a few thousand characters. For a longer token (a string, a
 * number or a run of whitespace) it returns Token.More, so that the caller can check the budget
 * before calling it again.
 *
 *     "abc\u00e9…           literal runs and decoded escapes are written to the sink alternately;
 *      ^  ^                  a string without escapes is simply sliced from the input
 *      from                  `from`: the start of the run that is not yet in the sink
 */
import { NumberReader } from '../../text/strtod.js';
import type { ByteSink } from './byte-sink.js';

/** In the order of lua-cjson's enum, plus More. */
export const Token = {
  ObjectBegin: 0,
  ObjectEnd: 1,
  ArrayBegin: 2,
  ArrayEnd: 3,
  String: 4,
  Number: 5,
  Boolean: 6,
  Null: 7,
  Colon: 8,
  Comma: 9,
  End: 10,
  Blank: 11,
  Error: 12,
  Unknown: 13,
  More: 14,
} as const;

/** The names used in error messages. */
export const TOKEN_NAMES = [
  'T_OBJ_BEGIN',
  'T_OBJ_END',
  'T_ARR_BEGIN',
  'T_ARR_END',
  'T_STRING',
  'T_NUMBER',
  'T_BOOLEAN',
  'T_NULL',
  'T_COLON',
  'T_COMMA',
  'T_END',
] as const;

/** The token that each character is or starts. */
const KINDS = new Uint8Array(256).fill(Token.Error);
for (const [characters, token] of [
  ['{', Token.ObjectBegin],
  ['}', Token.ObjectEnd],
  ['[', Token.ArrayBegin],
  [']', Token.ArrayEnd],
  [':', Token.Colon],
  [',', Token.Comma],
  ['\0', Token.End],
  [' \t\n\r', Token.Blank],
  ['fiIntN"+-0123456789', Token.Unknown],
] as const) {
  for (const character of characters) KINDS[character.charCodeAt(0)] = token;
}

/** The byte that each escape letter stands for; 0 for an invalid escape. */
const ESCAPED = new Uint8Array(256);
for (const [letter, byte] of ['""', '\\\\', '//', 'b\b', 't\t', 'n\n', 'f\f', 'r\r']) {
  ESCAPED[letter!.charCodeAt(0)] = byte!.charCodeAt(0);
}

/** The most characters that one call of `next` examines. */
const PIECE = 4096;
/** Integers with this many digits are exact as doubles, and so are these powers of ten. */
const EXACT_DIGITS = 15;
const POWERS_OF_TEN = Float64Array.from({ length: EXACT_DIGITS + 1 }, (_, i) => 10 ** i);

const QUOTE = 34;
const PLUS = 43;
const MINUS = 45;
const POINT = 46;
const ZERO = 48;
const NINE = 57;
const BACKSLASH = 92;
const LETTER_U = 117;
const LETTER_X = 120;
const LOWER = 0x20;

const NAME_OF_NO_NUMBER = /inf|nan/iy;

/** The kind of token that `next` left unfinished. */
const NOTHING = 0;
const IN_STRING = 1;
const IN_NUMBER = 2;

export class JsonTokens {
  /** The value of the last token. */
  string = '';
  number = 0;
  boolean = false;
  error = '';
  /** The offset of the last token, or of the error. */
  index = 0;
  /** The offset after the last token. */
  at = 0;

  private text = '';
  private allowsInvalidNumbers = true;
  private inside = NOTHING;
  private from = 0;
  private isInSink = false;
  private readonly reader = new NumberReader();

  constructor(private readonly sink: ByteSink) {}

  begin(text: string, allowsInvalidNumbers: boolean): void {
    this.text = text;
    this.allowsInvalidNumbers = allowsInvalidNumbers;
    this.at = 0;
    this.inside = NOTHING;
  }

  /** Releases the input. */
  end(): void {
    this.text = this.string = '';
    this.reader.begin('', 0);
  }

  /** Hot path. Returns the next token, or Token.More if it must be called again. */
  next(): number {
    if (this.inside !== NOTHING)
      return this.inside === IN_STRING ? this.inString() : this.inNumber();
    const { text } = this;
    let { at } = this;
    const until = at + PIECE;
    let code = 0;
    let kind: number = Token.Blank;
    for (; at < until; at++) {
      code = at < text.length ? text.charCodeAt(at) : 0;
      kind = KINDS[code]!;
      if (kind !== Token.Blank) break;
    }
    this.index = this.at = at;
    if (kind === Token.Unknown) return this.longToken(code);
    if (kind === Token.Blank) return Token.More;
    if (kind === Token.Error) return this.fail('invalid token', at);
    if (kind !== Token.End) this.at = at + 1;
    return kind;
  }

  private longToken(code: number): number {
    const { text, at } = this;
    if (code === QUOTE) {
      this.inside = IN_STRING;
      this.isInSink = false;
      this.at = this.from = at + 1;
      return this.inString();
    }
    if (code === MINUS || (code >= ZERO && code <= NINE)) {
      if (!this.allowsInvalidNumbers && this.isInvalidNumber()) {
        return this.fail('invalid number', at);
      }
      return this.ordinaryNumber();
    }
    if (text.startsWith('true', at)) return this.word(Token.Boolean, 4);
    if (text.startsWith('false', at)) return this.word(Token.Boolean, 5);
    if (text.startsWith('null', at)) return this.word(Token.Null, 4);
    if (this.allowsInvalidNumbers && this.isInvalidNumber()) return this.anyNumber();
    return this.fail('invalid token', at);
  }

  private word(token: number, length: number): number {
    this.boolean = length === 4;
    this.at += length;
    return token;
  }

  private fail(error: string, index: number): number {
    this.inside = NOTHING;
    this.error = error;
    this.index = index;
    return Token.Error;
  }

  private inString(): number {
    const { text } = this;
    let { at } = this;
    const until = Math.min(at + PIECE, text.length);
    while (at < until) {
      const code = text.charCodeAt(at);
      if (code === QUOTE) return this.endString(at);
      if (code === 0) break;
      if (code === BACKSLASH) {
        this.toSink(at);
        at = this.escape(at);
        if (at < 0) return Token.Error;
        this.from = at;
      } else at++;
    }
    this.at = at;
    if (at < text.length && text.charCodeAt(at) !== 0) return Token.More;
    return this.fail('unexpected end of string', at);
  }

  private endString(at: number): number {
    if (this.isInSink) {
      this.toSink(at);
      this.string = this.sink.finish();
    } else this.string = this.text.slice(this.from, at);
    this.inside = NOTHING;
    this.at = at + 1;
    return Token.String;
  }

  private toSink(at: number): void {
    if (!this.isInSink) this.sink.begin();
    this.isInSink = true;
    if (at > this.from) this.sink.string(this.text.slice(this.from, at));
  }

  /** Decodes an escape. @returns the offset after it, or -1 with `error` set if it is invalid */
  private escape(at: number): number {
    const letter = this.text.charCodeAt(at + 1);
    if (letter === LETTER_U) return this.unicode(at);
    const byte = ESCAPED[letter];
    if (byte) {
      this.sink.byte(byte);
      return at + 2;
    }
    this.fail('invalid escape code', at);
    return -1;
  }

  private unicode(at: number): number {
    const first = this.hex4(at);
    const isPair = (first & 0xf800) === 0xd800;
    const second = isPair ? this.hex4(at + 6) : 0;
    const isBroken = isPair && ((first & 0x400) !== 0 || (second & ~0x3ff) !== 0xdc00);
    if (first < 0 || isBroken) {
      this.fail('invalid unicode escape code', at);
      return -1;
    }
    this.utf8(isPair ? (((first & 0x3ff) << 10) | (second & 0x3ff)) + 0x10000 : first);
    return isPair ? at + 12 : at + 6;
  }

  /** The code unit of the \uXXXX escape at `at`, or -1 if there is none. */
  private hex4(at: number): number {
    const six = this.text.slice(at, at + 6);
    return /^\\u[\da-fA-F]{4}$/.test(six) ? Number.parseInt(six.slice(2), 16) : -1;
  }

  private utf8(point: number): void {
    const { sink } = this;
    if (point < 0x80) sink.byte(point);
    else if (point < 0x800) sink.byte(0xc0 | (point >> 6));
    else if (point < 0x10000) sink.byte(0xe0 | (point >> 12));
    else {
      sink.byte(0xf0 | (point >> 18));
      sink.byte(0x80 | ((point >> 12) & 0x3f));
    }
    if (point >= 0x800) sink.byte(0x80 | ((point >> 6) & 0x3f));
    if (point >= 0x80) sink.byte(0x80 | (point & 0x3f));
  }

  /** The fast path for a short decimal number without an exponent. */
  private ordinaryNumber(): number {
    const { text } = this;
    const isNegative = text.charCodeAt(this.at) === MINUS;
    const from = isNegative ? this.at + 1 : this.at;
    let at = from;
    let value = 0;
    let digits = 0;
    let pointAt = 0;
    let code = text.charCodeAt(at);
    for (; digits <= EXACT_DIGITS; code = text.charCodeAt(++at)) {
      if (code >= ZERO && code <= NINE) {
        value = value * 10 + code - ZERO;
        digits++;
      } else if (code === POINT && pointAt === 0) pointAt = at;
      else break;
    }
    const last = code | LOWER;
    if (digits === 0 || digits > EXACT_DIGITS || last === LETTER_X || last === 101) {
      return this.anyNumber();
    }
    // Both operands are exact, so the division rounds once, to the nearest double.
    if (pointAt > 0) value /= POWERS_OF_TEN[at - pointAt - 1]!;
    this.number = isNegative ? -value : value;
    this.at = at;
    return Token.Number;
  }

  private anyNumber(): number {
    this.inside = IN_NUMBER;
    this.reader.begin(this.text, this.at);
    return this.inNumber();
  }

  private inNumber(): number {
    const { reader } = this;
    if (!reader.read(PIECE)) return Token.More;
    if (reader.end === this.at) return this.fail('invalid number', this.at);
    this.inside = NOTHING;
    this.number = reader.value;
    this.at = reader.end;
    return Token.Number;
  }

  /** Whether the input here is a form of number that strtod accepts but JSON does not. */
  private isInvalidNumber(): boolean {
    const { text } = this;
    const first = text.charCodeAt(this.at);
    if (first === PLUS) return true;
    const at = first === MINUS ? this.at + 1 : this.at;
    const code = text.charCodeAt(at);
    if (code === ZERO) {
      const second = text.charCodeAt(at + 1);
      return (second | LOWER) === LETTER_X || (second >= ZERO && second <= NINE);
    }
    NAME_OF_NO_NUMBER.lastIndex = at;
    return NAME_OF_NO_NUMBER.test(text);
  }
}

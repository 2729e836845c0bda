/**
 * The lexer (PUC Lua's llex.c). The source is latin1: one byte per code unit.
 *
 * A new server reads hundreds of kilobytes of Lua before V8 has optimized anything. So runs of
 * characters are left to regular expressions, which are native code, and a token is no object.
 */
import { lookalikeAdvice } from '../../text/lookalikes.js';
import { stringToNumber } from '../number-text.js';
import { LuaError } from '../value.js';

/** Each maps to the constant string, which V8 compares by its address. */
const KEYWORDS = new Map(
  // biome-ignore format: a list of words
  ['and', 'break', 'do', 'else', 'elseif', 'end', 'false', 'for', 'function', 'if', 'in', 'local',
    'nil', 'not', 'or', 'repeat', 'return', 'then', 'true', 'until', 'while'].map((word) => [word, word]),
);

const NAME = /\w*/y;
const BLANKS = /[ \t\v\f]*/y;
const REST_OF_LINE = /[^\n\r]*/y;
const NUMERAL = /[\d.]*(?:[eE][+-]?)?\w*/y;
/** The characters that have no meaning in a quoted string, and in a long one. */
const QUOTED_TEXT = /[^\n\r\\'"]*/y;
const LONG_TEXT = /[^\n\r[\]]*/y;
const WITH_EQUALS: Readonly<Record<string, string>> = {
  '=': '==',
  '<': '<=',
  '>': '>=',
  '~': '~=',
};
const NEWLINE = /[\n\r]/;
/** The longest UTF-8 sequence, in bytes. */
const LONGEST_CHARACTER = 4;

export class Lexer {
  /** The current token: 'name', 'string', 'number' or 'eof', or else its own text. */
  type = 'eof';
  /** Its value, if it is a name or string, and if it is a number. */
  text = '';
  number = 0;
  /** The lines of the current token and of the previous one. */
  line = 1;
  lastLine = 1;
  /** The number of tokens so far. */
  count = 0;
  private ahead: { type: string; text: string } | undefined = undefined;
  private at = 0;
  /** Mirrors PUC Lua's token buffer: the last token's text, as error messages show it. */
  private buffer = '';

  constructor(
    private readonly source: string,
    private readonly chunkName: string,
  ) {}

  next(): void {
    this.count++;
    this.lastLine = this.line;
    if (this.ahead === undefined) this.type = this.read();
    else {
      this.type = this.ahead.type;
      this.text = this.ahead.text;
      this.ahead = undefined;
    }
  }

  /** The type of the token after the current name. */
  peek(): string {
    const { text } = this;
    this.ahead ??= { type: this.read(), text: this.text };
    this.text = text;
    return this.ahead.type;
  }

  /** @param near the type of the token to quote after "near", if any */
  error(message: string, near: string | undefined): LuaError {
    const where = `${this.chunkName}:${this.line}: ${message}`;
    // PUC Lua omits "near" for token code 0, which is the code of a NUL byte.
    const isNamed = near !== undefined && near !== '\0';
    if (!isNamed) return new LuaError(where);
    return new LuaError(`${where} near '${this.show(near)}'${this.explain(near)}`);
  }

  /** A hint for a lookalike of an ASCII character, which the message itself would not show. */
  private explain(near: string): string {
    const start = near < '\x80' ? -1 : this.source.lastIndexOf(near, this.at - 1);
    if (start < 0) return '';
    const character = this.source.slice(start, start + LONGEST_CHARACTER);
    const advice = lookalikeAdvice([...Buffer.from(character, 'latin1').toString()][0]!);
    return advice === undefined ? '' : `. ${advice}`;
  }

  private show(type: string): string {
    if (type === 'name' || type === 'string' || type === 'number') {
      const end = this.buffer.indexOf('\0');
      return end < 0 ? this.buffer : this.buffer.slice(0, end);
    }
    return tokenText(type);
  }

  /** Reads a token, and sets its value. @returns its type */
  private read(): string {
    const { source } = this;
    while (this.at < source.length) {
      const from = this.at;
      const code = source.charCodeAt(from);
      if (code === 32) this.at++;
      else if ((code >= 97 && code <= 122) || (code >= 65 && code <= 90) || code === 95) {
        this.text = this.buffer = source.slice(from, this.skip(NAME));
        return KEYWORDS.get(this.text) ?? 'name';
      } else if (code >= 40 && code <= 44) return source[this.at++];
      else if (code >= 9 && code <= 13) {
        if (code === 10 || code === 13) this.endLine();
        this.skip(BLANKS);
      } else if (code >= 48 && code <= 57) return this.readNumber();
      else if (code === 45 && source[from + 1] === '-') this.skipComment();
      else return this.readSymbol(source[from]);
    }
    return 'eof';
  }

  private readSymbol(c: string): string {
    if (c === '"' || c === "'") return this.readString(c);
    if (c === '.') return this.readDots();
    if (c === '[') return this.readBracket();
    return this.take(this.source[this.at + 1] === '=' ? (WITH_EQUALS[c] ?? c) : c);
  }

  private take(type: string): string {
    this.at += type.length;
    return type;
  }

  /** @param pattern is sticky, and matches the empty string @returns the new position */
  private skip(pattern: RegExp): number {
    pattern.lastIndex = this.at;
    pattern.test(this.source);
    return (this.at = pattern.lastIndex);
  }

  private endLine(): void {
    const first = this.source[this.at++];
    const second = this.source[this.at];
    if ((second === '\n' || second === '\r') && second !== first) this.at++;
    this.line++;
  }

  private skipComment(): void {
    this.at += 2;
    if (this.source[this.at] === '[') {
      const level = this.bracketLevel();
      if (level >= 0) {
        this.readLong(level, true);
        return;
      }
    }
    this.skip(REST_OF_LINE);
  }

  /** The level of a long bracket `[==[` here: its number of `=`. If malformed, -1 minus that. */
  private bracketLevel(): number {
    let at = this.at + 1;
    while (this.source[at] === '=') at++;
    const level = at - this.at - 1;
    return this.source[at] === this.source[this.at] ? level : -level - 1;
  }

  private readBracket(): string {
    const level = this.bracketLevel();
    if (level === -1) return this.take('[');
    if (level >= 0) {
      this.text = this.readLong(level, false);
      return 'string';
    }
    this.buffer = this.source.slice(this.at, this.at - level);
    this.at -= level;
    throw this.error('invalid long string delimiter', 'string');
  }

  private readLong(level: number, isComment: boolean): string {
    const begin = this.at;
    this.at += level + 2;
    if (NEWLINE.test(this.source[this.at] ?? '')) this.endLine();
    let text = '';
    let from = this.at;
    for (;;) {
      const c = this.source[this.skip(LONG_TEXT)];
      if (c === undefined) {
        throw this.error(isComment ? 'unfinished long comment' : 'unfinished long string', 'eof');
      }
      if (c === '\n' || c === '\r') {
        if (!isComment) text += `${this.source.slice(from, this.at)}\n`;
        this.endLine();
        from = this.at;
      } else if (c === '[' && level === 0 && this.source[this.at + 1] === '[') {
        throw this.error('nesting of [[...]] is deprecated', '[');
      } else if (c === ']' && this.bracketLevel() === level) {
        text += this.source.slice(from, this.at);
        this.at += level + 2;
        if (!isComment)
          this.buffer =
            this.source.slice(begin, begin + level + 2) +
            text +
            this.source.slice(this.at - level - 2, this.at);
        return text;
      } else {
        this.at++;
      }
    }
  }

  private readString(quote: string): string {
    this.at++;
    let text = '';
    for (;;) {
      text += this.source.slice(this.at, this.skip(QUOTED_TEXT));
      const c = this.source[this.at];
      this.buffer = quote + text;
      if (c === undefined) throw this.error('unfinished string', 'eof');
      if (c === '\n' || c === '\r') throw this.error('unfinished string', 'string');
      if (c === quote) {
        this.at++;
        this.buffer += quote;
        this.text = text;
        return 'string';
      }
      text += c === '\\' ? this.readEscape() : this.take(c);
    }
  }

  private readEscape(): string {
    const c = this.source[this.at + 1];
    if (c === undefined) {
      this.at++;
      return '';
    }
    if (c === '\n' || c === '\r') {
      this.at++;
      this.endLine();
      return '\n';
    }
    const digits = /^\d{1,3}/.exec(this.source.slice(this.at + 1, this.at + 4))?.[0];
    if (digits !== undefined) {
      this.at += 1 + digits.length;
      if (Number(digits) > 255) throw this.error('escape sequence too large', 'string');
      return String.fromCharCode(Number(digits));
    }
    this.at += 2;
    const at = 'abfnrtv'.indexOf(c);
    return at < 0 ? c : '\x07\b\f\n\r\t\v'[at];
  }

  private readDots(): string {
    if (this.source[this.at + 1] === '.')
      return this.take(this.source[this.at + 2] === '.' ? '...' : '..');
    const digit = this.source[this.at + 1];
    if (digit >= '0' && digit <= '9') return this.readNumber();
    return this.take('.');
  }

  private readNumber(): string {
    this.buffer = this.source.slice(this.at, this.skip(NUMERAL));
    const number = stringToNumber(this.buffer);
    if (number === undefined) throw this.error('malformed number', 'number');
    this.number = number;
    return 'number';
  }
}

/** A token type as error messages show it. */
export function tokenText(type: string): string {
  if (type === 'eof' || type === 'name' || type === 'string' || type === 'number')
    return `<${type}>`;
  const code = type.charCodeAt(0);
  return type.length === 1 && (code < 32 || code === 127) ? `char(${code})` : type;
}

/**
 * Redis's quoting: escapes bytes as a double-quoted string, and splits a line into arguments.
 *
 * The two are inverses. quoteBytes turns any bytes into printable ASCII (MONITOR, the slow log,
 * CONFIG REWRITE, DEBUG). splitArgs parses a line typed by a user (inline commands, config files,
 * ACL files):
 *
 *     set  "a\x00b\n"  'it\'s'  foo"bar"      ->  [set] [a NUL b LF] [it's] [foobar]
 *
 * Inside double quotes, `\n \r \t \b \a` and `\xHH` have their C meanings, and a backslash before
 * any other byte stands for that byte. Inside single quotes only `\'` is special. A quoted part may
 * start in the middle of an argument but always ends it, so a closing quote must be followed by
 * whitespace or the end of the line. Redis uses C strings here, so a NUL byte ends the line.
 *
 * Source: sdscatrepr and sdssplitargs in Redis's sds.c.
 */

const BACKSLASH = 92;
const DOUBLE_QUOTE = 34;
const SINGLE_QUOTE = 39;
const LOWER_X = 120;

/** The escaped form of each byte value. */
const QUOTED: readonly string[] = Array.from({ length: 256 }, (_, byte) => quotedByte(byte));
const QUOTED_LENGTHS = Uint8Array.from(QUOTED, (text) => text.length);
/** The same escapes packed into words: up to four characters, the first in the lowest byte. */
const QUOTED_WORDS = Int32Array.from(QUOTED, (text) =>
  [...text].reduceRight((word, char) => (word << 8) | char.charCodeAt(0), 0),
);

function quotedByte(byte: number): string {
  const char = String.fromCharCode(byte);
  const short = { '\n': '\\n', '\r': '\\r', '\t': '\\t', '\x07': '\\a', '\b': '\\b' }[char];
  if (short !== undefined) return short;
  if (byte === BACKSLASH || byte === DOUBLE_QUOTE) return `\\${char}`;
  if (byte >= 0x20 && byte < 0x7f) return char;
  return `\\x${byte.toString(16).padStart(2, '0')}`;
}

/** The bytes as printable ASCII between double quotes, as MONITOR and the slow log show them. */
export function quoteBytes(bytes: Uint8Array): string {
  const quoted = Buffer.allocUnsafe(quotedLength(bytes));
  writeQuoted(bytes, quoted, 0);
  return quoted.toString('latin1');
}

/** How many bytes `writeQuoted` writes. */
export function quotedLength(bytes: Uint8Array): number {
  let length = 2;
  for (let i = 0; i < bytes.length; i++) length += QUOTED_LENGTHS[bytes[i]!]!;
  return length;
}

/**
 * Like `quoteBytes`, but writes to a buffer, because the result may be too long for a string.
 * @returns the offset after the closing quote
 */
export function writeQuoted(bytes: Uint8Array, target: Uint8Array, offset: number): number {
  let at = offset;
  target[at++] = DOUBLE_QUOTE;
  for (let i = 0; i < bytes.length; i++) {
    // No escape contains a NUL, so a zero word marks its end.
    for (let word = QUOTED_WORDS[bytes[i]!]!; word !== 0; word >>= 8) target[at++] = word;
  }
  target[at++] = DOUBLE_QUOTE;
  return at;
}

/** Whitespace according to C's isspace: tab, LF, VT, FF, CR and space. */
function isBlank(byte: number): boolean {
  return byte === 32 || (byte >= 9 && byte <= 13);
}

/** Bytes that end an unquoted argument. VT and FF are skipped between arguments, but end none. */
function endsWord(byte: number): boolean {
  return byte === 32 || byte === 9 || byte === 10 || byte === 13;
}

/** The value of a hexadecimal digit, or -1. */
function hexValue(byte: number): number {
  if (byte >= 48 && byte <= 57) return byte - 48;
  const lower = byte | 0x20;
  return lower >= 97 && lower <= 102 ? lower - 87 : -1;
}

/** The value of the escape sequence that consists of a backslash and this byte. */
function unescaped(byte: number): number {
  switch (byte) {
    case 110: // n
      return 10;
    case 114: // r
      return 13;
    case 116: // t
      return 9;
    case 98: // b
      return 8;
    case 97: // a
      return 7;
    default:
      return byte;
  }
}

/** Reads the arguments of one line. Unescaping never makes one longer than the line. */
class WordReader {
  private readonly line: Uint8Array;
  private readonly end: number;
  private readonly word: Uint8Array;
  private at = 0;
  /** Where the last argument ends in `word`. */
  length = 0;

  /** @param word receives the arguments */
  constructor(line: Uint8Array, word?: Uint8Array) {
    this.line = line;
    const nul = line.indexOf(0);
    this.end = nul < 0 ? line.length : nul;
    this.word = word ?? new Uint8Array(this.end);
  }

  /** Moves to the next argument. Returns false at the end of the line. */
  hasNext(): boolean {
    while (this.at < this.end && isBlank(this.line[this.at]!)) this.at++;
    return this.at < this.end;
  }

  /** The next argument, or undefined if its quotes are unbalanced. */
  next(): Uint8Array | undefined {
    return this.read() ? this.word.slice(0, this.length) : undefined;
  }

  /** Copies the next argument to `start` in `word`. Returns false if its quotes are unbalanced. */
  read(start = 0): boolean {
    this.length = start;
    while (this.at < this.end) {
      const byte = this.line[this.at++]!;
      if (byte === DOUBLE_QUOTE) return this.readDoubleQuoted();
      if (byte === SINGLE_QUOTE) return this.readSingleQuoted();
      if (endsWord(byte)) break;
      this.word[this.length++] = byte;
    }
    return true;
  }

  /**
   * Reads up to the closing double quote. False if that is missing or does not end the argument.
   */
  private readDoubleQuoted(): boolean {
    while (this.at < this.end) {
      const byte = this.line[this.at++]!;
      if (byte === DOUBLE_QUOTE) return this.isAtWordEnd();
      const isEscape = byte === BACKSLASH && this.at < this.end;
      this.word[this.length++] = isEscape ? this.readEscape() : byte;
    }
    return false;
  }

  /** Reads what follows a backslash: `xHH` or one byte. */
  private readEscape(): number {
    const byte = this.line[this.at]!;
    if (byte === LOWER_X && this.at + 2 < this.end) {
      const high = hexValue(this.line[this.at + 1]!);
      const low = hexValue(this.line[this.at + 2]!);
      if (high >= 0 && low >= 0) {
        this.at += 3;
        return high * 16 + low;
      }
    }
    this.at++;
    return unescaped(byte);
  }

  /**
   * Reads up to the closing single quote. False if that is missing or does not end the argument.
   */
  private readSingleQuoted(): boolean {
    while (this.at < this.end) {
      const byte = this.line[this.at++]!;
      if (byte === SINGLE_QUOTE) return this.isAtWordEnd();
      if (byte === BACKSLASH && this.at < this.end && this.line[this.at] === SINGLE_QUOTE) {
        this.at++;
        this.word[this.length++] = SINGLE_QUOTE;
      } else {
        this.word[this.length++] = byte;
      }
    }
    return false;
  }

  private isAtWordEnd(): boolean {
    return this.at >= this.end || isBlank(this.line[this.at]!);
  }
}

/**
 * Splits a line into arguments, resolving quotes and escapes.
 * @param line bytes, or a latin1 string (one character per byte)
 * @returns the arguments, each in its own buffer (none for a blank line); undefined if the quotes
 *   are unbalanced or a closing quote is not followed by whitespace
 */
export function splitArgs(line: Uint8Array | string): Uint8Array[] | undefined {
  const reader = new WordReader(typeof line === 'string' ? Buffer.from(line, 'latin1') : line);
  const words: Uint8Array[] = [];
  while (reader.hasNext()) {
    const word = reader.next();
    if (word === undefined) return undefined;
    words.push(word);
  }
  return words;
}

/** Like `splitArgs`, but faster. The arguments are views of one pooled buffer, so they should not be kept. */
export function splitArgViews(line: Uint8Array): Buffer[] | undefined {
  const all = Buffer.allocUnsafe(line.length);
  const reader = new WordReader(line, all);
  const words: Buffer[] = [];
  for (let start = 0; reader.hasNext(); start = reader.length) {
    if (!reader.read(start)) return undefined;
    words.push(all.subarray(start, reader.length));
  }
  return words;
}

/** How many arguments `splitArgs` would create. */
export function countArgs(line: Uint8Array): number {
  const reader = new WordReader(line);
  let count = 0;
  while (reader.hasNext() && reader.read()) count++;
  return count;
}

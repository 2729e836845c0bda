/**
 * Extends ARGREP's parser to RE2's syntax, for patterns that Redis rejects. The syntaxes disagree
 * on elements that both accept, such as `[\d]`, `\z` and `\b`, so a pattern is read in one of them
 * as a whole. Each byte is a Latin-1 character, and a dot matches a newline unless `(?-s)` is set.
 */
import {
  type Assertion,
  type ByteSet,
  byteSet,
  CLASSES,
  invalid,
  PosixParser,
  type Regex,
  WORD_RANGES,
} from './regex-parser.js';

const REPEAT_MAX = 1000;
/** A brace that does not open a well-formed count is an ordinary character. */
const REPEAT = /(?:([*+?])|\{(0|[1-9]\d*)(,(0|[1-9]\d*)?)?\})\??/y;
/** Clients never see this error: they get the one for Redis's syntax. */
const MALFORMED = invalid('not RE2 syntax');
const SHORTHANDS: Record<string, string> = { d: '09', s: '\t\n\f\r  ', w: WORD_RANGES };
const CONTROLS: Record<string, number> = { a: 7, t: 9, n: 10, v: 11, f: 12, r: 13 };
const ESCAPED_ASSERTIONS: Record<string, Regex> = {
  A: assertion('^'),
  z: assertion('$'),
  b: { kind: 'choice', items: [assertion('<'), assertion('>')] },
  B: assertion('noWordEdge'),
};

function assertion(name: Assertion): Regex {
  return { kind: 'assertion', assertion: name };
}

function complement(set: ByteSet): ByteSet {
  return set.map((bit) => 1 - bit);
}

/** @param name a general category, a script, `Any`, `Ascii` or `Assigned` */
function unicodeClass(name: string, nocase: boolean): ByteSet {
  const property = name === 'Ascii' || name === 'Lc' ? name.toUpperCase() : name;
  const isScript = !/^(?:[A-Z][a-zC]?|Any|ASCII|Assigned)$/.test(property) || property === 'Yi';
  let member: RegExp;
  try {
    member = new RegExp(`\\p{${isScript ? 'Script=' : ''}${property}}`, nocase ? 'iu' : 'u');
  } catch {
    throw MALFORMED;
  }
  return new Uint8Array(256).map((_, byte) => Number(member.test(String.fromCharCode(byte))));
}

export class Re2Parser extends PosixParser {
  /** The flag `m`: `^` and `$` also match at the start and the end of a line. */
  private isMultiline = false;

  protected override sequence(): Regex {
    const items: Regex[] = [];
    let isRepeated = false;
    while (!this.take(this.depth > 0 ? /$|(?=[|)])/y : /$|(?=\|)/y)) {
      const operator = this.take(REPEAT);
      if (operator) items.push(this.repeat(isRepeated ? undefined : items.pop(), operator));
      else items.push(...this.operands());
      isRepeated = operator !== null;
    }
    return { kind: 'sequence', items };
  }

  private repeat(item: Regex | undefined, [, sign, least, comma, most]: RegExpExecArray): Regex {
    if (item === undefined || Number(most ?? least) > REPEAT_MAX) throw MALFORMED;
    const min = sign ? Number(sign === '+') : Number(least);
    const max = sign === '?' ? 1 : sign || comma ? Number(most ?? Infinity) : min;
    if (min > max) throw MALFORMED;
    return { kind: 'repeat', item, min, max };
  }

  /** One atom, each character of `\Q…\E`, or nothing for `(?flags)`. */
  private operands(): Regex[] {
    const quoted = this.take(/\\Q(.*?)(?:\\E|$)/sy);
    if (quoted) return [...quoted[1]!].map((one) => this.literal(one.charCodeAt(0)));
    if (!this.take(/\(\?(?=[-imsU]*\))/y)) return [this.atom()];
    this.flags();
    return [];
  }

  protected override atom(): Regex {
    if (this.take(/\^/y)) return assertion(this.isMultiline ? 'lineStart' : '^');
    if (this.take(/\$/y)) return assertion(this.isMultiline ? 'lineEnd' : '$');
    const escaped = this.take(/\\([AzbB])/y);
    if (escaped) return ESCAPED_ASSERTIONS[escaped[1]!]!;
    const c = this.source[this.at]!;
    if (c === ')') throw MALFORMED;
    if ('([.'.includes(c)) return super.atom();
    const set = this.escapedClass();
    return set ? { kind: 'byte', set } : this.literal(this.character());
  }

  protected override group(): Regex {
    const { isMultiline, nocase, stopsAtNewline } = this;
    if (!this.take(/\?P?<\w+>/y) && this.take(/\?/y)) this.flags();
    this.depth++;
    const regex = this.choice();
    if (!this.take(/\)/y)) throw MALFORMED;
    this.depth--;
    this.isMultiline = isMultiline;
    this.nocase = nocase;
    this.stopsAtNewline = stopsAtNewline;
    return regex;
  }

  /** Applies the flags after `(?`, and consumes the `:` or `)` that ends them. */
  private flags(): void {
    const flags = this.take(/([imsU]*)(?:-([imsU]+))?[:)]/y);
    if (!flags) throw MALFORMED;
    const isOn = (name: string, old: boolean) =>
      !flags[2]?.includes(name) && (old || flags[1]!.includes(name));
    this.nocase = isOn('i', this.nocase);
    this.isMultiline = isOn('m', this.isMultiline);
    this.stopsAtNewline = !isOn('s', !this.stopsAtNewline);
  }

  protected override bracket(): Regex {
    const isNegated = this.take(/\^/y) !== null;
    const set = new Uint8Array(256);
    do {
      const item = this.posixClass() ?? this.escapedClass() ?? this.range();
      for (let byte = 0; byte < set.length; byte++) set[byte]! |= item[byte]!;
    } while (!this.take(/\]/y));
    return { kind: 'byte', set: isNegated ? complement(set) : set };
  }

  private posixClass(): ByteSet | undefined {
    if (this.take(/\[:\]/y)) throw MALFORMED;
    const named = this.take(/\[:(\^?)(.*?):\]/sy);
    if (!named) return undefined;
    const ranges = named[2] === 'word' ? WORD_RANGES : CLASSES.get(named[2]!);
    if (ranges === undefined) throw MALFORMED;
    return byteSet(ranges, this.nocase, named[1] === '^');
  }

  /** `\d`, `\s`, `\w`, `\pL`, `\p{Name}` and their opposites. */
  private escapedClass(): ByteSet | undefined {
    const c = this.take(/\\([dsw])/iy)?.[1];
    if (c) return byteSet(SHORTHANDS[c.toLowerCase()]!, false, c < 'a');
    const property = this.take(/\\(p)(?:(\w)|\{(\^?)(\w+)\})/iy);
    if (!property) return undefined;
    const set = unicodeClass(property[2] ?? property[4]!, this.nocase);
    return (property[1] === 'P') === (property[3] === '^') ? set : complement(set);
  }

  private range(): ByteSet {
    const first = this.character();
    const last = this.take(/-(?!\])/y) ? this.character() : first;
    if (first > last) throw MALFORMED;
    return this.codePoints(first, last);
  }

  private literal(code: number): Regex {
    return { kind: 'byte', set: this.codePoints(code, code) };
  }

  private codePoints(first: number, last: number): ByteSet {
    const set = new Uint8Array(256).fill(1, first, last + 1);
    for (let byte = first; this.nocase && byte <= Math.min(last, 0xff); byte++)
      if (/[a-zà-öø-þ]/i.test(String.fromCharCode(byte))) set[byte ^ 0x20] = 1;
    return set;
  }

  /** @returns the code point of a plain or an escaped character */
  private character(): number {
    const octal = this.take(/\\(0[0-7]{0,2}|[1-7][0-7]{1,2})/y);
    if (octal) return Number.parseInt(octal[1]!, 8);
    const hex = this.take(/\\x(?:([\da-fA-F]{2})|\{0*((?:10|[\da-fA-F])?[\da-fA-F]{1,4})\})/y);
    if (hex) return Number.parseInt(hex[1] ?? hex[2]!, 16);
    const control = this.take(/\\([afnrtv])/y);
    if (control) return CONTROLS[control[1]!]!;
    const plain = this.take(/[^\\]|\\[^\dA-Za-z\x80-\xff]/y)?.[0];
    if (plain === undefined) throw MALFORMED;
    return plain.charCodeAt(plain.length - 1);
  }
}

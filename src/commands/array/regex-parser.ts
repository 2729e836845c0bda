/**
 * Parses ARGREP's regular expressions into a tree. The syntax and the error texts are those of
 * Redis: POSIX extended regular expressions over bytes, with the extensions of the TRE library.
 * A match is only tested, so groups capture nothing and lazy repetitions equal greedy ones.
 */
import { ReplyError } from '../../resp/reply-error.js';

/** One entry for each byte value: 1 if the byte is in the set. */
export type ByteSet = Uint8Array;
/** Named by its character: `^`, `$`, or the one after a backslash. */
export type Assertion = '^' | '$' | '<' | '>' | 'b' | 'B';

export type Regex =
  | { readonly kind: 'byte'; readonly set: ByteSet }
  | { readonly kind: 'assertion'; readonly assertion: Assertion }
  | { readonly kind: 'sequence' | 'choice'; readonly items: readonly Regex[] }
  | { readonly kind: 'repeat'; readonly item: Regex; readonly min: number; readonly max: number };

const REPEAT_MAX = 255;
const EMPTY: Regex = { kind: 'sequence', items: [] };
const BACKREFERENCE = new ReplyError('ERR regular expression backreferences are not supported');
const APPROXIMATE = new ReplyError('ERR approximate matching in {} is not supported');

/** The POSIX classes, as pairs of a first and a last character. */
const CLASSES = new Map(
  Object.entries({
    alnum: '09AZaz',
    alpha: 'AZaz',
    ascii: '\0\x7f',
    blank: '\t\t  ',
    cntrl: '\0\x1f\x7f\x7f',
    digit: '09',
    graph: '!~',
    lower: 'az',
    print: ' ~',
    punct: '!/:@[`{~',
    space: '\t\r  ',
    upper: 'AZ',
    xdigit: '09AFaf',
  }),
);
const WORD_RANGES = '09AZ__az';
const SHORTHANDS: Record<string, string> = { d: '09', s: '\t\r  ', w: WORD_RANGES };
const CONTROLS: Record<string, string> = {
  a: '\x07',
  e: '\x1b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
};

export const WORD_BYTES = byteSet(WORD_RANGES);

function invalid(reason: string): ReplyError {
  return new ReplyError(`ERR invalid regular expression: ${reason}`);
}

function byteSet(ranges: string, nocase = false, isNegated = false): ByteSet {
  const set = new Uint8Array(256);
  for (let i = 0; i < ranges.length; i += 2)
    set.fill(1, ranges.charCodeAt(i), ranges.charCodeAt(i + 1) + 1);
  for (let upper = 0x41; nocase && upper <= 0x5a; upper++)
    if (set[upper] !== set[upper + 0x20]) set[upper] = set[upper + 0x20] = 1;
  return isNegated ? set.map((bit) => 1 - bit) : set;
}

function oneOf(ranges: string, nocase = false, isNegated = false): Regex {
  return { kind: 'byte', set: byteSet(ranges, nocase, isNegated) };
}

export class PosixParser {
  private at = 0;
  private depth = 0;
  private groups = 0;
  private highestReference = -1;
  private isApproximate = false;
  /** The flag `n`: a dot does not match a newline. */
  private stopsAtNewline = false;

  /** @param source latin1 */
  constructor(
    private readonly source: string,
    private nocase: boolean,
  ) {}

  /** @throws ReplyError */
  parse(): Regex {
    const regex = this.choice();
    if (this.highestReference > this.groups) throw invalid('Invalid back reference');
    if (this.highestReference >= 0) throw BACKREFERENCE;
    if (this.isApproximate) throw APPROXIMATE;
    return regex;
  }

  private choice(): Regex {
    const items = [this.sequence()];
    while (this.take(/\|/y)) items.push(this.sequence());
    return items.length === 1 ? items[0]! : { kind: 'choice', items };
  }

  private sequence(): Regex {
    const items: Regex[] = [];
    for (;;) {
      const c = this.source[this.at];
      if (c === undefined || c === '|' || (c === ')' && this.depth > 0))
        return { kind: 'sequence', items };
      const quoted = this.take(/\\Q(.*?)(?:\\E|$)/sy);
      if (quoted) for (const one of quoted[1]!) items.push(oneOf(one + one, this.nocase));
      else items.push(this.repeated(this.atom()));
    }
  }

  private repeated(atom: Regex): Regex {
    for (let item = atom; ;) {
      const operator = this.take(/[*+?{]/y)?.[0];
      if (operator === undefined) return item;
      const [min, max] =
        operator === '{'
          ? this.bounds()
          : [operator === '+' ? 1 : 0, operator === '?' ? 1 : Infinity];
      if (this.take(/[*+]/y)) throw invalid('Invalid use of repetition operators');
      this.take(/\?/y);
      item = { kind: 'repeat', item, min, max };
    }
  }

  private bounds(): [min: number, max: number] {
    const [written, least, comma, most] = this.take(/(\d*)(,?)(\d*)(?:[ ,](?!$))*/y)!;
    const min = least || comma ? Number(least) : 1;
    const max = comma ? Number(most || Infinity) : min;
    if (min > max) throw invalid('Invalid contents of {}');
    if (min > REPEAT_MAX || (most && max > REPEAT_MAX))
      throw invalid(`Maximum repetition in {} larger than ${REPEAT_MAX}`);
    const costs = this.take(/(?:[-+#~<]|\d+[ids])(?:[-+#~<]|\d+[ids]?|[ ,](?!$))*/y);
    if (costs) this.isApproximate = true;
    if (this.at === this.source.length) throw invalid("Missing '}'");
    if ((written === '' && !costs) || !this.take(/\}/y)) throw invalid('Invalid contents of {}');
    return [min, max];
  }

  private atom(): Regex {
    const c = this.source[this.at]!;
    // An operator without an operand repeats the empty string.
    if ('*+?{'.includes(c)) return EMPTY;
    this.at++;
    if (c === '(') return this.group();
    if (c === '[') return this.bracket();
    if (c === '\\') return this.escape();
    if (c === '.') return oneOf(this.stopsAtNewline ? '\n\n' : '', false, true);
    if (c === '^' || c === '$') return { kind: 'assertion', assertion: c };
    return oneOf(c + c, this.nocase);
  }

  /** `(…)`, `(?flags:…)`, or `(?flags)` or `(?#comment)` with the rest of the enclosing group. */
  private group(): Regex {
    const { nocase, stopsAtNewline } = this;
    let isEnclosed = true;
    if (this.take(/\?/y)) {
      const head = this.take(/([inrU]*)([-inrU]*)(:|\)|#[^)]*\))/y);
      if (!head) throw invalid('Invalid regexp');
      const flag = (name: string, old: boolean) =>
        !head[2]!.includes(name) && (old || head[1]!.includes(name));
      this.nocase = flag('i', nocase);
      this.stopsAtNewline = flag('n', stopsAtNewline);
      isEnclosed = head[3] === ':';
    } else this.groups++;
    if (isEnclosed) this.depth++;
    const regex = this.choice();
    if (isEnclosed && !this.take(/\)/y)) throw invalid("Missing ')'");
    if (isEnclosed) this.depth--;
    this.nocase = nocase;
    this.stopsAtNewline = stopsAtNewline;
    return regex;
  }

  /** A backslash is an ordinary character here, and so is a `]` that comes first. */
  private bracket(): Regex {
    const isNegated = this.take(/\^/y) !== null;
    let ranges = '';
    while (ranges === '' || !this.take(/\]/y)) ranges += this.bracketItem(ranges === '');
    return oneOf(ranges, this.nocase, isNegated);
  }

  private bracketItem(isFirst: boolean): string {
    if (this.at >= this.source.length) throw invalid("Missing ']'");
    const range = this.take(/(.)-([^\]])/sy);
    if (range) {
      if (range[1]! > range[2]!) throw invalid('Invalid character range');
      return range[1]! + range[2]!;
    }
    if (this.take(/\[[.=]/y)) throw invalid('Unknown collating element');
    if (this.take(/\[:/y)) {
      const ranges = CLASSES.get(this.take(/([^:]*):.?/sy)?.[1] ?? '');
      if (ranges === undefined) throw invalid('Unknown character class name');
      return ranges;
    }
    if (!isFirst && this.take(/-[^\]]/y)) throw invalid('Invalid character range');
    return this.source[this.at++]!.repeat(2);
  }

  private escape(): Regex {
    const c = this.source[this.at++];
    if (c === undefined) throw invalid('Trailing backslash');
    if (c === '<' || c === '>' || c === 'b' || c === 'B')
      return { kind: 'assertion', assertion: c };
    if (c === 'x') return this.hexadecimal();
    if (c >= '0' && c <= '9') this.highestReference = Math.max(this.highestReference, Number(c));
    const shorthand = SHORTHANDS[c.toLowerCase()];
    if (shorthand !== undefined) return oneOf(shorthand, false, c < 'a');
    return oneOf((CONTROLS[c] ?? c).repeat(2), this.nocase);
  }

  private hexadecimal(): Regex {
    const digits = this.take(/\{([\da-f]{0,8})\}|(?!\{)([\da-f]{0,2})/iy);
    if (!digits) throw invalid("Missing '}'");
    const code = Number.parseInt(digits[1] || digits[2] || '0', 16);
    return oneOf(code > 0xff ? '' : String.fromCharCode(code, code), this.nocase);
  }

  /** Consumes the token if it comes next. @param token a sticky expression */
  private take(token: RegExp): RegExpExecArray | null {
    token.lastIndex = this.at;
    const match = token.exec(this.source);
    if (match) this.at = token.lastIndex;
    return match;
  }
}

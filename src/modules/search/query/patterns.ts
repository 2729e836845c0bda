/**
 * The lowest layer of the query parser: terms, tags, and their quotes, escapes, parameters and `*`.
 *
 *     term = ["*"] (word | $param | "quoted") ["*"] | w'glob'
 *     tag  = ["*"] part { " " part } ["*"] | w'glob'
 *     part = characters | $param | "quoted"
 *
 * A backslash escapes punctuation and whitespace, also inside quotes and in the value of a
 * parameter. `*` and `$` have no special meaning in those two places.
 */
import { checkLimit } from '../limits.js';
import { QUOTED, QueryScanner, unescapedValue } from '../scanner.js';
import { unescaped } from '../text/words.js';
import type { Pattern, QueryOptions } from './tree.js';

/** A word or a `$param`: letters, digits, `_`, non-ASCII bytes and escapes. */
export const TERM = /\$?(?:[\w\x80-\xff]|\\[\t-\r -/:-@[-`{-~])+/y;
/** What starts a fuzzy term, a group, a field, a range, an optional term or a quoted string. */
const OPERATOR = /[%(@[~']/;
/** A minus before anything but a number, such as `-1`, `-.5` or `-inf`. */
const NEGATION = /-(?!\.?\d|inf\b)./;
/** Anything but whitespace, a backslash, and the characters that end a part of a tag. */
const TAG_CHARACTER = /[^\t-\r \\|{}*"]/;
const TAG_ESCAPE = /\\[^A-Za-z0-9]/;
/**
 * Characters and escapes that do not start like an operator, a negation or `w'glob'`.
 * Redis requires an escape before all punctuation in a tag. Here it is optional where the character
 * cannot be meant as syntax, as in `ab-12`.
 */
const TAG_PART = new RegExp(
  `(?!${OPERATOR.source}|${NEGATION.source}|w')(?:${TAG_CHARACTER.source}|${TAG_ESCAPE.source})+`,
  'sy',
);
const WILDCARD = new RegExp(`w(?:${QUOTED.source})`, 'sy');

export class PatternScanner extends QueryScanner {
  protected readonly isDialect1: boolean;
  private parts = 0;

  constructor(
    text: string,
    protected readonly options: QueryOptions,
  ) {
    super(text, options.params);
    this.isDialect1 = options.dialect === 1;
  }

  /** Counts a term or operator toward the limit on the size of a query. */
  protected counted<T>(part: T): T {
    checkLimit('parts in a query', ++this.parts);
    return part;
  }

  /** A term of a TEXT field, not yet case-folded. */
  protected term(): Pattern {
    if (!this.isDialect1 && this.sees(/w'/y) && !this.sees(WILDCARD)) throw this.error();
    return this.wildcard() ?? this.affixed(() => this.literal());
  }

  /** One tag, not yet case-folded. Any whitespace between its parts stands for one space. */
  protected tag(): Pattern {
    return (
      this.wildcard() ??
      this.affixed(() => {
        let text = this.tagPart();
        while (/^[\t-\r ]/.test(this.text.charAt(this.at)) && !/^[|}*]?$/.test(this.peek()))
          text += ` ${this.counted(this.tagPart())}`;
        return text;
      })
    );
  }

  /** The value of a word, a parameter or a quoted string. */
  protected literal(): string {
    return this.quoted() ?? this.parameter() ?? unescapedValue(this.need(TERM));
  }

  protected quoted(): string | undefined {
    const raw = this.match(QUOTED);
    return raw && unescapedValue(raw.slice(1, -1));
  }

  private parameter(): string | undefined {
    if (this.isDialect1 || this.peek() !== '$') return undefined;
    return unescapedValue(this.param(this.need(TERM).slice(1)));
  }

  private tagPart(): string {
    const value = this.quoted() ?? this.parameter();
    if (value !== undefined) return value;
    const { at } = this;
    const raw = this.need(TAG_PART);
    // A parameter cannot be a part of a word, and `user:$id` is not meant literally.
    for (const { 1: name, index } of raw.matchAll(/\\.|\$(\w+)/gs))
      if (!this.isDialect1 && this.options.params.has(name))
        throw this.error(undefined, at + index);
    return unescaped(raw);
  }

  /** `w'…'`. Only `*` and `?` are special, so `[` and a trailing backslash are escaped for the glob matcher. */
  private wildcard(): Pattern | undefined {
    const raw = this.match(WILDCARD)?.slice(2, -1);
    if (raw === undefined) return undefined;
    const text = raw[0] === '$' && !this.isDialect1 ? this.param(raw.slice(1)) : raw;
    return {
      kind: 'glob',
      text: text.replace(/\\.|[[\\]/gs, (part) => (part.length === 1 ? `\\${part}` : part)),
    };
  }

  /** A value with an optional `*` directly before it, directly after it, or both. */
  private affixed(value: () => string): Pattern {
    const before = this.match(/\*(?![\0- ])/y) ?? '';
    const text = value();
    const isAttached = this.text[this.at] === '*' && !this.followsBlank();
    const after = isAttached ? this.need(/\*(?!\*)/y) : '';
    if (before + after === '') return { kind: 'word', text };
    // An affix shorter than `search-min-prefix` becomes the empty affix, which matches nothing.
    if (text.length < this.options.minPrefix) return { kind: 'glob', text: '', isAffix: true };
    const literal = text.replace(/[*?[\\]/g, '\\$&');
    return { kind: 'glob', text: before + literal + after, isAffix: true };
  }

  /** Whether unescaped whitespace comes directly before the position. */
  private followsBlank(): boolean {
    const { text, at } = this;
    let start = at - 1;
    while (text[start - 1] === '\\') start--;
    return this.isBlank(text.charCodeAt(at - 1)) && (at - start) % 2 === 1;
  }
}

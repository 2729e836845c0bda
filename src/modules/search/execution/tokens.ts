/**
 * A cursor over the arguments of a search command, or over a counted list within them, such as
 * `RETURN 2 a b`. Unlike ArgCursor it holds strings, because a query can outlive the read buffer.
 */
import type { Args } from '../../../resp/args.js';
import { ReplyError } from '../../../resp/reply-error.js';
import { checkLimit } from '../limits.js';
import { LANGUAGES } from '../text/languages.js';
import { numberOf } from '../value.js';

/** For each keyword, the function that parses its arguments. */
export type Options = Readonly<Record<string, () => unknown>>;

const KEYWORD_MAX = 32;

export class Tokens {
  private at = 0;

  /** @param option the most recent keyword, for error messages */
  constructor(
    readonly all: readonly string[],
    private option: string,
  ) {}

  static of(args: Args, first: number): Tokens {
    checkLimit('arguments', args.count);
    const all: string[] = [];
    for (let i = first; i < args.count; i++) all.push(args.text(i));
    return new Tokens(all, args.text(0));
  }

  get hasNext(): boolean {
    return this.at < this.all.length;
  }

  get remaining(): number {
    return this.all.length - this.at;
  }

  /** The next argument in upper case, without consuming it. */
  get keyword(): string {
    return this.hasNext ? this.all[this.at].slice(0, KEYWORD_MAX).toUpperCase() : '';
  }

  take(keyword: string): boolean {
    if (this.keyword !== keyword) return false;
    this.option = keyword;
    this.at++;
    return true;
  }

  expect(keyword: string): void {
    if (!this.take(keyword)) throw this.bad(`Expected ${keyword}`);
  }

  /** Parses options until an argument is in none of the tables. */
  options(...tables: Options[]): this {
    for (;;) {
      const { keyword } = this;
      const table = tables.find((each) => keyword in each);
      if (table === undefined) return this;
      this.take(keyword);
      table[keyword]();
    }
  }

  end(): void {
    if (this.hasNext) throw new ReplyError(`Unknown argument \`${this.text().slice(0, 128)}\``);
  }

  text(): string {
    if (!this.hasNext) throw this.bad('Expected an argument, but none provided');
    return this.all[this.at++];
  }

  /** A property name, without its optional `@`. */
  property(): string {
    return this.text().replace(/^@/, '');
  }

  /** Parses an optional ASC or DESC. @returns 1, or -1 for DESC */
  direction(): number {
    return !this.take('ASC') && this.take('DESC') ? -1 : 1;
  }

  number(min = 0, max = Number.MAX_SAFE_INTEGER): number {
    const n = numberOf(this.text());
    if (Number.isNaN(n)) throw this.bad('Could not convert argument to expected type');
    if (n < min || n > max) throw this.bad('Value is outside acceptable bounds');
    return n;
  }

  integer(min?: number, max?: number): number {
    const n = this.number(min, max);
    if (!Number.isInteger(n)) throw this.bad('Could not convert argument to expected type');
    return n;
  }

  oneOf<const Word extends string>(words: readonly Word[]): Word {
    const word = this.text().toUpperCase() as Word;
    if (!words.includes(word)) throw this.bad(`Expected one of ${words.join(', ')}`);
    return word;
  }

  language(): string {
    const language = this.text().toLowerCase();
    if (!LANGUAGES.includes(language)) throw new ReplyError('Invalid language');
    return language;
  }

  /** The next `count` arguments. By default the count is read first. */
  texts(count = this.integer()): string[] {
    const texts: string[] = [];
    while (texts.length < count) texts.push(this.text());
    return texts;
  }

  list(): Tokens {
    return new Tokens(this.texts(), this.option);
  }

  /** A new cursor at the first argument. */
  rewound(): Tokens {
    return new Tokens(this.all, this.option);
  }

  /** Calls `read` until no argument is left. */
  each<T>(read: (tokens: Tokens) => T): T[] {
    const items: T[] = [];
    while (this.hasNext) items.push(read(this));
    return items;
  }

  bad(reason: string): ReplyError {
    return new ReplyError(`Bad arguments for ${this.option}: ${reason}`);
  }
}

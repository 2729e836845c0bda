/** What the parsers of queries and of expressions share: a place in a text, and the depth of nesting. */
import { ReplyError } from '../../resp/reply-error.js';
import { checkLimit } from './limits.js';

export const QUOTED = /"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'/sy;
export const WORD = /(?:[\w\x80-\xff]|\\.)+/sy;

export class Scanner {
  protected at = 0;
  private depth = 0;

  constructor(
    protected readonly text: string,
    private readonly params?: ReadonlyMap<string, string>,
  ) {
    checkLimit('bytes in a query', text.length);
  }

  /** Passes blanks over. @returns the next character; empty at the end */
  protected peek(): string {
    while (this.text.charCodeAt(this.at) <= 32) this.at++;
    return this.text.charAt(this.at);
  }

  protected take(token: string): boolean {
    this.peek();
    if (!this.text.startsWith(token, this.at)) return false;
    this.at += token.length;
    return true;
  }

  protected expect(token: string): void {
    if (!this.take(token)) throw this.error();
  }

  /** @param pattern a sticky one */
  protected sees(pattern: RegExp): string | undefined {
    this.peek();
    pattern.lastIndex = this.at;
    return pattern.exec(this.text)?.[0];
  }

  protected match(pattern: RegExp): string | undefined {
    const found = this.sees(pattern);
    this.at += found?.length ?? 0;
    return found;
  }

  protected need(pattern: RegExp): string {
    const found = this.match(pattern);
    if (found === undefined) throw this.error();
    return found;
  }

  protected param(name: string): string {
    const value = this.params?.get(name);
    if (value === undefined) throw new ReplyError(`No such parameter \`${name}\``);
    return value;
  }

  protected nested<T>(parse: () => T): T {
    checkLimit('levels of nesting', ++this.depth);
    const parsed = parse();
    this.depth--;
    return parsed;
  }

  protected error(what = 'Syntax error', at = this.at): ReplyError {
    const ahead = /^\W?(\w+)/.exec(this.text.slice(at, at + 100))?.[1];
    const near =
      ahead ??
      this.text
        .slice(Math.max(0, at - 100), at)
        .match(/\w+/g)
        ?.at(-1) ??
      '';
    return new ReplyError(`${what} at offset ${at} near ${near}`);
  }
}

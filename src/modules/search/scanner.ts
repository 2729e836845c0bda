/** What the parsers of queries and of expressions share: parameters, limits, and the form of syntax errors. */
import { ReplyError } from '../../resp/reply-error.js';
import { Scanner } from '../../text/scanner.js';
import { checkLimit } from './limits.js';

export const QUOTED = /"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'/sy;
export const WORD = /(?:[\w\x80-\xff]|\\.)+/sy;
/** A backslash before ASCII whitespace or punctuation. Before any other character it is literal. */
const ESCAPE = /\\([\t-\r -/:-@[-`{-~])/g;

export function unescapedValue(text: string): string {
  return text.replace(ESCAPE, '$1');
}

export class QueryScanner extends Scanner {
  private depth = 0;

  constructor(
    text: string,
    private readonly params?: ReadonlyMap<string, string>,
  ) {
    super(text);
    checkLimit('bytes in a query', text.length);
  }

  protected isBlank(code: number): boolean {
    return code <= 32;
  }

  protected expect(token: string): void {
    if (!this.take(token)) throw this.error();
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

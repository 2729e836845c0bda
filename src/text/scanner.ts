/**
 * The base of hand-written parsers: a position in a string, and ways to look at and consume tokens.
 * Every method first skips whitespace. Patterns must be sticky (flag `y`), so they match only at the
 * position. Grammar, limits and error texts belong to the subclass: search queries, JSONPath, and the
 * FILTER of VSIM.
 */
export abstract class Scanner {
  protected at = 0;

  constructor(protected readonly text: string) {}

  /** @param code a UTF-16 code unit; NaN at the end of the text */
  protected abstract isBlank(code: number): boolean;

  /** @returns the next character; empty at the end */
  protected peek(): string {
    while (this.isBlank(this.text.charCodeAt(this.at))) this.at++;
    return this.text.charAt(this.at);
  }

  /** Consumes `token` if it comes next. */
  protected take(token: string): boolean {
    this.peek();
    if (!this.text.startsWith(token, this.at)) return false;
    this.at += token.length;
    return true;
  }

  /** @returns what `pattern` matches here, without consuming it */
  protected sees(pattern: RegExp): string | undefined {
    this.peek();
    pattern.lastIndex = this.at;
    return pattern.test(this.text) ? this.text.slice(this.at, pattern.lastIndex) : undefined;
  }

  /** Consumes and returns what `pattern` matches here. */
  protected match(pattern: RegExp): string | undefined {
    const found = this.sees(pattern);
    this.at += found?.length ?? 0;
    return found;
  }
}

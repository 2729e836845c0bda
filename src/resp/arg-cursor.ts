/**
 * Reads a command's options from left to right. `take` consumes a keyword if it is next, and the
 * other methods consume one value each:
 *
 *     while (cursor.hasNext) {
 *       if (cursor.take('REPLACE')) replaces = true;
 *       else if (cursor.take('COUNT')) count = cursor.int();
 *       else throw SYNTAX_ERROR;
 *     }
 *
 * The first bad argument throws, which gives Redis's order of errors. Hot commands such as SET
 * index their Args directly instead, to avoid the allocation.
 */
import type { Args } from './args.js';
import { SYNTAX_ERROR } from './errors.js';
import type { ReplyError } from './reply-error.js';

export class ArgCursor {
  /**
   * @param at the index of the next argument
   * @param missing the error for reading past the last argument
   */
  constructor(
    readonly args: Args,
    public at: number,
    private readonly missing: ReplyError = SYNTAX_ERROR,
  ) {}

  get hasNext(): boolean {
    return this.at < this.args.count;
  }

  /**
   * Consumes the next argument if it is `keyword` (see `Args.is`).
   * @param values how many arguments must follow for the keyword to match
   */
  take(keyword: string, values = 0): boolean {
    const isMatch = this.at + values < this.args.count && this.args.is(this.at, keyword);
    if (isMatch) this.at++;
    return isMatch;
  }

  /** Consumes `count` arguments. @returns the index of the first */
  next(count = 1, missing: ReplyError = this.missing): number {
    const first = this.at;
    if (first + count > this.args.count) throw missing;
    this.at += count;
    return first;
  }

  text(): string {
    return this.args.text(this.next());
  }

  view(): Buffer {
    return this.args.view(this.next());
  }

  int(error?: ReplyError): number {
    return this.args.int(this.next(), error);
  }

  int64(error?: ReplyError): bigint {
    return this.args.int64(this.next(), error);
  }

  /** @param error for both a malformed and an out-of-range value */
  intWithin(min: number, max: number, error: ReplyError): number {
    return this.args.intWithin(this.next(), min, max, error, error);
  }

  double(error?: ReplyError): number {
    return this.args.double(this.next(), error);
  }
}

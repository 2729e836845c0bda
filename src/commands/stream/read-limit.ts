/** How much more XREAD and XREADGROUP may answer: COUNT of each stream, MAXCOUNT and MAXSIZE of all together. */

import type { Args } from '../../resp/args.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { ReadOptions } from './read-options.js';

export class ReadLimit {
  /** Entries of the stream that is being read. */
  taken = 0;
  private total = 0;
  private begun = 0;
  private readonly start: number;

  constructor(
    private readonly reply: ReplyWriter,
    private readonly options: ReadOptions,
  ) {
    this.start = reply.size;
  }

  /** Whether no further stream gets a turn. */
  get isFull(): boolean {
    const { maxCount, maxBytes } = this.options;
    if (maxCount !== 0 && this.total >= maxCount) return true;
    return maxBytes !== 0 && this.total > 0 && this.reply.size - this.start >= maxBytes;
  }

  /** Whether this stream may give another entry. */
  get isOpen(): boolean {
    return this.taken === 0 || (this.taken !== this.options.count && !this.isFull);
  }

  /** Begins the entries of the stream at an argument. */
  begin(args: Args, key: number): void {
    const { reply } = this;
    if (!reply.resp3) reply.array(2);
    reply.bulk(args.buf, args.off(key), args.len(key));
    this.begun = reply.beginDeferred();
    this.taken = 0;
  }

  take(): void {
    this.taken++;
    this.total++;
  }

  end(): void {
    this.reply.endDeferred(this.begun, 'array', this.taken);
  }
}

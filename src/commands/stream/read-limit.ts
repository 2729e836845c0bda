/**
 * Tracks the reply limits of XREAD and XREADGROUP: COUNT per stream, MAXCOUNT and MAXSIZE overall.
 */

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

  /** Whether an overall limit is reached, so that no further stream is read. */
  get isFull(): boolean {
    const { maxCount, maxBytes } = this.options;
    if (maxCount !== 0 && this.total >= maxCount) return true;
    return maxBytes !== 0 && this.total > 0 && this.reply.size - this.start >= maxBytes;
  }

  /** Whether another entry of the current stream may be added. */
  get isOpen(): boolean {
    return this.taken === 0 || (this.taken !== this.options.count && !this.isFull);
  }

  /** Starts the part of the reply for the stream at argument `key`. */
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

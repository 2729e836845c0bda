/** Floating-point replies whose digits the command has formatted itself. */
import type { ReplyWriter } from '../resp/reply-writer.js';

/**
 * Replies with a preformatted number: a bulk string in RESP2, a double with the same digits in
 * RESP3.
 */
export function replyDecimal(reply: ReplyWriter, text: string): void {
  if (!reply.resp3) {
    reply.bulkText(text);
    return;
  }
  const line = Buffer.from(`,${text}\r\n`, 'latin1');
  reply.raw(line, 0, line.length);
}

/** Floating-point replies whose digits the command has formatted itself. */
import type { ReplyWriter } from '../resp/reply-writer.js';

/**
 * Replies with a preformatted number: a bulk string in RESP2, a double with the same digits in
 * RESP3.
 */
export function replyDecimal(reply: ReplyWriter, text: string): void {
  replyDecimalBytes(reply, Buffer.from(text, 'latin1'), text.length);
}

export function replyDecimalBytes(reply: ReplyWriter, text: Uint8Array, length: number): void {
  if (!reply.resp3) {
    reply.bulk(text, 0, length);
    return;
  }
  reply.raw(DOUBLE_TYPE, 0, 1);
  reply.raw(text, 0, length);
  reply.endBulk();
}

const DOUBLE_TYPE = Buffer.from(',');

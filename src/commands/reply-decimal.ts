import type { ReplyWriter } from '../resp/reply-writer.js';

/** Replies a number that is text already: a double in RESP3, spelled the same as in RESP2. */
export function replyDecimal(reply: ReplyWriter, text: string): void {
  if (!reply.resp3) {
    reply.bulkText(text);
    return;
  }
  const line = Buffer.from(`,${text}\r\n`, 'latin1');
  reply.raw(line, 0, line.length);
}

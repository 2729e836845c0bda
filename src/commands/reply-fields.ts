/** Replies that are maps with fixed field names. */
import type { ReplyWriter } from '../resp/reply-writer.js';

/** Fields whose value is undefined are omitted. */
export function replyFields(
  reply: ReplyWriter,
  fields: Readonly<Record<string, string | number | readonly string[] | undefined>>,
): void {
  let present = 0;
  for (const name in fields) if (fields[name] !== undefined) present++;
  reply.map(present);
  for (const name in fields) {
    const value = fields[name];
    if (value === undefined) continue;
    reply.bulkText(name);
    if (typeof value === 'number') reply.int(value);
    else if (typeof value === 'string') reply.bulkText(value);
    else reply.bulkTexts(value);
  }
}

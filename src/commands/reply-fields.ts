/** Replies that are a map with fixed names. */
import type { ReplyWriter } from '../resp/reply-writer.js';

/** What is undefined is left out. */
export function replyFields(
  reply: ReplyWriter,
  fields: Readonly<Record<string, string | number | readonly string[] | undefined>>,
): void {
  const present = Object.entries(fields).filter(([, value]) => value !== undefined);
  reply.map(present.length);
  for (const [name, value] of present) {
    reply.bulkText(name);
    if (typeof value === 'number') reply.int(value);
    else if (typeof value === 'string') reply.bulkText(value);
    else reply.bulkTexts(value!);
  }
}

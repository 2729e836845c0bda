/** Ranges of a list as replies. */

import type { List } from '../../keyspace/list/list.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import { replyElements } from '../reply-listpack.js';
import { cursor } from './windows.js';

/** Replies with `n` elements starting at `index`. The range must lie within the list. */
export function replyRange(reply: ReplyWriter, list: List, index: number, n: number): void {
  reply.array(n);
  if (n === 0) return;
  cursor.seek(list, index);
  let left = n;
  for (;;) {
    const run = Math.min(left, cursor.run);
    if (cursor.isPlain) {
      cursor.read();
      reply.bulk(cursor.buf, cursor.off, cursor.len);
    } else {
      replyElements(reply, cursor.listpack, cursor.position, run, 1);
    }
    left -= run;
    if (left === 0) return;
    cursor.nextNode();
  }
}

/** Replies with the last `n` elements, the last one first. */
export function replyFromTail(reply: ReplyWriter, list: List, n: number): void {
  reply.array(n);
  if (n === 0) return;
  cursor.seek(list, list.length - 1);
  for (let left = n; left > 0; left--) {
    cursor.read();
    reply.bulk(cursor.buf, cursor.off, cursor.len);
    if (left > 1) cursor.prev();
  }
}

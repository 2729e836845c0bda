/**
 * Elements as replies, written straight from the listpack that holds them.
 *
 * The loop over short strings reads the format itself: calls would be most of the cost.
 * Guarded by `npm run bench -- much`.
 */
import { elementBytes, type Listpack } from '../datastructs/listpack.js';
import type { ReplyWriter } from '../resp/reply-writer.js';

/** First byte of a listpack's strings of up to 63 bytes: this and the length … */
const STRING6 = 0x80;
/** … and the one that comes after them. */
const STRING6_END = 0xc0;

/** `n` elements from position `p` on. @param step 1: each, 2: every second one */
export function replyElements(
  reply: ReplyWriter,
  listpack: Listpack,
  p: number,
  n: number,
  step: 1 | 2,
): void {
  const { buf, off } = listpack.range;
  let at = off + p;
  for (let i = 0; i < n; i++) {
    if (step === 2 && i > 0) at += elementBytes(buf, at);
    const b = buf[at]!;
    if (b >= STRING6 && b < STRING6_END) {
      const len = b - STRING6;
      reply.bulk(buf, at + 1, len);
      at += len + 2;
    } else {
      listpack.read(at - off);
      reply.bulk(listpack.buf, listpack.off, listpack.len);
      at += elementBytes(buf, at);
    }
  }
}

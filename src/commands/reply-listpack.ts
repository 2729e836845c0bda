/**
 * Elements as replies, written straight from the listpack that holds them.
 *
 * The loop over short strings reads the format itself: calls would be most of the cost.
 * Guarded by `npm run bench -- much`.
 */

import { elementBytes, type Listpack } from '../datastructs/listpack.js';
import { scratch } from '../datastructs/memory/scratch.js';
import { LastView } from '../datastructs/memory/views.js';
import type { ReplyWriter } from '../resp/reply-writer.js';

/** First byte of a listpack's strings of up to 63 bytes: this and the length … */
const STRING6 = 0x80;
/** … and the one that comes after them. */
const STRING6_END = 0xc0;

/** What comes before such a string, by its length, as a word: `$7\r\n`, or `$12\r` without its line feed. */
const HEADS = Int32Array.from({ length: STRING6_END - STRING6 }, (_, len) =>
  Buffer.from(`$${len}\r\n`).readInt32LE(),
);
const CRLF = 0x0a0d;
/** Bytes that one of them takes at most, in the listpack or as a reply. */
const SHORT_MAX_BYTES = 70;

const SOURCE = scratch(new LastView());
const TARGET = scratch(new LastView());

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
  let { pos } = reply;
  const lastAt = lastPlace(SOURCE, buf);
  let lastPos = lastPlace(TARGET, reply.buf);
  const from = SOURCE.view;
  let to = TARGET.view;
  for (let i = 0; i < n; i++) {
    if (step === 2 && i > 0) at += elementBytes(buf, at);
    const b = buf[at]!;
    if (b >= STRING6 && b < STRING6_END && pos < lastPos && at < lastAt) {
      const len = b - STRING6;
      pos = writeShort(from, at + 1, len, to, pos);
      at += len + 2;
    } else {
      reply.pos = pos;
      listpack.read(at - off);
      reply.bulk(listpack.buf, listpack.off, listpack.len);
      at += elementBytes(buf, at);
      pos = reply.pos;
      lastPos = lastPlace(TARGET, reply.buf);
      to = TARGET.view;
    }
  }
  reply.pos = pos;
}

/** Below this, a short string lies within the buffer's view; 0: it has none. */
function lastPlace(last: LastView, buf: Uint8Array): number {
  return last.finds(buf) ? buf.length - SHORT_MAX_BYTES : 0;
}

/** Writes a bulk string, and maybe some bytes behind it that mean nothing. @returns where it ends */
function writeShort(from: DataView, off: number, len: number, to: DataView, pos: number): number {
  to.setInt32(pos, HEADS[len]!, true);
  let at = pos + 4;
  if (len >= 10) to.setUint8(at++, 10);
  for (let i = 0; i < len; i += 4) to.setInt32(at + i, from.getInt32(off + i, true), true);
  to.setUint16(at + len, CRLF, true);
  return at + len + 2;
}

/**
 * Writes elements from a listpack directly into a reply.
 *
 * The loop decodes short strings inline, because function calls would be most of the cost. Guarded
 * by `npm run bench -- large-values`.
 */

import { elementBytes, type Listpack } from '../datastructs/listpack.js';
import { viewOf } from '../datastructs/memory/views.js';
import type { ReplyWriter } from '../resp/reply-writer.js';

/** Header byte of a listpack string of up to 63 bytes: this value plus the length. */
const STRING6 = 0x80;
/** The first header byte past that range. */
const STRING6_END = 0xc0;

/**
 * The first four bytes of the bulk header for each length: `$7\r\n`, or `$12\r` without the line
 * feed.
 */
const HEADS = Int32Array.from({ length: STRING6_END - STRING6 }, (_, len) =>
  Buffer.from(`$${len}\r\n`).readInt32LE(),
);
const CRLF = 0x0a0d;
/** The most bytes that a short string occupies, in the listpack or in the reply. */
const SHORT_MAX_BYTES = 70;

/** `n` elements from position `p` on. @param step 1: each, 2: every second one, and so on */
export function replyElements(
  reply: ReplyWriter,
  listpack: Listpack,
  p: number,
  n: number,
  step: number,
): void {
  const { buf, off } = listpack.range;
  let at = off + p;
  let { pos } = reply;
  const lastAt = lastPlace(buf);
  let lastPos = lastPlace(reply.buf);
  const from = viewOf(buf);
  let to = viewOf(reply.buf);
  for (let i = 0; i < n; i++) {
    if (i > 0) for (let k = 1; k < step; k++) at += elementBytes(buf, at);
    const b = buf[at]!;
    if (b >= STRING6 && b < STRING6_END && pos < lastPos && at < lastAt) {
      const len = b - STRING6;
      pos = writeShort(from!, at + 1, len, to!, pos);
      at += len + 2;
    } else {
      reply.pos = pos;
      listpack.read(at - off);
      reply.bulk(listpack.buf, listpack.off, listpack.len);
      at += elementBytes(buf, at);
      pos = reply.pos;
      lastPos = lastPlace(reply.buf);
      to = viewOf(reply.buf);
    }
  }
  reply.pos = pos;
}

/** The offset below which a short string fits in the buffer's DataView; 0 if there is no view. */
function lastPlace(buf: Uint8Array): number {
  return viewOf(buf) === undefined ? 0 : buf.length - SHORT_MAX_BYTES;
}

/** Writes a bulk string, possibly followed by garbage bytes. @returns the end of the bulk string */
function writeShort(from: DataView, off: number, len: number, to: DataView, pos: number): number {
  to.setInt32(pos, HEADS[len]!, true);
  let at = pos + 4;
  if (len >= 10) to.setUint8(at++, 10);
  for (let i = 0; i < len; i += 4) to.setInt32(at + i, from.getInt32(off + i, true), true);
  to.setUint16(at + len, CRLF, true);
  return at + len + 2;
}

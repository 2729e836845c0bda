/**
 * Checks that the heap has room for replies as text. Their strings are outside the heap until they
 * are formatted. Their number has been checked while they were parsed (server/network/link.ts).
 */
import { constants } from 'node:buffer';
import { whenFits } from '../platform/heap-room.js';
import { TOO_LARGE, type TypedReply } from '../resp/reply-tagger.js';
import { HttpError } from './http.js';

/** A string is decoded, quoted, and joined with the others. */
const COPIES = 3;
/** The longest escape for one byte, as in `\u0000`. */
const ESCAPE_LENGTH = 6;
const SPACE = 0x20;
const DELETE = 0x7f;

/** @throws HttpError */
export function expectRoomForText(replies: readonly TypedReply[]): void {
  const size = { length: 0, isWide: false };
  for (const reply of replies) measure(reply, size);
  const bytes = COPIES * size.length * (size.isWide ? 2 : 1);
  if (size.length > constants.MAX_STRING_LENGTH || whenFits(bytes) !== 'now')
    throw new HttpError(400, String(TOO_LARGE.bytes));
}

/** One character beyond ASCII can make V8 store the whole text as UTF-16. */
function measure(reply: TypedReply, size: { length: number; isWide: boolean }): void {
  if ('items' in reply) for (const item of reply.items) measure(item, size);
  if (!('bytes' in reply)) return;
  const { bytes } = reply;
  let { length } = bytes;
  for (let i = 0; i < bytes.length; i++) {
    const byte = bytes[i]!;
    if (byte < SPACE) length += ESCAPE_LENGTH - 1;
    else if (byte >= DELETE) size.isWide = true;
  }
  size.length += length;
}

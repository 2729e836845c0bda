/**
 * The reply size limit for SRANDMEMBER, HRANDFIELD and ZRANDMEMBER with a negative count, which
 * sample with repetition. Redis has no limit: a count of -2^62 makes it run out of memory.
 */
import { ReplyError } from '../resp/reply-error.js';
import type { ReplyWriter } from '../resp/reply-writer.js';

const MAX_DRAWN_BYTES = 512 * 1024 * 1024;
const DRAWN_TOO_MUCH = new ReplyError('ERR value is out of range, the reply would be over 512 MB');

/**
 * Call before each random pick.
 * @throws ReplyError if the reply is over the limit or has been abandoned
 */
export function checkDrawn(reply: ReplyWriter): void {
  if (reply.size > MAX_DRAWN_BYTES || reply.isAbandoned) throw DRAWN_TOO_MUCH;
}

/**
 * A cache of serialized replies about commands and modules. Declarations never change, and many clients
 * request them on connect.
 */
import { ownBytes } from '../../datastructs/memory/own-bytes.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';

type Describe<Subject> = (reply: ReplyWriter, subject: Subject) => void;

/** @returns a memoized `describe`, whose cached bytes live as long as their subject */
export function keptReplies<Subject extends object>(
  describe: Describe<Subject>,
): Describe<Subject> {
  const resp2 = new WeakMap<Subject, Buffer>();
  const resp3 = new WeakMap<Subject, Buffer>();
  return (reply, subject) => {
    const kept = reply.resp3 ? resp3 : resp2;
    const bytes = kept.get(subject);
    if (bytes !== undefined) {
      reply.raw(bytes, 0, bytes.length);
      return;
    }
    const { buf, pos, overflow } = reply;
    const chunks = overflow.length;
    describe(reply, subject);
    // A reply that ran past the end of the buffer is not cached this time.
    const isWhole = reply.buf === buf && overflow.length === chunks && !reply.isAbandoned;
    if (isWhole) kept.set(subject, ownBytes(buf, pos, reply.pos - pos));
  };
}

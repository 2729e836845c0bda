/**
 * A cache of serialized replies about commands. Declarations never change, and many clients request
 * them on connect.
 */
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { Command } from '../../server/api/command-table.js';

type Describe = (reply: ReplyWriter, command: Command) => void;

/** @returns a memoized `describe`, whose cached bytes live as long as the command */
export function keptReplies(describe: Describe): Describe {
  const resp2 = new WeakMap<Command, Buffer>();
  const resp3 = new WeakMap<Command, Buffer>();
  return (reply, command) => {
    const kept = reply.resp3 ? resp3 : resp2;
    const bytes = kept.get(command);
    if (bytes !== undefined) {
      reply.raw(bytes, 0, bytes.length);
      return;
    }
    const { buf, pos, overflow } = reply;
    const chunks = overflow.length;
    describe(reply, command);
    // A reply that ran past the end of the buffer is not cached this time.
    const isWhole = reply.buf === buf && overflow.length === chunks && !reply.isAbandoned;
    if (isWhole) kept.set(command, Buffer.from(buf.subarray(pos, reply.pos)));
  };
}

/** Replies about commands, written once: a declaration never changes, and many clients ask at their start. */
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { Command } from '../../server/api/command-table.js';

type Describe = (reply: ReplyWriter, command: Command) => void;

/** @returns what does the same as `describe`, from bytes that live as long as the command does */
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
    // One that met the buffer's end is kept another time.
    const isWhole = reply.buf === buf && overflow.length === chunks && !reply.isAbandoned;
    if (isWhole) kept.set(command, Buffer.from(buf.subarray(pos, reply.pos)));
  };
}

/** Replies of commands whose result may only be ready in a later turn. */
import type { ReplyWriter } from '../resp/reply-writer.js';
import type { Call } from '../server/api/call.js';

/**
 * Replies at once if `outcome` is a value. If it is a promise, blocks the client until it resolves.
 * Must be the last thing that a handler does.
 * @param outcome must not reject
 */
export function answerWith<T>(
  { client, reply }: Call,
  outcome: T | Promise<T>,
  answer: (reply: ReplyWriter, outcome: T) => void,
): void {
  if (!(outcome instanceof Promise)) {
    answer(reply, outcome);
    return;
  }
  client.block({ kind: 'async' });
  void outcome.then((late) => client.unblock((lateReply) => answer(lateReply, late)));
}

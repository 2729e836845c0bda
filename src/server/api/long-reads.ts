/** The interface for read-only commands that may run long, such as a search or a JSONPath query. */
import type { Work } from '../../datastructs/work.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';

export interface LongReadsApi {
  /**
   * Runs the rest of the current command in time slices, serving other clients in between. Call it
   * as the handler's last action.
   *
   * `work` yields about every 100 microseconds and replies after its last yield; it may throw like
   * a handler. After a yield the Call is restored, but any key may have changed or been deleted.
   * `call.args` is then a copy, so uncopied references into the old arguments or into a value are
   * invalid.
   *
   * In a transaction or script, `work` runs without interruption and fails after
   * `busy-reply-threshold`.
   *
   * Any yield may throw an OOM error, if queries have used up the heap (platform/query-budget.ts).
   */
  run(work: Work): void;

  /** Like `run`, for work that changes something. It is exempt from the query budget. */
  runChange(work: Work): void;

  /**
   * Lets the work of `run` wait for an event, without using time slices. Only if `call.canBlock`.
   * @param start is given the function that ends the wait
   */
  sleep(start: (wake: () => void) => void): Work;

  /**
   * Lets the work of `run` write its reply across yields: `yield* longReads.reply(write)`. Other
   * clients use `call.reply` between slices, so `write` gets a separate writer, whose content is
   * copied to `call.reply` at the end. If `write` throws, none of its output is sent.
   */
  reply(write: (reply: ReplyWriter) => Work): Work;
}

/** Commands that only read, and may take long: a search, a path through a big document. */
import type { Work } from '../../datastructs/work.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';

export interface LongReadsApi {
  /**
   * Runs the rest of the running command, in slices between which others are served. To be called last.
   *
   * `work` yields every 100 microseconds or so, and replies after its last yield; it may throw as a handler may.
   * After a yield its Call is as before, but for the data: any key may have changed or gone. `call.args`
   * is a copy then: what was taken of the old one, or of a value, without copying is void.
   *
   * In a transaction or script it runs at one go, and fails after `busy-reply-threshold`.
   */
  run(work: Work): void;

  /**
   * Lets the work of `run` write its reply across yields: `yield* longReads.reply(write)`.
   *
   * Other clients use `call.reply` between two slices. So `write` gets a writer of its own, whose
   * content is copied to `call.reply` at the end. If `write` throws, nothing of it is sent.
   */
  reply(write: (reply: ReplyWriter) => Work): Work;
}

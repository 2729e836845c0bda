/**
 * Looks ahead in a master's stream, whether a transaction has come whole.
 *
 *     … | MULTI | SET a 1 | SET b 2 | EX        the rest is on its way: nothing of it is run yet
 *         ^ the next command to run
 *
 * So half of a transaction is never seen, and one that the connection breaks off in was never begun.
 * What has been looked through is not looked at again when more bytes come.
 */
import { RequestProgress, RequestReader } from '../../resp/request-reader.js';

export class StreamExecLookahead {
  /** What is wrong with the bytes behind the MULTI, if anything is. */
  error: string | undefined = undefined;

  private readonly reader = new RequestReader();
  private readonly progress = new RequestProgress();
  /** Bytes from the MULTI on that have been looked through. */
  private passed = 0;

  constructor() {
    this.reader.maxBulkLength = Number.POSITIVE_INFINITY;
  }

  /** Whether it was looked for before, and is still missing. */
  get isWaiting(): boolean {
    return this.passed > 0;
  }

  /** Whether the EXEC is there. @param at where the MULTI begins in `buf`, the same one until it is */
  finds(buf: Buffer, at: number, end: number): boolean {
    const { progress, reader } = this;
    this.error = undefined;
    for (;;) {
      const from = at + this.passed;
      reader.parse(buf, from, end, true, progress);
      if (reader.count === 0) {
        this.error = reader.error;
        return false;
      }
      this.passed = reader.consumed - at;
      if (this.hasExec()) {
        this.reset();
        return true;
      }
    }
  }

  /** The bytes that come next are others. */
  reset(): void {
    this.passed = 0;
    this.progress.left = 0;
  }

  private hasExec(): boolean {
    const { argc, buf, count, first, lens, offs } = this.reader;
    for (let i = 0; i < count; i++) {
      const at = first[i]!;
      if (argc[i] === 1 && lens[at] === EXEC.length && isExec(buf, offs[at]!)) return true;
    }
    return false;
  }
}

const EXEC = 'exec';
const LOWER_CASE = 0x20;

function isExec(buf: Uint8Array, off: number): boolean {
  for (let i = 0; i < EXEC.length; i++) {
    if ((buf[off + i]! | LOWER_CASE) !== EXEC.charCodeAt(i)) return false;
  }
  return true;
}

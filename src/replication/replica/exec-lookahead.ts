/**
 * Scans ahead in the replication stream to see whether a transaction has arrived completely.
 *
 *     … | MULTI | SET a 1 | SET b 2 | EX        the rest is in transit, so nothing runs yet
 *         ^ the next command to run
 *
 * Clients thus never see half of a transaction, and a broken connection leaves none half applied.
 * The scan is incremental: it resumes where it stopped when more bytes arrive.
 */
import { RequestProgress, RequestReader } from '../../resp/request-reader.js';

export class StreamExecLookahead {
  /** The protocol error after the MULTI, if any. */
  error: string | undefined = undefined;

  private readonly reader = new RequestReader();
  private readonly progress = new RequestProgress();
  /** Bytes scanned so far, counted from the MULTI. */
  private passed = 0;

  constructor() {
    this.reader.maxBulkLength = Number.POSITIVE_INFINITY;
  }

  /** Whether an earlier scan has not found the EXEC. */
  get isWaiting(): boolean {
    return this.passed > 0;
  }

  /**
   * Whether the EXEC has arrived. @param at the start of the MULTI, which must be the same one
   * until this returns true
   */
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

  /** Forgets the scan state, for another transaction or connection. */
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

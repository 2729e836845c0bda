/**
 * Scans ahead of the AOF loader to see whether a MULTI has its EXEC.
 *
 *     ... | MULTI | SET a 1 | SET b 2 | EXEC | ...
 *           ^ loader                         ^ lookahead: the loader may now run these commands one by one
 *
 * A transaction thus need not be queued in memory, and a truncated one is never started. The
 * lookahead only moves forward, so no byte is parsed more than twice. A file without transactions
 * is parsed once.
 */
import { AofReader, type AofVerdict, type ReadAt } from './reader.js';

/** Commands scanned per step: about 0.1 ms of work. */
const STEP_COMMANDS = 1024;

export class AofExecLookahead {
  private reader: AofReader | undefined = undefined;

  constructor(
    private readonly read: ReadAt,
    /** File size in bytes. */
    private readonly size: number,
  ) {}

  /** The verdict on the file, after `find` has returned 'missing'. */
  get verdict(): AofVerdict {
    return this.reader!.verdict!;
  }

  /**
   * Scans one step for the EXEC of the transaction at `offset`.
   * @returns 'unknown' if it must be called again
   */
  find(offset: number): 'there' | 'missing' | 'unknown' {
    this.reader ??= new AofReader(this.read, offset, this.size);
    const { reader } = this;
    for (let i = 0; i < STEP_COMMANDS; i++) {
      if (reader.validUpTo > offset) return 'there';
      if (!reader.next()) return reader.validUpTo > offset ? 'there' : 'missing';
    }
    return 'unknown';
  }
}

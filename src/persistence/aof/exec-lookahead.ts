/**
 * Reads ahead of a load, to know of a transaction whether its EXEC is there before it is begun.
 *
 *     ... | MULTI | SET a 1 | SET b 2 | EXEC | ...
 *           ^ load                           ^ scout: the load may run these commands one by one
 *
 * So a transaction need not be kept in memory until its EXEC comes, and one that the file breaks off in
 * is never begun. The scout only ever goes forward: no byte is parsed more than twice, and none of a file
 * without transactions.
 */
import { AofReader, type AofVerdict, type ReadAt } from './reader.js';

/** So many commands are looked at in a step: about a tenth of a millisecond's work. */
const STEP_COMMANDS = 1024;

export class AofExecLookahead {
  private reader: AofReader | undefined = undefined;

  constructor(
    private readonly read: ReadAt,
    /** The file's, in bytes. */
    private readonly size: number,
  ) {}

  /** The file's, if the last answer was 'missing'. */
  get verdict(): AofVerdict {
    return this.reader!.verdict!;
  }

  /**
   * Looks for the EXEC of the transaction that begins at this offset, for one step.
   * @returns 'unknown': it has to be asked again
   */
  look(offset: number): 'there' | 'missing' | 'unknown' {
    this.reader ??= new AofReader(this.read, offset, this.size);
    const { reader } = this;
    for (let i = 0; i < STEP_COMMANDS; i++) {
      if (reader.validUpTo > offset) return 'there';
      if (!reader.next()) return reader.validUpTo > offset ? 'there' : 'missing';
    }
    return 'unknown';
  }
}

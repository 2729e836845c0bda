/**
 * An error in RDB data: its offset, key and reason.
 *
 * A fault is thrown deep inside a value's loader. The file or payload reader catches it and returns
 * it as a result, so it never leaves this folder as an exception.
 */
export class RdbFault extends Error {
  /** The key being read, if any. */
  key: Buffer | undefined = undefined;
  /** Whether the data is truncated. */
  isCutShort = false;
  /** Whether `rdb-repair-streams` would repair this. */
  isTornStream = false;
  /** Whether the data needs a feature that respd lacks, and so is probably not damaged. */
  isUnsupported = false;

  constructor(
    readonly reason: string,
    /** Approximate offset of the error in the file or payload. */
    public offset = 0,
  ) {
    super(reason);
  }
}

/**
 * Thrown when an item needs bytes that have not arrived yet. The item is read again once they have.
 */
export const SHORT = new RdbFault('more bytes are needed');

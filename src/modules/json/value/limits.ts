/**
 * The limits on documents and on the work of one command, and the error class for invalid input.
 */
import { StepCounter } from '../../../datastructs/work.js';

/** Its message is the whole error reply, including the error code where Redis has one. */
export class JsonError extends Error {}

/** The maximum nesting of arrays and objects. */
export const MAX_DEPTH = 127;
export const MAX_DOCUMENT_BYTES = 512 * 1024 * 1024;
export const TOO_BIG_TEXT = 'ERR the document would exceed the limit of 512 MB';
/** Skipping or copying this many bytes counts as one step. */
const STEP_BYTES = 64;

/** Counts the steps of one command against a limit. A step is a visit of one value. */
export class Budget extends StepCounter {
  /** Whether the matches of a path must fit into the free heap. */
  limitsMatches = true;
  /** Whether a path has had a negative index before the start of an array that is not empty. */
  hasEarlyIndex = false;
  /** Whether such an index selects the first element, as in Redis, instead of none. */
  clampsIndexes = false;

  /**
   * @param name the name of the limit, for the error message
   * @param growthBytes how many bytes a write may add
   */
  constructor(
    private readonly limit = Number.POSITIVE_INFINITY,
    private readonly name = '',
    private growthBytes = Number.POSITIVE_INFINITY,
  ) {
    super();
  }

  /** For a write that has been accepted before. It has no limit, whatever the heap size is here. */
  static forReplay(): Budget {
    const budget = new Budget();
    budget.limitsMatches = false;
    return budget;
  }

  spend(steps: number, bytes = 0): void {
    this.steps += steps + ((bytes / STEP_BYTES) | 0);
    if (this.steps > this.limit)
      throw new JsonError(`ERR the path takes too many steps (${this.name})`);
  }

  /** Counts added bytes, so that a write that is far too large fails before it is built. */
  grow(bytes: number): void {
    this.growthBytes -= bytes;
    if (this.growthBytes < 0) throw new JsonError(TOO_BIG_TEXT);
  }

  /** Like `spend`. @returns whether it is time to yield */
  shouldYield(steps: number, bytes = 0): boolean {
    this.spend(steps, bytes);
    return this.takeYield();
  }
}

export function checkReplyBytes(bytes: number, maxBytes: number): void {
  if (bytes > maxBytes)
    throw new JsonError(`ERR the reply is longer than the limit of ${maxBytes} bytes`);
}

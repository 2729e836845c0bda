/** What bounds the work on a document, and the error for all that a user can get wrong. */
import { StepCounter } from '../../../datastructs/work.js';

/** Its message is the whole reply, with the error code if Redis has one there. */
export class JsonError extends Error {}

/** Arrays and objects inside one another. */
export const MAX_DEPTH = 127;
export const MAX_DOCUMENT_BYTES = 512 * 1024 * 1024;
/** So many bytes that are passed over or copied count as one step. */
const STEP_BYTES = 64;

/** Counts steps. One is a look at one value: about 0.1 microseconds. */
export class Budget extends StepCounter {
  /** @param name of the limit, for the error */
  constructor(
    private readonly limit = Number.POSITIVE_INFINITY,
    private readonly name = '',
  ) {
    super();
  }

  spend(steps: number, bytes = 0): void {
    this.steps += steps + ((bytes / STEP_BYTES) | 0);
    if (this.steps > this.limit)
      throw new JsonError(`ERR the path takes too many steps (${this.name})`);
  }

  /** Spends. @returns whether it is time to yield */
  shouldYield(steps: number, bytes = 0): boolean {
    this.spend(steps, bytes);
    return this.takeYield();
  }
}

export function checkReplyBytes(bytes: number, maxBytes: number): void {
  if (bytes > maxBytes)
    throw new JsonError(`ERR the reply is longer than the limit of ${maxBytes} bytes`);
}

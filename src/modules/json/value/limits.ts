/** What bounds the work on a document, and the error for all that a user can get wrong. */

/** Its message is the whole reply, with the error code if Redis has one there. */
export class JsonError extends Error {}

/** Arrays and objects inside one another. */
export const MAX_DEPTH = 127;
export const MAX_DOCUMENT_BYTES = 512 * 1024 * 1024;
/** So many bytes that are passed over or copied count as one step. */
const STEP_BYTES = 64;
const STEPS_AT_ONCE = 1000;

/** Work that yields when its budget `shouldYield`. */
export type Work<Result = void> = Generator<void, Result, void>;

/** Counts steps. One is a look at one value: about 0.1 microseconds. */
export class Budget {
  private steps = 0;
  private pauseAt = STEPS_AT_ONCE;

  /** @param name of the limit, for the error */
  constructor(
    private readonly limit = Number.POSITIVE_INFINITY,
    private readonly name = '',
  ) {}

  spend(steps: number, bytes = 0): void {
    this.steps += steps + ((bytes / STEP_BYTES) | 0);
    if (this.steps > this.limit)
      throw new JsonError(`ERR the path takes too many steps (${this.name})`);
  }

  /** Spends. @returns whether it is time to yield */
  shouldYield(steps: number, bytes = 0): boolean {
    this.spend(steps, bytes);
    if (this.steps < this.pauseAt) return false;
    this.pauseAt = this.steps + STEPS_AT_ONCE;
    return true;
  }
}

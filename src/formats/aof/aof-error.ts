/** An error with the AOF's files. Its message is the one that Redis logs. */
export class AofError extends Error {
  constructor(
    message: string,
    /** All log messages, if there are several. */
    readonly messages: readonly string[] = [message],
  ) {
    super(message);
  }
}

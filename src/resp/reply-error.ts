/**
 * An error reply, which a handler throws to end its command.
 *
 * It is a reply to a client and not a server failure, so it has no stack trace: capturing one costs
 * microseconds, and a client can send bad arguments as fast as good ones. `text` starts with the
 * error code (`ERR`, `WRONGTYPE`, …), without the leading `-`.
 */
export class ReplyError {
  constructor(readonly text: string) {}

  /** The error code, by which INFO errorstats groups errors. */
  get code(): string {
    return errorCode(this.text);
  }
}

/** An error that rejects a command before it runs, so that it does not count as a call. */
export class Refusal extends ReplyError {}

/** The maximum length of an error code in Redis. */
const CODE_MAX = 30;

/** The code of an error text: its first word, or ERR if it has none (Redis: afterErrorReply). */
export function errorCode(text: string): string {
  const blank = text.indexOf(' ');
  return blank < 0 || blank > CODE_MAX ? 'ERR' : text.slice(0, blank);
}

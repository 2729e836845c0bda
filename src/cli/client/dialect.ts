/**
 * The client runs commands in one of two dialects, which differ in output, error messages and exit
 * status: that of `respd cli` (respd-dialect.ts) and that of redis-cli (redis-dialect.ts).
 */
import type { CommandError } from '../../server/network/link.js';
import type { Session } from './session.js';

export interface Dialect {
  readonly session: Session;
  /** Runs a command, by default as often as -r asks. @returns the exit status */
  runCommand(words: readonly Buffer[], repeat?: number): Promise<number>;
  /** Runs the lines of standard input, which is not a terminal. @returns the exit status */
  runPiped(): Promise<number>;
  /** Connects before the first prompt. */
  prepareTerminal(): Promise<void>;
  /** Runs one line of input. @throws CommandError if there is no connection */
  runLine(line: Buffer): Promise<unknown>;
  refuseRepeatCount(): void;
  failureText(error: CommandError): string;
}

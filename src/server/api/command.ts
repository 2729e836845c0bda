/**
 * A command is one declaration together with its handler. Everything else is derived from it:
 * COMMAND and COMMAND DOCS, key extraction, ACL categories, cluster routing, the command list in
 * the docs, and the differential test.
 */
import type { Call } from './call.js';
import type { CommandDeclaration } from './declaration.js';

export type * from './declaration.js';

export interface CommandSpec extends CommandDeclaration {
  subcommands?: readonly CommandSpec[];
  /** The handler. Absent only for a container that cannot be called without a subcommand. */
  run?: (call: Call) => void;
  /**
   * Does one slice of long work before `run`, changing nothing but `client.prepared`. It is called
   * only where the client can block, so `run` must also work without it.
   * @returns false to retry the request, through the gate, in a later turn
   */
  prepare?: (call: Call) => boolean;
}

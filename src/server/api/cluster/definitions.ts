/**
 * State outside the keyspace that every master of a cluster must have, such as search indexes. A module says
 * what its definitions are, and the cluster keeps them equal on all masters (cluster/definitions).
 *
 * A definition's name is a latin1 string that is fit for a message, such as `index products`.
 */
import type { Work } from '../../../datastructs/work.js';
import type { Args } from '../../../resp/args.js';
import type { ReplyWriter } from '../../../resp/reply-writer.js';

/** A command that removes a definition, and the key prefixes that its caller must be allowed to change. */
export interface Removal {
  readonly request: (string | Uint8Array)[];
  readonly prefixes: readonly string[];
}

export interface DefinitionStore {
  /** Each definition comes after those that it depends on. */
  names(): string[];
  /** A digest of `content`, without spaces; '' if there is no such definition. */
  digest(name: string): string;
  content(name: string): Uint8Array;
  /** The commands for database 0 that give a definition this content, whatever it has now. */
  commandsToSet(name: string, content: Uint8Array): (string | Uint8Array)[][];
  commandsToRemove(name: string, deletesKeys: boolean): (string | Uint8Array)[][];
  /** The definition that cannot exist beside this one, such as an alias with the name of an index. */
  rivalOf(name: string): string | undefined;
  /** Whether removing a definition could delete keys on this node. */
  hasKeys(name: string): boolean;
  /** What a client would send to remove all definitions. */
  removals(): Removal[];
  /** The existing definitions that a command depends on. @param command its full name */
  usedBy(command: string, args: Args): string[];
  /** For a definition that expires: how long it has not been used. */
  idleMs(name: string): number | undefined;
  /** Reports the `idleMs` of another shard. */
  noteUse(name: string, idleMs: number): void;
  isExpired(name: string): boolean;
}

/** The running command, if it changes definitions. */
export interface DefinitionChange {
  /** `replaces` if the command may undo the effect of an earlier one without removing its definition. */
  readonly kind: 'edits' | 'replaces' | 'removes';
  /** Checks the caller's access to keys, and nothing else. @throws ReplyError */
  authorize(): void;
  /** Whether `run` would delete keys, and so needs every shard. */
  deletesKeys(): boolean;
  /** Like a handler, but it writes no reply. @returns the reply if that is an integer, and not OK */
  run(): number | undefined;
}

export interface DefinitionsApi {
  /** Runs the current command on every master, and replies. @param cannotBlock the error in MULTI or a script */
  change(change: DefinitionChange, cannotBlock: string): void;
  /** Runs a flush. The definitions that it removes are then removed from the other masters too, if the ACL allows. */
  flush(run: () => void): void;
  /**
   * Removes a definition that has expired here, with its keys, once it has expired on all shards.
   * @returns false if the caller must do that, because there is no other master
   */
  expire(name: string): boolean;
  /** For a long read: gets what the other masters have, or on a replica what its master has. */
  catchUp(): Work;
  /** The error for a definition whose versions differ, if neither may replace the other. */
  conflictIn(names: readonly string[]): string | undefined;
  /** Runs a step of CLUSTER PEER for an authenticated node. */
  peerStep(): void;
}

export function replyToChange(reply: ReplyWriter, count: number | undefined): void {
  if (count === undefined) reply.ok();
  else reply.int(count);
}

/**
 * The ACL interface for commands: users, permission checks and the ACL log. Strings are latin1 (one
 * character per byte).
 *
 * Source: https://redis.io/docs/latest/operate/oss_and_stack/management/security/acl/
 */
import type { Args } from '../../resp/args.js';
import type { AclUser, ClientApi } from './client.js';
import type { Command } from './command-table.js';

/** In display order. */
export const USER_FLAGS = [
  'on',
  'off',
  'nopass',
  'skip-sanitize-payload',
  'sanitize-payload',
] as const;
export type UserFlag = (typeof USER_FLAGS)[number];

/** A selector's permissions, as the ACL rules that produce them. */
export interface SelectorDescription {
  /** Begins with `+@all` or `-@all`. */
  readonly commands: string;
  readonly keys: string;
  readonly channels: string;
  /** Undefined if all databases are allowed. */
  readonly databases?: string;
}

export interface RulesDescription {
  readonly root: SelectorDescription;
  readonly selectors: readonly SelectorDescription[];
}

export interface RoleDescription extends RulesDescription {
  readonly users: readonly string[];
}

export interface UserDescription extends RulesDescription {
  readonly flags: readonly UserFlag[];
  /** SHA-256 hashes in hexadecimal. */
  readonly passwords: readonly string[];
  readonly roles: readonly string[];
}

/** The reason for a denial. */
export type DenialReason = 'command' | 'database' | 'key' | 'channel' | 'auth' | 'tls-cert';
/** Where the denied command was issued. */
export type DenialContext = 'toplevel' | 'multi' | 'lua';

/** An ACL LOG entry, which groups similar denials that are at most a minute apart. */
export interface AclLogEntry {
  readonly count: number;
  readonly reason: DenialReason;
  readonly context: DenialContext;
  /** The command, key or channel. */
  readonly object: string;
  readonly username: string;
  /** The CLIENT LIST line of the last client that was denied. */
  readonly clientInfo: string;
  readonly id: number;
  /** When the entry was created and last updated, Unix ms. */
  readonly createdMs: number;
  readonly updatedMs: number;
  /** `updatedMs` in monotonic time. */
  readonly lastSeenMs: number;
}

/** The credentials of an AUTH or HELLO. */
export interface LoginAttempt {
  readonly name: string;
  readonly password: Uint8Array;
  /** The running command; `object` is its name as the client sent it. */
  readonly command: Command;
  readonly object: string;
  readonly context: DenialContext;
}

export interface AclApi {
  // ---- authentication
  /** Authenticates the client as this user. A failure is recorded in the ACL log. */
  authenticate(client: ClientApi, attempt: LoginAttempt): boolean;
  /** Resets the client's user and authentication state to those of a new connection. */
  resetClient(client: ClientApi): void;
  /** Whether the default user is `nopass`. */
  readonly defaultNeedsNoPassword: boolean;

  // ---- permission checks
  /** Whether the client may read every possible key with this command. */
  mayReadAllKeys(client: ClientApi, command: Command, args: Args): boolean;
  /** Whether the client may read a key that the command accesses but does not name. */
  mayReadKey(client: ClientApi, command: Command, args: Args, key: Buffer): boolean;
  /** Like `mayReadKey`, for write access, and read access if `reads`. @param name latin1 */
  mayChangeKey(
    client: ClientApi,
    command: Command,
    args: Args,
    name: string,
    reads: boolean,
  ): boolean;
  /**
   * Whether the client has this access, with this command, to every key with one of these prefixes.
   */
  mayUsePrefixes(
    client: ClientApi,
    command: Command,
    args: Args,
    prefixes: readonly string[],
    access: 'read' | 'change',
  ): boolean;
  /**
   * ACL DRYRUN: why the user may not run this command, or undefined if it may.
   * @param user the name of an existing user
   */
  explainRefusal(user: string, command: Command, args: Args, db: number): string | undefined;

  // ---- users
  hasUser(name: string): boolean;
  user(name: string): AclUser | undefined;
  /** Sorted by name. */
  userNames(): readonly string[];
  /** The lines of ACL LIST: the roles and then the users, each sorted by name. */
  lines(): readonly string[];
  describe(name: string): UserDescription | undefined;
  /** Applies rules atomically to a user, creating it if needed. @throws ReplyError */
  setUser(name: string, rules: readonly string[], by: ClientApi): void;
  /** Deletes users and closes their connections. @returns the number deleted */
  deleteUsers(names: readonly string[], by: ClientApi): number;
  /** Reloads the ACL file atomically. @throws ReplyError */
  load(by: ClientApi): void;
  /** Writes the ACL file. @throws ReplyError */
  save(): void;

  // ---- roles
  /** Sorted by name. */
  roleNames(): readonly string[];
  describeRole(name: string): RoleDescription | undefined;
  /** Applies rules atomically to a role, creating it if needed. @throws ReplyError */
  setRole(name: string, rules: readonly string[], by: ClientApi): void;
  /** @returns the number deleted @throws ReplyError if a user has one, and then deletes none */
  deleteRoles(names: readonly string[]): number;

  // ---- commands by category
  readonly categories: readonly string[];
  /** The full names of a category's commands, or undefined if it is unknown. Case-insensitive. */
  commandsOf(category: string): readonly string[] | undefined;

  // ---- the ACL log
  /** Newest first. */
  logEntries(): readonly AclLogEntry[];
  clearLog(): void;
}

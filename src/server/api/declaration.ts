/**
 * A command's declaration without its handler: names, arguments, keys, flags and documentation. The
 * structures follow https://redis.io/docs/latest/commands/command-docs/ and
 * https://redis.io/docs/latest/develop/reference/key-specs/.
 */
import type { Args } from '../../resp/args.js';
import type { TraitName } from './traits.js';

export type CommandGroup =
  | 'array'
  | 'bitmap'
  | 'cluster'
  | 'connection'
  | 'generic'
  | 'geo'
  | 'hash'
  | 'hyperloglog'
  | 'list'
  | 'module'
  | 'pubsub'
  | 'scripting'
  | 'sentinel'
  | 'server'
  | 'set'
  | 'sorted-set'
  | 'stream'
  | 'string'
  | 'transactions';

export type CommandFlag =
  | 'write'
  | 'readonly'
  | 'denyoom'
  | 'module'
  | 'admin'
  | 'pubsub'
  | 'noscript'
  | 'blocking'
  | 'loading'
  | 'stale'
  | 'skip_monitor'
  | 'skip_slowlog'
  | 'asking'
  | 'fast'
  | 'no_auth'
  | 'may_replicate'
  | 'no_mandatory_keys'
  | 'protected'
  | 'sentinel'
  | 'only_sentinel'
  | 'no_async_loading'
  | 'no_multi'
  | 'allow_busy'
  | 'touches_arbitrary_keys'
  | 'sentinel_only';

export type KeyFlag =
  | 'RO'
  | 'RW'
  | 'OW'
  | 'RM'
  | 'access'
  | 'update'
  | 'insert'
  | 'delete'
  | 'not_key'
  | 'incomplete'
  | 'variable_flags';

/** A key specification: where a command's keys are among its arguments. */
export interface KeySpec {
  flags: readonly KeyFlag[];
  /**
   * `begin_search`: an argument index, or the position after a keyword searched for from `from`.
   */
  begin: { index: number } | { keyword: string; from: number } | 'unknown';
  /**
   * `find_keys`: a range, or a key count given in an argument. `lastKey` is relative to the first
   * key (-1 is the last argument, -2 the one before it). A `limit` n > 1 stops after 1/n of the
   * remaining arguments.
   */
  find:
    | { lastKey: number; step: number; limit: number }
    | { keyNumIndex: number; firstKey: number; step: number }
    | 'unknown';
  notes?: string;
}

/** Which of a command's arguments name Pub/Sub channels, and what it does with them (for ACL). */
export interface ChannelSpec {
  /** The argument index of the first channel. */
  first: number;
  /** The index of the last channel; -1 for the last argument. */
  last: number;
  /** Whether they are glob patterns. */
  isPattern: boolean;
  use: 'publish' | 'subscribe' | 'unsubscribe';
}

/** How a command uses databases other than the selected one. */
export interface DatabaseSpec {
  /** `swap` accesses only the named databases, and `all` every database. */
  use: 'select' | 'destination' | 'swap' | 'all';
  /** The indexes of the arguments that are database numbers. */
  positions?: (args: Args) => readonly number[];
}

/** Which servers have a command or an argument. `emulate` depends on it. */
export interface Availability {
  /** The first version of Redis, of `onlyIn` or of its module that has it. */
  since?: string;
  /** The only server that has it. A subcommand inherits this from its container. */
  onlyIn?: 'redis' | 'valkey' | 'respd';
  /** The version in which Valkey adopted it, if Redis added it after 7.2. */
  valkeySince?: string;
}

/** An argument as COMMAND DOCS describes it. */
export interface ArgSpec extends Availability {
  name: string;
  type:
    | 'string'
    | 'integer'
    | 'double'
    | 'key'
    | 'pattern'
    | 'unix-time'
    | 'pure-token'
    | 'oneof'
    | 'block';
  /** Which of the command's key specs this argument belongs to. */
  keySpec?: number;
  token?: string;
  summary?: string;
  deprecatedSince?: string;
  optional?: boolean;
  multiple?: boolean;
  multipleToken?: boolean;
  display?: string;
  args?: readonly ArgSpec[];
}

/** The shape of a command's reply. The differential test validates replies against it. */
export type ReplySchema =
  | 'OK'
  | 'status'
  | 'integer'
  | 'bulk'
  | 'null'
  | 'double'
  | 'boolean'
  | 'bignumber'
  | 'verbatim'
  | 'none'
  | 'any'
  | { const: string | number }
  | { oneOf: readonly ReplySchema[] }
  | { arrayOf: ReplySchema }
  | { setOf: ReplySchema }
  | { mapOf: ReplySchema }
  | { tuple: readonly ReplySchema[] };

/** A Redis module, as MODULE LIST reports it. */
export interface ModuleName {
  readonly name: string;
  readonly version: number;
  /** Whether error messages spell its commands in upper case. */
  readonly hasCapitalNames?: boolean;
}

export interface CommandDeclaration extends Availability {
  /** Lower case. For a subcommand, without the container's name. */
  name: string;
  summary: string;
  since: string;
  group: CommandGroup;
  /** The module that provides the command in Redis, if it is not built in. */
  module?: ModuleName;
  complexity: string;
  /**
   * The number of arguments, including the command and subcommand names. Negative means at least
   * that many.
   */
  arity: number;
  flags: readonly CommandFlag[];
  traits?: readonly TraitName[];
  /**
   * ACL categories in addition to those implied by group and flags; `-name` removes the group's.
   */
  categories?: readonly string[];
  keys?: readonly KeySpec[];
  /** Pub/Sub channels among the arguments. */
  channels?: ChannelSpec;
  databases?: DatabaseSpec;
  /** The arguments after the name, as in `key [COUNT count:int]` (commands/declare/syntax.ts). */
  args?: string;
  /**
   * The arguments that are members or fields of the collection in argument 1: every `step`th from
   * `first`. Used only for prefetching, so a wrong match only costs a little time. `scoresOnly`
   * tells that a sorted set command needs neither ranks nor neighbours.
   */
  members?: { first: number; step: number; scoresOnly?: boolean };
  history?: readonly (readonly [since: string, change: string])[];
  deprecated?: { since: string; replacedBy: string };
  docFlags?: readonly string[];
  /** Hints for cluster-aware clients. */
  tips?: readonly string[];
  reply: ReplySchema;
  /** Whether a request has a newer syntax than `arity`, which COMMAND reports as Redis does. */
  exceedsArity?: (args: Args) => boolean;
  /** Finds keys that stand among options. The handler must use the same code (keys.ts). */
  getKeys?: (args: Args) => readonly KeyRange[];
  /** The flags that a request's keys have, if their spec says `variable_flags`. */
  keyFlags?: (args: Args) => readonly KeyFlag[];
  /** Whether the command modifies its keys in place although Redis flags them `RO`. */
  changesReadOnlyKeys?: boolean;
  /**
   * Whether a request returns a part of its key's value, or compares the value with a guess of the
   * client. ACL then requires read access, although Redis's key flags lack `access`.
   */
  revealsValue?: (args: Args) => boolean;
  /** The indexes of secret arguments, which the slow log and MONITOR show as `(redacted)`. */
  redactedArgs?: (args: Args) => readonly number[];
  subcommands?: readonly CommandDeclaration[];
}

/** Keys among the arguments of a request: every `step`th from `first` to `last`. */
export interface KeyRange {
  readonly first: number;
  /** Counted from the end if negative. */
  readonly last: number;
  readonly step: number;
  readonly flags: readonly KeyFlag[];
}

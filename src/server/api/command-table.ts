/** A command registered with one server: its declaration, derived data and statistics. */

import type { Args } from '../../resp/args.js';
import type { CommandDeclaration, KeyRange, ModuleName } from './declaration.js';

export interface Command {
  readonly spec: CommandDeclaration;
  /** `get`, or `client|list` for a subcommand. */
  readonly fullName: string;
  readonly parent: Command | undefined;
  readonly subcommands: ReadonlyMap<string, Command> | undefined;
  /** The bounds that follow from `arity`. */
  readonly minArgs: number;
  readonly maxArgs: number;
  /** Bits of CommandBit. */
  readonly bits: number;
  /** The result of `keyRanges` (keys.ts), if it is the same for all requests. */
  readonly fixedKeys: readonly KeyRange[] | undefined;
  /** The first key range as in COMMAND INFO (0 if there is none). Also a hint for prefetching. */
  readonly keyFirst: number;
  readonly keyLast: number;
  readonly keyStep: number;
  /**
   * The first member argument (0 for none) and step for the collection in argument 1, for
   * prefetching.
   */
  readonly memberFirst: number;
  readonly memberStep: number;
  readonly readsScoresOnly: boolean;
  /** Whether there may be keys outside the first key range. */
  readonly movableKeys: boolean;
  /** ACL categories without `@`, sorted as Redis lists them. */
  readonly categories: readonly string[];
  /** Its index among all commands and subcommands of the server. */
  readonly id: number;
  // Counters, for INFO commandstats.
  calls: number;
  usec: number;
  rejected: number;
  failed: number;
  /** The latency histogram; undefined until the first call. */
  latency: LatencyHistogramApi | undefined;
  /** Whether it has any of these bits of Trait. */
  has(traits: number): boolean;
}

export interface LatencyHistogramApi {
  readonly count: number;
  /** @param percentile 0 to 100 @returns microseconds */
  percentile(percentile: number): number;
  /** Cumulative call counts at powers of two, omitting steps where the count does not grow. */
  cumulative(): readonly { readonly usec: number; readonly count: number }[];
}

/** The command flags that are checked at run time, as bits. */
export const CommandBit = {
  Write: 1 << 0,
  DenyOom: 1 << 1,
  Loading: 1 << 2,
  Stale: 1 << 3,
  NoAuth: 1 << 4,
  Fast: 1 << 5,
  AllowBusy: 1 << 6,
  MayReplicate: 1 << 7,
  Pubsub: 1 << 8,
  NoMulti: 1 << 9,
  SkipMonitor: 1 << 10,
  Blocking: 1 << 11,
  Admin: 1 << 12,
  Noscript: 1 << 13,
  Readonly: 1 << 14,
  SkipSlowLog: 1 << 15,
  TouchesArbitraryKeys: 1 << 16,
  /** Not allowed during async loading, while the old dataset is still being served. */
  NoAsyncLoading: 1 << 17,
} as const;

/** The bits of commands that may change data or propagate, which CLIENT PAUSE WRITE holds back. */
export const MAY_CHANGE = CommandBit.Write | CommandBit.MayReplicate;

/** What COMMAND and MODULE LIST report. */
export interface CommandListing {
  /** Top-level commands in order of registration. */
  readonly all: readonly Command[];
  /** The modules that the commands belong to. */
  readonly modules: readonly ModuleName[];
  /** Looks up `get` or `client|list`, case-insensitively. */
  byName(name: string): Command | undefined;
}

export interface CommandTableApi extends CommandListing {
  /** All commands and subcommands by ID, including those removed by `rename-command`. */
  readonly everything: readonly Command[];
  resetStats(): void;
}

export function fitsArity({ maxArgs, minArgs, spec }: Command, args: Args): boolean {
  return args.count >= minArgs && (args.count <= maxArgs || spec.exceedsArity?.(args) === true);
}

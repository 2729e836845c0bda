/**
 * The command table of one server, built from the declarations (populateCommandTable in Redis).
 *
 * Derived data is computed once, here: arity bounds, flag and trait bits, ACL categories and key
 * positions. The command statistics are stored here too, so that servers in one process do not
 * share them.
 *
 * `find` and `findSubcommand` are on every request's path and allocate nothing (see NameTable).
 */
import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import type { Args } from '../../resp/args.js';
import { ReplyError } from '../../resp/reply-error.js';
import { lowerAscii, upperAscii } from '../../text/ascii-case.js';
import { untilNul } from '../../text/c-string.js';
import type { Call } from '../api/call.js';
import type { CommandFlag, CommandGroup, CommandSpec, ModuleName } from '../api/command.js';
import { type Command, CommandBit, type CommandTableApi } from '../api/command-table.js';
import { fixedKeyRanges, legacyKeyRange } from '../api/keys.js';
import { Trait } from '../api/traits.js';
import { LatencyHistogram } from './latency-histogram.js';
import { NameTable } from './name-table.js';

/**
 * The `sampleUsec` before any call is timed. A fraction, so that V8 stores the field as a double.
 */
const NOT_TIMED = -0.5;
/** An argument count that no request reaches. */
const ARGS_MAX = 0x7fffffff;
/** The maximum length of an unknown subcommand's name in the error message. */
const QUOTED_NAME_MAX = 128;
/** Categories depend only on the declaration, so all servers in a process share the arrays. */
const CATEGORIES_OF = new WeakMap<CommandSpec, readonly string[]>();

export class CommandTable implements CommandTableApi {
  private commands: RegisteredCommand[];
  readonly everything: readonly RegisteredCommand[];
  readonly modules: readonly ModuleName[];
  private readonly originals: ReadonlyMap<string, RegisteredCommand>;
  private readonly names: NameTable<RegisteredCommand>;

  constructor(specs: readonly CommandSpec[]) {
    this.commands = specs.map((spec) => new RegisteredCommand(spec, undefined));
    this.modules = [...new Set(specs.flatMap(({ module }) => module ?? []))];
    const named = this.commands.map((command) => [command.spec.name, command] as const);
    this.names = new NameTable(named);
    this.originals = new Map(named);
    this.everything = this.commands.flatMap((command) => [command, ...command.ownSubcommands()]);
    this.everything.forEach((command, id) => {
      command.id = id;
    });
  }

  get all(): readonly RegisteredCommand[] {
    return this.commands;
  }

  /** Looks up a top-level command by the bytes of its name, case-insensitively. */
  find(buf: Uint8Array, off: number, len: number): RegisteredCommand | undefined {
    return this.names.find(buf, off, len);
  }

  /**
   * Looks up a subcommand of the container `parent` by the bytes of its name, case-insensitively.
   */
  findSubcommand(
    parent: Command,
    buf: Uint8Array,
    off: number,
    len: number,
  ): RegisteredCommand | undefined {
    return (parent as RegisteredCommand).subcommandNames!.find(buf, off, len);
  }

  byName(name: string): RegisteredCommand | undefined {
    return within(name, (top) => this.names.get(top));
  }

  /** Like `byName`, but ignores `rename-command`. Used for propagation and the AOF. */
  byOriginalName(name: string): RegisteredCommand | undefined {
    return within(name, (top) => this.originals.get(lowerAscii(top)));
  }

  /**
   * Implements `rename-command`. The command keeps its original name in reports. Names are latin1.
   * @param to the new name, or '' to remove the command
   * @returns an error message if `from` does not exist or `to` is taken
   */
  rename(from: string, to: string): string | undefined {
    const command = this.names.get(from);
    if (command === undefined) return 'No such command in rename-command';
    const taken = this.names.get(to);
    if (taken !== undefined && taken !== command) return 'Target command name already exists';
    this.names.delete(from);
    if (to === '') this.commands = this.commands.filter((other) => other !== command);
    else this.names.set(to, command);
    return undefined;
  }

  /**
   * Adds a command that the server has only for a time. ACL rules cannot name it, since they outlast it.
   * @param permittedLike for each of its full names, the command whose permission it shares
   * @returns a function that removes it
   */
  addTemporary(spec: CommandSpec, permittedLike: (fullName: string) => string): () => void {
    const command = new RegisteredCommand(spec, undefined);
    for (const each of [command, ...command.ownSubcommands()])
      each.id = this.byOriginalName(permittedLike(each.fullName))!.id;
    this.names.set(spec.name, command);
    this.commands = [...this.commands, command];
    return () => void this.rename(spec.name, '');
  }

  resetStats(): void {
    for (const command of this.everything) command.resetStats();
  }

  /** Sends the matching commands through the gate even while no gate bit is set. */
  guard(isGuarded: (command: Command) => boolean): void {
    for (const command of this.everything) {
      const isClosed = command.prepare !== undefined || command.isRestricted || isGuarded(command);
      command.openFrom = isClosed ? ARGS_MAX : command.minArgs;
    }
  }
}

/** A single class for all commands, so that the dispatch code stays monomorphic. */
export class RegisteredCommand implements Command {
  readonly spec: CommandSpec;
  readonly fullName: string;
  readonly parent: Command | undefined;
  readonly subcommands: ReadonlyMap<string, Command> | undefined;
  readonly subcommandNames: NameTable<RegisteredCommand> | undefined;
  run: (call: Call) => void;
  /** Whether the server that `emulate` names lacks the command, or a part of it. */
  isRestricted = false;
  readonly minArgs: number;
  readonly maxArgs: number;
  /**
   * The minimum argument count for the fast path: `minArgs`, or ARGS_MAX to force the slow path.
   */
  openFrom: number;
  readonly prepare: CommandSpec['prepare'];
  readonly bits: number;
  /** Bits of Trait. */
  private readonly traits: number;
  readonly fixedKeys: Command['fixedKeys'];
  readonly keyFirst: number;
  readonly keyLast: number;
  readonly keyStep: number;
  readonly memberFirst: number;
  readonly memberStep: number;
  readonly readsScoresOnly: boolean;
  readonly movableKeys: boolean;
  categories: readonly string[];
  /** Its zero-based index among all commands and subcommands of this server. */
  id = 0;
  calls = DOUBLE_FIELD;
  usec = DOUBLE_FIELD;
  rejected = 0;
  failed = 0;
  private histogram: LatencyHistogram | undefined = undefined;
  /**
   * Calls charged `sampleUsec` but not yet added to the histogram, which would cost a cache miss
   * each.
   */
  unrecorded = 0;
  /** The duration of the last timed call, in microseconds; negative if there is none yet. */
  sampleUsec = NOT_TIMED;
  /** The number of calls until the next timed one. */
  untilSample = 0;
  /** Calls that were rejected or queued since the command was last charged time. */
  notRun = 0;

  constructor(spec: CommandSpec, parent: RegisteredCommand | undefined) {
    this.calls = 0;
    this.usec = 0;
    this.spec = spec;
    this.fullName = parent === undefined ? spec.name : `${parent.fullName}|${spec.name}`;
    this.parent = parent;
    this.traits = parent?.traits ?? 0;
    for (const name of spec.traits ?? []) this.traits |= Trait[name];
    const subs = spec.subcommands?.map(
      (sub) => [sub.name, new RegisteredCommand(sub, this)] as const,
    );
    this.subcommands = subs && new Map(subs);
    this.subcommandNames = subs && new NameTable(subs);
    this.run = spec.run ?? refuseSubcommand;
    this.prepare = spec.prepare;
    this.minArgs = Math.abs(spec.arity);
    this.openFrom = spec.prepare === undefined ? this.minArgs : ARGS_MAX;
    this.maxArgs = spec.arity < 0 ? ARGS_MAX : spec.arity;
    this.bits = commandBits(spec.flags);
    this.fixedKeys = fixedKeyRanges(spec);
    const range = legacyKeyRange(spec.keys);
    this.keyFirst = range.first;
    this.keyLast = range.last;
    this.keyStep = range.step;
    this.memberFirst = spec.members?.first ?? 0;
    this.memberStep = spec.members?.step ?? 1;
    this.readsScoresOnly = spec.members?.scoresOnly ?? false;
    this.movableKeys = range.movable;
    this.categories = CATEGORIES_OF.get(spec) ?? commandCategories(spec);
    CATEGORIES_OF.set(spec, this.categories);
  }

  has(traits: number): boolean {
    return (this.traits & traits) !== 0;
  }

  /** Replaces the handler, and sends every request through the slow path. */
  restrict(run: (call: Call) => void): void {
    this.run = run;
    this.isRestricted = true;
    this.openFrom = ARGS_MAX;
  }

  ownSubcommands(): Iterable<RegisteredCommand> {
    return (this.subcommands?.values() ?? []) as Iterable<RegisteredCommand>;
  }

  /** Adds `times` runs of `usec` microseconds each to the latency histogram. */
  recordLatency(usec: number, times: number): void {
    this.histogram ??= new LatencyHistogram();
    this.histogram.record(usec, times);
  }

  get latency(): LatencyHistogram | undefined {
    if (this.unrecorded > 0) this.setSample(this.sampleUsec);
    return this.histogram;
  }

  /** Sets the duration charged to untimed calls from now on. */
  setSample(usec: number): void {
    if (this.unrecorded > 0) this.recordLatency(this.sampleUsec, this.unrecorded);
    this.unrecorded = 0;
    this.sampleUsec = usec;
  }

  resetStats(): void {
    this.calls = 0;
    this.usec = 0;
    this.rejected = 0;
    this.failed = 0;
    this.histogram = undefined;
    this.unrecorded = 0;
    this.sampleUsec = NOT_TIMED;
  }
}

/**
 * The unknown-subcommand error. It quotes the request, since the container may have been renamed.
 */
export function unknownSubcommand(args: Args): ReplyError {
  return new ReplyError(
    `ERR unknown subcommand '${untilNul(args.text(1)).slice(0, QUOTED_NAME_MAX)}'. ` +
      `Try ${upperAscii(untilNul(args.text(0)))} HELP.`,
  );
}

/** The handler of a container when no subcommand matched. */
function refuseSubcommand(call: Call): void {
  throw unknownSubcommand(call.args);
}

/** Resolves `name` or `name|sub`. */
function within(
  name: string,
  find: (top: string) => RegisteredCommand | undefined,
): RegisteredCommand | undefined {
  const bar = name.indexOf('|');
  if (bar < 0) return find(name);
  return find(name.slice(0, bar))?.subcommandNames?.get(name.slice(bar + 1));
}

/** Converts flags to CommandBit bits. */
export function commandBits(flags: readonly CommandFlag[]): number {
  let bits = 0;
  for (const flag of flags) bits |= FLAG_BITS[flag] ?? 0;
  return bits;
}

const FLAG_BITS: Partial<Record<CommandFlag, number>> = {
  write: CommandBit.Write,
  denyoom: CommandBit.DenyOom,
  loading: CommandBit.Loading,
  stale: CommandBit.Stale,
  no_auth: CommandBit.NoAuth,
  fast: CommandBit.Fast,
  allow_busy: CommandBit.AllowBusy,
  may_replicate: CommandBit.MayReplicate,
  pubsub: CommandBit.Pubsub,
  no_multi: CommandBit.NoMulti,
  skip_monitor: CommandBit.SkipMonitor,
  skip_slowlog: CommandBit.SkipSlowLog,
  touches_arbitrary_keys: CommandBit.TouchesArbitraryKeys,
  blocking: CommandBit.Blocking,
  admin: CommandBit.Admin,
  noscript: CommandBit.Noscript,
  readonly: CommandBit.Readonly,
  no_async_loading: CommandBit.NoAsyncLoading,
};

/** All ACL categories, in the order in which Redis lists them. */
export const ACL_CATEGORIES = [
  'keyspace',
  'read',
  'write',
  'set',
  'sortedset',
  'list',
  'hash',
  'string',
  'array',
  'bitmap',
  'hyperloglog',
  'geo',
  'stream',
  'pubsub',
  'admin',
  'fast',
  'slow',
  'blocking',
  'dangerous',
  'connection',
  'transaction',
  'scripting',
  'json',
  'search',
  'bloom',
  'cuckoo',
  'cms',
  'topk',
  'tdigest',
  'timeseries',
  'vectorset',
] as const;

const GROUP_CATEGORIES: Partial<Record<CommandGroup, string>> = {
  bitmap: 'bitmap',
  connection: 'connection',
  generic: 'keyspace',
  geo: 'geo',
  hash: 'hash',
  hyperloglog: 'hyperloglog',
  list: 'list',
  pubsub: 'pubsub',
  scripting: 'scripting',
  set: 'set',
  'sorted-set': 'sortedset',
  stream: 'stream',
  string: 'string',
  transactions: 'transaction',
};

/**
 * A command's ACL categories: the declared ones, those implied by its flags, and its group's
 * (unless it is only a container or removes that with `-name`).
 */
export function commandCategories(spec: CommandSpec): readonly string[] {
  const declared = spec.categories ?? [];
  const found = new Set(declared.filter((name) => !name.startsWith('-')));
  const ofGroup = spec.run === undefined ? undefined : GROUP_CATEGORIES[spec.group];
  if (ofGroup !== undefined && !declared.includes(`-${ofGroup}`)) found.add(ofGroup);
  const has = (flag: CommandFlag) => spec.flags.includes(flag);
  if (has('write')) found.add('write');
  // Script commands are not in @read, even the read-only ones.
  if (has('readonly') && !found.has('scripting')) found.add('read');
  if (has('admin')) found.add('admin').add('dangerous');
  if (has('pubsub')) found.add('pubsub');
  if (has('blocking')) found.add('blocking');
  found.add(has('fast') ? 'fast' : 'slow');
  return ACL_CATEGORIES.filter((name) => found.has(name));
}

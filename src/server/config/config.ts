/**
 * The configuration of one server: its values, CONFIG GET and CONFIG SET.
 *
 * Other modules read `config.values`, a plain object whose identity never changes. Hot code caches a value in
 * a field and refreshes it in an `onChange` hook. A directive that must take action when it changes also has
 * a hook. Hooks may be asynchronous, because listening on a new port takes a turn of the event loop.
 *
 * `set` is atomic. It validates every pair, stores all values, and then runs each affected hook once. If a
 * value is rejected or a hook fails, it restores all old values and calls the hooks that already ran again
 * with those. Later calls wait for an asynchronous `set`, so two never interleave.
 *
 * The rules and error texts follow config.c of Redis 7.2.
 */
import { isAtLeast, REDIS_VERSION } from '../../platform/version.js';
import { LOADING } from '../../resp/errors.js';
import { untilNul } from '../../text/c-string.js';
import { globMatchText } from '../../text/glob.js';
import { type Behaviors, behaviorsOf } from './behaviors.js';
import { fromLatin1, toLatin1 } from './config-text.js';
import { type AnyDirective, type ParseContext, Refusal } from './directive.js';
import {
  DIRECTIVES,
  type DirectiveName,
  type DirectiveValues,
  findDirective,
  type RegisteredName,
  registeredNames,
} from './directives/index.js';
import { emulatedDefaults } from './emulated-defaults.js';
import type { ConfigHost, ConfigRewriter, FileGuard } from './host.js';
import { memberDefaults } from './types/group.js';

/** The properties of the client that affect a CONFIG SET. */
export interface SetOrigin {
  /** Whether the client is connected from this machine. */
  readonly isLocal: boolean;
  /** Whether the result must be synchronous, as inside a transaction. */
  readonly atOnce?: boolean;
}

/** The outcome of a CONFIG SET. */
export interface SetResult {
  /** The error reply without its leading dash, or undefined on success. */
  readonly error?: string;
  /** The primary names of the directives whose values changed. */
  readonly changed: readonly DirectiveName[];
}

/** A hook's result: undefined on success, or a short reason why the new values cannot be applied. */
export type HookResult = string | undefined | Promise<string | undefined>;
export type ChangeHook = (
  now: Readonly<DirectiveValues>,
  before: Readonly<DirectiveValues>,
) => HookResult;

interface Hook {
  readonly names: ReadonlySet<DirectiveName>;
  readonly run: ChangeHook;
  /** Whether the hook is asynchronous. A function is asked when the new values have been stored. */
  readonly waits: boolean | (() => boolean);
}

/** One name and value of a CONFIG SET, after the lookup and the permission checks. */
interface Setting {
  readonly registered: RegisteredName;
  readonly text: string;
}

/** A hook that must run, and the directive to name in the error if it fails. */
interface DueHook {
  readonly hook: Hook;
  readonly blamed: string;
}

const NOT_DONE = 'ERR CONFIG SET failed - another CONFIG SET is in progress';
const UNSUPPORTED = 'respd supports only the default value';
const PATTERN_CHARACTERS = /[[*?]/;

export class Config {
  /** The value of every directive, by primary name. */
  readonly values: Readonly<DirectiveValues>;
  /** The reported version of Redis, from `emulate` or `redis-version`. */
  redisVersion = REDIS_VERSION;
  /** The behaviors that these directives select. */
  follows: Behaviors = behaviorsOf('');
  /** Performs CONFIG REWRITE. Undefined if the server has no config file. */
  rewriter: ConfigRewriter | undefined = undefined;
  /** Set if the server has not loaded the files in `dir`, and so must not replace them. */
  fileGuard: FileGuard | undefined = undefined;
  /**
   * Declarations in included files that add to those of the main file. CONFIG REWRITE must take them into
   * account.
   */
  readonly included = {
    /** The rules of each user in ACL LIST format, by user name. */
    users: new Map<string, string>(),
    roles: new Map<string, string>(),
    hasSave: false,
  };
  /** Whether a dataset is being loaded. Some directives cannot be changed during that time. */
  isLoading: () => boolean = () => false;
  private readonly stored: Record<string, unknown>;
  private readonly hooks: Hook[] = [];
  /** The directives that have been set at startup. */
  private readonly mentioned = new Set<DirectiveName>();
  /** The directives whose default `loadDefault` has replaced. */
  private readonly otherDefaults = new Set<DirectiveName>();
  /** The directives that CONFIG SET has set. */
  private readonly chosen = new Set<DirectiveName>();
  /** The defaults of the server that `emulate` names. */
  private readonly emulated = new Map<DirectiveName, unknown>();
  /** The asynchronous CONFIG SET in progress, if any. */
  private running: Promise<SetResult> | undefined = undefined;

  constructor(private readonly host: ConfigHost) {
    this.stored = byDirective((directive) => directive.default);
    this.values = byDirective((each) => each.kind.toValue(each.default)) as DirectiveValues;
    this.store('dir', host.workingDirectory);
  }

  // ------------------------------------------------------------------------------- at startup

  /**
   * Sets a directive from the arguments of a config line.
   * @returns the error text, if the line is invalid
   */
  load(name: string, args: readonly string[]): string | undefined {
    const registered = findDirective(name);
    if (registered === undefined) return 'Bad directive or wrong number of arguments';
    const parsed = this.parse(registered, args);
    if (parsed instanceof Refusal) return parsed.reason;
    this.mentioned.add(registered.primary);
    if (registered.primary === 'emulate') this.loadEmulate(parsed);
    else this.store(registered.primary, parsed);
    return undefined;
  }

  /** A later line replaces the defaults of an earlier one. */
  private loadEmulate(server: unknown): void {
    const { emulated, mentioned } = this;
    const earlier = [...emulated.keys()];
    emulated.clear();
    this.store('emulate', server);
    for (const [name, text] of emulatedDefaults(this.values.emulate))
      emulated.set(name, this.parse(findDirective(name)!, [text]));
    for (const name of [...earlier, ...emulated.keys()])
      if (!mentioned.has(name)) this.store(name, this.defaultOf(name));
  }

  private defaultOf(name: DirectiveName): unknown {
    return this.emulated.get(name) ?? directiveOf(name).default;
  }

  /** Whether a directive got its first value from `emulate`, and not from the user. */
  isEmulated(name: DirectiveName): boolean {
    return this.emulated.has(name) && !this.mentioned.has(name);
  }

  /**
   * Replaces a directive's default, because another line implies a value. A line that names the directive
   * itself wins, whether it comes earlier or later.
   * @returns the error text, if the value is invalid
   */
  loadDefault(name: DirectiveName, text: string): string | undefined {
    const parsed = this.parse(findDirective(name)!, [text]);
    if (parsed instanceof Refusal) return parsed.reason;
    this.otherDefaults.add(name);
    if (!this.mentioned.has(name)) this.store(name, parsed);
    return undefined;
  }

  /** After the last line: applies the defaults that the directives imply. */
  loadImplied(): void {
    this.storeAll(this.impliedSettings());
  }

  /** The defaults that a member of a synchronous group has in place of the usual ones. */
  private get implied(): Readonly<Record<string, string>> {
    return memberDefaults(this.values);
  }

  /** The implied settings, for the directives that nobody has set. @param given those that are being set */
  private impliedSettings(given: readonly DirectiveName[] = []): Setting[] {
    return (Object.entries(this.implied) as [DirectiveName, string][])
      .filter(([name]) => this.isImplied(name) && !given.includes(name))
      .map(([name, text]) => ({ registered: findDirective(name)!, text }));
  }

  /** Whether a directive has its value only because another one implies that. */
  isImplied(name: DirectiveName): boolean {
    return name in this.implied && !this.mentioned.has(name) && !this.chosen.has(name);
  }

  /** Whether `load` would accept these arguments. */
  accepts(name: string, args: readonly string[]): boolean {
    const registered = findDirective(name);
    return registered !== undefined && !(this.parse(registered, args) instanceof Refusal);
  }

  private parse({ directive, primary }: RegisteredName, args: readonly string[]): unknown {
    const { kind } = directive;
    if (!kind.takesMany && args.length !== 1) return new Refusal('wrong number of arguments');
    return kind.parse(args, this.contextOf(primary, 'startup'));
  }

  /** The directives that a line has set at startup, directly or by implying a default. */
  get given(): DirectiveName[] {
    return [...new Set([...this.mentioned, ...this.otherDefaults])];
  }

  /** Sets a value without validation or hooks. It is for values that are derived from others. */
  force<Name extends DirectiveName>(name: Name, value: DirectiveValues[Name]): void {
    this.store(name, value);
  }

  /** Returns an independent copy of the values, with no hooks and no config file. */
  clone(): Config {
    const copy = new Config(this.host);
    for (const name of Object.keys(DIRECTIVES) as DirectiveName[]) {
      copy.store(name, this.stored[name]);
    }
    return copy;
  }

  // ------------------------------------------------------------------------------- CONFIG GET

  /**
   * CONFIG GET: returns the name and value of each matching directive, once. A name without glob characters
   * is echoed as it was written, and also finds hidden directives.
   */
  get(patterns: readonly string[]): [name: string, text: string][] {
    if (patterns.length === 1) {
      const all: [string, string][] = [];
      for (const [shown, { directive, primary }] of this.matching(patterns[0]!)) {
        all.push([shown, directive.kind.format(this.stored[primary])]);
      }
      return all;
    }
    // Several patterns may match the same name.
    const found = new Map<string, [string, string]>();
    for (const pattern of patterns) {
      for (const [shown, registered] of this.matching(pattern)) {
        const key = shown.toLowerCase();
        if (!found.has(key)) found.set(key, [shown, this.textOf(registered.primary)]);
      }
    }
    return [...found.values()];
  }

  /** Like `get`, with Latin-1 strings (one character per byte), as commands use. */
  getLatin1(patterns: readonly string[]): [name: string, text: string][] {
    const found = this.get(patterns.map(fromLatin1));
    return found.map(([name, text]) => [toLatin1(name), toLatin1(text)]);
  }

  /** A directive's value as CONFIG GET returns it. */
  textOf(name: DirectiveName): string {
    return directiveOf(name).kind.format(this.stored[name]);
  }

  isDefault(name: DirectiveName): boolean {
    const { kind, default: standard } = directiveOf(name);
    return kind.equal(this.stored[name], standard);
  }

  /** The lines that CONFIG REWRITE writes for a directive, and whether each is required. */
  rewriteLines(name: DirectiveName): { text: string; isNeeded: boolean }[] {
    const directive = directiveOf(name);
    const lines = directive.kind.rewrite(this.stored[name], this.defaultOf(name));
    // Without a line, the replaced default would apply again after a restart.
    return this.otherDefaults.has(name) || name in this.implied
      ? lines.map(({ text }) => ({ text, isNeeded: true }))
      : lines;
  }

  /** The names that a pattern of CONFIG GET or CONFIG INFO finds. */
  *matching(pattern: string): Iterable<[shown: string, registered: RegisteredName]> {
    if (!PATTERN_CHARACTERS.test(pattern)) {
      const registered = findDirective(pattern);
      if (registered !== undefined) yield [pattern, registered];
      return;
    }
    const version = this.redisVersion;
    for (const registered of registeredNames()) {
      const { directive, isListed, listedSince } = registered;
      if (directive.until !== undefined && isAtLeast(version, directive.until)) continue;
      if (
        (isListed || (listedSince !== undefined && isAtLeast(version, listedSince))) &&
        (pattern === '*' || globMatchText(pattern, registered.name, true))
      ) {
        yield [registered.name, registered];
      }
    }
  }

  // ------------------------------------------------------------------------------- CONFIG SET

  /**
   * Registers a hook that runs after CONFIG SET has changed any of these directives.
   * @param waits whether the hook is asynchronous
   * @returns a function that removes the hook
   */
  onChange(
    names: readonly DirectiveName[],
    hook: ChangeHook,
    waits: Hook['waits'] = false,
  ): () => void {
    const entry: Hook = { names: new Set(names), run: hook, waits };
    this.hooks.push(entry);
    return () => {
      const at = this.hooks.indexOf(entry);
      if (at >= 0) this.hooks.splice(at, 1);
    };
  }

  /** Calls `apply` now, and after each CONFIG SET that changes any of these directives. */
  follow(
    names: readonly DirectiveName[],
    apply: (values: Readonly<DirectiveValues>) => void,
  ): void {
    const hook = () => {
      apply(this.values);
      return undefined;
    };
    hook();
    this.onChange(names, hook);
  }

  /**
   * CONFIG SET: applies all pairs or none. The result is synchronous unless an asynchronous hook must run or
   * an earlier `set` is still in progress.
   */
  set(
    pairs: readonly (readonly [name: string, text: string])[],
    origin: SetOrigin,
  ): SetResult | Promise<SetResult> {
    if (this.running !== undefined) {
      if (origin.atOnce) return { error: NOT_DONE, changed: [] };
      return this.afterRunning(() => this.set(pairs, origin));
    }
    const settings = this.allowedSettings(pairs, origin);
    if (typeof settings === 'string') return { error: settings, changed: [] };

    const oldStored = { ...this.stored };
    const before = { ...this.values };
    const refused = this.storeAll(settings);
    if (refused !== undefined) {
      this.restore(oldStored);
      return { error: refused, changed: [] };
    }
    const names = settings.map(({ registered }) => registered.primary);
    const implied = this.impliedSettings(names);
    this.storeAll(implied);
    settings.push(...implied);
    const due = this.dueHooks(settings, oldStored);
    const waiting = due.find(({ hook: { waits } }) =>
      typeof waits === 'boolean' ? waits : waits(),
    );
    if (waiting !== undefined && origin.atOnce) {
      this.restore(oldStored);
      return { error: setFailed(waiting.blamed, "can't be set in a transaction"), changed: [] };
    }
    for (const name of names) this.chosen.add(name);
    const changed = changedNames(settings, oldStored, this.stored);
    const result = this.applyAll(due, before, oldStored, changed);
    if (result instanceof Promise) this.holdUntil(result);
    return result;
  }

  /** Like `set`, with Latin-1 strings (one character per byte) for the arguments and the error. */
  setLatin1(
    pairs: readonly (readonly [name: string, text: string])[],
    origin: SetOrigin,
  ): SetResult | Promise<SetResult> {
    const decoded = pairs.map(([name, text]) => [fromLatin1(name), fromLatin1(text)] as const);
    const encode = (result: SetResult): SetResult =>
      result.error === undefined ? result : { ...result, error: toLatin1(result.error) };
    const result = this.set(decoded, origin);
    return result instanceof Promise ? result.then(encode) : encode(result);
  }

  /** Looks up the directives of a CONFIG SET. Returns the error reply if any of them may not be set. */
  private allowedSettings(
    pairs: readonly (readonly [string, string])[],
    origin: SetOrigin,
  ): Setting[] | string {
    const settings: Setting[] = [];
    for (const [name, text] of pairs) {
      const registered = findDirective(name);
      if (registered === undefined) {
        return `ERR Unknown option or number of arguments for CONFIG SET - '${untilNul(name)}'`;
      }
      const { directive } = registered;
      if (directive.immutable) return setFailed(name, "can't set immutable config");
      if (directive.protected && !this.allowsProtected(origin)) {
        return setFailed(name, "can't set protected config");
      }
      const deny = this.isLoading() && directive.denyWhileLoading;
      if (deny === true || (deny && !this.follows[deny.unless])) return LOADING;
      // The reply of CONFIG GET has a directive and its alias with one value, and may be sent back.
      const conflicts = (other: (typeof settings)[number]) =>
        other.registered === registered ||
        (other.registered.primary === registered.primary && other.text !== text);
      if (settings.some(conflicts)) {
        return setFailed(name, 'duplicate parameter');
      }
      settings.push({ registered, text });
    }
    return settings;
  }

  private allowsProtected(origin: SetOrigin): boolean {
    const allowed = this.values['enable-protected-configs'];
    return allowed === 'yes' || (allowed === 'local' && origin.isLocal);
  }

  /** Parses and stores all values. Returns the error reply for the first invalid one. */
  private storeAll(settings: readonly Setting[]): string | undefined {
    for (const { registered, text } of settings) {
      const { kind } = registered.directive;
      const args = kind.takesMany ? wordsBetweenBlanks(text) : [text];
      const parsed = kind.parse(args, this.contextOf(registered.primary, 'command'));
      if (parsed instanceof Refusal) return setFailed(registered.name, parsed.reason);
      if (this.isUnsupported(registered, parsed)) return setFailed(registered.name, UNSUPPORTED);
      this.store(registered.primary, parsed);
    }
    return undefined;
  }

  /** Whether the value would newly request behavior that respd lacks. */
  private isUnsupported({ directive, primary }: RegisteredName, parsed: unknown): boolean {
    const { kind, unsupported } = directive;
    if (unsupported !== true) return false;
    return !kind.equal(parsed, directive.default) && !kind.equal(parsed, this.stored[primary]);
  }

  /** The hooks to run, in the order of the pairs that trigger them. */
  private dueHooks(settings: readonly Setting[], old: Record<string, unknown>): DueHook[] {
    const due = new Map<Hook, DueHook>();
    const rank = ({ registered }: Setting) => Number(registered.directive.appliesLast === true);
    for (const { registered } of settings.toSorted((a, b) => rank(a) - rank(b))) {
      const { primary, directive, name } = registered;
      const isSame = directive.kind.equal(old[primary], this.stored[primary]);
      if (isSame && !directive.alwaysApplies) continue;
      for (const hook of this.hooks) {
        if (hook.names.has(primary) && !due.has(hook)) due.set(hook, { hook, blamed: name });
      }
    }
    return [...due.values()];
  }

  /** Runs the hooks in order. It stays synchronous until a hook returns a promise. */
  private applyAll(
    due: readonly DueHook[],
    before: DirectiveValues,
    oldStored: Record<string, unknown>,
    changed: readonly DirectiveName[],
    from = 0,
  ): SetResult | Promise<SetResult> {
    for (let i = from; i < due.length; i++) {
      const { hook, blamed } = due[i] as DueHook;
      const failed = (reason: string): SetResult | Promise<SetResult> =>
        this.takeBack(due.slice(0, i + 1), blamed, reason, oldStored);
      const outcome = runHook(hook, this.values, before);
      if (outcome instanceof Promise) {
        return outcome.then((reason) =>
          reason === undefined
            ? this.applyAll(due, before, oldStored, changed, i + 1)
            : failed(reason),
        );
      }
      if (outcome !== undefined) return failed(outcome);
    }
    return { changed };
  }

  /** Rolls back after a hook has failed: restores the old values, and reruns the hooks that already ran. */
  private takeBack(
    ran: readonly DueHook[],
    blamed: string,
    reason: string,
    oldStored: Record<string, unknown>,
  ): SetResult | Promise<SetResult> {
    this.host.warn?.(
      `Failed applying new configuration. Possibly related to new ${blamed} setting. ` +
        'Restoring previous settings.',
    );
    const attempted = { ...this.values };
    this.restore(oldStored);
    const result: SetResult = { error: setFailed(blamed, reason), changed: [] };
    const outcomes = ran.map(({ hook }) => runHook(hook, this.values, attempted));
    const warn = (failure: string | undefined): void => {
      if (failure === undefined) return;
      this.host.warn?.(`Failed applying restored failed CONFIG SET command: ${failure}`);
    };
    if (!outcomes.some((outcome) => outcome instanceof Promise)) {
      (outcomes as (string | undefined)[]).forEach(warn);
      return result;
    }
    return Promise.all(outcomes).then((failures) => {
      failures.forEach(warn);
      return result;
    });
  }

  private holdUntil(result: Promise<SetResult>): void {
    const settled = (): void => {
      if (this.running === result) this.running = undefined;
    };
    this.running = result;
    result.then(settled, settled);
  }

  private async afterRunning(next: () => SetResult | Promise<SetResult>): Promise<SetResult> {
    while (this.running !== undefined) await this.running;
    return next();
  }

  // ------------------------------------------------------------------------------------ values

  private contextOf(name: DirectiveName, source: 'startup' | 'command'): ParseContext<unknown> {
    return {
      current: this.stored[name],
      source,
      isFirstMention: !this.mentioned.has(name),
      directories: this.host.directories,
      lookup: (other) => this.values[other as DirectiveName],
    };
  }

  private store(name: DirectiveName, stored: unknown): void {
    this.stored[name] = stored;
    (this.values as Record<string, unknown>)[name] = directiveOf(name).kind.toValue(stored);
    if (name !== 'redis-version' && name !== 'emulate') return;
    const { emulate, 'redis-version': version } = this.values;
    this.redisVersion = emulate?.redisVersion ?? (version || REDIS_VERSION);
    this.follows = behaviorsOf(version, emulate);
  }

  private restore(stored: Record<string, unknown>): void {
    for (const [name, value] of Object.entries(stored)) {
      if (this.stored[name] !== value) this.store(name as DirectiveName, value);
    }
  }
}

function directiveOf(name: DirectiveName): AnyDirective {
  return DIRECTIVES[name] as AnyDirective;
}

/**
 * Returns an object with a property for each directive. If a loop added them by assignment, V8 would turn the
 * object into a hash table, which is slower to read, and a hundred times slower for `set` to copy.
 */
function byDirective(valueFor: (directive: AnyDirective) => unknown): Record<string, unknown> {
  const names = Object.keys(DIRECTIVES) as DirectiveName[];
  return Object.fromEntries(names.map((name) => [name, valueFor(directiveOf(name))]));
}

/** Redis splits a CONFIG SET value at single spaces, and ignores quotes. */
function wordsBetweenBlanks(text: string): string[] {
  return text === '' ? [] : text.split(' ');
}

function setFailed(name: string, reason: string): string {
  return `ERR CONFIG SET failed (possibly related to argument '${name}') - ${reason}`;
}

function changedNames(
  settings: readonly Setting[],
  before: Record<string, unknown>,
  after: Record<string, unknown>,
): DirectiveName[] {
  const names = new Set(settings.map(({ registered }) => registered.primary));
  return [...names].filter((name) => !directiveOf(name).kind.equal(before[name], after[name]));
}

/** Calls a hook. An exception counts as a failure, with its message as the reason. */
function runHook(hook: Hook, now: DirectiveValues, before: DirectiveValues): HookResult {
  try {
    const outcome = hook.run(now, before);
    return outcome instanceof Promise ? outcome.catch(wordsOfError) : outcome;
  } catch (error) {
    return wordsOfError(error);
  }
}

function wordsOfError(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/**
 * The declaration of a configuration directive.
 *
 * A directive has a name, a default, some properties (immutable, hidden, sensitive) and a *kind*. The kind
 * parses and formats values, and is the only code that differs between `port` and `save`. The config file
 * reader, CONFIG GET, SET and REWRITE, the options of createServer and redis.conf.example are all driven by
 * the declaration. Adding a directive therefore means adding one entry to one file in directives/.
 *
 * A value has three forms:
 * - Stored: the kind's internal form. It equals the next form, except that an integer too large for a number
 *   is a bigint, so that CONFIG GET returns all its digits.
 * - Value: the form that other modules read from `config.values`.
 * - Natural: the forms that createServer accepts (`'100mb'` or 104857600, `true` or `'yes'`).
 */
import type { Behavior } from './behaviors.js';

/** A rejected value, with Redis's error text as the reason. */
export class Refusal {
  constructor(readonly reason: string) {}
}

/** The file system access that parsing `dir` needs. */
export interface DirectoryResolver {
  /** Resolves `path` against `base` to a real absolute path, or returns why the directory cannot be used. */
  resolveDirectory(base: string, path: string): string | Refusal;
}

/** The context that a kind can use while it parses a value. */
export interface ParseContext<Stored> {
  /** The directive's current value. */
  readonly current: Stored;
  /** 'startup' for the config file and the command line, and 'command' for CONFIG SET. */
  readonly source: 'startup' | 'command';
  /** Whether this is the directive's first occurrence at startup. Only `save` uses it. */
  readonly isFirstMention: boolean;
  readonly directories: DirectoryResolver;
  /** Returns another directive's value, for rules that depend on one. */
  lookup(name: string): unknown;
}

/** A suggested correction of a rejected value. */
export interface Guess {
  /** The arguments as they would follow the directive's name in a config file. */
  readonly value: string;
  /** A sentence that states the violated rule. It is omitted if the error text already does. */
  readonly because?: string;
}

/** One line of CONFIG REWRITE output: the text after the directive's name, and whether the line is required. */
export interface RewriteLine {
  readonly text: string;
  /** False for a default value, which is written only in place of an existing line. */
  readonly isNeeded: boolean;
}

/**
 * Parses and formats one type of value. The members are methods rather than function properties, because
 * TypeScript then allows different kinds in one table of `Kind<unknown, unknown, unknown>`.
 */
export interface Kind<Stored, Value = Stored, Natural = Value> {
  /** A description for error messages, such as 'yes or no' or 'memory size'. */
  readonly title: string;
  /** What CONFIG INFO says about the valid values. Without it, their type is `special`. */
  readonly domain?:
    | { readonly type: 'bool' | 'string' }
    | { readonly type: 'enum'; readonly values: readonly string[] }
    | { readonly type: 'numeric'; readonly range: readonly [min: string, max: string] };
  /** Whether the kind takes several arguments. A single argument `"a b c"` is then split. */
  readonly takesMany: boolean;
  /** Whether any string is valid, so that a `#` or an unusual character may be part of the value. */
  readonly isFreeText?: true;
  parse(args: readonly string[], context: ParseContext<Stored>): Stored | Refusal;
  /** Guesses the intended value from rejected arguments. */
  meant?(args: readonly string[]): Guess | undefined;
  /** Formats a value for CONFIG GET. */
  format(stored: Stored): string;
  /** Formats a value for CONFIG REWRITE. Returns no lines if the value is expressed by omitting the directive. */
  rewrite(stored: Stored, fallback: Stored): RewriteLine[];
  equal(a: Stored, b: Stored): boolean;
  toValue(stored: Stored): Value;
  /** Converts an option of createServer to the equivalent config file arguments. */
  argumentsOf(natural: Natural): string[];
}

export type TimeUnit = 'microseconds' | 'milliseconds' | 'seconds' | 'minutes';

/** The properties of a directive other than its name, kind and default. */
export interface DirectiveFacts {
  /** The description in redis.conf.example. */
  readonly about: string;
  /** The unit, if the value is a duration. */
  readonly unit?: TimeUnit;
  /** The directive is accepted and reported, but has no effect. */
  readonly inert?: true;
  /**
   * An inert directive whose other values would change what clients or operators observe. CONFIG SET
   * rejects them, and a config file causes a warning.
   */
  readonly unsupported?: true;
  /** The first `redis-version` for which CONFIG GET lists the directive. Its exact name always works. */
  readonly since?: string;
  /** The first `redis-version` for which CONFIG GET no longer lists it. */
  readonly until?: string;
  /** Explains why the directive has no effect in respd, or a different one than in Redis. */
  readonly note?: string;
  /** An equivalent second name. */
  readonly alias?: string;
  /** Further names that are accepted, but not listed by default. */
  readonly alsoRead?: readonly string[];
  /** The first `redis-version` for which CONFIG GET lists the names in `alsoRead`. */
  readonly alsoListedSince?: string;
  /** The directive can be set only at startup. */
  readonly immutable?: true;
  /** CONFIG GET returns the directive only for its exact name, not for a pattern. */
  readonly hidden?: true;
  /** CONFIG SET requires `enable-protected-configs`. */
  readonly protected?: true;
  /** The value is a secret, so CONFIG SET redacts it in MONITOR and the slow log. */
  readonly sensitive?: true;
  /** CONFIG SET replies -LOADING while a dataset is being loaded. */
  readonly denyWhileLoading?: true | { readonly unless: Behavior };
  /** Its hooks run after those of the other directives in a CONFIG SET, because they cannot be undone. */
  readonly appliesLast?: true;
  /** Hooks run even if the value is unchanged, because the file that it names may have changed. */
  readonly alwaysApplies?: true;
}

export interface Directive<Stored, Value = Stored, Natural = Value> extends DirectiveFacts {
  readonly kind: Kind<Stored, Value, Natural>;
  readonly default: Stored;
}

export type AnyDirective = Directive<unknown, unknown, unknown>;

/** The type of a directive's entry in `config.values`. */
export type ValueOf<D> =
  D extends Directive<infer _Stored, infer Value, infer _Natural> ? Value : never;

/** The type that createServer accepts for a directive. */
export type NaturalOf<D> =
  D extends Directive<infer _Stored, infer _Value, infer Natural> ? Natural : never;

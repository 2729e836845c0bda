/**
 * The interface of scripts and functions: EVAL, EVALSHA, SCRIPT, FCALL, FUNCTION.
 *
 * A long script is suspended and resumed in later turns. Its command replies when it finishes, and
 * meanwhile only commands that can stop it may run.
 *
 * Source: https://redis.io/docs/latest/develop/interact/programmability/
 */
export interface ScriptingApi {
  readonly functions: FunctionsApi;
  /** The memory of the interpreters that run scripts and functions. */
  readonly vmBytes: number;

  /** Runs the current EVAL command; argument 1 is the source. @throws ReplyError */
  runSource(isReadonly: boolean): void;
  /** EVALSHA: argument 1 is the SHA-1 of a source. @throws ReplyError */
  runCached(isReadonly: boolean): void;
  /** FCALL: argument 1 is the name of a function. @throws ReplyError */
  runFunction(isReadonly: boolean): void;

  /** SCRIPT DEBUG: sets the mode for the client's subsequent scripts. @throws ReplyError */
  debug(mode: 'yes' | 'sync' | 'no'): void;

  /**
   * Compiles and caches a script.
   * @param isUpstash whether the source may have Upstash's flags
   * @returns its SHA-1
   * @throws ReplyError
   */
  load(source: string, isUpstash: boolean): string;
  /** @param sha case-insensitive */
  sourceOf(sha: string): string | undefined;
  /** Empties the script cache. @returns the number of scripts removed */
  flush(): number;

  /**
   * SCRIPT KILL or FUNCTION KILL, according to `kind`. @throws ReplyError if it cannot be killed
   */
  kill(kind: ScriptKind): void;
  /** The long-running script that is currently suspended, if any. */
  readonly suspended: RunningScript | undefined;
  /** The BUSY error for commands that may not run meanwhile. */
  readonly busyError: string | undefined;
  /** The start time of the running script in Unix microseconds; 0 if none is running. */
  readonly frozenMicros: number;
  /** Whether scripts may run any command (DEBUG SET-DISABLE-DENY-SCRIPTS, for tests). */
  allowsAll: boolean;
}

export type ScriptKind = 'script' | 'function';

export interface RunningScript {
  readonly kind: ScriptKind;
  /** SHA-1, or the function's name. */
  readonly name: string;
  /** The request that started it. */
  readonly request: readonly Uint8Array[];
  readonly elapsedMs: number;
}

/** Function libraries. Strings are latin1. */
export interface FunctionsApi {
  /** In load order. */
  libraries(): Iterable<LibraryInfo>;
  /**
   * Loads a library.
   * @param replaces whether it may replace a library of the same name
   * @param isNew false if it comes from a file or a master. Its top-level code then has no time
   *   limit, and its function names may differ only in case, which older servers accept.
   * @returns its name
   * @throws ReplyError, leaving all libraries unchanged
   */
  load(source: string, replaces: boolean, isNew: boolean): string;
  /** @returns whether the library existed */
  delete(library: string): boolean;
  flush(): void;
  /** Serializes all libraries as a payload for FUNCTION RESTORE. */
  dump(): Buffer;
  /** @throws ReplyError, leaving all libraries unchanged */
  restore(payload: Uint8Array, policy: 'flush' | 'append' | 'replace'): void;
  /** The engines with their library and function counts. */
  engines(): readonly { name: string; libraries: number; functions: number }[];
}

export interface LibraryInfo {
  readonly name: string;
  readonly engine: string;
  readonly source: string;
  readonly functions: readonly FunctionInfo[];
}

export interface FunctionInfo {
  readonly name: string;
  readonly description: string | undefined;
  readonly flagNames: readonly string[];
}

/** A temporary set of libraries, loaded while the current ones stay in use. */
export interface SpareFunctions {
  /** @returns an error message if the library is invalid */
  loadFrom(code: Buffer): string | undefined;
  /** Replaces the current libraries with this set. */
  adopt(): void;
}

/**
 * A set of function libraries, in which function names are unique (Redis's functionsLibCtx).
 *
 * Function names are case-insensitive; library names are case-sensitive.
 *
 * Changes are atomic: new libraries are first loaded on the side (for `join`, into a separate
 * `Libraries`) and checked for name conflicts.
 */

import type { Execution, LibraryFunction, LibraryHost, Script } from '../../lua/host/engine.js';
import { ScriptSyntaxError } from '../../lua/host/engine.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { FunctionInfo, LibraryInfo } from '../api/scripting.js';
import type { Engines } from './engines.js';
import { scriptFlagBits, scriptFlagNames } from './script-flags.js';
import { parseLibraryHeader } from './shebang.js';

const BAD_NAME =
  'Library names can only contain letters, numbers, or underscores(_) and must be at least one ' +
  'character long';
const NAME = /^[a-zA-Z0-9_]+$/;
/** Rough overhead of a library and of a function beyond their strings and code, in bytes. */
const LIBRARY_BYTES = 200;
const FUNCTION_BYTES = 150;

export class LibraryEntry implements FunctionInfo {
  constructor(
    readonly library: Library,
    readonly name: string,
    readonly script: Script,
    readonly description: string | undefined,
    /** Bits of ScriptFlag. */
    readonly flags: number,
  ) {}

  get flagNames(): readonly string[] {
    return scriptFlagNames(this.flags);
  }
}

export class Library implements LibraryInfo {
  readonly byName = new Map<string, LibraryEntry>();

  constructor(
    readonly name: string,
    readonly engine: string,
    readonly source: string,
  ) {}

  get functions(): readonly LibraryEntry[] {
    return [...this.byName.values()];
  }

  get bytes(): number {
    const [any] = this.byName.values();
    let bytes = LIBRARY_BYTES + this.name.length + this.source.length + (any?.script.bytes ?? 0);
    for (const { name, description } of this.byName.values()) {
      bytes += FUNCTION_BYTES + name.length + (description?.length ?? 0);
    }
    return bytes;
  }
}

/** What loading a library needs from the server. */
export interface LibraryLoading {
  readonly engines: Engines;
  log(level: number, text: string): void;
  /** Monotonic microseconds. */
  micros(): number;
}

/** Time limit for the top-level code of a library, in milliseconds. */
const LOAD_TIMEOUT_MS = 500;
/** Interval at which that limit is checked, in microseconds. */
const LOAD_SLICE_US = 5000;

export class Libraries {
  readonly byName = new Map<string, Library>();
  bytes = 0;
  private readonly functions = new Map<string, LibraryEntry>();

  get functionCount(): number {
    return this.functions.size;
  }

  /** Looks up a function by name, case-insensitively. In a stored library, an exact match wins. */
  find(name: string): LibraryEntry | undefined {
    const entry = this.functions.get(name) ?? this.functions.get(name.toLowerCase());
    if (entry === undefined || entry.name === name) return entry;
    return entry.library.byName.get(name) ?? entry;
  }

  /**
   * Runs a library's top-level code and adds the functions that it registers.
   * @returns the library's name
   * @throws ReplyError, leaving the set unchanged
   */
  load(source: string, replaces: boolean, isNew: boolean, loading: LibraryLoading): string {
    const { engine: engineName, name, body } = parseLibraryHeader(source);
    if (!NAME.test(name)) throw new ReplyError(`ERR ${BAD_NAME}`);
    const engine = loading.engines.byName(engineName);
    if (engine === undefined) throw new ReplyError(`ERR Engine '${engineName}' not found`);
    const old = this.byName.get(name);
    if (old !== undefined && !replaces) {
      throw new ReplyError(`ERR Library '${name}' already exists`);
    }
    const library = new Library(name, engine.name, source);
    runLibrary(library, isNew, loading, (host) => engine.loadLibrary(body, host));
    if (library.byName.size === 0) throw new ReplyError('ERR No functions registered');
    this.checkFunctions(library, (owner) => owner === old);
    if (old !== undefined) this.remove(old);
    this.add(library);
    return name;
  }

  add(library: Library): void {
    this.byName.set(library.name, library);
    this.bytes += library.bytes;
    for (const entry of library.byName.values()) {
      const key = entry.name.toLowerCase();
      if (!this.functions.has(key)) this.functions.set(key, entry);
    }
  }

  remove(library: Library): void {
    this.byName.delete(library.name);
    this.bytes -= library.bytes;
    for (const entry of library.byName.values()) {
      const key = entry.name.toLowerCase();
      if (this.functions.get(key) === entry) this.functions.delete(key);
    }
  }

  /**
   * Merges in the libraries of another set.
   * @param replaces whether they may replace libraries of the same name
   * @throws ReplyError, leaving the set unchanged
   */
  join(others: Libraries, replaces: boolean): void {
    const replaced = new Set<Library>();
    for (const { name } of others.byName.values()) {
      const old = this.byName.get(name);
      if (old === undefined) continue;
      if (!replaces) throw new ReplyError(`ERR Library ${name} already exists`);
      replaced.add(old);
    }
    for (const library of others.byName.values()) {
      this.checkFunctions(library, (owner) => replaced.has(owner));
    }
    for (const old of replaced) this.remove(old);
    for (const library of others.byName.values()) this.add(library);
  }

  /**
   * Checks for conflicts between function names.
   * @param isReplaced whether an existing library is about to be replaced
   */
  private checkFunctions(library: Library, isReplaced: (owner: Library) => boolean): void {
    for (const { name } of library.byName.values()) {
      const other = this.find(name);
      if (other !== undefined && !isReplaced(other.library)) {
        throw new ReplyError(`ERR Function ${name} already exists`);
      }
    }
  }
}

/** Runs a library's top-level code, which registers functions in `library`. @throws ReplyError */
function runLibrary(
  library: Library,
  isNew: boolean,
  loading: LibraryLoading,
  begin: (host: LibraryHost) => Execution,
): void {
  const start = loading.micros();
  let sliceEnd = start + LOAD_SLICE_US;
  const taken = new Set<string>();
  const host: LibraryHost = {
    register({ name, body, description, flags }: LibraryFunction) {
      if (!NAME.test(name)) return BAD_NAME;
      const key = isNew ? name.toLowerCase() : name;
      if (taken.has(key)) return 'Function already exists in the library';
      taken.add(key);
      const bits = scriptFlagBits(flags);
      library.byName.set(name, new LibraryEntry(library, name, body, description, bits));
      return undefined;
    },
    log: (level, text) => loading.log(level, text),
    shouldYield: () => loading.micros() > sliceEnd,
  };
  let execution: Execution;
  try {
    execution = begin(host);
  } catch (error) {
    if (!(error instanceof ScriptSyntaxError)) throw error;
    throw new ReplyError(`ERR Error compiling function: ${error.message}`);
  }
  while (!execution.resume()) {
    sliceEnd = loading.micros() + LOAD_SLICE_US;
    if (isNew && loading.micros() - start > LOAD_TIMEOUT_MS * 1000) {
      execution.kill('FUNCTION LOAD timeout');
    }
  }
  const { failure } = execution;
  if (failure !== undefined) {
    throw new ReplyError(`ERR Error registering functions: ${failure.text}`);
  }
}

/**
 * The language-neutral interface between the server and a scripting engine.
 *
 *     server ──compile(source)──────────> Script
 *            ──start(host, args)────────> Execution ──resume()──> done, or paused ──resume()──> …
 *            <──host.call()── a command, its arguments in host.request, its reply in host.reply
 *            ──writeResult(reply)───────> the script's return value, as the client's reply
 *
 * One script runs at a time, in time slices: `resume` returns when the script has finished, or soon
 * after `host.shouldYield()` has returned true. An engine must poll that every few hundred
 * microseconds wherever the script is, including inside a loop, a pattern match or a sort.
 *
 * Strings are latin1: one character per byte.
 */
import type { Args } from '../../resp/args.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { Probe } from './debugging.js';
import type { RequestBuffer } from './request-buffer.js';

export interface ScriptEngine {
  /** The name used in shebangs and by FUNCTION LIST, in uppercase. */
  readonly name: string;
  /** Memory of the interpreters for EVAL and for functions, in bytes. */
  readonly evalBytes: number;
  readonly functionBytes: number;

  /**
   * Checks the body of a script for EVAL, and prepares it to run.
   * @throws ScriptSyntaxError
   */
  compile(source: string, keeper: CodeKeeper): Script;
  /**
   * Compiles a script with debugger hooks. The result can be started only once.
   * @throws ScriptSyntaxError
   */
  compileForDebugging(source: string, probe: Probe): Script;
  /** Discards all state of EVAL scripts (SCRIPT FLUSH). */
  reset(): void;
  /** Releases the arguments and result of the last script. None may be running. */
  forgetLastRun?(): void;
  /** Releases what the engine can rebuild. @returns whether there was anything */
  dropCaches?(): boolean;
  /**
   * Starts the top-level code of a library, which registers its functions.
   * @throws ScriptSyntaxError
   */
  loadLibrary(source: string, host: LibraryHost): Execution;
}

/** The cache entry of a script, which may get larger and faster code later. */
export interface CodeKeeper {
  /** Whether code of this size would be kept. The code of idle scripts may be dropped for it. */
  makesRoom(bytes: number): boolean;
  /** Replaces a script with its compiled code. From the second time on, that counts as a recompilation. */
  promote(script: Script): void;
  /** Replaces compiled code with code that has a further form. */
  replace(script: Script): void;
}

/** Compiled code that can be run: an EVAL script, or a function of a library. */
export interface Script {
  /** Approximate size of the compiled code; for a function, that of its whole library. */
  readonly bytes?: number;
  /** The estimated size of the code that a run may yet have to compile. */
  readonly compiledBytes?: number;
  /**
   * Creates an execution. No script code runs until it is first resumed.
   * @param args a request with `keyCount` keys from `firstKey` on, followed by the other arguments;
   *   it must stay unchanged until the first `resume` has returned
   */
  start(host: ScriptHost, args: Args, firstKey: number, keyCount: number): Execution;
}

/** One execution of a script. */
export interface Execution {
  /** Runs one time slice. @returns true when finished, false if it must be resumed again */
  resume(): boolean;
  /** Makes the script fail with this error when it is next resumed. The script cannot catch it. */
  kill(message: string): void;
  /** After it has finished: the error, or undefined on success. */
  readonly failure: ScriptFailure | undefined;
  /** After it has finished successfully: writes its result. */
  writeResult(reply: ReplyWriter): void;
}

/** An uncaught error that ended a script. */
export interface ScriptFailure {
  /** The message, starting with its error code. */
  readonly text: string;
  /** The chunk name and line where it was raised; undefined if unknown. */
  readonly source: string | undefined;
  readonly line: string | undefined;
  /** Whether the command that failed has already counted it in INFO errorstats. */
  readonly isCounted: boolean;
}

/** Thrown when a source does not compile. */
export class ScriptSyntaxError {
  constructor(readonly message: string) {}
}

/** The server, as a running script sees it. */
export interface ScriptHost {
  /** Receives the name and arguments of the next command. */
  readonly request: RequestBuffer;
  /**
   * Runs the command in `request`.
   * @returns the error if the command was rejected, prefixed with `-CODE` if it has a specific
   *   code; otherwise undefined, with the reply in `reply` from replyStart to replyEnd
   */
  call(): string | undefined;
  readonly reply: Buffer;
  readonly replyStart: number;
  readonly replyEnd: number;
  /** The last command's execution time in microseconds; 0 if negligible. */
  readonly callMicros: number;
  /** The RESP version of command replies, 2 or 3. A change lasts until the script ends. */
  resp: number;
  /**
   * Selects where subsequent writes are propagated (redis.set_repl): a ReplicationTarget.
   * @returns an error message if that is not allowed
   */
  setReplication(targets: number): string | undefined;
  /** Whether ACLs allow the command in `request`, or an error message if it is not valid. */
  mayRun(): boolean | string;
  /** Writes to the server log. @param level a LogLevel */
  log(level: number, text: string): void;
  /** Whether the time slice is over, so that the script should pause. */
  shouldYield(): boolean;
}

/** The server, as a library's top-level code sees it during loading. */
export interface LibraryHost {
  /** @returns an error message if the function cannot be registered */
  register(entry: LibraryFunction): string | undefined;
  log(level: number, text: string): void;
  shouldYield(): boolean;
}

export interface LibraryFunction {
  readonly name: string;
  readonly body: Script;
  readonly description: string | undefined;
  /** Flag names such as `no-writes`. The engine has validated them with `isScriptFlag`. */
  readonly flags: readonly string[];
}

/** Bit flags for `setReplication`. */
export const ReplicationTarget = { None: 0, Aof: 1, Replicas: 2, All: 3 } as const;

export const LogLevel = { Debug: 0, Verbose: 1, Notice: 2, Warning: 3 } as const;

/** The flags that a script may declare, in the order in which FUNCTION LIST shows them. */
export const SCRIPT_FLAGS = [
  'no-writes',
  'allow-oom',
  'allow-stale',
  'no-cluster',
  'allow-cross-slot-keys',
] as const;
export type ScriptFlagName = (typeof SCRIPT_FLAGS)[number];

export function isScriptFlag(word: string): word is ScriptFlagName {
  return (SCRIPT_FLAGS as readonly string[]).includes(word);
}

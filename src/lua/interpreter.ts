/**
 * The interpreter's internal interface, for operators, generated code, the driver and the core
 * libraries. lua.ts implements it.
 */
import type { FrameHolder } from './frames.js';
import type { LuaRuntime } from './runtime.js';
import type { Place, Site } from './site.js';
import type {
  LuaError,
  LuaFunction,
  LuaTable,
  LuaValue,
  PlainBody,
  Results,
  Steps,
} from './value.js';

export interface Interpreter extends LuaRuntime, FrameHolder {
  /** The globals of the running thread; setfenv(0, table) replaces them. */
  globals: LuaTable;
  /** Set by openBase. */
  iterators: Iterators;
  /** The shortcut for `return redis.call(…)`. */
  passing: Passing;
  /** Steps left until the next clock check. */
  budget: number;
  /** Resets the counters and limits for a new script. */
  begin(): void;
  /** Called at a clock check: sets the budget for the interval until the next one. */
  refill(): void;
  /** Called when a suspended script resumes. */
  resume(): void;
  /** Nesting depth of generator calls, and of calls made by libraries and metamethods. */
  depth: number;
  libraryDepth: number;
  /** Bytes allocated since the last heap check. */
  charged: number;
  /** Long concatenations left until the next result is flattened: see operators.ts. */
  untilFlat: number;

  /**
   * Calls any value, as generated code does.
   * @param site the call site; undefined for a call from a library function
   */
  enter(callee: LuaValue, args: LuaValue[], site: Site | undefined): Steps;
  /**
   * Like `call`, but returns an error that a script may catch. The caller must restore `frame`,
   * which is left as it is for the handler of xpcall.
   */
  tryFromLibrary(callee: LuaValue, args: LuaValue[]): Steps<Results | LuaError>;
  /** The trampoline: performs pending tail calls until there is a result. */
  finishTail(results: Results): Steps;
  /** Calls a function's plain form. Returns BAIL if there is none or it bails out. */
  tryPlain(fn: LuaValue, args: LuaValue[]): Results;

  /** Restarts an attempt (attempt.ts) if a call would take much of V8's stack. */
  checkArguments(callee: LuaValue, args: readonly LuaValue[]): void;

  /** luaL_where: "user_script:1: " for a stack level (1 is the library's caller), or ''. */
  where(level: number): string;
  /** The current run, if there is one. */
  readonly run: Run | undefined;
  /** Makes `run` the current run. @returns the previous one */
  enterRun(run: Run | undefined): Run | undefined;

  /** Called when a run has finished and holds none of its values any more. */
  releaseMemory(): void;
  /** Bytes in use, for collectgarbage('count'). */
  memoryInUse(): number;
  /** Compiles a chunk. @throws LuaError with the parser's message */
  compile(source: string, chunkName: string, env?: LuaTable): LuaFunction;
  asLuaError(thrown: unknown): LuaError;
}

/** The iterator functions that generated code recognizes and inlines. */
export interface Iterators {
  readonly next?: LuaFunction;
  readonly ipairs?: LuaFunction;
}

/**
 * Reply pass-through. When direct code ends with `return redis.call(…)`, the reply need not be
 * converted to a Lua value and back. `body` is then called in place of `fn`, and returns PASSED if
 * the reply can be copied unchanged.
 */
export interface Passing {
  readonly fn: LuaFunction | undefined;
  readonly body: PlainBody;
}

/** The state of a run in progress (run.ts). */
export interface Run {
  isTime: () => boolean;
  /** The source position, set just before the run pauses. */
  pausedAt: Place | undefined;
  /** The running coroutine; undefined in the main thread. */
  readonly coroutine: LuaValue;
  segmentSites(): Site[];
}

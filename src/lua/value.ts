/**
 * The representation of Lua values in JavaScript (the counterpart of PUC Lua's lobject.h), and the
 * conventions that the whole engine shares.
 *
 *     nil       undefined
 *     boolean   boolean
 *     number    number (a double, as in Lua 5.1)
 *     string    string of bytes: each code unit is one byte, 0 to 255 (latin1)
 *     table     LuaTable
 *     function  LuaFunction
 *     thread    Coroutine
 *     userdata  Userdata (light: cjson.null)
 *
 * Arguments are passed as JavaScript arguments, `fn(a, b, c)`, so their count is
 * `arguments.length`. A single result is returned as is, and zero or multiple results as an array.
 * This is unambiguous because a Lua value is never an array.
 *
 * A function is either plain or "stepped" (a generator). A plain function runs to completion, so it
 * must be short. A generator can pause with `yield` at any depth: in a loop, in a nested call, in a
 * comparator called by table.sort. The driver (run.ts) resumes the outermost one later. A function
 * that calls other functions (pcall, gsub with a function, sort with a comparator, anything that
 * may invoke a metamethod) must be a generator and delegate to them with `yield*`.
 */
import type { Chunk, Place } from './site.js';
import { Table } from './table.js';

export type LuaValue =
  undefined | boolean | number | string | LuaTable | LuaFunction | Coroutine | Userdata;

/** A table with a metatable: see table.ts. */
export class LuaTable extends Table<LuaValue> {
  metatable: LuaTable | undefined = undefined;
  /** Whether the sandbox forbids changes to it, as for the globals and `redis`. */
  isReadonly = false;
}

/** The results of a call: a single value, or an array of zero or multiple values. */
export type Results = LuaValue | LuaValue[];

/** A running generator. It yields PAUSE, or a request to the driver (call.ts). */
export type Steps<T = Results> = Generator<unknown, T, unknown>;

// biome-ignore lint/suspicious/noExplicitAny: functions of any number of parameters
export type PlainBody = (...args: any[]) => Results;
// biome-ignore lint/suspicious/noExplicitAny: functions of any number of parameters
export type SteppedBody = (...args: any[]) => Steps;

/** A function environment (its globals). Functions share a cell unless setfenv may split them. */
export interface EnvCell {
  env: LuaTable;
  /** Keeps the chunk's debug information alive for as long as any of its functions is. */
  readonly chunk?: Chunk;
  /** The function that owns this cell, if it is not shared. */
  fn?: LuaFunction;
}

export class LuaFunction {
  /**
   * The plain form (call.ts). It returns BAIL, without side effects, if it cannot finish without
   * pausing. For a plain function it is the same as `body`.
   */
  raw: PlainBody | undefined;
  /** How often `raw` has bailed out. */
  bails = 0;
  /** Whether `raw` has no visible side effects. */
  isPure = false;
  /** Whether it outlives a script's run: a library function, or a closure that runs reuse. */
  isPermanent = false;
  /** The environment of a Lua function; undefined for a library function. */
  cell: EnvCell | undefined;

  constructor(
    /** A SteppedBody if `isStepped`, otherwise a PlainBody. */
    readonly body: PlainBody | SteppedBody,
    /** Whether `body` is a generator. */
    readonly isStepped: boolean,
    /** The name for error messages if the call site provides none; may be ''. */
    readonly name: string,
    env: LuaTable | undefined = undefined,
  ) {
    this.raw = isStepped ? undefined : (body as PlainBody);
    this.cell = env === undefined ? undefined : { env };
  }

  /** The function's globals (getfenv); undefined for a library function. */
  get env(): LuaTable | undefined {
    return this.cell?.env;
  }
}

/** The frame of an active function: see frames.ts. */
export class CallFrame {
  constructor(
    readonly caller: CallFrame | undefined,
    /** Undefined for a library function. */
    readonly cell: EnvCell | undefined,
    /** The number of levels that tail calls have elided between this frame and its caller. */
    readonly lostCallers: number,
  ) {}
}

/** A coroutine: its stack of generators and its saved interpreter state (run.ts). */
export class Coroutine {
  status: 'suspended' | 'running' | 'normal' | 'dead' = 'suspended';
  /** Its generators, each waiting for the next (run.ts). Empty until it is first resumed. */
  readonly segments: Steps[] = [];
  /** The interpreter's `depth` and `libraryDepth`, saved while it is not running. */
  depth = 0;
  libraryDepth = 0;

  constructor(
    readonly body: LuaFunction,
    /** The thread's globals, used by the chunks that it loads and replaced by setfenv(0, …). */
    public globals: LuaTable,
    /** Its top frame, saved while it is not running: see frames.ts. */
    public frame: CallFrame | undefined,
  ) {}
}

/** An opaque value, which Lua code can only pass around and compare. */
export class Userdata {
  constructor(
    readonly name: string,
    public metatable: LuaTable | undefined = undefined,
    /** Whether it is a NULL light userdata (cjson.null), which tostring shows as `(nil)`. */
    readonly isNull = false,
  ) {}
}

/**
 * A thrown Lua error, which carries any value, usually a string. It does not extend Error, so
 * throwing it captures no stack trace and is cheap.
 */
export class LuaError {
  constructor(
    readonly value: LuaValue,
    /** Whether pcall and coroutines must not catch it, as when the script is killed. */
    readonly isFinal = false,
    /** The position where it was raised; undefined if unknown. */
    readonly place: Place | undefined = undefined,
  ) {}
}

/** The name of a value's type, as type() returns it. */
export function typeName(value: LuaValue): string {
  switch (typeof value) {
    case 'undefined':
      return 'nil';
    case 'object':
      if (value instanceof LuaTable) return 'table';
      if (value instanceof LuaFunction) return 'function';
      return value instanceof Coroutine ? 'thread' : 'userdata';
    default:
      return typeof value;
  }
}

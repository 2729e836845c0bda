/**
 * The calling convention, and the messages that generators yield to the driver (run.ts).
 *
 * Except in direct code (attempt.ts), most Lua functions are compiled twice:
 *
 *     generator (`body`)   can pause anywhere
 *     plain form (`raw`)   an ordinary function: several times faster, but cannot pause
 *
 * The plain form is a speculative fast path. It bails out by returning BAIL when it would have to
 * call a generator, run for long or nest deeply. The compiler emits one only if no visible side
 * effect can precede a bailout (generate/plain-forms.ts), so the caller can simply run the
 * generator from the start instead.
 */
import type { Site } from './site.js';
import { type Coroutine, LuaError, type LuaValue, type Results, type Steps } from './value.js';

/** From a plain form: run the generator instead. From an operator: a metamethod is needed. */
export const BAIL = Symbol('bail') as unknown as Results & undefined;

/** Thrown in an attempt (attempt.ts): run the script again, as generators. */
export const RESTART = new LuaError('restart', true);

/** Stands in for a script's result: pass the last command's reply through unchanged. */
export const PASSED = Symbol('passed') as unknown as undefined;

/**
 * Layout of `plainCount`, the counter of plain forms: steps in the low bits, call depth from the
 * bit LEAVE up. Generated code adds LEAVE + 1 on entry to a plain form and subtracts LEAVE on exit.
 * It calls `mayContinue` when a bit of FULL is set: after STEPS_FULL steps, or at depth 512.
 */
export const LEAVE = 1 << 20;
export const STEPS_FULL = 1 << 17;
export const DEPTH_FULL = 1 << 29;
export const FULL = STEPS_FULL | DEPTH_FULL;

/** The shared empty result list. Never modified. */
export const NO_VALUES: LuaValue[] = [];

/** Generators nest this deep before the driver starts a new segment, to bound V8's stack. */
export const SEGMENT = 64;
/** Only generators pass longer lists to a Lua function, because they can do so on a new segment. */
export const MAX_PLAIN_ARGUMENTS = 250;
/** The limit on call depth, after PUC Lua's LUAI_MAXCALLS. A multiple of SEGMENT. */
export const MAX_DEPTH = 312 * SEGMENT;
/** The limit on nested calls made by libraries and metamethods: PUC Lua's LUAI_MAXCCALLS. */
export const MAX_LIBRARY_DEPTH = 200;

/**
 * A pending `return f(...)` that could not nest any deeper. The code that receives it as a result
 * makes the call (a trampoline). It extends Array so that the usual check for multiple results also
 * catches it.
 */
export class TailCall extends Array<LuaValue> {
  callee: LuaValue = undefined;
  site: Site | undefined = undefined;

  static of1(callee: LuaValue, args: LuaValue[], site: Site): TailCall {
    const call = new TailCall();
    for (let i = 0; i < args.length; i++) call.push(args[i]);
    call.callee = callee;
    call.site = site;
    return call;
  }
}

/** Yielded to the driver: run this generator as a new segment and send back its result. */
export class Segment {
  constructor(
    readonly steps: Steps,
    readonly site: Site | undefined,
  ) {}
}

/** Yielded to the driver: resume a coroutine and send back what it yields or returns. */
export class Resume {
  constructor(
    readonly coroutine: Coroutine,
    readonly args: LuaValue[],
  ) {}
}

/** Yielded to the driver: coroutine.yield, with the values for the resumer. */
export class YieldValues {
  constructor(readonly values: LuaValue[]) {}
}

/** The first result, or nil if there is none. */
export function first(results: Results): LuaValue {
  return Array.isArray(results) ? results[0] : results;
}

/** Results as an array, which may be retained but not modified. */
export function list(results: Results): LuaValue[] {
  return Array.isArray(results) ? results : [results];
}

/** Calls from library functions to the callbacks that scripts pass them. */
import type { LuaRuntime } from '../runtime.js';
import type { LuaFunction, LuaValue, Results } from '../value.js';

/** The overhead of a call in steps, excluding the callee's own. */
export const CALL_STEPS = 20;

/**
 * Calls a function's plain form, without a generator. On BAIL, use `lua.call` instead. stack.ts
 * recognizes this function's name in stack traces as a level.
 */
export function callFromLibrary(lua: LuaRuntime, fn: LuaFunction, args: LuaValue[]): Results {
  const { callSite } = lua;
  lua.callSite = undefined;
  const results = lua.tryPlain(fn, args);
  lua.callSite = callSite;
  return results;
}

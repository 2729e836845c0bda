/**
 * Support for library functions that nearly always finish immediately but occasionally run long.
 *
 * A function that may run long must be a generator, but creating one costs about 50 ns, more than
 * most calls of string.find take. Such a function therefore has two forms, like most Lua functions
 * (call.ts):
 *
 *     quick   a plain function: the result, or BAIL without side effects if it would run long
 *     slow    a generator that does the whole work and can pause
 *
 * Callers that know about `raw` call the quick form directly. For other callers, `body` tries it
 * and wraps the result in a Finished, an iterator that behaves like a generator that has already
 * returned.
 */
import { BAIL } from '../call.js';
import { type LuaRuntime, PAUSE } from '../runtime.js';
import type {
  LuaError,
  LuaFunction,
  LuaValue,
  PlainBody,
  Results,
  SteppedBody,
  Steps,
} from '../value.js';

/** Serves as its own iterator result, to save an allocation. */
export class Finished<T = Results> implements Iterator<unknown, T> {
  readonly done = true;

  constructor(readonly value: T) {}

  next(): this {
    return this;
  }

  [Symbol.iterator](): this {
    return this;
  }
}

/** Wraps the result of a completed call as Steps. */
export function finished<T extends Results>(value: T): Steps<T> {
  return new Finished(value) as unknown as Steps<T>;
}

/** A failed call. It throws when it is run, but pcall takes the error without that cost. */
export class Failed {
  constructor(readonly error: LuaError) {}

  next(): never {
    throw this.error;
  }

  [Symbol.iterator](): this {
    return this;
  }
}

/** Like `finished`, but pauses first because the call has used up the budget. */
export function* finishedAfterPause<T extends Results>(value: T): Steps<T> {
  yield PAUSE;
  return value;
}

/** Creates a library function with a quick and a slow form. */
export function quickFunction(
  lua: LuaRuntime,
  name: string,
  quick: PlainBody,
  slow: SteppedBody,
): LuaFunction {
  const fn = lua.stepped(name, (...args: LuaValue[]) => {
    const results = quick(...args);
    if (results === BAIL) return slow(...args);
    return lua.spend(0) ? finishedAfterPause(results) : finished(results);
  });
  fn.raw = quick;
  return fn;
}

/** Marks a function (its quick form, if it has two) as free of visible side effects. */
export function pure(fn: LuaFunction): LuaFunction {
  fn.isPure = true;
  return fn;
}

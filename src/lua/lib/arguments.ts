/**
 * Argument checks for library functions, like luaL_check* and luaL_opt* in PUC Lua's lauxlib.c.
 * Numbers are coerced to strings and numeric strings to numbers. Integers are converted as C's
 * casts convert a double on x86-64.
 *
 * `n` is the argument's 1-based position and `count` the number of arguments passed; together they
 * distinguish "no value" from nil in error messages. Callers test for the expected type first, so
 * these functions are off the hot path.
 */
import { stringToNumber } from '../number-text.js';
import type { LuaRuntime } from '../runtime.js';
import { LuaFunction, LuaTable, type LuaValue } from '../value.js';

const TWO_63 = 2 ** 63;

export function checkString(lua: LuaRuntime, value: LuaValue, n: number, count: number): string {
  if (typeof value === 'string') return value;
  if (typeof value === 'number') return lua.rawToString(value);
  throw lua.typeError(n, 'string', value, count);
}

export function checkNumber(lua: LuaRuntime, value: LuaValue, n: number, count: number): number {
  if (typeof value === 'number') return value;
  if (typeof value === 'string') {
    const number = stringToNumber(value);
    if (number !== undefined) return number;
  }
  throw lua.typeError(n, 'number', value, count);
}

/** A 64-bit integer, represented as a double. */
export function checkInteger(lua: LuaRuntime, value: LuaValue, n: number, count: number): number {
  return toInt64(checkNumber(lua, value, n, count));
}

export function optInteger(lua: LuaRuntime, value: LuaValue, n: number, fallback: number): number {
  return value === undefined ? fallback : checkInteger(lua, value, n, n);
}

/** A 32-bit integer: the low half of the 64-bit value. */
export function checkInt(lua: LuaRuntime, value: LuaValue, n: number, count: number): number {
  return toInt32(checkNumber(lua, value, n, count));
}

export function optInt(lua: LuaRuntime, value: LuaValue, n: number, fallback: number): number {
  return value === undefined ? fallback : checkInt(lua, value, n, n);
}

export function checkTable(lua: LuaRuntime, value: LuaValue, n: number, count: number): LuaTable {
  if (value instanceof LuaTable) return value;
  throw lua.typeError(n, 'table', value, count);
}

export function checkFunction(
  lua: LuaRuntime,
  value: LuaValue,
  n: number,
  count: number,
): LuaFunction {
  if (value instanceof LuaFunction) return value;
  throw lua.typeError(n, 'function', value, count);
}

/** C's (int64_t) cast of a double on x86-64: NaN and out-of-range values become INT64_MIN. */
export function toInt64(value: number): number {
  if (value >= -TWO_63 && value < TWO_63) return Math.trunc(value) + 0;
  return -TWO_63;
}

/** C's (int)(int64_t) cast of a double. */
export function toInt32(value: number): number {
  if (value >= -TWO_63 && value < TWO_63) return value | 0;
  return 0;
}

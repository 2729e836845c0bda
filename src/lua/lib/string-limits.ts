/** The size limit on strings that library functions create. */
import type { LuaRuntime } from '../runtime.js';
import { LuaError } from '../value.js';

/** V8's maximum string length. PUC Lua's strings are limited only by memory. */
export const MAX_STRING_LENGTH = 2 ** 29 - 24;

/**
 * Call before creating a string of this length.
 * @throws LuaError "not enough memory", without a position, as in PUC Lua
 */
export function chargeString(lua: LuaRuntime, length: number): void {
  lua.charge(length);
  if (length > MAX_STRING_LENGTH) throw new LuaError('not enough memory');
}

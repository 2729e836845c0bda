/** Raw table access by any integer index, and the check for read-only tables. */
import { placedError } from '../placed-error.js';
import type { LuaRuntime } from '../runtime.js';
import type { LuaTable, LuaValue } from '../value.js';

export function rawGet(table: LuaTable, i: number): LuaValue {
  return i >= 1 ? table.getIndex(i) : table.get(i);
}

export function rawSet(table: LuaTable, i: number, value: LuaValue): void {
  if (i >= 1) table.setIndex(i, value);
  else table.set(i, value);
}

/** @throws LuaError if the table is read-only; without a position, since Redis raises it in C */
export function checkWritable(lua: LuaRuntime, table: LuaTable): void {
  if (table.isReadonly) throw placedError(lua, 'Attempt to modify a readonly table');
}

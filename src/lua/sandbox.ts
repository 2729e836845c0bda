/**
 * The sandbox: opens the libraries that scripts may use, and makes the globals read-only (as
 * Redis's script_lua.c does).
 *
 * Scripts share one interpreter, so none may leave state behind for another. The globals, every
 * table reachable from them and those tables' metatables are read-only. Reading an undefined global
 * is an error instead of nil, because it is usually a typo or a forgotten `local`.
 *
 * pcall differs from stock Lua: it returns the message of an error table, as scripts written for
 * Redis before 7 expect.
 */
import { openBase } from './lib/base.js';
import { bitLibrary } from './lib/bit.js';
import { cjsonLibrary } from './lib/cjson.js';
import { cmsgpackLibrary } from './lib/cmsgpack.js';
import { openCoroutine } from './lib/coroutine.js';
import { mathLibrary } from './lib/math.js';
import type { LuaRandom } from './lib/math-random.js';
import { osLibrary } from './lib/os.js';
import { stringLibrary } from './lib/string.js';
import { structLibrary } from './lib/struct.js';
import { tableLibrary } from './lib/table.js';
import type { Lua } from './lua.js';
import type { LuaRuntime } from './runtime.js';
import { LuaFunction, LuaTable, type LuaValue, type PlainBody } from './value.js';

/** Standard functions that scripts must not have. */
const REMOVED = ['print', 'dofile', 'loadfile', 'require', 'module'] as const;
const DEPRECATED = ['getfenv', 'setfenv', 'newproxy'] as const;

/** How the libraries differ from those of Redis 7.2.6. */
export interface LibraryOptions {
  /** Adds `os.clock`. */
  readonly hasOs?: boolean;
  /** Adds `cjson.decode_array_with_array_mt`. */
  readonly hasJsonArrays?: boolean;
  /** Removes getfenv, setfenv and newproxy. */
  readonly hidesDeprecated?: boolean;
}

/** Loads the libraries into the interpreter's globals, which must still be writable. */
export function openLibraries(lua: Lua, random: LuaRandom, options: LibraryOptions = {}): void {
  const { globals } = lua;
  openBase(lua, { caught: messageOf });
  openCoroutine(lua);
  globals.setString('table', tableLibrary(lua));
  globals.setString('string', stringLibrary(lua));
  globals.setString('math', mathLibrary(lua, random));
  globals.setString('cjson', cjsonLibrary(lua, options.hasJsonArrays));
  globals.setString('struct', structLibrary(lua));
  globals.setString('cmsgpack', cmsgpackLibrary(lua));
  globals.setString('bit', bitLibrary(lua));
  if (options.hasOs) globals.setString('os', osLibrary(lua));
  if (options.hidesDeprecated) for (const name of DEPRECATED) globals.setString(name, undefined);
  for (const name of REMOVED) globals.setString(name, undefined);
}

/** The `err` field of an error table. Any other error is unchanged. */
function messageOf(error: LuaValue): LuaValue {
  const text = error instanceof LuaTable ? error.getString('err') : undefined;
  return typeof text === 'string' || typeof text === 'number' ? text : error;
}

/** Makes reading a missing key of the table an error. */
export function forbidUnknown(lua: LuaRuntime, table: LuaTable): void {
  const metatable = new LuaTable();
  metatable.setString('__index', lua.plain('__index', unknownGlobal(lua)));
  table.metatable = metatable;
}

function unknownGlobal(lua: LuaRuntime): PlainBody {
  return (...args: LuaValue[]): never => {
    if (args.length !== 2) {
      throw lua.error('Wrong number of arguments to luaProtectedTableError');
    }
    const name = args[1];
    if (typeof name !== 'string' && typeof name !== 'number') {
      throw lua.error('Second argument to luaProtectedTableError must be a string or number');
    }
    const shown = lua.rawToString(name);
    throw lua.error(`Script attempted to access nonexistent global variable '${shown}'`);
  };
}

/** Makes a table read-only, recursively and including metatables. Its functions become permanent. */
export function protect(table: LuaTable): void {
  if (table.isReadonly) return;
  table.isReadonly = true;
  for (let at = table.seek(0); at >= 0; at = table.seek(at + 1)) {
    const value = table.valueAt(at);
    if (value instanceof LuaTable) protect(value);
    else if (value instanceof LuaFunction) value.isPermanent = true;
  }
  if (table.metatable !== undefined) protect(table.metatable);
}

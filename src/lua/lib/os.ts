/** The `os` library of Redis 7.4 and later. It has only `os.clock`. */
import type { LuaRuntime } from '../runtime.js';
import { LuaTable } from '../value.js';

export function osLibrary(lua: LuaRuntime): LuaTable {
  const library = new LuaTable();
  library.setString(
    'clock',
    lua.plain('clock', () => cpuSeconds(lua)),
  );
  return library;
}

/** The CPU time of the process, like C's clock(). */
function cpuSeconds(lua: LuaRuntime): number {
  lua.needsGenerators();
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

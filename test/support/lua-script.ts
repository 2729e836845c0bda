/** Runs Lua source with all libraries loaded, for tests of those libraries. */
import { LuaRandom } from '../../src/lua/lib/math-random.js';
import { Lua, type LuaOptions } from '../../src/lua/lua.js';
import { openLibraries } from '../../src/lua/sandbox.js';
import type { LuaValue } from '../../src/lua/value.js';
import { expectSameInAttempts } from './lua-tiers.js';

export interface Script {
  lua: Lua;
  /** Sets a global in both tiers. */
  define(global: string, value: LuaValue): void;
  /** Runs a script to completion. @throws Error with Lua's message */
  run(source: string): LuaValue[];
  /** Runs a script, pausing at every opportunity. @returns the number of pauses */
  pauses(source: string): number;
}

export function scriptRunner(options: LuaOptions = {}): Script {
  const [lua, ...twins] = [1, 2, 3].map(() => new Lua(options));
  for (const each of [lua, ...twins]) openLibraries(each, new LuaRandom());
  const runWith = (source: string, isTime: () => boolean): [LuaValue[], number] => {
    const run = lua.start(lua.compile(source, '@script'));
    let pauses = 0;
    while (!run.resume(isTime)) pauses++;
    if (pauses === 0) expectSameInAttempts(twins, source, '@script', run);
    if (run.error !== undefined) throw new Error(lua.rawToString(run.error.value));
    return [run.result, pauses];
  };
  return {
    lua,
    define(global, value) {
      for (const each of [lua, ...twins]) each.globals.setString(global, value);
    },
    run: (source) => runWith(source, () => false)[0],
    pauses: (source) => runWith(source, () => true)[1],
  };
}

/** Runs Lua source in every tier. */
import { expect } from 'vitest';
import { list, RESTART } from '../../src/lua/call.js';
import type { Lua } from '../../src/lua/lua.js';
import type { LuaRun } from '../../src/lua/run.js';
import { isRestartable } from '../../src/lua/tiers.js';
import { LuaError, LuaTable, type LuaValue, typeName } from '../../src/lua/value.js';

function shown(value: LuaValue, depth = 0): unknown {
  if (typeof value !== 'object') return value;
  if (!(value instanceof LuaTable) || depth > 3) return typeName(value);
  const pairs = [];
  for (let at = value.seek(0); at >= 0; at = value.seek(at + 1))
    pairs.push([value.keyAt(at), value.valueAt(at)].map((each) => shown(each, depth + 1)));
  return pairs;
}

function outcomeOf(result: LuaError | LuaValue[]): unknown {
  if (!(result instanceof LuaError)) return result.map((value) => shown(value));
  return { error: shown(result.value), line: result.place?.line };
}

/** The two ways to make an attempt at a script. */
const ATTEMPTS = {
  'in the first tier': (lua: Lua, source: string, name: string) =>
    lua.evaluation.run(lua.prepare(source, name).fn, 1e5),
  'as direct code': (lua: Lua, source: string, name: string) =>
    lua.direct.run(lua.compile(source, name, lua.globals, 'direct'), () => false),
};

/**
 * Expects each attempt to restart, or to end as a finished run of generators has.
 * @param twins an interpreter for each of ATTEMPTS, which has run the same scripts so far
 */
export function expectSameInAttempts(
  twins: Lua[],
  source: string,
  name: string,
  run: LuaRun,
): void {
  Object.entries(ATTEMPTS).forEach(([title, attempt], i) => {
    const twin = twins[i];
    const result = isRestartable(source) ? attempt(twin, source, name) : RESTART;
    if (result === RESTART) twin.start(twin.compile(source, name)).resume();
    else {
      const outcome = outcomeOf(result instanceof LuaError ? result : list(result));
      expect(outcome, title).toEqual(outcomeOf(run.error ?? run.result));
    }
  });
}

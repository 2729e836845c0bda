/** Runs Lua source in both tiers. */
import { expect } from 'vitest';
import { list, RESTART } from '../../src/scripting/lua/call.js';
import type { Lua } from '../../src/scripting/lua/lua.js';
import type { LuaRun } from '../../src/scripting/lua/run.js';
import { isEvaluable } from '../../src/scripting/lua/tiers.js';
import { LuaError, LuaTable, type LuaValue, typeName } from '../../src/scripting/lua/value.js';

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

/**
 * Expects the first tier to restart, or to end as a finished run of compiled code has.
 * @param twin an interpreter that has run the same scripts so far
 */
export function expectSameInFirstTier(twin: Lua, source: string, name: string, run: LuaRun): void {
  const result = isEvaluable(source)
    ? twin.evaluation.run(twin.prepare(source, name).fn, 1e5)
    : RESTART;
  if (result === RESTART) twin.start(twin.compile(source, name)).resume();
  else {
    const outcome = outcomeOf(result instanceof LuaError ? result : list(result));
    expect(outcome, 'in the first tier').toEqual(outcomeOf(run.error ?? run.result));
  }
}

/** Makes scripts restart at a chosen point, and runs programs that print. */
import { onTestFinished, vi } from 'vitest';
import { Attempt, DirectAttempt, MAX_DIRECT_DEPTH } from '../../src/lua/attempt.js';
import { Evaluation } from '../../src/lua/evaluate/evaluation.js';
import { Lua } from '../../src/lua/lua.js';

const PRINT =
  "local function print(...) for i = 1, select('#', ...) do redis.call('RPUSH', 'out', tostring((select(i, ...)))) end end";

/** Gives a program what generated ones expect. Its output goes to the list `out`. */
export function printing(program: string): string {
  return `local counted = 0 ${PRINT} ${program}`;
}

/**
 * For the rest of the test, an attempt checks at every call and loop iteration whether it is over.
 * @returns a function that calls `run` once for each such check, restarts its script there, and gives their number
 */
export function forceRestarts(): (run: (at: number) => unknown) => Promise<number> {
  let left = Number.POSITIVE_INFINITY;
  const withoutBudget = (method) =>
    function (this: Lua) {
      method.call(this);
      if (this.run instanceof Attempt) this.budget = -1;
    };
  function isOver(this: Attempt) {
    return left-- === 0 || this.rt.depth > MAX_DIRECT_DEPTH;
  }
  const { begin, refill } = Lua.prototype;
  const spies = [
    vi.spyOn(Lua.prototype, 'begin').mockImplementation(withoutBudget(begin)),
    vi.spyOn(Lua.prototype, 'refill').mockImplementation(withoutBudget(refill)),
    vi.spyOn(DirectAttempt.prototype, 'isOver').mockImplementation(isOver),
    vi.spyOn(Evaluation.prototype, 'isOver').mockImplementation(isOver),
  ];
  onTestFinished(() => {
    for (const spy of spies) spy.mockRestore();
  });
  return async (run) => {
    for (let at = 0; ; at++) {
      left = at;
      await run(at);
      for (const spy of spies) spy.mockClear();
      if (left >= 0) return at;
    }
  };
}

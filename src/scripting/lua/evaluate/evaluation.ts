/**
 * The first tier: runs a script from its syntax tree, without generating JavaScript. Each block becomes
 * a tree of closures when it is first reached (statements.ts, expressions.ts), so code that never
 * runs costs only its parsing.
 *
 * It shares the values, operators and libraries of compiled code, but cannot pause and knows few
 * source positions. Whenever it would need either, it throws RESTART, and the script is compiled and
 * run again (tiers.ts). So does a library function whose effect could not be repeated: see
 * `LuaRuntime.needsCompiledCode`.
 */
import { BAIL, RESTART } from '../call.js';
import type { Interpreter, Run } from '../interpreter.js';
import { PAUSE } from '../runtime.js';
import { Chunk, Site } from '../site.js';
import {
  type LuaError,
  LuaFunction,
  type LuaValue,
  type PlainBody,
  type Results,
  type SteppedBody,
  type Steps,
} from '../value.js';

/** With the limit on nested nodes, these leave most of V8's stack to the commands. */
const MAX_CALL_DEPTH = 24;
const MAX_ARGUMENTS = 250;
/** Longer than a time slice, because the first commands of a process take milliseconds. */
const MAX_MICROS = 25_000;

/** The site of every operation but a call. Such an error is a bug in the script, and so is rare. */
class UnknownSite extends Site {
  override get position(): string {
    throw RESTART;
  }
}

export const UNKNOWN: Site = new UnknownSite(new Chunk('', '', ''), 0, '', '', '', '', false);

/** The state of the running script. One interpreter has one, which it uses for each script in turn. */
export class Evaluation implements Run {
  /** The statements that the script may still run. */
  fuel = 0;
  private endMicros = 0;

  readonly pausedAt = undefined;
  readonly coroutine = undefined;

  constructor(
    readonly rt: Interpreter,
    private readonly micros: () => number,
  ) {}

  isTime(): boolean {
    return false;
  }

  segmentSites(): [] {
    return [];
  }

  /** @returns the results of a main function, or its error, which may be RESTART */
  run(main: LuaFunction, fuel: number): Results | LuaError {
    const { rt } = this;
    const before = rt.enterRun(this);
    rt.begin();
    this.fuel = fuel;
    this.endMicros = 0;
    try {
      return (main.body as PlainBody)();
    } catch (thrown) {
      const error = rt.asLuaError(thrown);
      return error.place === UNKNOWN ? RESTART : error;
    } finally {
      rt.enterRun(before);
    }
  }

  /** Called when the fuel or the interpreter's budget is used up. */
  check(): void {
    const now = this.micros();
    if (this.endMicros === 0) this.endMicros = now + MAX_MICROS;
    if (this.fuel < 0 || now > this.endMicros) throw RESTART;
    this.rt.refill();
    this.rt.charge(0);
  }

  /** Counts the call of a Lua function, which must decrement `depth` when it returns. */
  descend(argumentCount: number): void {
    if (++this.rt.depth > MAX_CALL_DEPTH || argumentCount > MAX_ARGUMENTS) throw RESTART;
  }

  call(callee: LuaValue, args: LuaValue[], site: Site): Results {
    const { rt } = this;
    if (rt.budget < 0) this.check();
    if (!(callee instanceof LuaFunction)) return this.complete(rt.enter(callee, args, site));
    rt.callSite = site;
    const results = callee.raw === undefined ? BAIL : callee.raw(...args);
    return results === BAIL ? this.complete((callee.body as SteppedBody)(...args)) : results;
  }

  /** Runs a generator of the runtime to its end. */
  complete<T>(steps: Steps<T>): T {
    for (;;) {
      const step = steps.next();
      if (step.done) return step.value;
      if (step.value !== PAUSE) throw RESTART;
      this.check();
    }
  }
}

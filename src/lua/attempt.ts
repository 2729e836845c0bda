/**
 * Runs a script as ordinary functions, which cannot pause: interpreted (evaluate/) or as direct code.
 *
 * When the script would have to pause or to switch coroutines, RESTART is thrown, and it runs again as
 * generators (tiers.ts). A library function whose effect could not be repeated does the same: see
 * `LuaRuntime.needsGenerators`.
 */
import { BAIL, RESTART } from './call.js';
import type { Interpreter, Run } from './interpreter.js';
import { PAUSE } from './runtime.js';
import type { Site } from './site.js';
import {
  type LuaError,
  LuaFunction,
  type LuaValue,
  type PlainBody,
  type Results,
  type SteppedBody,
  type Steps,
} from './value.js';

/** The limit on nested calls in direct code. It leaves most of V8's stack to the commands. */
export const MAX_DIRECT_DEPTH = 60;

/** An interpreter has one of each kind, which it uses for each script in turn. */
export abstract class Attempt implements Run {
  readonly pausedAt = undefined;
  readonly coroutine = undefined;

  constructor(readonly rt: Interpreter) {}

  isTime(): boolean {
    return false;
  }

  segmentSites(): [] {
    return [];
  }

  /** Whether the script has used up what an attempt may take. */
  protected abstract isOver(): boolean;

  /** @returns the results of a main function, or its error, which may be RESTART */
  protected attempt(main: LuaFunction): Results | LuaError {
    const { rt } = this;
    const before = rt.enterRun(this);
    rt.begin();
    try {
      return (main.body as PlainBody)();
    } catch (thrown) {
      return rt.asLuaError(thrown);
    } finally {
      rt.enterRun(before);
    }
  }

  /** Called where a generator would pause. */
  check(): void {
    if (this.isOver()) throw RESTART;
    this.rt.refill();
    this.rt.charge(0);
  }

  /**
   * Begins a call. The caller invokes the result itself, so that V8 sees one callee at each call site.
   * If that returns BAIL, `callSlowly` must follow.
   */
  plainForm(callee: LuaValue, site: Site): PlainBody {
    const { rt } = this;
    if (rt.budget < 0) this.check();
    rt.callSite = site;
    return callee instanceof LuaFunction ? (callee.raw ?? bail) : bail;
  }

  callSlowly(callee: LuaValue, args: LuaValue[], site: Site): Results {
    return this.complete(
      callee instanceof LuaFunction
        ? (callee.body as SteppedBody)(...args)
        : this.rt.enter(callee, args, site),
    );
  }

  call(callee: LuaValue, args: LuaValue[], site: Site): Results {
    this.rt.checkArguments(callee, args);
    const results = this.plainForm(callee, site)(...args);
    return results === BAIL ? this.callSlowly(callee, args, site) : results;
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

function bail(): Results {
  return BAIL;
}

/** The attempt of direct code, which lasts for one time slice. */
export class DirectAttempt extends Attempt {
  private shouldYield: () => boolean = undefined!;

  run(main: LuaFunction, shouldYield: () => boolean): Results | LuaError {
    this.shouldYield = shouldYield;
    return this.attempt(main);
  }

  protected isOver(): boolean {
    return this.rt.depth > MAX_DIRECT_DEPTH || this.shouldYield();
  }
}

/**
 * The first tier: runs a script from its syntax tree, without generating JavaScript. Each block becomes
 * a tree of closures when it is first reached (statements.ts, expressions.ts), so code that never
 * runs costs only its parsing.
 *
 * It shares the values, operators and libraries of compiled code, but knows few source positions. It
 * restarts the script when it needs one, as it does when it would have to pause (attempt.ts).
 */
import { Attempt } from '../attempt.js';
import { RESTART } from '../call.js';
import type { Interpreter } from '../interpreter.js';
import { Chunk, Site } from '../site.js';
import { LuaError, type LuaFunction, type Results } from '../value.js';

/** With the limit on nested nodes, this leaves most of V8's stack to the commands. */
const MAX_CALL_DEPTH = 24;
/** Longer than a time slice, because the first commands of a process take milliseconds. */
const MAX_MICROS = 25_000;

/** The site of every operation but a call. Such an error is a bug in the script, and so is rare. */
class UnknownSite extends Site {
  override get position(): string {
    throw RESTART;
  }
}

export const UNKNOWN: Site = new UnknownSite(new Chunk('', '', ''), 0, '', '', '', '', false);

export class Evaluation extends Attempt {
  /** The statements that the script may still run. */
  fuel = 0;
  private endMicros = 0;

  constructor(
    rt: Interpreter,
    private readonly micros: () => number,
  ) {
    super(rt);
  }

  run(main: LuaFunction, fuel: number): Results | LuaError {
    this.fuel = fuel;
    this.endMicros = 0;
    const outcome = this.attempt(main);
    return outcome instanceof LuaError && outcome.place === UNKNOWN ? RESTART : outcome;
  }

  protected isOver(): boolean {
    const now = this.micros();
    if (this.endMicros === 0) this.endMicros = now + MAX_MICROS;
    return this.fuel < 0 || now > this.endMicros;
  }

  /** Counts the call of a Lua function, which must decrement `depth` when it returns. */
  descend(): void {
    if (++this.rt.depth > MAX_CALL_DEPTH) throw RESTART;
  }
}

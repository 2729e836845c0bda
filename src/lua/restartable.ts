/** The Execution of a script that begins with an attempt (attempt.ts), and may restart as generators. */
import type { ReplyWriter } from '../resp/reply-writer.js';
import { NO_VALUES, RESTART } from './call.js';
import type { LuaExecution } from './execution.js';
import type { Execution, ScriptFailure } from './host/engine.js';
import { DIVERGED, type Journal } from './journal.js';
import { LuaError, type LuaFunction, type Results } from './value.js';

/** A script in a tier that cannot pause. */
export interface Restartable {
  /** @returns its results, or its error, which may be RESTART */
  attempt(): Results | LuaError;
  /** @returns its main function as a generator, or the compiler's error */
  restart(): { readonly fn: LuaFunction } | LuaError;
}

/** An interpreter has one, which it uses for each script in turn. */
export class RestartableExecution implements Execution {
  /** Set until the attempt has been made. */
  private script: Restartable | undefined = undefined;

  /** @param restore gives the script its arguments and the random generator's state again */
  constructor(
    private readonly inner: LuaExecution,
    private readonly journal: Journal,
    private readonly restore: () => void,
  ) {}

  begin(script: Restartable): this {
    this.script = script;
    return this;
  }

  get failure(): ScriptFailure | undefined {
    return this.inner.failure;
  }

  resume(): boolean {
    const { inner, script } = this;
    this.script = undefined;
    if (script !== undefined && this.attempt(script)) return true;
    if (!inner.resume()) return false;
    if (this.journal.left > 0 && inner.failure === undefined) inner.end(new LuaError(DIVERGED));
    return true;
  }

  /** @returns false if the script must run again, for which `inner` is then ready */
  private attempt(script: Restartable): boolean {
    const { inner, journal } = this;
    journal.begin();
    const outcome = script.attempt();
    if (outcome !== RESTART) {
      inner.end(outcome);
      return true;
    }
    const generators = script.restart();
    if (generators instanceof LuaError) {
      inner.end(generators);
      return true;
    }
    this.restore();
    journal.rewind();
    inner.begin(generators.fn, NO_VALUES);
    return false;
  }

  kill(message: string): void {
    this.inner.kill(message);
  }

  writeResult(reply: ReplyWriter): void {
    this.inner.writeResult(reply);
  }
}

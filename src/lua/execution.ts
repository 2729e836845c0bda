/** The Execution of a Lua script: how the server runs it and gets its result or error. */
import type { ReplyWriter } from '../resp/reply-writer.js';
import { untilNul } from '../text/c-string.js';
import { BAIL, first, NO_VALUES, PASSED } from './call.js';
import { newError } from './from-reply.js';
import type { Execution, ScriptFailure } from './host/engine.js';
import type { Run } from './interpreter.js';
import type { Lua } from './lua.js';
import type { LuaRun } from './run.js';
import type { Place } from './site.js';
import type { ReplyMaker } from './to-reply.js';
import { LuaError, type LuaFunction, LuaTable, type LuaValue, type Results } from './value.js';

/** What an execution needs from its engine. */
export interface ExecutionHome {
  readonly maker: ReplyMaker;
  /** Whether the time slice is over, so that the script should pause. */
  readonly shouldYield: () => boolean;
  /** Whether the script has selected RESP3 with redis.setresp. */
  readonly isResp3: () => boolean;
  toText(value: LuaValue): string;
  /** Copies the reply of the script's last command unchanged: see PASSED. */
  writePassed(reply: ReplyWriter): void;
}

/**
 * Runs a function that is compiled to generators. A LuaRun is created only if it has no plain form
 * (call.ts), or that bails out.
 */
export class LuaExecution implements Execution, Run {
  failure: ScriptFailure | undefined = undefined;
  private result: LuaValue = undefined;
  private run: LuaRun | undefined = undefined;
  private isBegun = false;
  private fn: LuaFunction = undefined!;
  private args: LuaValue[] = undefined!;

  constructor(
    private readonly lua: Lua,
    private readonly home: ExecutionHome,
  ) {}

  /** Starts a function. The previous run must have finished and its result been written. */
  begin(fn: LuaFunction, args: LuaValue[]): this {
    this.failure = undefined;
    this.result = undefined;
    this.run = undefined;
    this.isBegun = false;
    this.fn = fn;
    this.args = args;
    return this;
  }

  /** Releases the function, arguments and result of the last run. */
  forget(): void {
    this.begin(undefined!, NO_VALUES);
    this.pausedAt = undefined;
  }

  resume(): boolean {
    if (!this.isBegun) {
      this.isBegun = true;
      if (this.runAtOnce()) return true;
      this.run = this.lua.startStepped(this.fn, this.args);
    }
    const run = this.run!;
    if (!run.resume(this.home.shouldYield)) return false;
    if (run.error !== undefined) this.failure = failureOf(run.error, this.home);
    else this.result = run.result[0];
    return true;
  }

  /** Sets the outcome of a function that was run in another way. */
  end(outcome: Results | LuaError): void {
    const hasFailed = outcome instanceof LuaError;
    this.run = undefined;
    this.failure = hasFailed ? failureOf(outcome, this.home) : undefined;
    this.result = hasFailed ? undefined : first(outcome);
  }

  kill(message: string): void {
    const { run } = this;
    run?.kill(new LuaError(newError(message), true, run.pausedAt));
  }

  writeResult(reply: ReplyWriter): void {
    const { home, result } = this;
    if (typeof result === 'string') reply.bulkText(result);
    else if (result === PASSED) home.writePassed(reply);
    else home.maker.write(result, reply, home.isResp3());
  }

  /** Tries the plain form. @returns whether the script has finished */
  private runAtOnce(): boolean {
    const { lua } = this;
    const before = lua.enterRun(this);
    try {
      lua.begin();
      const results = lua.tryPlain(this.fn, this.args);
      if (results === BAIL) return false;
      this.result = first(results);
    } catch (thrown) {
      this.failure = failureOf(lua.asLuaError(thrown), this.home);
    } finally {
      lua.enterRun(before);
    }
    return true;
  }

  // ---- Run, while the plain form runs

  pausedAt: Place | undefined = undefined;

  isTime(): boolean {
    return this.home.shouldYield();
  }

  get coroutine(): LuaValue {
    return undefined;
  }

  segmentSites(): [] {
    return [];
  }
}

function failureOf(error: LuaError, home: ExecutionHome): ScriptFailure {
  const { place, value } = error;
  if (value instanceof LuaTable) return failureOfTable(value, place);
  const line = place === undefined ? undefined : String(place.line);
  const message = untilNul(home.toText(value));
  return { text: `ERR ${message}`, source: place?.source, line, isCounted: false };
}

function failureOfTable(table: LuaTable, place: Place | undefined): ScriptFailure {
  const err = table.getString('err');
  const source = place?.source ?? table.getString('source');
  const line = place?.line ?? table.getString('line');
  return {
    text:
      typeof err === 'string' || typeof err === 'number'
        ? untilNul(String(err))
        : 'ERR unknown error',
    source: source === undefined ? undefined : String(source),
    line: line === undefined ? undefined : String(line),
    isCounted: table.getString('ignore_error_stats_update') === true,
  };
}

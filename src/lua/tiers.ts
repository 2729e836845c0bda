/**
 * The tiers of an EVAL script. Generating and compiling JavaScript takes as long as hundreds of runs,
 * which many scripts never have. Generators can pause, but are slower and much larger than direct code.
 *
 *     source ──parse──> interpreted ──is hot, and the cache has room──> direct code
 *                            └──RESTART──> generators <──────RESTART────────┘
 *
 * A restart is invisible, because a script keeps no Lua state: all that it can reach is read-only or
 * its own. Its arguments and the random generator are restored (restartable.ts), and journal.ts covers
 * the server. A function library does keep state, so it is always compiled to generators.
 */
import type { Args } from '../resp/args.js';
import { namesEnvironments } from './frames.js';
import {
  type CodeKeeper,
  type Execution,
  type Script,
  type ScriptHost,
  ScriptSyntaxError,
} from './host/engine.js';
import type { Lua, ScriptForm } from './lua.js';
import type { Restartable } from './restartable.js';
import { LuaError, type LuaFunction, type Results } from './value.js';

/** A longer source is compiled at once, while its request can still be refused for lack of heap. */
const MAX_SOURCE_LENGTH = 128 * 1024;
/** The statements whose evaluation takes about as long as compiling: a fixed part, and per token. */
const COMPILE_FUEL = 10_000;
const TOKEN_FUEL = 40;
/** What a run costs besides its statements. */
const RUN_FUEL = 10;
/** Measured memory of any script, and per token: of its tree or closures (65 to 160), and of its code. */
const SCRIPT_BYTES = 1300;
const TOKEN_TREE_BYTES = 100;
const TOKEN_CODE_BYTES = 250;
/**
 * A restart wastes up to a time slice, so a script may have one per this many runs, and otherwise
 * begins as generators. It can save up for a few, so that a pause of the machine changes nothing.
 */
const RUNS_PER_RESTART = 256;
const MAX_CREDIT = 2 * RUNS_PER_RESTART;

/** A compiled main function, and the memory of its chunk. */
export interface Code {
  readonly fn: LuaFunction;
  readonly bytes: number;
}

/** The interpreter for EVAL scripts. */
export interface TierHome {
  readonly lua: Lua;
  /** Whether the running script's time slice is over. */
  readonly shouldYield: () => boolean;
  /** @throws ScriptSyntaxError */
  compileScript(source: string, form: ScriptForm): Code;
  /** Each of these begins a run, as `Script.start` does. */
  startGenerators(fn: LuaFunction, ...request: Request): Execution;
  startAttempt(script: Restartable, ...request: Request): Execution;
}

export type Request = [host: ScriptHost, args: Args, firstKey: number, keyCount: number];

/** Whether a script can run in the tiers that restart. */
export function isRestartable(source: string): boolean {
  return source.length <= MAX_SOURCE_LENGTH && !namesEnvironments(source);
}

/** A script that always runs as generators. */
export class GeneratorScript implements Script {
  readonly bytes: number;

  constructor(
    private readonly home: TierHome,
    private readonly code: Code,
  ) {
    this.bytes = code.bytes;
  }

  start(host: ScriptHost, args: Args, firstKey: number, keyCount: number): Execution {
    return this.home.startGenerators(this.code.fn, host, args, firstKey, keyCount);
  }
}

/** What a restartable script has in every tier. */
export class Source {
  /** The estimated memory of one compiled form. */
  readonly codeBytes: number;

  constructor(
    readonly home: TierHome,
    readonly text: string,
    readonly tokens: number,
    readonly keeper: CodeKeeper,
  ) {
    this.codeBytes = SCRIPT_BYTES + text.length + TOKEN_CODE_BYTES * tokens;
  }

  /** @returns an error if V8 refuses the code */
  compile(form: ScriptForm): Code | LuaError {
    try {
      return this.home.compileScript(this.text, form);
    } catch (error) {
      if (!(error instanceof ScriptSyntaxError)) throw error;
      return new LuaError(error.message);
    }
  }
}

export class EvaluatedScript implements Script, Restartable {
  readonly bytes: number;
  readonly compiledBytes: number;
  /** The fuel of one run, and what the runs so far have used. */
  private readonly fuel: number;
  private work = 0;

  constructor(
    private readonly source: Source,
    private readonly fn: LuaFunction,
  ) {
    const { codeBytes, text, tokens } = source;
    this.bytes = SCRIPT_BYTES + text.length + TOKEN_TREE_BYTES * tokens;
    this.compiledBytes = codeBytes;
    this.fuel = COMPILE_FUEL + TOKEN_FUEL * tokens;
  }

  start(host: ScriptHost, args: Args, firstKey: number, keyCount: number): Execution {
    const script = this.work > this.fuel ? this.promote() : this;
    return this.source.home.startAttempt(script, host, args, firstKey, keyCount);
  }

  private promote(): Restartable {
    const { source } = this;
    this.work = 0;
    if (!source.keeper.makesRoom(source.codeBytes)) return this;
    const direct = source.compile('direct');
    if (direct instanceof LuaError) return this;
    const script = new CompiledScript(source, direct, undefined, MAX_CREDIT);
    source.keeper.promote(script);
    return script;
  }

  attempt(): Results | LuaError {
    const { evaluation } = this.source.home.lua;
    const outcome = evaluation.run(this.fn, this.fuel);
    this.work += RUN_FUEL + this.fuel - evaluation.fuel;
    return outcome;
  }

  restart(): Code | LuaError {
    const { source } = this;
    const generators = source.compile('generators');
    if (!(generators instanceof LuaError))
      source.keeper.promote(new CompiledScript(source, undefined, generators, -RUNS_PER_RESTART));
    return generators;
  }
}

/** It has one form, or both if the cache has room. The cache accounts for each combination as a new script. */
export class CompiledScript implements Script, Restartable {
  readonly bytes: number;
  readonly compiledBytes: number | undefined;

  /** @param credit grows by one with each run; while it is negative, runs begin as generators */
  constructor(
    private readonly source: Source,
    private readonly direct: Code | undefined,
    private readonly generators: Code | undefined,
    private credit = MAX_CREDIT,
  ) {
    this.bytes = (direct?.bytes ?? 0) + (generators?.bytes ?? 0);
    this.compiledBytes = generators === undefined ? source.codeBytes : undefined;
  }

  start(host: ScriptHost, args: Args, firstKey: number, keyCount: number): Execution {
    const { generators, source } = this;
    if (this.credit < MAX_CREDIT) this.credit++;
    const script = this.direct === undefined && this.credit >= 0 ? this.promote() : this;
    return generators !== undefined && script.credit < 0
      ? source.home.startGenerators(generators.fn, host, args, firstKey, keyCount)
      : source.home.startAttempt(script, host, args, firstKey, keyCount);
  }

  private promote(): CompiledScript {
    const { generators, source } = this;
    this.credit = -RUNS_PER_RESTART;
    if (!source.keeper.makesRoom(this.bytes + source.codeBytes)) return this;
    const direct = source.compile('direct');
    if (direct instanceof LuaError) return this;
    const script = new CompiledScript(source, direct, generators, 0);
    source.keeper.replace(script);
    return script;
  }

  attempt(): Results | LuaError {
    const { lua, shouldYield } = this.source.home;
    return lua.direct.run(this.direct!.fn, shouldYield);
  }

  restart(): Code | LuaError {
    const { direct, source } = this;
    this.credit = Math.max(0, this.credit) - RUNS_PER_RESTART;
    if (this.generators !== undefined) return this.generators;
    const generators = source.compile('generators');
    if (generators instanceof LuaError) return generators;
    const { keeper } = source;
    if (keeper.makesRoom(this.bytes + generators.bytes))
      keeper.replace(new CompiledScript(source, direct, generators, this.credit));
    else keeper.promote(new CompiledScript(source, undefined, generators, -RUNS_PER_RESTART));
    return generators;
  }
}

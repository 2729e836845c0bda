/**
 * Resolves what a request wants to run: a script by its source or SHA-1, or a function by its name.
 *
 *     EVAL source ──> cached? ──no──> parse the shebang (engine, flags) ──> compile ──> cache
 *
 * A cached script whose code was dropped is compiled again when it next runs.
 */

import type { Probe } from '../../lua/host/debugging.js';
import {
  type CodeKeeper,
  type Script,
  type ScriptEngine,
  ScriptSyntaxError,
} from '../../lua/host/engine.js';
import type { Args } from '../../resp/args.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Command } from '../api/command-table.js';
import { Trait } from '../api/traits.js';
import { Engines } from './engines.js';
import { Functions } from './functions.js';
import { CachedScript, ScriptCache, sha1 } from './script-cache.js';
import { ScriptFlag } from './script-flags.js';
import { parseScriptHeader, type ScriptHeader } from './shebang.js';

/** The heap that compiling takes at its peak, as a multiple of the resulting code. */
const COMPILING_FACTOR = 3;

export interface Runnable {
  readonly script: Script;
  /** The script's SHA-1, or the function's name. */
  readonly name: string;
  /** Bits of ScriptFlag. */
  readonly flags: number;
}

export interface RunnablesParts {
  readonly engines: readonly ScriptEngine[];
  /** @param level a LogLevel */
  log(level: number, text: string): void;
  /** Monotonic microseconds. */
  micros(): number;
  /** `rdbcompression` */
  compresses(): boolean;
  /** The OOM error if this many more bytes do not fit into V8's heap. */
  heapRefusal(bytes: number): string | undefined;
}

export class Runnables {
  readonly functions: Functions;
  readonly cache = new ScriptCache();
  private readonly engines: Engines;
  private readonly hasEngine = (name: string) => this.engines.byExactName(name) !== undefined;

  constructor(private readonly parts: RunnablesParts) {
    this.engines = new Engines(parts.engines);
    this.functions = new Functions({ ...parts, engines: this.engines });
  }

  /**
   * Returns the cached script for a source, compiling it if necessary.
   * @param isUpstash whether the source may have Upstash's flags
   * @throws ReplyError
   */
  ofSource(source: string, isUpstash = false): Runnable {
    return this.withCode(this.cached(source, false, isUpstash));
  }

  /** Looks up a cached script by the 40 hex digits of its SHA-1 at buf[at]. @throws ReplyError */
  ofSha(buf: Buffer, at: number): Runnable | undefined {
    const script = this.cache.at(buf, at);
    if (script === undefined) return undefined;
    this.cache.use(script);
    return this.withCode(script);
  }

  /** Compiles a script with debugger hooks. The result can be started only once. */
  forDebugging(source: string, probe: Probe): Script {
    const { body, engine } = this.header(source, false);
    return this.engine(engine).compileForDebugging(body, probe);
  }

  /** SCRIPT LOAD: compiles a script and pins it. @returns its SHA-1 @throws ReplyError */
  load(source: string, isUpstash: boolean): string {
    return this.cached(source, true, isUpstash).name;
  }

  /** @param sha case-insensitive */
  sourceOf(sha: string): string | undefined {
    return this.cache.get(sha)?.source;
  }

  /** Empties the script cache. @returns the number of scripts removed */
  flush(): number {
    const scripts = this.cache.size;
    this.cache.clear();
    for (const engine of this.engines.all) engine.reset();
    return scripts;
  }

  /** The flags of the script that an EVAL, EVALSHA or FCALL would run; Undeclared if unknown. */
  flagsOf(command: Command, args: Args): number {
    if (command.has(Trait.RunsFunction)) {
      return this.functions.find(args.text(1))?.flags ?? ScriptFlag.Undeclared;
    }
    if (command.has(Trait.RunsCached)) {
      return this.cache.get(args.text(1))?.flags ?? ScriptFlag.Undeclared;
    }
    const source = args.text(1);
    const known = this.cache.find(source);
    if (known !== undefined) return known.flags;
    try {
      return this.header(source, true).flags;
    } catch (error) {
      if (!(error instanceof ReplyError)) throw error;
      return ScriptFlag.Undeclared;
    }
  }

  /** Statistics for INFO. */
  get counts() {
    const { cache, engines, functions } = this;
    return {
      cachedScripts: cache.size,
      cachedScriptBytes: cache.bytes,
      evictedScripts: cache.evicted,
      recompiledScripts: cache.recompiled,
      functions: functions.functionCount,
      libraries: functions.libraryCount,
      functionBytes: functions.bytes,
      scriptVmBytes: engines.evalBytes + cache.compiled.bytes,
      functionVmBytes: engines.functionBytes,
    };
  }

  /** @param pins whether to keep the script until SCRIPT FLUSH @throws ReplyError */
  private cached(source: string, pins: boolean, isUpstash: boolean): CachedScript {
    const { cache } = this;
    const known = cache.find(source);
    // A source with Upstash's flag is otherwise refused, whether or not it is cached.
    if (known !== undefined && (isUpstash || (known.flags & ScriptFlag.Upstash) === 0)) {
      if (pins) cache.pin(known);
      cache.use(known);
      return known;
    }
    const header = this.header(source, isUpstash);
    const added = new CachedScript(sha1(source), source, header.flags, pins);
    const script = this.compile(added, header);
    added.codeBytes = script.bytes ?? 0;
    cache.add(added);
    cache.compiled.offer(added, script);
    return added;
  }

  /** @throws ReplyError */
  private withCode(cached: CachedScript): Runnable {
    const script = cached.script ?? this.recompile(cached);
    // A script must not run out of heap halfway, when it turns out to need compiling.
    if (script.compiledBytes !== undefined) this.reserve(script.compiledBytes);
    if (script === cached.script) return cached as Runnable;
    return { script, name: cached.name, flags: cached.flags };
  }

  /** @throws ReplyError */
  private recompile(cached: CachedScript): Script {
    this.reserve(cached.codeBytes);
    const script = this.compile(cached, this.header(cached.source, true));
    this.cache.recompiled++;
    this.cache.compiled.offer(cached, script);
    return script;
  }

  /** @throws ReplyError if the heap has no room to compile code of this size */
  private reserve(codeBytes: number): void {
    const refusal = this.parts.heapRefusal(COMPILING_FACTOR * codeBytes);
    if (refusal !== undefined) throw new ReplyError(refusal);
  }

  private keeperOf(cached: CachedScript): CodeKeeper {
    const { cache } = this;
    return {
      makesRoom: (bytes) =>
        this.parts.heapRefusal(COMPILING_FACTOR * bytes) === undefined &&
        cache.compiled.makesRoom(cached, bytes),
      replace: (script) => cache.compiled.offer(cached, script),
      promote: (script) => {
        if (cached.wasPromoted) cache.recompiled++;
        cached.wasPromoted = true;
        cache.compiled.offer(cached, script);
      },
    };
  }

  /** @throws ReplyError */
  private compile(cached: CachedScript, { body, engine }: ScriptHeader): Script {
    try {
      return this.engine(engine).compile(body, this.keeperOf(cached));
    } catch (error) {
      if (!(error instanceof ScriptSyntaxError)) throw error;
      throw new ReplyError(`ERR Error compiling script (new function): ${error.message}`);
    }
  }

  /** @throws ReplyError */
  private engine(name: string): ScriptEngine {
    const engine = this.engines.byExactName(name);
    if (engine === undefined) throw new ReplyError(`ERR Engine '${name}' not found`);
    return engine;
  }

  /** @throws ReplyError */
  private header(source: string, isUpstash: boolean): ScriptHeader {
    return parseScriptHeader(source, this.hasEngine, isUpstash);
  }
}

/** An interpreter with the language's own libraries, for tests. */
import { openBase } from '../../src/lua/lib/base.js';
import { openCoroutine } from '../../src/lua/lib/coroutine.js';
import { mathLibrary } from '../../src/lua/lib/math.js';
import { LuaRandom } from '../../src/lua/lib/math-random.js';
import { stringLibrary } from '../../src/lua/lib/string.js';
import { tableLibrary } from '../../src/lua/lib/table.js';
import { Lua, type LuaOptions } from '../../src/lua/lua.js';
import type { LuaRun } from '../../src/lua/run.js';
import type { LuaValue } from '../../src/lua/value.js';
import { expectSameInAttempts } from '../support/lua-tiers.js';

export class LuaRig {
  readonly lua: Lua;
  readonly printed: string[] = [];

  private twins: Lua[] | undefined = undefined;

  constructor(private readonly options: LuaOptions = {}) {
    this.lua = new Lua(options);
    const { lua } = this;
    openBase(lua, { print: (line) => this.printed.push(line) });
    openCoroutine(lua);
    lua.globals.set('string', stringLibrary(lua));
    lua.globals.set('table', tableLibrary(lua));
    lua.globals.set('math', mathLibrary(lua, new LuaRandom()));
  }

  start(source: string, args: LuaValue[] = []): LuaRun {
    return this.lua.start(this.lua.compile(source, '@user_script'), args);
  }

  /** Runs a script and returns its results as tostring formats them, or the error message. */
  run(source: string, args: LuaValue[] = []): string {
    const run = this.start(source, args);
    run.resume();
    // Two interpreters would disturb each other's view of the heap, and an attempt has no arguments.
    if (args.length === 0 && this.options.memoryLimit === undefined)
      expectSameInAttempts(
        (this.twins ??= [1, 2].map(() => new LuaRig(this.options).lua)),
        source,
        '@user_script',
        run,
      );
    if (run.error !== undefined) return `error: ${this.lua.rawToString(run.error.value)}`;
    return run.result.map((value) => this.lua.rawToString(value)).join(' ');
  }

  /** Returns the compile error of a source. */
  compileError(source: string): string {
    try {
      this.lua.compile(source, '@user_script');
    } catch (error) {
      return this.lua.rawToString((error as { value: LuaValue }).value);
    }
    return 'compiles';
  }
}

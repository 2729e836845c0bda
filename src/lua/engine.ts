/**
 * The ScriptEngine for Lua.
 *
 * Scripts (EVAL) and functions (FUNCTION) each have their own interpreter, created on first use:
 *
 *     scripts    globals: the standard libraries, redis, and the running script's KEYS and ARGV
 *     functions  globals: an empty table whose __index is the standard libraries and redis; while a
 *                library loads, only redis.register_function, redis.log and a few constants
 *
 * The behaviour follows eval.c and function_lua.c of Redis 7.2.
 */
import { DOUBLE_FIELD } from '../datastructs/double-field.js';
import { Args } from '../resp/args.js';
import type { ReplyWriter } from '../resp/reply-writer.js';
import { latin1Text } from '../text/latin1.js';
import { NO_VALUES } from './call.js';
import { canCompile } from './compile.js';
import { Tracer } from './debug/tracer.js';
import { type ExecutionHome, LuaExecution } from './execution.js';
import type { Probe } from './host/debugging.js';
import type {
  CodeKeeper,
  Execution,
  LibraryHost,
  Script,
  ScriptEngine,
  ScriptHost,
} from './host/engine.js';
import { ScriptSyntaxError } from './host/engine.js';
import { LuaRandom } from './lib/math-random.js';
import { LibraryApi } from './library-api.js';
import { Lua, type LuaOptions, type ScriptForm } from './lua.js';
import {
  API_NAMES,
  addCommon,
  type HostHolder,
  RedisLibrary,
  type ServerVersion,
} from './redis-lib.js';
import { type Restartable, RestartableExecution } from './restartable.js';
import { forbidUnknown, type LibraryOptions, openLibraries, protect } from './sandbox.js';
import { Shape } from './shape.js';
import { grownSize, nilArray } from './table.js';
import {
  type Code,
  CompiledScript,
  EvaluatedScript,
  GeneratorScript,
  isRestartable,
  Source,
  type TierHome,
} from './tiers.js';
import { ReplyMaker } from './to-reply.js';
import { LuaError, type LuaFunction, LuaTable, type LuaValue } from './value.js';

const SCRIPT_CHUNK = '@user_script';
const LIBRARY_CHUNK = '@user_function';
/** Memory of an interpreter with its libraries, in bytes (measured: 39 KB of V8's heap). */
const INTERPRETER_BYTES = 40 * 1024;

export interface LuaEngineOptions extends LibraryOptions, Pick<LuaOptions, 'dataBytes'> {
  readonly version: ServerVersion;
  /** Sets or removes globals, such as `server`, and members such as `redis.SERVER_NAME`. */
  readonly changes?: Readonly<Record<string, string | number | undefined>>;
  /** Whether scripts skip the first tier. */
  readonly compilesAtOnce?: boolean;
  /** Whether each script gets the same random numbers, and `error_reply` adds no code. */
  readonly isRedis6?: boolean;
}

/** An interpreter with its libraries, and the host of the running script. */
class State implements HostHolder, ExecutionHome {
  readonly lua: Lua;
  readonly maker = new ReplyMaker();
  readonly redis: RedisLibrary;
  readonly globals: LuaTable;
  protected readonly execution: LuaExecution;
  host: ScriptHost | undefined = undefined;
  readonly shouldYield = () => this.host!.shouldYield();
  readonly isResp3 = () => this.host!.resp === 3;
  readonly toText: Lua['rawToString'] = (value) => this.lua.rawToString(value);

  constructor(options: LuaEngineOptions, random: LuaRandom, keepsValues: boolean) {
    const lua = new Lua({ dataBytes: options.dataBytes, keepsValues });
    this.lua = lua;
    this.globals = lua.globals;
    this.execution = new LuaExecution(lua, this);
    openLibraries(lua, random, options);
    this.redis = new RedisLibrary(lua, this, options.version);
    for (const name of API_NAMES) lua.globals.setString(name, this.redis.table);
    for (const [path, value] of Object.entries(options.changes ?? {})) {
      const name = path.replace('redis.', '');
      (name === path ? lua.globals : this.redis.table).setString(name, value);
    }
    if (lua.stringMetatable !== undefined) protect(lua.stringMetatable);
  }

  get bytes(): number {
    return INTERPRETER_BYTES + this.lua.compiled.bytes + this.redis.journal.bytes;
  }

  forgetLastRun(): void {
    this.execution.forget();
    this.redis.journal.forget();
    this.lua.begin();
    this.lua.globals = this.globals;
  }

  writePassed(reply: ReplyWriter): void {
    const { host } = this;
    reply.raw(host!.reply, host!.replyStart, host!.replyEnd - host!.replyStart);
  }

  /** Starts a function. Only one can run at a time. */
  begin(host: ScriptHost, fn: LuaFunction, args: LuaValue[]): LuaExecution {
    this.enter(host);
    return this.execution.begin(fn, args);
  }

  protected enter(host: ScriptHost): void {
    this.host = host;
    // An earlier script may have replaced the thread's globals with setfenv(0, …).
    this.lua.globals = this.globals;
  }

  /** Runs the parser or the compiler. @throws ScriptSyntaxError */
  protected checked<T>(work: () => T): T {
    try {
      return work();
    } catch (error) {
      if (!(error instanceof LuaError)) throw error;
      throw new ScriptSyntaxError(this.toText(error.value));
    }
  }
}

export class LuaEngine implements ScriptEngine {
  readonly name = 'LUA';
  private scripts: ScriptState | undefined = undefined;
  private functions: FunctionState | undefined = undefined;
  /** All interpreters share one random sequence, which is not reseeded between scripts. */
  private readonly random = new LuaRandom();

  constructor(private readonly options: LuaEngineOptions) {}

  get evalBytes(): number {
    return this.scripts?.bytes ?? 0;
  }

  get functionBytes(): number {
    return this.functions?.bytes ?? 0;
  }

  compile(source: string, keeper: CodeKeeper): Script {
    this.scripts ??= new ScriptState(this.options, this.random);
    return this.scripts.newScript(source, keeper);
  }

  compileForDebugging(source: string, probe: Probe): Script {
    this.scripts ??= new ScriptState(this.options, this.random);
    return this.scripts.compileTraced(source, probe);
  }

  reset(): void {
    this.scripts = undefined;
  }

  forgetLastRun(): void {
    this.scripts?.forgetLastRun();
    this.functions?.forgetLastRun();
  }

  dropCaches(): boolean {
    const before = this.evalBytes + this.functionBytes;
    this.scripts?.lua.compiled.clear();
    this.functions?.lua.compiled.clear();
    return Shape.discardTree() || this.evalBytes + this.functionBytes < before;
  }

  loadLibrary(source: string, host: LibraryHost): Execution {
    this.functions ??= new FunctionState(this.options, this.random);
    return this.functions.load(source, host);
  }
}

/** The interpreter for EVAL scripts. */
class ScriptState extends State implements TierHome {
  /** Without a compiler, a script that restarts would fail halfway. */
  private readonly evaluates: boolean;
  /** Slots of KEYS and ARGV in the globals table. They are stable because it is read-only. */
  private readonly keysSlot: number;
  private readonly argvSlot: number;
  private readonly restartable: RestartableExecution;
  /** What the latest attempt began with. */
  private args = NO_ARGUMENTS;
  private firstKey = 0;
  private keyCount = 0;
  private randomState = DOUBLE_FIELD;

  constructor(
    private readonly options: LuaEngineOptions,
    private readonly random: LuaRandom,
  ) {
    super(options, random, false);
    this.evaluates = options.compilesAtOnce !== true && canCompile();
    const { globals } = this;
    this.restartable = new RestartableExecution(this.execution, this.redis.journal, () => {
      random.state = this.randomState;
      this.setArguments(this.args, this.firstKey, this.keyCount);
    });
    this.redis.addEvalOnly();
    if (options.isRedis6) this.redis.keepErrorTexts();
    globals.setString('KEYS', new LuaTable());
    globals.setString('ARGV', new LuaTable());
    this.keysSlot = globals.slotOf('KEYS')!;
    this.argvSlot = globals.slotOf('ARGV')!;
    forbidUnknown(this.lua, globals);
    protect(globals);
    this.setArguments(NO_ARGUMENTS, 0, 0);
  }

  /** @throws ScriptSyntaxError */
  newScript(source: string, keeper: CodeKeeper): Script {
    if (!isRestartable(source))
      return new GeneratorScript(this, this.compileScript(source, 'generators'));
    const { fn, tokens } = this.checked(() => this.lua.prepare(source, SCRIPT_CHUNK, this.globals));
    const parsed = new Source(this, source, tokens, keeper);
    if (this.evaluates) return new EvaluatedScript(parsed, fn);
    return new CompiledScript(parsed, this.compileScript(source, 'direct'), undefined);
  }

  compileScript(source: string, form: ScriptForm, tracer?: Tracer): Code {
    const { globals, lua } = this;
    const fn = this.checked(() => lua.compile(source, SCRIPT_CHUNK, globals, form, tracer));
    return { fn, bytes: lua.compiledBytes };
  }

  /** @throws ScriptSyntaxError */
  compileTraced(source: string, probe: Probe): Script {
    const tracer = new Tracer(this.lua, probe, SCRIPT_CHUNK);
    const script = new GeneratorScript(this, this.compileScript(source, 'generators', tracer));
    return new TracedScript(script, this.redis, tracer);
  }

  startGenerators(
    fn: LuaFunction,
    host: ScriptHost,
    args: Args,
    firstKey: number,
    keyCount: number,
  ): Execution {
    this.setArguments(args, firstKey, keyCount);
    this.redis.journal.close();
    return this.begin(host, fn, NO_VALUES);
  }

  startAttempt(
    script: Restartable,
    host: ScriptHost,
    args: Args,
    firstKey: number,
    keyCount: number,
  ): Execution {
    this.setArguments(args, firstKey, keyCount);
    this.args = args;
    this.firstKey = firstKey;
    this.keyCount = keyCount;
    this.randomState = this.random.state;
    this.enter(host);
    return this.restartable.begin(script);
  }

  override forgetLastRun(): void {
    super.forgetLastRun();
    this.args = NO_ARGUMENTS;
    this.setArguments(NO_ARGUMENTS, 0, 0);
  }

  /** KEYS gets the `keyCount` arguments from `firstKey` on, and ARGV the rest. */
  private setArguments(args: Args, firstKey: number, keyCount: number): void {
    const { slots } = this.globals;
    const { argvSlot, keysSlot } = this;
    if (this.options.isRedis6) this.random.seed(0);
    const firstArg = firstKey + keyCount;
    slots[keysSlot] = texts(slots[keysSlot], args, firstKey, keyCount, true);
    slots[argvSlot] = texts(slots[argvSlot], args, firstArg, args.count - firstArg, true);
  }
}

/** A script compiled for one debugging session. */
class TracedScript implements Script {
  constructor(
    private readonly inner: Script,
    private readonly redis: RedisLibrary,
    private readonly tracer: Tracer,
  ) {}

  start(host: ScriptHost, args: Args, firstKey: number, keyCount: number): Execution {
    const { redis } = this;
    redis.tracer = this.tracer;
    return new WatchedExecution(this.inner.start(host, args, firstKey, keyCount), () => {
      redis.tracer = undefined;
    });
  }
}

/** The interpreter for functions. */
class FunctionState extends State {
  /** The API that a library sees while it loads; `api` is the one at all other times. */
  private readonly loading: LibraryApi;
  private readonly metatable = new LuaTable();
  private readonly api = new LuaTable();
  /** Compiled size of the library being loaded. */
  private libraryBytes = 0;

  constructor(options: LuaEngineOptions, random: LuaRandom) {
    super(options, random, true);
    const { api, lua, metatable } = this;
    const { globals } = lua;
    for (let at = globals.seek(0); at >= 0; at = globals.seek(at + 1)) {
      api.set(globals.keyAt(at), globals.valueAt(at));
    }
    api.setString('_G', api);
    this.loading = new LibraryApi(lua, (fn) => new LuaLibraryFunction(this, fn, this.libraryBytes));
    addCommon(this.loading.redis, lua, options.version, (level, text) =>
      this.loading.host?.log(level, text),
    );
    for (const table of [api, this.loading.redis, this.loading.globals]) {
      forbidUnknown(lua, table);
      protect(table);
    }
    metatable.setString('__index', api);
    metatable.isReadonly = true;
    this.env.metatable = metatable;
    this.env.isReadonly = true;
  }

  /** The globals of all functions: an empty table. */
  readonly env = new LuaTable();

  load(source: string, host: LibraryHost): Execution {
    const { lua, loading, metatable } = this;
    const fn = this.checked(() => lua.compile(source, LIBRARY_CHUNK, this.env));
    this.libraryBytes = lua.compiledBytes;
    loading.host = host;
    metatable.setString('__index', loading.globals);
    const home: ExecutionHome = {
      maker: this.maker,
      shouldYield: () => host.shouldYield(),
      isResp3: () => false,
      writePassed: nothing,
      toText: this.toText,
    };
    return new WatchedExecution(new LuaExecution(lua, home).begin(fn, NO_VALUES), () => {
      loading.host = undefined;
      metatable.setString('__index', this.api);
    });
  }
}

/** Wraps an execution to run a callback when it finishes. */
class WatchedExecution implements Execution {
  constructor(
    private readonly inner: Execution,
    private readonly ended: () => void,
  ) {}

  get failure() {
    return this.inner.failure;
  }

  resume(): boolean {
    const isDone = this.inner.resume();
    if (isDone) this.ended();
    return isDone;
  }

  kill(message: string): void {
    this.inner.kill(message);
  }

  writeResult(reply: ReplyWriter): void {
    this.inner.writeResult(reply);
  }
}

/** A library function, which receives its keys and other arguments as two parameters. */
class LuaLibraryFunction implements Script {
  constructor(
    private readonly state: State,
    private readonly fn: LuaFunction,
    readonly bytes: number,
  ) {}

  start(host: ScriptHost, args: Args, firstKey: number, keyCount: number): Execution {
    const firstArg = firstKey + keyCount;
    const keys = texts(undefined, args, firstKey, keyCount, false);
    const rest = texts(undefined, args, firstArg, args.count - firstArg, false);
    return this.state.begin(host, this.fn, [keys, rest]);
  }
}

function nothing(): void {}

const NO_ARGUMENTS = Args.from([]);

/** Arguments that span at most this many bytes are decoded by one native call and then sliced. */
const SLICED_MAX_BYTES = 1024;
/** Fewer arguments than this are decoded faster one by one. */
const SLICED_MIN_COUNT = 4;

/**
 * Builds an array of strings from request arguments.
 * @param old the previous script's table, which is reused if its size and structure still fit
 * @param maySlice false if a string may outlive the run, and would keep the others alive
 */
function texts(
  old: LuaValue,
  args: Args,
  first: number,
  count: number,
  maySlice: boolean,
): LuaTable {
  const table = old instanceof LuaTable && isAsMade(old, count) ? old : sequence(nilArray(count));
  const { array } = table;
  const { buf } = args;
  if (maySlice && count >= SLICED_MIN_COUNT) {
    const start = args.off(first);
    const end = args.off(first + count - 1) + args.len(first + count - 1);
    if (end - start <= SLICED_MAX_BYTES) {
      const all = latin1Text(buf, start, end - start);
      for (let i = 0; i < count; i++) {
        const at = args.off(first + i) - start;
        array[i] = all.slice(at, at + args.len(first + i));
      }
      return table;
    }
  }
  for (let i = 0; i < count; i++) {
    array[i] = latin1Text(buf, args.off(first + i), args.len(first + i));
  }
  return table;
}

function sequence(values: LuaValue[]): LuaTable {
  const table = new LuaTable();
  if (values.length > 0) table.fillArray(values);
  return table;
}

/** Whether a table is a plain sequence of `count` values, as `texts` creates it. */
function isAsMade(table: LuaTable, count: number): boolean {
  if (table.array.length !== count || table.arraySize !== grownSize(count)) return false;
  return table.slots.length === 0 && table.metatable === undefined && !table.isReadonly;
}

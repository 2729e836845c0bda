/**
 * A Lua 5.1 interpreter state: globals, calls, errors and limits (PUC Lua's lua_State and ldo.c).
 * Start reading here. Comments in this folder say "PUC Lua" for the reference implementation, which
 * Redis embeds and whose observable behaviour this one reproduces.
 *
 * There is no bytecode VM. A new script is evaluated from its syntax tree (tiers.ts). Otherwise, Lua
 * source is compiled to JavaScript, which V8 then compiles:
 *
 *     source ──syntax/──> AST ──generate/──> JavaScript ──compile.ts──> LuaFunction
 *     lua.start(function, args) ──> LuaRun, resumed until it has finished (run.ts)
 *
 * A script must not block the event loop, so each Lua function becomes a JavaScript generator that
 * can pause anywhere. Generators are slow, so a simple function also gets a "plain form": an
 * ordinary function that is tried first and bails out to the generator (call.ts). A hot EVAL script
 * becomes "direct code" instead: only ordinary functions, which restart it if it must pause (attempt.ts).
 *
 * Work is counted in steps, each roughly one Lua operation. When `budget` runs out, the script
 * yields PAUSE and the driver checks the clock (pace.ts). Allocations are counted in `charged` and
 * checked against a memory limit (memory.ts).
 *
 * No Lua call stack is maintained. Each call records its site, and an error message that needs an
 * outer level reads V8's stack trace (stack.ts, site.ts). Values are described in value.ts, tables
 * in table.ts.
 *
 * An interpreter runs one script at a time. A finished script leaves nothing behind except what it
 * stored in globals.
 */

import { performance } from 'node:perf_hooks';
import { stackOf } from '../platform/stack-trace.js';
import { v8Heap } from '../platform/v8-heap.js';
import { isStringTooLong } from '../text/latin1.js';
import { ownString } from '../text/own-string.js';
import { Attempt, DirectAttempt } from './attempt.js';
import {
  BAIL,
  DEPTH_FULL,
  FULL,
  first,
  MAX_DEPTH,
  MAX_LIBRARY_DEPTH,
  MAX_PLAIN_ARGUMENTS,
  RESTART,
  SEGMENT,
  Segment,
  STEPS_FULL,
  TailCall,
} from './call.js';
import { compile, makeMain } from './compile.js';
import { CompiledCache } from './compiled-cache.js';
import { Evaluation } from './evaluate/evaluation.js';
import { evaluatedMain } from './evaluate/statements.js';
import { namesEnvironments } from './frames.js';
import type { Interpreter, Iterators, Passing, Run } from './interpreter.js';
import { Failed, finished } from './lib/finished.js';
import { CHECK_BYTES, type Heap, ScriptMemory, scriptHeap } from './memory.js';
import { indexMeta, lessMeta } from './metamethods.js';
import { numberToString } from './number-text.js';
import { callError, index, isOfLua, less, metamethod } from './operators.js';
import { FIRST_STEPS, Pace } from './pace.js';
import { errorAt } from './placed-error.js';
import { LuaRun } from './run.js';
import { Chunk, chunkTitle, type Place, Site } from './site.js';
import { type Level, SCRIPT_PREFIX, stackLevels } from './stack.js';
import { parse } from './syntax/parser.js';
import {
  CallFrame,
  LuaError,
  LuaFunction,
  LuaTable,
  type LuaValue,
  type PlainBody,
  type Results,
  type SteppedBody,
  type Steps,
  typeName,
  Userdata,
} from './value.js';

export interface LuaOptions {
  /** The most memory that a script may hold at one time, in bytes. */
  memoryLimit?: number;
  heap?: Heap;
  /** Whether values outlive a run, as in the upvalues of a function library. */
  keepsValues?: boolean;
  /** The size of the keyspace. Its growth is not charged to a script. */
  dataBytes?: (() => number) | undefined;
  /** Monotonic microseconds. */
  micros?: () => number;
}

/** The cost in steps of capturing V8's stack trace, and of compiling one character. */
const LEVELS_STEPS = 300;
const COMPILE_STEPS = 20;
/** The characters that are copied in one step. */
const COPIED_PER_STEP = 64;
/**
 * About the fastest that a script can fill the heap. Running time is charged at this rate, which
 * covers the objects that nothing else counts, such as closures and argument lists.
 */
const BYTES_PER_US = 2048;
/** The default memory limit of a script in bytes; lower if V8's heap is small. */
const DEFAULT_MEMORY_LIMIT = Math.min(1024 ** 3, v8Heap.limitBytes * 0.4);

/** How often a plain form may refill its step counter before it restarts as a generator. */
const MAX_REFILLS = 16;
/** The number of calls that skip plain forms after one has bailed out for running too long. */
const CALLS_AFTER_REFILL = 200_000;
/** A plain form that has bailed out this often is disabled. */
const MAX_BAILS = 8;

/** How an EVAL script is compiled: see tiers.ts. */
export type ScriptForm = 'direct' | 'generators';

const NOTHING_PASSES: Passing = { fn: undefined, body: () => BAIL };

/**
 * The site for operators that library functions apply. Their error messages carry no position, like
 * errors raised in C in PUC Lua; the client is given the library function's call site.
 */
class LibrarySite extends Site {
  constructor(private readonly lua: Lua) {
    super(new Chunk('', '?', '?'), 0, '', '', '', '', false);
  }

  override get place(): Place | undefined {
    return this.lua.libraryPlace();
  }
}

export class Lua implements Interpreter {
  globals = new LuaTable();
  stringMetatable: LuaTable | undefined = undefined;
  callSite: Site | undefined = undefined;

  /** Steps left until the next clock check. */
  budget = FIRST_STEPS;
  /** Nesting depth of generator calls, and of calls made by libraries and metamethods. */
  depth = 0;
  libraryDepth = 0;
  /** Bytes allocated since the last heap check. */
  charged = 0;
  untilFlat = 0;
  /** Step and depth counter of plain forms: see LEAVE in call.ts. */
  plainCount = 0;
  /** A position that the script has reached in this time slice, if one is known. */
  private reached: Place | undefined = undefined;
  private refills = 0;
  private callsWithoutPlain = 0;
  /** The current run. */
  run: Run | undefined = undefined;

  iterators: Iterators = {};
  passing: Passing = NOTHING_PASSES;
  /** See frames.ts. */
  frame: CallFrame | undefined = undefined;
  lostCallers = 0;
  private readonly keepsValues: boolean;
  private readonly heap: Heap;
  private readonly memory: ScriptMemory;
  private readonly pace: Pace;
  private readonly chunks = new Map<string, WeakRef<Chunk>>();
  private readonly forgotten = new FinalizationRegistry<string>((name) => this.chunks.delete(name));
  readonly compiled = new CompiledCache();
  readonly evaluation: Evaluation;
  readonly direct: DirectAttempt = new DirectAttempt(this);
  /** Estimated memory of the most recently compiled chunk. */
  compiledBytes = 0;
  private chunkCount = 0;
  private readonly librarySite = new LibrarySite(this);
  private readonly addresses = new WeakMap<object, number>();
  private addressCount = 0;

  constructor(options: LuaOptions = {}) {
    this.keepsValues = options.keepsValues ?? false;
    this.heap = options.heap ?? scriptHeap;
    const micros = options.micros ?? (() => performance.now() * 1000);
    this.pace = new Pace(micros);
    this.evaluation = new Evaluation(this, micros);
    this.memory = new ScriptMemory(
      options.memoryLimit ?? DEFAULT_MEMORY_LIMIT,
      this.heap,
      options.dataBytes,
    );
  }

  /** Creates a run of a function: see LuaRun. */
  start(fn: LuaFunction, args: LuaValue[] = []): LuaRun {
    this.begin();
    return new LuaRun(this, fn, args, true);
  }

  /** Like `start`, for a function whose plain form (`tryPlain`) has already bailed out. */
  startStepped(fn: LuaFunction, args: LuaValue[]): LuaRun {
    this.begin();
    return new LuaRun(this, fn, args, false);
  }

  /** Resets the counters and limits for a new script. */
  begin(): void {
    this.memory.reset();
    this.pace.begin();
    this.reached = undefined;
    this.callSite = undefined;
    this.budget = FIRST_STEPS;
    this.charged = 0;
    this.depth = 0;
    this.libraryDepth = 0;
    this.frame = undefined;
    this.lostCallers = 0;
  }

  enterRun(run: Run | undefined): Run | undefined {
    const before = this.run;
    this.run = run;
    return before;
  }

  plain(name: string, body: PlainBody): LuaFunction {
    return new LuaFunction(body, false, name);
  }

  stepped(name: string, body: SteppedBody): LuaFunction {
    return new LuaFunction(body, true, name);
  }

  // --- calls ---------------------------------------------------------------------------------------

  call(callee: LuaValue, ...args: LuaValue[]): Steps {
    return this.callFromLibrary(callee, args);
  }

  /** Like `call`. stack.ts recognizes this method's name in stack traces as a level. */
  *callFromLibrary(callee: LuaValue, args: LuaValue[]): Steps {
    const { callSite, depth, frame } = this;
    let results = yield* this.beginLibraryCall(callee, args);
    this.depth = depth;
    if (results instanceof TailCall) results = yield* this.finishTail(results);
    this.libraryDepth--;
    this.frame = frame;
    this.callSite = callSite;
    return results;
  }

  /** Does not use `callFromLibrary`: each generator that an error passes costs a microsecond. */
  *tryFromLibrary(callee: LuaValue, args: LuaValue[]): Steps<Results | LuaError> {
    const { callSite, depth, libraryDepth } = this;
    let outcome: Results | LuaError;
    try {
      const steps = this.beginLibraryCall(callee, args);
      outcome = steps instanceof Failed ? steps.error : yield* steps;
      this.depth = depth;
      if (outcome instanceof TailCall) outcome = yield* this.finishTail(outcome);
    } catch (thrown) {
      outcome = this.asLuaError(thrown);
      if (outcome.isFinal) throw outcome;
      this.depth = depth;
    }
    this.libraryDepth = libraryDepth;
    this.callSite = callSite;
    return outcome;
  }

  private beginLibraryCall(callee: LuaValue, args: LuaValue[]): Steps {
    if (++this.libraryDepth >= MAX_LIBRARY_DEPTH) {
      throw new LuaError('C stack overflow', false, this.libraryPlace());
    }
    if (this.frame !== undefined) this.frame = new CallFrame(this.frame, undefined, 0);
    return this.enterOnce(callee, args, undefined);
  }

  /** Runs a callee of a library function, with a frame for that function as a stack level. */
  private *withinLibrary<T>(steps: Steps<T>): Steps<T> {
    const { callSite, frame } = this;
    if (frame !== undefined) this.frame = new CallFrame(frame, undefined, 0);
    const results = yield* steps;
    this.frame = frame;
    this.callSite = callSite;
    return results;
  }

  /**
   * Calls any value, as generated code does.
   * @param site the call site; undefined for a call from a library function
   */
  *enter(callee: LuaValue, args: LuaValue[], site: Site | undefined): Steps {
    const { depth } = this;
    const results = yield* this.enterOnce(callee, args, site);
    this.depth = depth;
    return results instanceof TailCall ? yield* this.finishTail(results) : results;
  }

  /** Like `enter`, but the result may be a TailCall, and the caller must restore `depth`. */
  private enterOnce(callee: LuaValue, args: LuaValue[], site: Site | undefined): Steps {
    if (!(callee instanceof LuaFunction)) {
      return this.enterOnce(this.callHandler(callee, site), [callee, ...args], site);
    }
    if (site !== this.librarySite) this.callSite = site;
    this.checkArguments(callee, args);
    if (!callee.isStepped) return finished((callee.body as PlainBody)(...args));
    const results = this.tryPlain(callee, args);
    return results === BAIL ? this.beginStepped(callee, args, site) : finished(results);
  }

  /** The __call metamethod of a value. @throws LuaError if it has none */
  private callHandler(callee: LuaValue, site: Site | undefined): LuaFunction {
    const handler = metamethod(this, callee, '__call');
    if (handler instanceof LuaFunction) return handler;
    throw site === undefined
      ? new LuaError(`attempt to call a ${typeName(callee)} value`, false, this.libraryPlace())
      : callError(site, callee);
  }

  /**
   * Starts a function's generator. At depths that are multiples of SEGMENT, or with many arguments,
   * the driver runs it as a new segment. Increments `depth`, which the caller must restore
   * afterwards.
   */
  private beginStepped(callee: LuaFunction, args: LuaValue[], site: Site | undefined): Steps {
    const depth = ++this.depth;
    const isNested = depth % SEGMENT !== 0 && args.length <= 100;
    if (!isNested && depth >= MAX_DEPTH) throw errorAt(site, 'stack overflow');
    const steps = (callee.body as SteppedBody)(...args);
    return isNested ? steps : byDriver(new Segment(steps, site));
  }

  /** Like `enter`: the slow path of a call in generated code. */
  *enterDeep(callee: LuaValue, args: LuaValue[], site: Site): Steps {
    const { depth } = this;
    const results = yield* callee instanceof LuaFunction && callee.isStepped
      ? this.beginStepped(callee, args, site)
      : this.enterOnce(callee, args, site);
    this.depth = depth;
    return results instanceof TailCall ? yield* this.finishTail(results) : results;
  }

  /** Like `enterDeep`, where the generated code has already incremented `depth`. */
  enterDeepCounted(callee: LuaValue, args: LuaValue[], site: Site): Steps {
    if (callee instanceof LuaFunction) this.depth--;
    return this.enterDeep(callee, args, site);
  }

  /** The trampoline: performs pending tail calls until there is a result. */
  *finishTail(results: Results): Steps {
    const { depth } = this;
    let now = results;
    while (now instanceof TailCall) {
      now = yield* this.enterOnce(now.callee, Array.from(now), now.site);
      this.depth = depth;
    }
    return now;
  }

  /** Calls a function's plain form. Returns BAIL if there is none or it bails out. */
  tryPlain(fn: LuaValue, args: LuaValue[]): Results {
    if (!(fn instanceof LuaFunction) || fn.raw === undefined) return BAIL;
    if (this.callsWithoutPlain > 0) return this.noPlain();
    this.plainCount = 0;
    this.refills = 0;
    const results = fn.raw(...args);
    return results === BAIL ? this.plainFailed(fn) : results;
  }

  /** `tryPlain` specialized for 0 arguments, and below for 1 to 3, to avoid an array. */
  tryPlain0(fn: LuaValue): Results {
    if (!(fn instanceof LuaFunction) || fn.raw === undefined) return BAIL;
    if (this.callsWithoutPlain > 0) return this.noPlain();
    this.plainCount = 0;
    this.refills = 0;
    const results = fn.raw();
    return results === BAIL ? this.plainFailed(fn) : results;
  }

  tryPlain1(fn: LuaValue, a: LuaValue): Results {
    if (!(fn instanceof LuaFunction) || fn.raw === undefined) return BAIL;
    if (this.callsWithoutPlain > 0) return this.noPlain();
    this.plainCount = 0;
    this.refills = 0;
    const results = fn.raw(a);
    return results === BAIL ? this.plainFailed(fn) : results;
  }

  tryPlain2(fn: LuaValue, a: LuaValue, b: LuaValue): Results {
    if (!(fn instanceof LuaFunction) || fn.raw === undefined) return BAIL;
    if (this.callsWithoutPlain > 0) return this.noPlain();
    this.plainCount = 0;
    this.refills = 0;
    const results = fn.raw(a, b);
    return results === BAIL ? this.plainFailed(fn) : results;
  }

  tryPlain3(fn: LuaValue, a: LuaValue, b: LuaValue, c: LuaValue): Results {
    if (!(fn instanceof LuaFunction) || fn.raw === undefined) return BAIL;
    if (this.callsWithoutPlain > 0) return this.noPlain();
    this.plainCount = 0;
    this.refills = 0;
    const results = fn.raw(a, b, c);
    return results === BAIL ? this.plainFailed(fn) : results;
  }

  private noPlain(): Results {
    if (this.callsWithoutPlain > 0) this.callsWithoutPlain--;
    return BAIL;
  }

  private plainFailed(fn: LuaFunction): Results {
    if (this.plainCount & FULL) {
      this.callsWithoutPlain = this.refills * (CALLS_AFTER_REFILL / MAX_REFILLS) + 1000;
      return BAIL;
    }
    if (++fn.bails >= MAX_BAILS) fn.raw = undefined;
    return BAIL;
  }

  /** Whether a plain form whose counter has reached FULL may continue. */
  mayContinue(): boolean {
    if (this.plainCount >= DEPTH_FULL) return false;
    this.refills++;
    if (this.refills > MAX_REFILLS || this.run?.isTime() !== false) return false;
    this.plainCount -= STEPS_FULL;
    this.checkMemory(0);
    return true;
  }

  refill(): void {
    this.budget = this.pace.next();
    // An attempt is too short to fill the heap, and a check would restart it.
    if (!(this.run instanceof Attempt)) this.charged += BYTES_PER_US * this.pace.lastUs;
  }

  resume(): void {
    this.pace.resume();
    this.reached = undefined;
  }

  // --- services for libraries
  // ----------------------------------------------------------------------

  *tostring(value: LuaValue): Steps<string> {
    const handler = metamethod(this, value, '__tostring');
    if (handler === undefined) return this.rawToString(value);
    const text = first(yield* this.call(handler, value));
    if (typeof text === 'string') return text;
    if (typeof text === 'number') return numberToString(text);
    throw this.error("'tostring' must return a string to 'print'");
  }

  rawToString(value: LuaValue): string {
    switch (typeof value) {
      case 'string':
        return value;
      case 'number':
        return numberToString(value);
      case 'undefined':
        return 'nil';
      case 'boolean':
        return String(value);
      default: {
        if (value instanceof Userdata && value.isNull) return `${value.name}: (nil)`;
        const name =
          value instanceof LuaFunction && !value.env ? 'function: builtin' : typeName(value);
        return `${name}: 0x${this.addressOf(value).toString(16).padStart(12, '0')}`;
      }
    }
  }

  /** A stable fake address for an object, for tostring. */
  private addressOf(object: object): number {
    this.needsGenerators();
    return this.addresses.getOrInsertComputed(
      object,
      () => 0x55d0_0000_0000 + ++this.addressCount * 0x40,
    );
  }

  *lessThan(a: LuaValue, b: LuaValue): Steps<boolean> {
    if (typeof a === 'number' && typeof b === 'number') return a < b;
    if (typeof a === 'string' && typeof b === 'string') return a < b;
    const site = this.librarySite;
    const answer = less(this, a, b, site);
    if ((answer as unknown) !== BAIL) return answer;
    return yield* this.withinLibrary(lessMeta(this, a, b, site));
  }

  *index(value: LuaValue, key: LuaValue): Steps<LuaValue> {
    if (value instanceof LuaTable) {
      const found = value.get(key);
      if (found !== undefined || value.metatable === undefined) return found;
    }
    const site = this.librarySite;
    const found = index(this, value, key, site);
    if (found !== BAIL) return found;
    return yield* this.withinLibrary(indexMeta(this, value, key, site));
  }

  error(message: string): LuaError {
    const site = this.callSite;
    return new LuaError((site?.position ?? '') + message, false, site);
  }

  argError(n: number, message: string): LuaError {
    const site = this.callSite;
    const name = site === undefined || site.callName === '' ? '?' : site.callName;
    let position = n;
    if (site?.kind === 'method') {
      position--;
      if (position === 0) return this.error(`calling '${name}' on bad self (${message})`);
    }
    return this.error(`bad argument #${position} to '${name}' (${message})`);
  }

  typeError(n: number, expected: string, value: LuaValue, count: number): LuaError {
    const got = value === undefined && n > count ? 'no value' : typeName(value);
    return this.argError(n, `${expected} expected, got ${got}`);
  }

  // --- source positions
  // ----------------------------------------------------------------------------

  /** luaL_where: "user_script:1: " for a stack level (1 is the library's caller), or ''. */
  where(level: number): string {
    return this.levels(level)[level - 1]?.site.position ?? '';
  }

  /** The position that the script has reached. */
  place(): Place | undefined {
    return this.levels(1)[0]?.site;
  }

  /** The call site of the failing library function, even if that was about to make a call. */
  libraryPlace(): Place | undefined {
    return this.levels(2).find((level) => level !== undefined)?.site;
  }

  private levels(count: number): Level[] {
    this.needsGenerators();
    this.budget -= LEVELS_STEPS;
    const levels: Level[] = stackLevels((name) => this.chunks.get(name)?.deref(), count);
    for (const site of this.run?.segmentSites() ?? []) levels.push({ site });
    return levels;
  }

  /** Registers a chunk under a unique script name, by which V8's stack traces lead to its sites. */
  private newChunk(title: string, source: string): Chunk {
    const name = `${SCRIPT_PREFIX}${++this.chunkCount}`;
    const chunk = new Chunk(name, title, source);
    this.chunks.set(name, new WeakRef(chunk));
    this.forgotten.register(chunk, name);
    return chunk;
  }

  // --- limits --------------------------------------------------------------------------------------

  needsGenerators(): void {
    if (this.run instanceof Attempt) throw RESTART;
  }

  checkArguments(callee: LuaValue, args: readonly LuaValue[]): void {
    if (args.length > MAX_PLAIN_ARGUMENTS && isOfLua(this, callee)) this.needsGenerators();
  }

  storable(text: string): string {
    if (!this.keepsValues) return text;
    this.charge(text.length);
    this.budget -= (text.length / COPIED_PER_STEP) | 0;
    return ownString(text);
  }

  charge(bytes: number): void {
    this.charged += bytes;
    if (this.charged > CHECK_BYTES) this.checkMemory(bytes);
  }

  releaseMemory(): void {
    this.memory.release();
  }

  memoryInUse(): number {
    this.needsGenerators();
    return this.heap.used();
  }

  private checkMemory(wanted: number): void {
    if (this.charged <= CHECK_BYTES) return;
    this.needsGenerators();
    const isExceeded = this.memory.isExceeded(this.charged, wanted);
    this.charged = 0;
    if (isExceeded) throw new LuaError('not enough memory');
  }

  /** Like `spend`, for generated code. Its site saves the stack trace that a pause would need. */
  spendAt(steps: number, site: Site): boolean {
    this.reached = site;
    return this.spend(steps);
  }

  spend(steps: number): boolean {
    if (this.charged > CHECK_BYTES) this.checkMemory(0);
    this.budget -= steps;
    if (this.budget >= 0) return false;
    const { run } = this;
    if (run?.isTime() === true) run.pausedAt = this.reached ??= this.place();
    // Plain forms cannot pause, so make them check the clock.
    this.plainCount |= STEPS_FULL;
    return true;
  }

  /** Parses a chunk for `evaluation`. @throws LuaError with the parser's message */
  prepare(
    source: string,
    chunkName: string,
    env = this.globals,
  ): { fn: LuaFunction; tokens: number } {
    const chunk = new Chunk('', chunkTitle(chunkName), chunkName);
    const { main, tokens } = parse(source, chunk.name);
    return { fn: evaluatedMain(this.evaluation, { env, chunk }, main), tokens };
  }

  compile(
    source: string,
    chunkName: string,
    env: LuaTable = this.globals,
    form?: ScriptForm,
    tracer?: object,
  ): LuaFunction {
    this.needsGenerators();
    // Only what a running script loads is cached here. The server keeps scripts and libraries.
    const isKept = this.run !== undefined;
    const isFramed = this.frame !== undefined || namesEnvironments(source);
    let compiled = isKept ? this.compiled.find(source, chunkName, isFramed) : undefined;
    if (compiled === undefined) {
      this.spend(source.length * COMPILE_STEPS);
      const newChunk = (title: string, name: string) => this.newChunk(title, name);
      // The code keeps names that are cut from the source.
      const text = isKept ? ownString(source) : source;
      const [isScript, isDirect] = [form !== undefined, form === 'direct'];
      const options = { isFramed, isScript, isDirect, isTraced: tracer !== undefined };
      compiled = compile(newChunk, text, ownString(chunkName), options);
      if (isKept) this.compiled.add(text, compiled);
    }
    this.spend(compiled.sites.length);
    this.compiledBytes = compiled.bytes;
    return makeMain(this, compiled, env, this.direct, tracer);
  }

  /** Converts any thrown value into a Lua error. */
  asLuaError(thrown: unknown): LuaError {
    if (thrown instanceof LuaError) return thrown;
    if (isStringTooLong(thrown)) return new LuaError('not enough memory');
    if (thrown instanceof RangeError) {
      const isStack = thrown.message.includes('call stack');
      return new LuaError(isStack ? 'stack overflow' : 'not enough memory');
    }
    return new LuaError(`internal error: ${stackOf(thrown)}`, true);
  }
}

function* byDriver(segment: Segment): Steps {
  return (yield segment) as Results;
}

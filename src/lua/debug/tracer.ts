/**
 * The runtime side of the debugger's hooks: tracks the frames and the current line of a script
 * compiled for debugging. The generated code looks like this:
 *
 *     function* (L1) {
 *       const $d = $D.enter(); try {                       push a frame
 *       if ($D.isNew($d, 3)) {                             before each operation: a new line?
 *         $d.variables = () => [['x', L1]];                the locals in scope here
 *         if ($D.stops($d)) yield $P;
 *       }
 *       …
 *       $d.back();                                         a loop repeats: any line counts as new
 *       } finally { $D.leave($d); }
 *     }
 *
 * The hook fires when PUC Lua's line hook does: on function entry, after a backward jump, and when
 * the line changes.
 */

import { first } from '../call.js';
import type { Probe, StackFrame, StoppedScript } from '../host/debugging.js';
import type { Lua } from '../lua.js';
import { LuaError, LuaFunction, LuaTable, type LuaValue } from '../value.js';
import { valueText } from './value-text.js';

/** The chunk name of code that `evaluate` compiles. */
const EVALUATED = '@ldb_eval';
/** Differs from every real line number. */
const NO_LINE = -1;

type Variables = () => readonly (readonly [name: string, value: LuaValue])[];

/** The frame of an active function. */
class Frame {
  line = NO_LINE;
  /** The function's name at its call site. */
  readonly name: string | undefined;
  /** The name of the function that it is calling. */
  call: string | undefined = undefined;
  variables: Variables = () => [];
  private isBehindJump = false;

  constructor(
    name: string | undefined,
    readonly libraryDepth: number,
  ) {
    this.name = name;
  }

  back(): void {
    this.isBehindJump = true;
  }

  forth(): void {
    this.isBehindJump = false;
  }

  /** @returns whether the line hook fires */
  moveTo(line: number): boolean {
    if (line === this.line && !this.isBehindJump) return false;
    this.isBehindJump = false;
    this.line = line;
    return true;
  }
}

export class Tracer implements StoppedScript {
  /** The call stack of each coroutine. */
  private readonly stacks = new Map<LuaValue, Frame[]>();
  /** The call stack of the coroutine that has stopped. */
  private stopped: readonly Frame[] = [];

  constructor(
    private readonly lua: Lua,
    private readonly probe: Probe,
    private readonly source: string,
  ) {}

  // ---- called by generated code

  enter(): Frame {
    const { lua, stack } = this;
    const caller = stack[stack.length - 1];
    const name = caller?.libraryDepth === lua.libraryDepth ? caller.call : undefined;
    const frame = new Frame(name, lua.libraryDepth);
    stack.push(frame);
    return frame;
  }

  leave(frame: Frame): void {
    for (const stack of this.stacks.values()) {
      const at = stack.lastIndexOf(frame);
      if (at >= 0) stack.length = at;
    }
  }

  isNew(frame: Frame, line: number): boolean {
    return frame.moveTo(line);
  }

  stops({ line }: Frame): boolean {
    this.stopped = this.stack;
    if (!this.probe.onLine(line, this)) return false;
    const { run } = this.lua;
    if (run !== undefined) run.pausedAt = { source: this.source, line };
    return true;
  }

  private get stack(): Frame[] {
    const coroutine = this.lua.run?.coroutine;
    return this.stacks.getOrInsertComputed(coroutine, () => []);
  }

  // ---- called by redis.breakpoint and redis.debug

  onBreakpoint(): void {
    this.probe.onBreakpoint();
  }

  onMessage(values: readonly LuaValue[]): void {
    this.probe.onMessage(values.map((value) => this.text(value)));
  }

  // ---- StoppedScript

  frames(): readonly StackFrame[] {
    return [...this.stopped].reverse().map(({ name, line, variables }) => ({
      name,
      line,
      variables: () =>
        variables().map(([variable, value]) => [variable, this.text(value)] as const),
    }));
  }

  argument(name: string): string | undefined {
    if (name !== 'KEYS' && name !== 'ARGV') return undefined;
    return this.text(this.lua.globals.getString(name));
  }

  evaluate(code: string): { text: string; isError: boolean } {
    try {
      return { text: this.text(this.run(this.compiled(code), [])), isError: false };
    } catch (thrown) {
      const { value } = this.lua.asLuaError(thrown);
      const text = typeof value === 'string' || typeof value === 'number' ? value : '(null)';
      return { text: String(text), isError: true };
    }
  }

  command(words: readonly string[]): void {
    const redis = this.lua.globals.getString('redis');
    const call = redis instanceof LuaTable ? redis.getString('call') : undefined;
    if (!(call instanceof LuaFunction)) return;
    try {
      this.run(call, [...words]);
    } catch (thrown) {
      if (!(thrown instanceof LuaError)) throw thrown;
      // The debugger has already shown the error.
    }
  }

  private text(value: LuaValue): string {
    return valueText(value, (each) => this.lua.rawToString(each));
  }

  /** Compiles code as an expression if possible, otherwise as statements. @throws LuaError */
  private compiled(code: string): LuaFunction {
    try {
      return this.lua.compile(`return ${code}`, EVALUATED);
    } catch (thrown) {
      if (!(thrown instanceof LuaError)) throw thrown;
      return this.lua.compile(code, EVALUATED);
    }
  }

  /** Runs a function to completion while the script is paused. @throws LuaError */
  private run(fn: LuaFunction, args: LuaValue[]): LuaValue {
    const { lua } = this;
    const { depth, frame, libraryDepth } = lua;
    const run = lua.start(fn, args);
    run.resume();
    lua.depth = depth;
    lua.libraryDepth = libraryDepth;
    lua.frame = frame;
    if (run.error !== undefined) throw run.error;
    return first(run.result);
  }
}

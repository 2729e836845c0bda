/**
 * The language-neutral interface between a scripting engine and the debugger.
 *
 *     the script ──probe.onLine(line, script)──> the debugger: stop? ── yes ──> the script pauses
 *     the debugger ──script.frames(), evaluate(…)──> inspects the paused script
 *     the debugger ──Execution.resume()──> the script continues
 *
 * A debugged script is compiled separately, with hooks, so that normal scripts pay nothing for
 * them.
 */

/** The debugger's hooks, called by the running script. */
export interface Probe {
  /** The line hook, called before a line runs. @returns whether the script must pause first */
  onLine(line: number, script: StoppedScript): boolean;
  /** redis.breakpoint(): the script asks to stop at its next line. */
  onBreakpoint(): void;
  /** redis.debug(): the script prints values, already formatted for display. */
  onMessage(values: readonly string[]): void;
}

/** A script paused in the debugger. Strings are latin1, and values are formatted for display. */
export interface StoppedScript {
  /** The call stack, innermost frame first. */
  frames(): readonly StackFrame[];
  /** A predefined argument (KEYS or ARGV in Lua); undefined if there is none of that name. */
  argument(name: string): string | undefined;
  /** Compiles and runs code, and returns its formatted result or error. */
  evaluate(code: string): { readonly text: string; readonly isError: boolean };
  /** Runs a server command as if the script had called it. */
  command(words: readonly string[]): void;
}

export interface StackFrame {
  /** The function's name at its call site; undefined if unknown. */
  readonly name: string | undefined;
  readonly line: number;
  /** Local variables, the innermost scope last. */
  variables(): readonly (readonly [name: string, value: string])[];
}

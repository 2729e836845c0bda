/**
 * An explicit call stack for getfenv and setfenv, which address functions by stack level.
 *
 *     lua.frame ──caller──> pcall ──caller──> f ──caller──> the script
 *     level        1          2              3, 4               5
 *                                   (4: f was reached by a tail call, whose caller is lost)
 *
 * Frames are maintained only by "framed" chunks: those that mention getfenv or setfenv or load
 * other chunks, and the chunks that these load. Each function in them has its own environment cell
 * and no plain form (call.ts). In all other chunks `frame` stays undefined and the functions share
 * one cell, so a script that reaches getfenv without naming it finds no stack levels.
 */
import { CallFrame, type EnvCell } from './value.js';

/** Also matches `_G["get" .. "fenv"]`. */
const FRAMED = /fenv|loadstring|\bload\s*\(/;

/** Whether a chunk must maintain frames, judging by the names in its source. */
export function namesEnvironments(source: string): boolean {
  return FRAMED.test(source);
}

/** The interpreter's fields for the frame stack. */
export interface FrameHolder {
  /** The current frame; undefined if no framed function is running. */
  frame: CallFrame | undefined;
  /** For the function about to be entered: the number of callers elided by tail calls. */
  lostCallers: number;
}

/** The sentinel below a coroutine's first function. It does not count as a level. */
export const BOTTOM = new CallFrame(undefined, undefined, 0);

/** Pushes a Lua function's frame. The function pops it on return, but not on an error. */
export function enterFrame(rt: FrameHolder, cell: EnvCell): CallFrame {
  const frame = new CallFrame(rt.frame, cell, rt.lostCallers);
  rt.lostCallers = 0;
  rt.frame = frame;
  return frame;
}

/** Pops the frame of a function that tail-calls another Lua function. */
export function leaveByTail(rt: FrameHolder, frame: CallFrame): void {
  rt.frame = frame.caller;
  rt.lostCallers = frame.lostCallers + 1;
}

/** @returns 'lost' for a level elided by a tail call; undefined if the stack is not that deep */
export function frameAt(top: CallFrame | undefined, level: number): CallFrame | 'lost' | undefined {
  let frame = top;
  let left = level - 1;
  while (left > 0 && frame !== undefined && frame !== BOTTOM) {
    left -= 1 + frame.lostCallers;
    frame = frame.caller;
  }
  if (left < 0) return 'lost';
  return left === 0 && frame !== BOTTOM ? frame : undefined;
}

/**
 * Flags of V8's compilers. They hold for the whole process, so this is for the program and not for whoever
 * embeds a server.
 */
import { setFlagsFromString } from 'node:v8';

/** In bytes of bytecode; V8's own limit is 920. */
export const INLINING_FLAG = '--max-inlined-bytecode-size-cumulative=2500';

/**
 * The optimizing compiler may inline more than it does by itself. A command is many small functions, and
 * each call that is left checks its objects and arrays anew: a tenth to a fifth of LPUSH or XADD.
 */
export function inlineMore(): void {
  setFlagsFromString(INLINING_FLAG);
}

/** V8's cache of compiled sources would keep a third of each Lua script on the heap after SCRIPT FLUSH. */
export function forgetFlushedCode(): void {
  setFlagsFromString('--no-compilation-cache');
}

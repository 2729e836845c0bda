/**
 * V8's optimizing compiler may inline more than it does by itself. A command is many small functions, and
 * each call that is left checks its objects and arrays anew: a tenth to a fifth of LPUSH or XADD.
 *
 * Flags hold for the whole process, so this is for the program and not for whoever embeds a server.
 */
import { setFlagsFromString } from 'node:v8';

/** In bytes of bytecode; V8's own limit is 920. */
export const INLINING_FLAG = '--max-inlined-bytecode-size-cumulative=2500';

export function inlineMore(): void {
  setFlagsFromString(INLINING_FLAG);
}

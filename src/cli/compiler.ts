/**
 * V8 compiler flags. They apply to the whole process, so only the program sets them, not the
 * library.
 */
import { setFlagsFromString } from 'node:v8';

/** In bytes of bytecode; V8's own limit is 920. */
export const INLINING_FLAG = '--max-inlined-bytecode-size-cumulative=2500';

/**
 * Raises the optimizing compiler's inlining budget. A command is many small functions, and each
 * call that is not inlined repeats its map and bounds checks. That is 10 to 20 % of LPUSH or XADD.
 *
 * A budget of 300 during the initial load would save a third of a short load's CPU time. But the
 * code compiled meanwhile stays in use, and makes SET about 5 % slower.
 */
export function inlineMore(): void {
  setFlagsFromString(INLINING_FLAG);
}

/** V8's compilation cache would keep a third of each Lua script on the heap after SCRIPT FLUSH. */
export function forgetFlushedCode(): void {
  setFlagsFromString('--no-compilation-cache');
}

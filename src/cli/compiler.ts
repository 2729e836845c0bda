/**
 * V8 compiler flags. They apply to the whole process, so only the program sets them, not the
 * library.
 */
import { setFlagsFromString } from 'node:v8';

/** In bytes of bytecode; V8's own limit is 920. */
export const INLINING_FLAG = '--max-inlined-bytecode-size-cumulative=1500';

/**
 * Raises the optimizing compiler's inlining budget. A command is many small functions, and each
 * call that is not inlined repeats its map and bounds checks. That is up to 10 % of LPUSH or XADD.
 * A budget of 2500 gains no more, and takes 40 % longer to compile, also after each deoptimization.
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

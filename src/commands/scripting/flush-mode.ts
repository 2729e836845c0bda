/**
 * The ASYNC or SYNC argument of SCRIPT FLUSH and FUNCTION FLUSH. In both modes, the garbage
 * collector frees the memory.
 */
import type { Args } from '../../resp/args.js';
import type { Call } from '../../server/api/call.js';

/** Whether the subcommand is followed by a valid mode or by nothing. */
export function isFlushMode(args: Args): boolean {
  if (args.count === 2) return true;
  return args.count === 3 && (args.is(2, 'SYNC') || args.is(2, 'ASYNC'));
}

/** Whether the flush counts as lazy, by its argument or else by lazyfree-lazy-user-flush. */
export function flushesLazily({ args, server }: Call): boolean {
  if (args.count === 2) return server.config.values['lazyfree-lazy-user-flush'];
  return args.is(2, 'ASYNC');
}

/** Argument helpers for module commands, which accept their keywords in any order and check their own arity. */
import type { Args } from '../../resp/args.js';
import { wrongArity } from '../../resp/errors.js';
import type { ReplyError } from '../../resp/reply-error.js';

export function arityError(args: Args): ReplyError {
  return wrongArity(args.text(0).toLowerCase());
}

/** The index of the first argument from `from` on that equals `keyword`; -1 if there is none. */
export function findKeyword(args: Args, keyword: string, from: number): number {
  for (let i = from; i < args.count; i++) if (args.is(i, keyword)) return i;
  return -1;
}

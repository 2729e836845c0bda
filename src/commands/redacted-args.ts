/** Helper for a command's `redactedArgs`, which lists the arguments that hold secrets. */
import type { Args } from '../resp/args.js';

/** The indexes of all arguments from `first` on. */
export function argumentsFrom(args: Args, first: number): readonly number[] {
  return Array.from({ length: Math.max(0, args.count - first) }, (_, i) => first + i);
}

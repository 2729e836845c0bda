/** Requests that cover a command's options: one with the required arguments, and one more for each option or choice. */

import { argumentsOf } from '../../src/commands/declare/syntax.js';
import type { ArgSpec } from '../../src/server/api/declaration.js';
import type { Form } from '../differential/forms.js';

/** The value of every string argument. */
export const TEXT = 'aaa';
const KEY = Symbol('key');
type Words = (string | typeof KEY)[];

/** Keys are k1, k2 … in their order; numbers are 1, so that each count of keys is right. */
export function optionRequests({ spec, words }: Form): string[][] {
  return variantsOfAll(argumentsOf(spec)).map((variant) => {
    let keys = 0;
    return [...words, ...variant.map((word) => (word === KEY ? `k${++keys}` : word))];
  });
}

/** The first variant of each argument, then each other variant of one argument at a time. */
function variantsOfAll(args: readonly ArgSpec[]): Words[] {
  const all = args.map(variantsOf);
  const varied = (at: number, variant: Words) =>
    all.flatMap((variants, i) => (i === at ? variant : variants[0]!));
  const others = all.flatMap((variants, i) => variants.slice(1).map((one) => varied(i, one)));
  return [varied(-1, []), ...others];
}

function variantsOf(arg: ArgSpec): Words[] {
  const token = arg.token === undefined ? [] : [arg.token];
  const present = valuesOf(arg).map((words) => [...token, ...words]);
  return arg.optional ? [[], ...present] : present;
}

function valuesOf({ args = [], type }: ArgSpec): Words[] {
  if (type === 'oneof') return args.flatMap(variantsOf);
  if (type === 'block') return variantsOfAll(args);
  if (type === 'pure-token') return [[]];
  if (type === 'key') return [[KEY]];
  return [[type === 'string' || type === 'pattern' ? TEXT : '1']];
}

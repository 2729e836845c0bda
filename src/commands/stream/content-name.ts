/**
 * IDMPAUTO's idempotent ID: a hash of a message's fields and values, independent of their order.
 */
import { createHash } from 'node:crypto';
import type { Args } from '../../resp/args.js';

const NAME_BYTES = 16;

/** @param first the argument with the first field */
export function contentName(args: Args, first: number): string {
  const fields = Array.from({ length: (args.count - first) / 2 }, (_, k) => first + 2 * k);
  const compare = (a: number, b: number) => args.view(a).compare(args.view(b));
  fields.sort((a, b) => compare(a, b) || compare(a + 1, b + 1));
  const hash = createHash('sha256');
  for (const i of fields)
    hash
      .update(`${args.len(i)},${args.len(i + 1)}:`)
      .update(args.view(i))
      .update(args.view(i + 1));
  return hash.digest().toString('latin1', 0, NAME_BYTES);
}

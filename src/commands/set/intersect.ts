/**
 * SINTER and SINTERSTORE.
 *
 * The smallest set is traversed, and each of its members is looked up in the others, from smallest
 * to largest.
 */
import { Kind } from '../../keyspace/kinds.js';
import { FreeSet } from '../../keyspace/set/free-set.js';
import type { StoredSet } from '../../keyspace/set/key-set.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { isInt64 } from '../../text/int64.js';
import { allKeys, oneKey } from '../key-specs.js';
import { openSources, type Source, storeNothing, storeResult } from './sources.js';

export const INTERSECTION_COMPLEXITY =
  'O(N*M) at worst, for N members in the smallest set and M sets.';

export const sinter: CommandSpec = {
  name: 'sinter',
  summary: 'Returns the intersection of sets.',
  since: '1.0.0',
  group: 'set',
  complexity: INTERSECTION_COMPLEXITY,
  arity: -2,
  flags: ['readonly'],
  keys: [allKeys(['RO', 'access'])],
  args: 'key...',
  tips: ['nondeterministic_output_order'],
  reply: { setOf: 'bulk' },
  run(call: Call) {
    const { args, reply } = call;
    const sets = smallestFirst(call, 1, args.count);
    if (sets === undefined) {
      reply.set(0);
      return;
    }
    const smallest = sets[0]!.open();
    const begun = reply.beginDeferred();
    let count = 0;
    for (smallest.rewind(); smallest.next();) {
      if (!isInOthers(sets, smallest)) continue;
      reply.bulk(smallest.buf, smallest.off, smallest.len);
      count++;
    }
    reply.endDeferred(begun, 'set', count);
  },
};

export const sinterstore: CommandSpec = {
  name: 'sinterstore',
  summary: 'Computes the intersection of sets and stores it.',
  since: '1.0.0',
  group: 'set',
  complexity: INTERSECTION_COMPLEXITY,
  arity: -3,
  flags: ['write', 'denyoom'],
  keys: [oneKey(['RW', 'update']), allKeys(['RO', 'access'], 2)],
  args: 'destination:key key...',
  reply: 'integer',
  run(call: Call) {
    const sets = smallestFirst(call, 2, call.args.count);
    if (sets === undefined) storeNothing(call);
    else storeResult(call, intersection(call, sets), sets, 'sinterstore');
  },
};

/** The distinct sets, smallest first; undefined if any key is missing. */
export function smallestFirst(call: Call, from: number, end: number): Source[] | undefined {
  const { sets, someMissing } = openSources(call, from, end);
  if (someMissing) return undefined;
  return sets.sort((a, b) => a.size - b.size);
}

/** Whether the current member of the first set is in all others. */
export function isInOthers(sets: readonly Source[], first: StoredSet): boolean {
  for (let i = 1; i < sets.length; i++) if (!sets[i]!.hasCurrent(first)) return false;
  return true;
}

/**
 * The result starts as an intset if the smallest set is one, otherwise as a listpack. It ends as an
 * intset if possible.
 */
function intersection(call: Call, sets: readonly Source[]): FreeSet {
  const smallest = sets[0]!.open();
  const kind = smallest.kind === Kind.SetIntset ? Kind.SetIntset : Kind.SetListpack;
  const result = new FreeSet(call.db, kind);
  result.expectAdds(smallest.size);
  let onlyIntegers = true;
  for (smallest.rewind(); smallest.next();) {
    if (!isInOthers(sets, smallest)) continue;
    const { buf, off, len, hash } = smallest;
    onlyIntegers &&= isInt64(buf, off, len);
    result.add(buf, off, len, hash);
  }
  if (onlyIntegers) result.preferIntset();
  return result;
}

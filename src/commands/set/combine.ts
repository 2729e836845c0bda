/**
 * SUNION, SDIFF and their STORE variants.
 *
 * There are two ways to compute a difference: look up each member of the first set in all others,
 * or copy the first set and remove the members of all others from it. The cheaper one is estimated
 * from the sizes, with a bias toward the first, which allocates less.
 */
import { Kind } from '../../keyspace/kinds.js';
import { FreeSet } from '../../keyspace/set/free-set.js';
import type { StoredSet } from '../../keyspace/set/key-set.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { allKeys, oneKey } from '../key-specs.js';
import { replyMembers } from './open.js';
import { openSources, type Source, type Sources, storeResult } from './sources.js';

const COMPLEXITY = 'O(N) for N members in all sets together.';
const STORE_KEYS = [oneKey(['OW', 'update']), allKeys(['RO', 'access'], 2)];

export const sunion: CommandSpec = {
  name: 'sunion',
  summary: 'Returns the union of sets.',
  since: '1.0.0',
  group: 'set',
  complexity: COMPLEXITY,
  arity: -2,
  flags: ['readonly'],
  keys: [allKeys(['RO', 'access'])],
  args: 'key...',
  tips: ['nondeterministic_output_order'],
  reply: { setOf: 'bulk' },
  run(call: Call) {
    const { sets } = openSources(call, 1, call.args.count);
    if (sets.length === 1 && isWithoutRepeats(sets[0]!)) replyMembers(call, sets[0]!.open());
    else replyAndDispose(call, union(call, sets));
  },
};

export const sunionstore: CommandSpec = {
  name: 'sunionstore',
  summary: 'Computes the union of sets and stores it.',
  since: '1.0.0',
  group: 'set',
  complexity: COMPLEXITY,
  arity: -3,
  flags: ['write', 'denyoom'],
  keys: STORE_KEYS,
  args: 'destination:key key...',
  reply: 'integer',
  run(call: Call) {
    const { sets } = openSources(call, 2, call.args.count);
    storeResult(call, union(call, sets), sets, 'sunionstore', Math.max);
  },
};

export const sdiff: CommandSpec = {
  name: 'sdiff',
  summary: 'Returns the members of the first set that are in none of the others.',
  since: '1.0.0',
  group: 'set',
  complexity: COMPLEXITY,
  arity: -2,
  flags: ['readonly'],
  keys: [allKeys(['RO', 'access'])],
  args: 'key...',
  tips: ['nondeterministic_output_order'],
  reply: { setOf: 'bulk' },
  run(call: Call) {
    const sources = openSources(call, 1, call.args.count);
    const { sets } = sources;
    const isAlone = sets.length === 1 && sources.hasFirst && !sources.firstTwice;
    if (isAlone && isWithoutRepeats(sets[0]!)) replyMembers(call, sets[0]!.open());
    else replyAndDispose(call, difference(call, sources));
  },
};

export const sdiffstore: CommandSpec = {
  name: 'sdiffstore',
  summary: 'Stores the members of the first set that are in none of the others.',
  since: '1.0.0',
  group: 'set',
  complexity: COMPLEXITY,
  arity: -3,
  flags: ['write', 'denyoom'],
  keys: STORE_KEYS,
  args: 'destination:key key...',
  reply: 'integer',
  run(call: Call) {
    const sources = openSources(call, 2, call.args.count);
    storeResult(call, difference(call, sources), sources.sets, 'sdiffstore');
  },
};

function union(call: Call, sets: readonly Source[]): FreeSet {
  const result = new FreeSet(call.db, Kind.SetIntset);
  for (const set of sets) addAll(result, set.open());
  return result;
}

function difference(call: Call, sources: Sources): FreeSet {
  const { sets } = sources;
  const result = new FreeSet(call.db, Kind.SetIntset);
  if (!sources.hasFirst || sources.firstTwice) return result;
  const first = sets[0]!.open();
  if (Math.floor((first.size * sources.named) / 2) <= sources.members) {
    const others = sets.slice(1).sort((a, b) => b.size - a.size);
    result.expectAdds(first.size);
    for (first.rewind(); first.next();) {
      if (!isInAny(others, first)) result.add(first.buf, first.off, first.len, first.hash);
    }
    return result;
  }
  addAll(result, first);
  for (let i = 1; i < sets.length && result.size > 0; i++) removeAll(result, sets[i]!.open());
  return result;
}

/**
 * Whether the set is certain to have no duplicates. A listpack that RESTORE accepted without deep
 * validation (`sanitize-dump-payload no`) may hold a member twice, but a union or difference must
 * not.
 */
function isWithoutRepeats(set: Source): boolean {
  return set.open().kind !== Kind.SetListpack;
}

function addAll(result: FreeSet, set: StoredSet): void {
  result.expectAdds(result.size + set.size);
  for (set.rewind(); set.next();) result.add(set.buf, set.off, set.len, set.hash);
}

function removeAll(result: FreeSet, set: StoredSet): void {
  for (set.rewind(); set.next();) result.remove(set.buf, set.off, set.len, set.hash);
}

/** Whether the current member of `of` is in any of the sets. */
export function isInAny(sets: readonly Source[], of: StoredSet): boolean {
  for (const set of sets) if (set.hasCurrent(of)) return true;
  return false;
}

function replyAndDispose({ reply }: Call, result: FreeSet): void {
  reply.set(result.size);
  for (result.rewind(); result.next();) reply.bulk(result.buf, result.off, result.len);
  result.dispose();
}

/** SINTERCARD, SUNIONCARD, SDIFFCARD: the size of a combination of sets, counted up to a limit. */
import { Kind } from '../../keyspace/kinds.js';
import { FreeSet } from '../../keyspace/set/free-set.js';
import type { StoredSet } from '../../keyspace/set/key-set.js';
import { SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { countedKeys } from '../key-specs.js';
import { isInAny } from './combine.js';
import { INTERSECTION_COMPLEXITY, isInOthers, smallestFirst } from './intersect.js';
import { openSources, type Source } from './sources.js';

const NO_KEYS = new ReplyError('ERR numkeys should be greater than 0');
const TOO_MANY_KEYS = new ReplyError("ERR Number of keys can't be greater than number of args");
const NEGATIVE_LIMIT = new ReplyError("ERR LIMIT can't be negative");
const LONG_MAX = 2 ** 63;

const COUNTING = {
  group: 'set',
  arity: -3,
  flags: ['readonly'],
  keys: [countedKeys(['RO', 'access'], 1)],
  args: 'numkeys:int key... [LIMIT limit:int]',
  reply: 'integer',
} as const satisfies Partial<CommandSpec>;

export const sintercard: CommandSpec = {
  ...COUNTING,
  name: 'sintercard',
  summary: 'Counts the members in the intersection of sets.',
  since: '7.0.0',
  complexity: INTERSECTION_COMPLEXITY,
  run(call: Call) {
    const end = endOfKeys(call);
    const limit = parseLimit(call, end);
    const sets = smallestFirst(call, 2, end);
    call.reply.int(sets === undefined ? 0 : countCommon(sets, limit));
  },
};

export const sunioncard: CommandSpec = {
  ...COUNTING,
  name: 'sunioncard',
  summary: 'Counts the members in the union of sets.',
  since: '8.10.0',
  complexity: 'O(N) for N members in all sets together.',
  args: 'numkeys:int key... [APPROX] [LIMIT limit:int]',
  run(call: Call) {
    const end = endOfKeys(call);
    // APPROX permits an estimate; respd returns the exact count anyway.
    const limit = parseLimit(call, end, 'APPROX');
    call.reply.int(countUnion(call, openSources(call, 2, end).sets, limit));
  },
};

export const sdiffcard: CommandSpec = {
  ...COUNTING,
  name: 'sdiffcard',
  summary: 'Counts the members of the first set that are in none of the others.',
  since: '8.10.0',
  complexity: 'O(N*M) for N members in the first set and M sets.',
  run(call: Call) {
    const end = endOfKeys(call);
    const limit = parseLimit(call, end);
    const { firstTwice, hasFirst, sets } = openSources(call, 2, end);
    call.reply.int(hasFirst && !firstTwice ? countOwn(sets[0]!.open(), sets.slice(1), limit) : 0);
  },
};

/** Index of the first argument after the keys. */
function endOfKeys({ args }: Call): number {
  const keys = args.intWithin(1, 1, LONG_MAX, NO_KEYS, NO_KEYS);
  if (keys > args.count - 2) throw TOO_MANY_KEYS;
  return 2 + keys;
}

/**
 * Parses LIMIT from argument `from` on; Infinity if it is absent or 0.
 * @param flag another option to accept
 */
function parseLimit({ args }: Call, from: number, flag?: string): number {
  let limit = 0;
  for (let i = from; i < args.count; i++) {
    if (flag !== undefined && args.is(i, flag)) continue;
    if (!args.is(i, 'LIMIT') || ++i === args.count) throw SYNTAX_ERROR;
    limit = args.intWithin(i, 0, LONG_MAX, NEGATIVE_LIMIT, NEGATIVE_LIMIT);
  }
  return limit === 0 ? Number.POSITIVE_INFINITY : limit;
}

function countCommon(sets: readonly Source[], limit: number): number {
  const smallest = sets[0]!.open();
  let count = 0;
  for (smallest.rewind(); count < limit && smallest.next();)
    if (isInOthers(sets, smallest)) count++;
  return count;
}

function countOwn(set: StoredSet, others: readonly Source[], limit: number): number {
  let count = 0;
  for (set.rewind(); count < limit && set.next();) if (!isInAny(others, set)) count++;
  return count;
}

/** Avoids traversing the largest set: only the members that it lacks are collected. */
function countUnion({ db }: Call, sets: Source[], limit: number): number {
  const biggest = sets.sort((a, b) => a.size - b.size).pop();
  if (biggest === undefined) return 0;
  const added = new FreeSet(db, Kind.SetIntset);
  for (const source of sets) {
    const set = source.open();
    added.expectAdds(set.size);
    for (set.rewind(); biggest.size + added.size < limit && set.next();) {
      if (!biggest.hasCurrent(set)) added.add(set.buf, set.off, set.len, set.hash);
    }
  }
  const count = biggest.size + added.size;
  added.dispose();
  return Math.min(count, limit);
}

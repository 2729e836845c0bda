/**
 * ZUNION, ZINTER, ZDIFF, their STORE variants, and ZINTERCARD.
 *
 * A member's resulting score is the sum, minimum or maximum of its weighted scores; a difference
 * keeps the score from the first set. Unions and intersections process their inputs from smallest
 * to largest, which minimizes an intersection's lookups.
 *
 * With AGGREGATE COUNT, every score counts as 1. Infinities of opposite sign add up to 0.
 */
import type { Database } from '../../keyspace/database.js';
import { KindSet } from '../../keyspace/kinds.js';
import { ScoreTable } from '../../keyspace/zset/score-table.js';
import { ArgCursor } from '../../resp/arg-cursor.js';
import type { Args } from '../../resp/args.js';
import { SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { ArgSpec, CommandSpec, KeySpec } from '../../server/api/command.js';
import { countedKeys, oneKey } from '../key-specs.js';
import { replyMembers } from './reply.js';
import { writer } from './scratch.js';
import { SMALL_MAX_MEMBERS, SmallScores } from './small-scores.js';
import { Source } from './source.js';
import { KEYS, MEMBERS_REPLY, NUMKEYS, WITHSCORES } from './specs.js';
import { propagateZset, storeZset } from './store.js';

const WEIGHT_NOT_A_FLOAT = new ReplyError('ERR weight value is not a float');
const NEGATIVE_LIMIT = new ReplyError("ERR LIMIT can't be negative");

type Operation = 'union' | 'inter' | 'diff';
type Aggregate = 'sum' | 'min' | 'max' | 'count';

/** The syntax of one command. */
interface CombineCommand {
  readonly operation: Operation;
  /** Argument index of `numkeys`; the keys follow it. */
  readonly numkeys: number;
  readonly takesScores: boolean;
  readonly takesWeights: boolean;
  readonly takesLimit: boolean;
}

interface CombineRequest {
  sources: Source[];
  aggregate: Aggregate;
  withScores: boolean;
  /** 0: none. */
  limit: number;
}

const WEIGHTS: ArgSpec = {
  name: 'weight',
  type: 'integer',
  token: 'WEIGHTS',
  optional: true,
  multiple: true,
};
const AGGREGATE: ArgSpec = {
  name: 'aggregate',
  type: 'oneof',
  token: 'AGGREGATE',
  optional: true,
  args: [
    { name: 'sum', type: 'pure-token', token: 'SUM' },
    { name: 'min', type: 'pure-token', token: 'MIN' },
    { name: 'max', type: 'pure-token', token: 'MAX' },
    { name: 'count', type: 'pure-token', token: 'COUNT', since: '8.8.0' },
  ],
};
const SOURCES: readonly KeySpec[] = [countedKeys(['RO', 'access'], 1)];
const DESTINATION_AND_SOURCES: readonly KeySpec[] = [
  oneKey(['OW', 'update']),
  countedKeys(['RO', 'access'], 2),
];
const STORE_ARGS: readonly ArgSpec[] = [
  { name: 'destination', type: 'key', keySpec: 0 },
  NUMKEYS,
  { ...KEYS, keySpec: 1 },
];
const UNION_COMPLEXITY =
  'O(N)+O(M*log(M)) for N members in all inputs and M members in the result.';
const INTER_COMPLEXITY =
  'O(N*K)+O(M*log(M)) at worst, for N members in the smallest of K inputs and M members in the result.';
const DIFF_COMPLEXITY =
  'O(N*K)+O(M*log(M)) at worst, for N members in the first of K inputs and M members in the result.';

export const zunion: CommandSpec = {
  name: 'zunion',
  summary: 'Returns the union of sorted sets.',
  since: '6.2.0',
  group: 'sorted-set',
  complexity: UNION_COMPLEXITY,
  arity: -3,
  flags: ['readonly'],
  keys: SOURCES,
  args: [NUMKEYS, KEYS, WEIGHTS, AGGREGATE, WITHSCORES],
  reply: MEMBERS_REPLY,
  run(call: Call) {
    replyResult(call, 'union');
  },
};

export const zinter: CommandSpec = {
  name: 'zinter',
  summary: 'Returns the intersection of sorted sets.',
  since: '6.2.0',
  group: 'sorted-set',
  complexity: INTER_COMPLEXITY,
  arity: -3,
  flags: ['readonly'],
  keys: SOURCES,
  args: [NUMKEYS, KEYS, WEIGHTS, AGGREGATE, WITHSCORES],
  reply: MEMBERS_REPLY,
  run(call: Call) {
    replyResult(call, 'inter');
  },
};

export const zdiff: CommandSpec = {
  name: 'zdiff',
  summary: 'Returns the members of the first sorted set that are in none of the others.',
  since: '6.2.0',
  group: 'sorted-set',
  complexity: DIFF_COMPLEXITY,
  arity: -3,
  flags: ['readonly'],
  keys: SOURCES,
  args: [NUMKEYS, KEYS, WITHSCORES],
  reply: MEMBERS_REPLY,
  run(call: Call) {
    replyResult(call, 'diff');
  },
};

export const zunionstore: CommandSpec = {
  name: 'zunionstore',
  summary: 'Computes the union of sorted sets and stores it.',
  since: '2.0.0',
  group: 'sorted-set',
  complexity: UNION_COMPLEXITY,
  arity: -4,
  flags: ['write', 'denyoom'],
  keys: DESTINATION_AND_SOURCES,
  args: [...STORE_ARGS, WEIGHTS, AGGREGATE],
  reply: 'integer',
  run(call: Call) {
    storeResult(call, 'union');
  },
};

export const zinterstore: CommandSpec = {
  name: 'zinterstore',
  summary: 'Computes the intersection of sorted sets and stores it.',
  since: '2.0.0',
  group: 'sorted-set',
  complexity: INTER_COMPLEXITY,
  arity: -4,
  flags: ['write', 'denyoom'],
  keys: DESTINATION_AND_SOURCES,
  args: [...STORE_ARGS, WEIGHTS, AGGREGATE],
  reply: 'integer',
  run(call: Call) {
    storeResult(call, 'inter');
  },
};

export const zdiffstore: CommandSpec = {
  name: 'zdiffstore',
  summary: 'Stores the members of the first sorted set that are in none of the others.',
  since: '6.2.0',
  group: 'sorted-set',
  complexity: DIFF_COMPLEXITY,
  arity: -4,
  flags: ['write', 'denyoom'],
  keys: DESTINATION_AND_SOURCES,
  args: STORE_ARGS,
  reply: 'integer',
  run(call: Call) {
    storeResult(call, 'diff');
  },
};

export const zintercard: CommandSpec = {
  name: 'zintercard',
  summary: 'Counts the members in the intersection of sorted sets.',
  since: '7.0.0',
  group: 'sorted-set',
  complexity: 'O(N*K) at worst, for N members in the smallest of K inputs.',
  arity: -3,
  flags: ['readonly'],
  keys: SOURCES,
  args: [NUMKEYS, KEYS, { name: 'limit', type: 'integer', token: 'LIMIT', optional: true }],
  reply: 'integer',
  run(call: Call) {
    const { sources, limit } = parseRequest(call, {
      operation: 'inter',
      numkeys: 1,
      takesScores: false,
      takesWeights: false,
      takesLimit: true,
    });
    sortBySize(sources);
    call.reply.int(countCommon(sources, limit === 0 ? Infinity : limit));
  },
};

function replyResult(call: Call, operation: Operation): void {
  const { db, reply } = call;
  const request = parseRequest(call, {
    operation,
    numkeys: 1,
    takesScores: true,
    takesWeights: operation !== 'diff',
    takesLimit: false,
  });
  if (combineSmall(operation, request)) {
    small.reply(reply, request.withScores);
    return;
  }
  const zset = combineLarge(db, operation, request).toZset();
  replyMembers(reply, zset, zset.first(), zset.size, false, request.withScores);
  db.discard(zset.dispose());
}

function storeResult(call: Call, operation: Operation): void {
  const { db, dirty } = call;
  const request = parseRequest(call, {
    operation,
    numkeys: 2,
    takesScores: false,
    takesWeights: operation !== 'diff',
    takesLimit: false,
  });
  if (combineSmall(operation, request)) small.build(db, writer);
  else {
    const result = combineLarge(db, operation, request);
    writer.adopt(db, result.toZset(), result.longest);
  }
  const { size } = writer.zset;
  storeZset(call, 1, writer, `z${operation}store`);
  if (request.aggregate === 'count' && call.dirty !== dirty) propagateZset(call, 1);
  call.reply.int(size);
}

// ---- parsing

/**
 * Looks the keys up before parsing the options, so WRONGTYPE takes precedence over a syntax error.
 */
function parseRequest(call: Call, command: CombineCommand): CombineRequest {
  const { args } = call;
  const count = args.int(command.numkeys);
  if (count < 1) throw noKeys(call.command.fullName);
  const first = command.numkeys + 1;
  if (count > args.count - first) throw SYNTAX_ERROR;
  // Do all lookups before opening any set: deleting an expired key moves other values.
  const entries: number[] = [];
  for (let i = first; i < first + count; i++) {
    entries.push(call.readKind(i, KindSet.Zset | KindSet.Set));
  }
  const request: CombineRequest = {
    sources: entries.map((e, index) => new Source(call.db, e, index)),
    aggregate: 'sum',
    withScores: false,
    limit: 0,
  };
  parseOptions(new ArgCursor(args, first + count), command, request);
  return request;
}

function parseOptions(cursor: ArgCursor, command: CombineCommand, request: CombineRequest): void {
  const { sources } = request;
  while (cursor.hasNext) {
    if (command.takesWeights && cursor.take('WEIGHTS', sources.length)) {
      for (const source of sources) source.weight = cursor.double(WEIGHT_NOT_A_FLOAT);
    } else if (command.takesWeights && cursor.take('AGGREGATE')) {
      request.aggregate = parseAggregate(cursor.args, cursor.next());
    } else if (command.takesScores && cursor.take('WITHSCORES')) {
      request.withScores = true;
    } else if (command.takesLimit && cursor.take('LIMIT')) {
      request.limit = cursor.intWithin(0, Number.MAX_VALUE, NEGATIVE_LIMIT);
    } else throw SYNTAX_ERROR;
  }
}

function parseAggregate(args: Args, i: number): Aggregate {
  if (args.is(i, 'SUM')) return 'sum';
  if (args.is(i, 'MIN')) return 'min';
  if (args.is(i, 'MAX')) return 'max';
  if (args.is(i, 'COUNT')) return 'count';
  throw SYNTAX_ERROR;
}

function noKeys(command: string): ReplyError {
  return new ReplyError(`ERR at least 1 input key is needed for '${command}' command`);
}

// ---- combining

/** Where members and their scores are collected. */
type Scores = ScoreTable | SmallScores;

const small = new SmallScores();

/** Computes the result in `small`. @returns false if it might not fit, or did not */
function combineSmall(operation: Operation, request: CombineRequest): boolean {
  if (maxResultSize(operation, request.sources) > SMALL_MAX_MEMBERS) return false;
  small.clear();
  combine(operation, request, small);
  return !small.hasOverflowed;
}

function combineLarge(db: Database, operation: Operation, request: CombineRequest): ScoreTable {
  const result = new ScoreTable(db);
  combine(operation, request, result);
  return result;
}

function maxResultSize(operation: Operation, sources: readonly Source[]): number {
  if (operation === 'diff') return sources[0]!.size;
  if (operation === 'union') return sources.reduce((sum, { size }) => sum + size, 0);
  return sources.reduce((least, { size }) => Math.min(least, size), Infinity);
}

function combine(operation: Operation, request: CombineRequest, result: Scores): void {
  const { sources, aggregate } = request;
  if (operation === 'diff') {
    subtract(sources, result);
    return;
  }
  sortBySize(sources);
  if (operation === 'union') unite(sources, aggregate, result);
  else intersect(sources, aggregate, result);
}

function sortBySize(sources: Source[]): void {
  sources.sort((a, b) => a.size - b.size);
}

function unite(sources: readonly Source[], aggregate: Aggregate, result: Scores): void {
  for (const source of sources) {
    for (source.rewind(); source.next(); ) {
      const { buf, off, len } = source;
      const score = orZero(weighted(source, aggregate));
      const hash = result.hash(buf, off, len, source.hash);
      const number = result.find(buf, off, len, hash);
      if (number < 0) result.add(buf, off, len, score, hash);
      else result.setScore(number, aggregated(result.score(number), score, aggregate));
    }
  }
}

function intersect(sources: readonly Source[], aggregate: Aggregate, result: Scores): void {
  const smallest = sources[0]!;
  for (smallest.rewind(); smallest.next(); ) {
    let score = orZero(weighted(smallest, aggregate));
    let i = 1;
    for (; i < sources.length; i++) {
      const source = sources[i]!;
      if (!source.find(smallest)) break;
      score = aggregated(score, weighted(source, aggregate), aggregate);
    }
    if (i === sources.length) addCurrent(result, smallest, score);
  }
}

function subtract(sources: readonly Source[], result: Scores): void {
  const [first, ...others] = sources as [Source, ...Source[]];
  // Largest first, since a member is most likely to be found there.
  others.sort((a, b) => b.size - a.size);
  for (first.rewind(); first.next(); ) {
    let i = 0;
    while (i < others.length && !others[i]!.has(first)) i++;
    if (i === others.length) addCurrent(result, first, first.score);
  }
}

function addCurrent(result: Scores, { buf, off, len, hash }: Source, score: number): void {
  result.add(buf, off, len, score, result.hash(buf, off, len, hash));
}

/** How many members are in all sources, up to the limit. */
function countCommon(sources: readonly Source[], limit: number): number {
  const smallest = sources[0]!;
  let count = 0;
  for (smallest.rewind(); count < limit && smallest.next(); ) {
    let i = 1;
    while (i < sources.length && sources[i]!.has(smallest)) i++;
    if (i === sources.length) count++;
  }
  return count;
}

function weighted({ score, weight }: Source, aggregate: Aggregate): number {
  return aggregate === 'count' ? weight : weight * score;
}

function orZero(score: number): number {
  return Number.isNaN(score) ? 0 : score;
}

function aggregated(score: number, other: number, aggregate: Aggregate): number {
  if (aggregate === 'min') return other < score ? other : score;
  if (aggregate === 'max') return other > score ? other : score;
  return orZero(score + other);
}

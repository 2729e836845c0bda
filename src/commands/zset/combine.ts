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
import { isTimedSet, KindSet } from '../../keyspace/kinds.js';
import { ScoreTable } from '../../keyspace/zset/score-table.js';
import { ArgCursor } from '../../resp/arg-cursor.js';
import type { Args } from '../../resp/args.js';
import { SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec, KeySpec } from '../../server/api/command.js';
import { countedKeys, oneKey } from '../key-specs.js';
import { beginMembers } from './reply.js';
import { writer } from './scratch.js';
import { Source } from './source.js';
import { MEMBERS_REPLY } from './specs.js';
import { propagateZset, storeZset } from './store.js';

const HAS_MEMBER_TTLS = new ReplyError('ERR a set with member expirations cannot be an input');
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
  /** Whether an intersection has met 0 × infinity, for which Redis computes another score. */
  hasNanTerm: boolean;
}

const AGGREGATE = '[aggregate: AGGREGATE (SUM|MIN|MAX|COUNT@8.8.0)]';
const SOURCES: readonly KeySpec[] = [countedKeys(['RO', 'access'], 1)];
const DESTINATION_AND_SOURCES: readonly KeySpec[] = [
  oneKey(['OW', 'update']),
  countedKeys(['RO', 'access'], 2),
];
const STORE_ARGS = 'destination:key numkeys:int key...';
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
  args: `numkeys:int key... [WEIGHTS weight:double...] ${AGGREGATE} [WITHSCORES]`,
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
  args: `numkeys:int key... [WEIGHTS weight:double...] ${AGGREGATE} [WITHSCORES]`,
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
  args: 'numkeys:int key... [WITHSCORES]',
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
  args: `${STORE_ARGS} [WEIGHTS weight:double...] ${AGGREGATE}`,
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
  args: `${STORE_ARGS} [WEIGHTS weight:double...] ${AGGREGATE}`,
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
  args: 'numkeys:int key... [LIMIT limit:int]',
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
  const { reply } = call;
  const request = parseRequest(call, {
    operation,
    numkeys: 1,
    takesScores: true,
    takesWeights: operation !== 'diff',
    takesLimit: false,
  });
  const { withScores } = request;
  combine(call, operation, request, (order) => {
    beginMembers(reply, result.size, withScores);
    for (let i = 0; i < result.size; i++) {
      const n = order[i]!;
      if (withScores && reply.resp3) reply.array(2);
      reply.bulk(result.buf(n), result.off(n), result.len(n));
      if (withScores) reply.double(result.scores[n]!);
    }
  });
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
  combine(call, operation, request, (order) => {
    writer.begin(db, result.size, result.longest);
    for (let i = 0; i < result.size; i++) {
      const n = order[i]!;
      writer.add(result.buf(n), result.off(n), result.len(n), result.scores[n]!, result.hash(n));
    }
  });
  const { size } = writer.zset;
  storeZset(call, 1, writer, `z${operation}store`);
  const needsResult = request.aggregate === 'count' || request.hasNanTerm;
  if (needsResult && call.dirty !== dirty) propagateZset(call, 1);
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
    const e = call.readKind(i, KindSet.Zset | KindSet.Set);
    if (e !== 0 && isTimedSet(call.db.kind(e)) && call.db.content.fieldExpiry(e) < Infinity)
      throw HAS_MEMBER_TTLS;
    entries.push(e);
  }
  const request: CombineRequest = {
    sources: entries.map((e, index) => new Source(call.db, e, index)),
    aggregate: 'sum',
    withScores: false,
    limit: 0,
    hasNanTerm: false,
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

const result = new ScoreTable();
/** The union of what ZDIFF subtracts. */
const excluded = new ScoreTable();
/** Adding a member to a union costs about this many lookups. */
const UNITING_COST = 4;

/** @param use reads `result`, given the numbers of its members in ascending order */
function combine(
  { db, isReplayed }: Call,
  operation: Operation,
  request: CombineRequest,
  use: (order: Int32Array) => void,
): void {
  const { sources, aggregate } = request;
  try {
    if (operation === 'diff') subtract(db, sources);
    else {
      sortBySize(sources);
      if (operation === 'union') unite(db, sources, aggregate, result);
      else intersect(request, isReplayed);
    }
    use(result.sorted());
  } finally {
    result.clear();
    excluded.clear();
  }
}

function sortBySize(sources: Source[]): void {
  sources.sort((a, b) => a.size - b.size);
}

function unite(
  { hasher }: Database,
  sources: readonly Source[],
  aggregate: Aggregate,
  into: ScoreTable,
): void {
  into.reserve(sources.at(-1)!.size + (sources.at(-2)?.size ?? 0));
  for (const source of sources) {
    for (source.rewind(); source.next();) {
      const { buf, off, len } = source;
      const score = orZero(weighted(source, aggregate));
      const hash = source.hash || hasher.hash(buf, off, len);
      const number = into.find(buf, off, len, hash);
      if (number < 0) into.add(buf, off, len, score, hash);
      else into.scores[number] = aggregated(into.scores[number]!, score, aggregate);
    }
  }
}

function intersect(request: CombineRequest, isReplayed: boolean): void {
  const { sources, aggregate } = request;
  const smallest = sources[0]!;
  for (smallest.rewind(); smallest.next();) {
    let score = orZero(weighted(smallest, aggregate));
    let i = 1;
    for (; i < sources.length; i++) {
      const source = sources[i]!;
      if (!source.find(smallest)) break;
      const term = weighted(source, aggregate);
      if (Number.isNaN(term)) request.hasNanTerm = true;
      // Redis and respd up to 0.6.0 aggregate the NaN, and a replay must give their result.
      score = aggregated(score, isReplayed ? term : orZero(term), aggregate);
    }
    if (i === sources.length) addCurrent(smallest, score);
  }
}

function subtract(db: Database, sources: readonly Source[]): void {
  const [first, ...others] = sources as [Source, ...Source[]];
  // Many small sets are united, so that each member of the first needs only one lookup.
  if (
    first.size * (others.length - 1) >
    UNITING_COST * others.reduce((sum, { size }) => sum + size, 0)
  ) {
    unite(db, others, 'count', excluded);
    for (first.rewind(); first.next();) {
      const { buf, off, len } = first;
      first.hash ||= db.hasher.hash(buf, off, len);
      if (excluded.find(buf, off, len, first.hash) < 0) addCurrent(first, first.score);
    }
    return;
  }
  // Largest first, since a member is most likely to be found there.
  others.sort((a, b) => b.size - a.size);
  for (first.rewind(); first.next();) {
    let i = 0;
    while (i < others.length && !others[i]!.has(first)) i++;
    if (i === others.length) addCurrent(first, first.score);
  }
}

function addCurrent({ buf, off, len, hash }: Source, score: number): void {
  result.add(buf, off, len, score, hash);
}

/** How many members are in all sources, up to the limit. */
function countCommon(sources: readonly Source[], limit: number): number {
  const smallest = sources[0]!;
  let count = 0;
  for (smallest.rewind(); count < limit && smallest.next();) {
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

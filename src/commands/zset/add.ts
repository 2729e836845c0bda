/**
 * ZADD and ZINCRBY.
 *
 * All scores are validated before anything changes. The conditions are bits, tested per member:
 *
 *     NX  only add new members     XX  only update existing members
 *     GT  only raise scores        LT  only lower scores (both still add new members)
 *
 * The common case (one member, no option) allocates nothing; guarded by `npm run bench` (zadd).
 */
import { EventClass } from '../../keyspace/event-classes.js';
import { KindSet } from '../../keyspace/kinds.js';
import type { Args } from '../../resp/args.js';
import { SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { oneKey } from '../key-specs.js';
import { writer } from './scratch.js';
import { PAIRS, THIRD_MEMBER } from './specs.js';
import { addZset } from './store.js';

export const NX_AND_XX = new ReplyError(
  'ERR XX and NX options at the same time are not compatible',
);
const GT_LT_NX = new ReplyError(
  'ERR GT, LT, and/or NX options at the same time are not compatible',
);
const SINGLE_PAIR = new ReplyError('ERR INCR option supports a single increment-element pair');
const NOT_A_NUMBER = new ReplyError('ERR resulting score is not a number (NaN)');

const Option = { None: 0, Nx: 1, Xx: 2, Ch: 4, Incr: 8, Gt: 16, Lt: 32 } as const;

/** What happened to a member. */
const Outcome = { Unchanged: 0, Updated: 1, Added: 2 } as const;

const LETTER_A = 65;
/** Holds the scores of a request, unless it has more. */
const SCORES = new Float64Array(256);

export const zadd: CommandSpec = {
  name: 'zadd',
  summary: 'Adds sorted set members, or changes the scores of existing ones.',
  since: '1.2.0',
  group: 'sorted-set',
  complexity: 'O(log(N)) per member, in a sorted set of N members.',
  arity: -4,
  flags: ['write', 'denyoom', 'fast'],
  keys: [oneKey(['RW', 'update'])],
  members: PAIRS,
  args:
    'key [condition: NX|XX]@3.0.2 [comparison: GT|LT]@6.2.0 [change: CH]@3.0.2 ' +
    '[increment: INCR]@3.0.2 (data: score:double member)...',
  history: [
    ['2.4.0', 'Takes several members.'],
    ['3.0.2', 'Takes `XX`, `NX`, `CH` and `INCR`.'],
    ['6.2.0', 'Takes `GT` and `LT`.'],
  ],
  reply: { oneOf: ['integer', 'double', 'null'] },
  run(call: Call) {
    add(call, Option.None);
  },
};

export const zincrby: CommandSpec = {
  name: 'zincrby',
  summary: "Adds a number to the score of a sorted set's member.",
  since: '1.2.0',
  group: 'sorted-set',
  complexity: 'O(log(N)) for a sorted set of N members.',
  arity: 4,
  flags: ['write', 'denyoom', 'fast'],
  keys: [oneKey(['RW', 'access', 'update'])],
  members: THIRD_MEMBER,
  args: 'key increment:double member',
  reply: 'double',
  run(call: Call) {
    add(call, Option.Incr);
  },
};

function add(call: Call, given: number): void {
  const { args } = call;
  const from = behindOptions(args);
  const options = given | optionsBefore(args, from);
  checkOptions(args, from, options);
  const pairs = (args.count - from) / 2;
  const scores = pairs <= SCORES.length ? SCORES : new Float64Array(pairs);
  for (let k = 0; k < pairs; k++) scores[k] = args.double(from + 2 * k);
  if ((options & Option.Incr) === 0) {
    addWithScores(call, from, 2, scores);
    return;
  }
  const e = call.writeKind(1, KindSet.Zset);
  if (open(call, e, 1, from + 1, options)) increment(call, e, from + 1, scores[0]!, options);
}

/**
 * Adds the members of a ZADD or GEOADD, given their scores. The options follow the key.
 * @param from index of the first argument after the options
 * @param step arguments per member, of which the last is its name
 */
export function addWithScores(
  call: Call,
  from: number,
  step: number,
  scores: ArrayLike<number>,
): void {
  const { args } = call;
  const options = optionsBefore(args, from);
  const e = call.writeKind(1, KindSet.Zset);
  if (!open(call, e, (args.count - from) / step, from + step - 1, options)) return;
  let added = 0;
  let updated = 0;
  for (let k = 0, i = from + step - 1; i < args.count; k++, i += step) {
    const outcome = addOne(args, i, scores[k]!, options);
    if (outcome === Outcome.Added) added++;
    else if (outcome === Outcome.Updated) updated++;
  }
  finish(call, e);
  replyCounts(call, options, added, updated);
  if (added + updated > 0) tell(call, 'zadd', added + updated);
}

/**
 * Opens `writer` for adding `members` members.
 * @param member argument index of the first member
 * @returns false if there is nothing to do; the reply is then already written
 */
function open(call: Call, e: number, members: number, member: number, options: number): boolean {
  if (e !== 0) {
    writer.open(call.db, e);
    writer.expect(members);
  } else if ((options & Option.Xx) === 0) writer.begin(call.db, members, call.args.len(member));
  else {
    replyCounts(call, options, 0, 0);
    return false;
  }
  writer.zset.expectLookups?.(members);
  return true;
}

/** Adds argument `i` or changes its score. */
function addOne(args: Args, i: number, score: number, options: number): number {
  const off = args.off(i);
  const len = args.len(i);
  const hash = args.hash(i);
  const { zset } = writer;
  const p = zset.find(args.buf, off, len, hash);
  if (p === 0) {
    if ((options & Option.Xx) !== 0) return Outcome.Unchanged;
    writer.add(args.buf, off, len, score, hash);
    return Outcome.Added;
  }
  const current = zset.score(p);
  if (score === current || isRefused(score, current, options)) return Outcome.Unchanged;
  zset.setScore(p, args.buf, off, len, score);
  return Outcome.Updated;
}

/**
 * Increments the score of the member in argument `i`.
 * @throws ReplyError if the result is NaN (infinities of opposite sign)
 */
function increment(call: Call, e: number, i: number, by: number, options: number): void {
  const { args, reply } = call;
  const off = args.off(i);
  const len = args.len(i);
  const hash = args.hash(i);
  const { zset } = writer;
  const p = zset.find(args.buf, off, len, hash);
  const current = p === 0 ? 0 : zset.score(p);
  const score = p === 0 ? by : current + by;
  if (Number.isNaN(score)) throw NOT_A_NUMBER;
  const refused = p === 0 ? (options & Option.Xx) !== 0 : isRefused(score, current, options);
  if (refused) {
    reply.nil();
    return;
  }
  if (p === 0) writer.add(args.buf, off, len, score, hash);
  else if (score !== current) zset.setScore(p, args.buf, off, len, score);
  finish(call, e);
  reply.double(score);
  if (p === 0 || score !== current) tell(call, 'zincr', 1);
}

/** Whether the conditions forbid to change a score. */
function isRefused(score: number, current: number, options: number): boolean {
  if ((options & Option.Nx) !== 0) return true;
  if ((options & Option.Lt) !== 0 && score >= current) return true;
  return (options & Option.Gt) !== 0 && score <= current;
}

function finish(call: Call, e: number): void {
  if (e === 0) addZset(call, 1, writer);
  else writer.commitChanges();
}

function tell(call: Call, event: string, changes: number): void {
  call.changed(1, EventClass.Zset, event);
  call.dirty += changes - 1;
}

/** Index of the first argument after the key and the options. */
function behindOptions(args: Args): number {
  let i = 2;
  while (i < args.count && optionAt(args, i) !== Option.None) i++;
  return i;
}

function optionsBefore(args: Args, end: number): number {
  let options: number = Option.None;
  for (let i = 2; i < end; i++) options |= optionAt(args, i);
  return options;
}

/** Which option argument `i` is; None for a score. */
function optionAt(args: Args, i: number): number {
  const length = args.len(i);
  if ((length !== 2 && length !== 4) || args.buf[args.off(i)]! < LETTER_A) return Option.None;
  if (args.is(i, 'NX')) return Option.Nx;
  if (args.is(i, 'XX')) return Option.Xx;
  if (args.is(i, 'CH')) return Option.Ch;
  if (args.is(i, 'INCR')) return Option.Incr;
  if (args.is(i, 'GT')) return Option.Gt;
  if (args.is(i, 'LT')) return Option.Lt;
  return Option.None;
}

/**
 * @param from index of the first pair
 * @throws ReplyError for malformed pairs or conflicting options
 */
function checkOptions(args: Args, from: number, options: number): void {
  const words = args.count - from;
  if (words === 0 || (words & 1) !== 0) throw SYNTAX_ERROR;
  if (options === Option.None) return;
  if (hasAll(options, Option.Nx | Option.Xx)) throw NX_AND_XX;
  if (
    hasAll(options, Option.Gt | Option.Nx) ||
    hasAll(options, Option.Lt | Option.Nx) ||
    hasAll(options, Option.Gt | Option.Lt)
  ) {
    throw GT_LT_NX;
  }
  if ((options & Option.Incr) !== 0 && words > 2) throw SINGLE_PAIR;
}

function hasAll(options: number, wanted: number): boolean {
  return (options & wanted) === wanted;
}

/** Replies with the count, or with nil for an INCR that did nothing. */
function replyCounts(call: Call, options: number, added: number, updated: number): void {
  if ((options & Option.Incr) !== 0) call.reply.nil();
  else call.reply.int((options & Option.Ch) !== 0 ? added + updated : added);
}

/**
 * ZPOPMIN, ZPOPMAX and ZMPOP, and their blocking variants BZPOPMIN, BZPOPMAX and BZMPOP.
 *
 * All of them pop members from one end of the first non-empty set. They differ in the shape of the
 * reply:
 *
 *     ZPOPMIN k          [ member, score ]                   flat, also in RESP3
 *     ZPOPMIN k 2        [ m, s, m, s ]                      RESP3: [ [ m, s ], [ m, s ] ]
 *     BZPOPMIN k 0       [ key, member, score ]
 *     ZMPOP 1 k MIN      [ key, [ [ m, s ], … ] ]
 *
 * A replica must pop the same members without blocking, so all are propagated as ZPOPMIN or
 * ZPOPMAX.
 */

import { EventClass } from '../../keyspace/event-classes.js';
import { KindSet } from '../../keyspace/kinds.js';
import type { Zset } from '../../keyspace/zset/zset.js';
import type { Args } from '../../resp/args.js';
import { COUNT_NOT_POSITIVE, MUST_BE_POSITIVE, SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec, KeySpec, ReplySchema } from '../../server/api/command.js';
import { parseTimeout } from '../block-timeout.js';
import { countedKeys, oneKey } from '../key-specs.js';
import { writer } from './scratch.js';

const NO_KEYS = new ReplyError('ERR numkeys should be greater than 0');

const POP_KEY: KeySpec = oneKey(['RW', 'access', 'delete']);
const ONE_COMPLEXITY = 'O(log(N)*M) for a sorted set of N members and M members popped.';
const WAIT_COMPLEXITY = 'O(log(N)) for a sorted set of N members.';
const MANY_COMPLEXITY =
  'O(K) + O(M*log(N)) for K keys named, a sorted set of N members and M members popped.';
const POP_REPLY: ReplySchema = {
  oneOf: [{ arrayOf: { oneOf: ['bulk', 'double'] } }, { arrayOf: { tuple: ['bulk', 'double'] } }],
};
const WAIT_REPLY: ReplySchema = { oneOf: [{ tuple: ['bulk', 'bulk', 'double'] }, 'null'] };
const MANY_REPLY: ReplySchema = {
  oneOf: [{ tuple: ['bulk', { arrayOf: { tuple: ['bulk', 'double'] } }] }, 'null'],
};

export const zpopmin: CommandSpec = {
  name: 'zpopmin',
  summary: 'Pops the lowest-scoring members of a sorted set.',
  since: '5.0.0',
  group: 'sorted-set',
  complexity: ONE_COMPLEXITY,
  arity: -2,
  flags: ['write', 'fast'],
  keys: [POP_KEY],
  args: 'key [count:int]',
  reply: POP_REPLY,
  run(call: Call) {
    popOne(call, false);
  },
};

export const zpopmax: CommandSpec = {
  name: 'zpopmax',
  summary: 'Pops the highest-scoring members of a sorted set.',
  since: '5.0.0',
  group: 'sorted-set',
  complexity: ONE_COMPLEXITY,
  arity: -2,
  flags: ['write', 'fast'],
  keys: [POP_KEY],
  args: 'key [count:int]',
  reply: POP_REPLY,
  run(call: Call) {
    popOne(call, true);
  },
};

export const zmpop: CommandSpec = {
  name: 'zmpop',
  summary: 'Pops the lowest- or highest-scoring members of the first non-empty sorted set.',
  since: '7.0.0',
  group: 'sorted-set',
  complexity: MANY_COMPLEXITY,
  arity: -4,
  flags: ['write'],
  keys: [countedKeys(['RW', 'access', 'delete'], 1)],
  args: 'numkeys:int key... (where: MIN|MAX) [COUNT count:int]',
  reply: MANY_REPLY,
  run(call: Call) {
    const request = parseMany(call.args, 1);
    if (!popMany(call, request, false)) call.reply.nilArray();
  },
};

export const bzpopmin: CommandSpec = {
  name: 'bzpopmin',
  summary:
    'Pops the lowest-scoring member of the first non-empty sorted set, blocking while all are empty.',
  since: '5.0.0',
  group: 'sorted-set',
  complexity: WAIT_COMPLEXITY,
  arity: -3,
  flags: ['write', 'fast', 'blocking'],
  keys: [{ ...POP_KEY, find: { lastKey: -2, step: 1, limit: 0 } }],
  args: 'key... timeout:double',
  history: [['6.0.0', '`timeout` may have a fractional part.']],
  reply: WAIT_REPLY,
  run(call: Call) {
    popOrWait(call, false);
  },
};

export const bzpopmax: CommandSpec = {
  name: 'bzpopmax',
  summary:
    'Pops the highest-scoring member of the first non-empty sorted set, blocking while all are empty.',
  since: '5.0.0',
  group: 'sorted-set',
  complexity: WAIT_COMPLEXITY,
  arity: -3,
  flags: ['write', 'fast', 'blocking'],
  keys: [{ ...POP_KEY, find: { lastKey: -2, step: 1, limit: 0 } }],
  args: 'key... timeout:double',
  history: [['6.0.0', '`timeout` may have a fractional part.']],
  reply: WAIT_REPLY,
  run(call: Call) {
    popOrWait(call, true);
  },
};

export const bzmpop: CommandSpec = {
  name: 'bzmpop',
  summary: 'Like ZMPOP, but blocks while all sorted sets are empty.',
  since: '7.0.0',
  group: 'sorted-set',
  complexity: MANY_COMPLEXITY,
  arity: -5,
  flags: ['write', 'blocking'],
  keys: [countedKeys(['RW', 'access', 'delete'], 2)],
  args: 'timeout:double numkeys:int key... (where: MIN|MAX) [COUNT count:int]',
  reply: MANY_REPLY,
  run(call: Call) {
    const request = parseMany(call.args, 2);
    const deadlineMs = parseTimeout(call, 1);
    if (!popMany(call, request, true)) wait(call, request.first, request.last, deadlineMs);
  },
};

// ---- one key

function popOne(call: Call, max: boolean): void {
  const { args, reply } = call;
  if (args.count > 3) throw SYNTAX_ERROR;
  const hasCount = args.count === 3;
  const count = hasCount
    ? args.intWithin(2, 0, Number.MAX_VALUE, MUST_BE_POSITIVE, MUST_BE_POSITIVE)
    : 1;
  const e = call.writeKind(1, KindSet.Zset);
  if (e === 0 || count === 0) {
    reply.array(0);
    return;
  }
  const zset = writer.open(call.db, e);
  const n = Math.min(count, zset.size);
  const nested = hasCount && reply.resp3;
  reply.array(nested ? n : 2 * n);
  take(call, 1, e, zset, n, max, nested);
}

// ---- many keys

interface ManyRequest {
  /** Argument indexes of the first and last key. */
  readonly first: number;
  readonly last: number;
  readonly max: boolean;
  readonly count: number;
}

/** @param at argument index of `numkeys` */
function parseMany(args: Args, at: number): ManyRequest {
  const keys = args.intWithin(at, 1, Number.MAX_VALUE, NO_KEYS, NO_KEYS);
  const where = at + keys + 1;
  if (where >= args.count) throw SYNTAX_ERROR;
  const max = args.is(where, 'MAX');
  if (!max && !args.is(where, 'MIN')) throw SYNTAX_ERROR;
  let count = 0;
  for (let i = where + 1; i < args.count; i += 2) {
    if (count !== 0 || !args.is(i, 'COUNT') || i + 1 === args.count) throw SYNTAX_ERROR;
    count = args.intWithin(i + 1, 1, Number.MAX_VALUE, COUNT_NOT_POSITIVE, COUNT_NOT_POSITIVE);
  }
  return { first: at + 1, last: where - 1, max, count: count === 0 ? 1 : count };
}

/**
 * @param usesTwice whether to count a second access to the key, as Redis's BZMPOP does
 * @returns false, without replying, if none of the keys exists
 */
function popMany(
  call: Call,
  { first, last, max, count }: ManyRequest,
  usesTwice: boolean,
): boolean {
  const { args, reply } = call;
  const key = firstThere(call, first, last);
  if (key === 0) return false;
  const e = usesTwice ? call.write(key) : call.readNoStats(key);
  const zset = writer.open(call.db, e);
  const n = Math.min(count, zset.size);
  reply.array(2);
  reply.bulk(args.buf, args.off(key), args.len(key));
  reply.array(n);
  take(call, key, e, zset, n, max, true);
  call.propagateAs(max ? 'ZPOPMAX' : 'ZPOPMIN', args.view(key), String(n));
  return true;
}

/** Argument index of the first key that exists, or 0. */
function firstThere(call: Call, first: number, last: number): number {
  for (let i = first; i <= last; i++) if (call.writeKind(i, KindSet.Zset) !== 0) return i;
  return 0;
}

// ---- blocking

function popOrWait(call: Call, max: boolean): void {
  const { args, reply } = call;
  const timeoutAt = args.count - 1;
  const deadlineMs = parseTimeout(call, timeoutAt);
  const key = firstThere(call, 1, timeoutAt - 1);
  if (key === 0) {
    wait(call, 1, timeoutAt - 1, deadlineMs);
    return;
  }
  const e = call.write(key);
  const zset = writer.open(call.db, e);
  reply.array(3);
  reply.bulk(args.buf, args.off(key), args.len(key));
  take(call, key, e, zset, 1, max, false);
  call.propagateAs(max ? 'ZPOPMAX' : 'ZPOPMIN', args.view(key));
}

/**
 * Blocks on the keys from argument `first` to `last`, or replies nil if the client may not block.
 */
function wait(call: Call, first: number, last: number, deadlineMs: number): void {
  if (!call.canBlock) {
    call.reply.nilArray();
    return;
  }
  const keys = Array.from({ length: last - first + 1 }, (_, i) => first + i);
  call.blockOnKeys({ keys, deadlineMs, nullReply: 'array' });
}

// ---- popping

/**
 * Pops `n` members, replies with them and their scores, and signals the change.
 * @param i the key's argument index
 * @param nested whether each pair is an array of its own
 */
function take(
  call: Call,
  i: number,
  e: number,
  zset: Zset,
  n: number,
  max: boolean,
  nested: boolean,
): void {
  const { reply } = call;
  let p = max ? zset.last() : zset.first();
  for (let left = n; left > 0; left--) {
    if (nested) reply.array(2);
    zset.read(p);
    reply.bulk(zset.buf, zset.off, zset.len);
    reply.double(zset.score(p));
    if (left > 1) p = max ? zset.prev(p) : zset.next(p);
  }
  const remaining = zset.size - n;
  // If the whole set is deleted, its members need not be removed first.
  if (remaining > 0) {
    zset.removeRange(max ? remaining : 0, n);
    writer.commitChanges();
  }
  call.changed(i, EventClass.Zset, max ? 'zpopmax' : 'zpopmin');
  call.dirty += n - 1;
  if (remaining === 0) call.emptied(i, e);
}

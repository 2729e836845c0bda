/**
 * LPOP and RPOP pop from one end of a list; LMPOP pops from the first non-empty of several lists.
 */

import { EventClass } from '../../keyspace/event-classes.js';
import { KindSet } from '../../keyspace/kinds.js';
import { type List, ListEnd } from '../../keyspace/list/list.js';
import {
  COUNT_NOT_POSITIVE,
  MUST_BE_POSITIVE,
  SYNTAX_ERROR,
  wrongArity,
} from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { oneKey } from '../key-specs.js';
import { parseEnd, popName } from './arguments.js';
import { replyFromTail, replyRange } from './reply.js';
import { list } from './windows.js';

const NO_KEYS = new ReplyError('ERR numkeys should be greater than 0');

const COMMON = {
  group: 'list',
  complexity: 'O(N) for N elements returned.',
  arity: -2,
  flags: ['write', 'fast'],
  keys: [oneKey(['RW', 'access', 'delete'])],
  args: 'key [count:int]@6.2.0',
  history: [['6.2.0', 'Takes a `count`.']],
  reply: { oneOf: ['null', 'bulk', { arrayOf: 'bulk' }] },
} as const satisfies Partial<CommandSpec>;

export const lpop: CommandSpec = {
  ...COMMON,
  name: 'lpop',
  summary: 'Pops elements from the head of a list.',
  since: '1.0.0',
  run(call: Call) {
    pop(call, ListEnd.Head);
  },
};

export const rpop: CommandSpec = {
  ...COMMON,
  name: 'rpop',
  summary: 'Pops elements from the tail of a list.',
  since: '1.0.0',
  run(call: Call) {
    pop(call, ListEnd.Tail);
  },
};

export const lmpop: CommandSpec = {
  name: 'lmpop',
  summary: 'Pops elements from the first non-empty list.',
  since: '7.0.0',
  group: 'list',
  complexity: 'O(N+M) for N keys named and M elements returned.',
  arity: -4,
  flags: ['write'],
  keys: [
    {
      flags: ['RW', 'access', 'delete'],
      begin: { index: 1 },
      find: { keyNumIndex: 0, firstKey: 1, step: 1 },
    },
  ],
  args: 'numkeys:int key... (where: LEFT|RIGHT) [COUNT count:int]',
  reply: { oneOf: ['null', { tuple: ['bulk', { arrayOf: 'bulk' }] }] },
  run(call: Call) {
    const { end, count, keys } = parseMultiPop(call, 1);
    if (!popFromFirst(call, 2, keys, end, count)) call.reply.nilArray();
  },
};

/** The parsed form of `numkeys key … LEFT|RIGHT [COUNT n]`. */
export interface MultiPop {
  readonly keys: number;
  readonly end: ListEnd;
  readonly count: number;
}

/** @param at the argument that is `numkeys` */
export function parseMultiPop({ args }: Call, at: number): MultiPop {
  const max = Number.POSITIVE_INFINITY;
  const keys = args.intWithin(at, 1, max, NO_KEYS, NO_KEYS);
  const where = at + keys + 1;
  if (where >= args.count) throw SYNTAX_ERROR;
  const end = parseEnd(args, where);
  let count = 0;
  for (let i = where + 1; i < args.count; i += 2) {
    if (count !== 0 || !args.is(i, 'COUNT') || i + 1 >= args.count) throw SYNTAX_ERROR;
    count = args.intWithin(i + 1, 1, max, COUNT_NOT_POSITIVE, COUNT_NOT_POSITIVE);
  }
  return { keys, end, count: count === 0 ? 1 : count };
}

/**
 * Pops up to `count` elements from the first non-empty list, and replies with its key and the
 * elements. The candidates are the `keys` arguments that start at `first`.
 * @returns whether there was such a list
 */
export function popFromFirst(
  call: Call,
  first: number,
  keys: number,
  end: ListEnd,
  count: number,
): boolean {
  const { args, db, reply } = call;
  for (let i = first; i < first + keys; i++) {
    const e = call.writeKind(i, KindSet.List);
    if (e === 0) continue;
    list.open(db, e);
    const n = Math.min(count, list.length);
    reply.array(2);
    reply.bulk(args.buf, args.off(i), args.len(i));
    popMany(call, i, end, n);
    if (call.propagating) call.propagateAs(popName(end), args.view(i), String(n));
    return true;
  }
  return false;
}

/** Pops one element from `list`, whose key is argument `i`, and replies with it. */
export function popOne(call: Call, i: number, end: ListEnd): void {
  list.peek(end);
  call.reply.bulk(list.buf, list.off, list.len);
  list.drop(end);
  removed(call, i, list, end, 1);
}

/** Like `popOne`, with an array of `n` elements. The list must have that many. */
function popMany(call: Call, i: number, end: ListEnd, n: number): void {
  const { length } = list;
  if (end === ListEnd.Head) replyRange(call.reply, list, 0, n);
  else replyFromTail(call.reply, list, n);
  list.removeRange(end === ListEnd.Head ? 0 : length - n, n);
  removed(call, i, list, end, n);
}

/** Finishes a pop of `n` elements: signals the change, and deletes the list if it is empty. */
export function removed(call: Call, i: number, from: List, end: ListEnd, n: number): void {
  call.changed(i, EventClass.List, end === ListEnd.Head ? 'lpop' : 'rpop');
  call.dirty += n - 1;
  if (from.length === 0) call.emptied(i, from.entry);
  else from.shrink();
}

function pop(call: Call, end: ListEnd): void {
  const { args, db, reply } = call;
  if (args.count > 3) throw wrongArity(call.command.fullName);
  const counts = args.count === 3;
  const max = Number.POSITIVE_INFINITY;
  const count = counts ? args.intWithin(2, 0, max, MUST_BE_POSITIVE, MUST_BE_POSITIVE) : 1;
  const e = call.writeKind(1, KindSet.List);
  if (e === 0) {
    if (counts) reply.nilArray();
    else reply.nil();
    return;
  }
  if (count === 0) {
    reply.array(0);
    return;
  }
  list.open(db, e);
  if (counts) popMany(call, 1, end, Math.min(count, list.length));
  else popOne(call, 1, end);
}

/**
 * BLPOP, BRPOP, BLMPOP, BLMOVE and BRPOPLPUSH: like their non-blocking counterparts, but the client
 * blocks if there is no element to pop.
 *
 * Each is propagated as its non-blocking counterpart.
 */
import { KindSet } from '../../keyspace/kinds.js';
import { ListEnd } from '../../keyspace/list/list.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { parseTimeout } from '../block-timeout.js';
import { parseEnd, popName } from './arguments.js';
import { MOVE_ENDS, MOVE_KEYS, moveElement } from './move.js';
import { parseMultiPop, popFromFirst, popOne } from './pop.js';
import { list } from './windows.js';

const TIMEOUT_IS_DOUBLE = [['6.0.0', '`timeout` may have a fractional part.']] as const;

const POP = {
  group: 'list',
  since: '2.0.0',
  complexity: 'O(N) for N keys named.',
  arity: -3,
  flags: ['write', 'blocking'],
  keys: [
    {
      flags: ['RW', 'access', 'delete'],
      begin: { index: 1 },
      find: { lastKey: -2, step: 1, limit: 0 },
    },
  ],
  args: 'key... timeout:double',
  history: TIMEOUT_IS_DOUBLE,
  reply: { oneOf: ['null', { tuple: ['bulk', 'bulk'] }] },
} as const satisfies Partial<CommandSpec>;

export const blpop: CommandSpec = {
  ...POP,
  name: 'blpop',
  summary: 'Pops the head of the first non-empty list, blocking while all are empty.',
  run(call: Call) {
    blockingPop(call, ListEnd.Head);
  },
};

export const brpop: CommandSpec = {
  ...POP,
  name: 'brpop',
  summary: 'Pops the tail of the first non-empty list, blocking while all are empty.',
  run(call: Call) {
    blockingPop(call, ListEnd.Tail);
  },
};

export const blmpop: CommandSpec = {
  name: 'blmpop',
  summary: 'Pops elements from the first non-empty list, blocking while all are empty.',
  since: '7.0.0',
  group: 'list',
  complexity: 'O(N+M) for N keys named and M elements returned.',
  arity: -5,
  flags: ['write', 'blocking'],
  keys: [
    {
      flags: ['RW', 'access', 'delete'],
      begin: { index: 2 },
      find: { keyNumIndex: 0, firstKey: 1, step: 1 },
    },
  ],
  args: 'timeout:double numkeys:int key... (where: LEFT|RIGHT) [COUNT count:int]',
  reply: { oneOf: ['null', { tuple: ['bulk', { arrayOf: 'bulk' }] }] },
  run(call: Call) {
    const { end, count, keys } = parseMultiPop(call, 2);
    const deadlineMs = parseTimeout(call, 1);
    if (!popFromFirst(call, 3, keys, end, count)) waitForKeys(call, 3, keys, deadlineMs);
  },
};

export const blmove: CommandSpec = {
  name: 'blmove',
  summary: 'Like LMOVE, but blocks while the source list is empty.',
  since: '6.2.0',
  group: 'list',
  complexity: 'O(1)',
  arity: 6,
  flags: ['write', 'denyoom', 'blocking'],
  keys: MOVE_KEYS,
  args: `source:key destination:key ${MOVE_ENDS} timeout:double`,
  reply: { oneOf: ['bulk', 'null'] },
  run(call: Call) {
    const { args } = call;
    const from = parseEnd(args, 3);
    const to = parseEnd(args, 4);
    const deadlineMs = parseTimeout(call, 5);
    useSource(call);
    if (!moveElement(call, from, to)) waitForSource(call, deadlineMs);
    else if (call.propagating) {
      call.propagateAs('LMOVE', args.view(1), args.view(2), args.view(3), args.view(4));
    }
  },
};

export const brpoplpush: CommandSpec = {
  name: 'brpoplpush',
  summary: 'Like RPOPLPUSH, but blocks while the source list is empty.',
  since: '2.2.0',
  group: 'list',
  complexity: 'O(1)',
  arity: 4,
  flags: ['write', 'denyoom', 'blocking'],
  docFlags: ['deprecated'],
  deprecated: { since: '6.2.0', replacedBy: '`BLMOVE` with the `RIGHT` and `LEFT` arguments' },
  keys: MOVE_KEYS,
  args: 'source:key destination:key timeout:double',
  history: TIMEOUT_IS_DOUBLE,
  reply: { oneOf: ['bulk', 'null'] },
  run(call: Call) {
    const { args } = call;
    const deadlineMs = parseTimeout(call, 3);
    useSource(call);
    if (!moveElement(call, ListEnd.Tail, ListEnd.Head)) waitForSource(call, deadlineMs);
    else if (call.propagating) call.propagateAs('RPOPLPUSH', args.view(1), args.view(2));
  },
};

function blockingPop(call: Call, end: ListEnd): void {
  const { args, db, reply } = call;
  const last = args.count - 1;
  const deadlineMs = parseTimeout(call, last);
  for (let i = 1; i < last; i++) {
    const e = call.writeKind(i, KindSet.List);
    if (e === 0) continue;
    list.open(db, e);
    reply.array(2);
    reply.bulk(args.buf, args.off(i), args.len(i));
    popOne(call, i, end);
    if (call.propagating) call.propagateAs(popName(end), args.view(i));
    return;
  }
  waitForKeys(call, 1, last - 1, deadlineMs);
}

/** Blocks on the `n` keys that start at argument `first`. */
function waitForKeys(call: Call, first: number, n: number, deadlineMs: number): void {
  if (!call.canBlock) {
    call.reply.nilArray();
    return;
  }
  const keys = Array.from({ length: n }, (_, i) => first + i);
  call.blockOnKeys({ keys, deadlineMs, nullReply: 'array' });
}

/**
 * Redis looks the source up once more before moving an element, which counts as an extra access.
 */
function useSource(call: Call): void {
  call.writeKind(1, KindSet.List);
}

/** Blocks on the source list. */
function waitForSource(call: Call, deadlineMs: number): void {
  if (!call.canBlock) call.reply.nil();
  else call.blockOnKeys({ keys: [1], deadlineMs, nullReply: 'array' });
}

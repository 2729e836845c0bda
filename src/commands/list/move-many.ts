/**
 * LMOVEM and BLMOVEM: move several elements from one list to another atomically.
 *
 * All elements are popped first and then pushed, either one by one (OBO) or preserving their order
 * (BULK). The command is propagated as a pop and a push.
 *
 * With EXACTLY, a client can block on a list that exists but is too short. Every command that
 * lengthens a list must therefore call `signalReady`.
 */

import { EventClass } from '../../keyspace/event-classes.js';
import { KindSet } from '../../keyspace/kinds.js';
import { ListEnd } from '../../keyspace/list/list.js';
import type { Args } from '../../resp/args.js';
import { COUNT_NOT_POSITIVE, SYNTAX_ERROR } from '../../resp/errors.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { parseTimeout } from '../block-timeout.js';
import { propagateElements } from '../propagate-elements.js';
import { parseEnd, popName } from './arguments.js';
import { MOVE_ENDS, MOVE_KEYS } from './move.js';
import { removed } from './pop.js';
import { addList, pushEvent } from './push.js';
import { destination, list } from './windows.js';

interface Move {
  readonly from: ListEnd;
  readonly to: ListEnd;
  readonly least: number;
  readonly most: number;
  readonly keepsOrder: boolean;
}

const HOW_MANY = '[how-many: (selector: COUNT count:int|EXACTLY exactly:int) (ordering: OBO|BULK)]';

export const lmovem: CommandSpec = {
  name: 'lmovem',
  summary: 'Moves several elements from one end of a list to one end of another, and returns them.',
  since: '8.10.0',
  group: 'list',
  complexity: 'O(N) for N elements moved.',
  arity: -5,
  flags: ['write', 'denyoom'],
  keys: MOVE_KEYS,
  args: `source:key destination:key ${MOVE_ENDS} ${HOW_MANY}`,
  reply: { oneOf: ['null', { arrayOf: 'bulk' }] },
  run(call: Call) {
    if (!moveElements(call, parseMove(call.args, 5))) call.reply.nilArray();
  },
};

export const blmovem: CommandSpec = {
  ...lmovem,
  name: 'blmovem',
  summary: 'Like LMOVEM, but blocks until the source list can supply the elements.',
  arity: -6,
  flags: ['write', 'denyoom', 'blocking'],
  args: `source:key destination:key ${MOVE_ENDS} timeout:double ${HOW_MANY}`,
  run(call: Call) {
    const move = parseMove(call.args, 6);
    const deadlineMs = parseTimeout(call, 5);
    if (moveElements(call, move)) return;
    if (call.canBlock) call.blockOnKeys({ keys: [1], deadlineMs, nullReply: 'array' });
    else call.reply.nilArray();
  },
};

/** @param i argument index of the optional COUNT or EXACTLY */
function parseMove(args: Args, i: number): Move {
  const from = parseEnd(args, 3);
  const to = parseEnd(args, 4);
  if (args.count === i) return { from, to, least: 1, most: 1, keepsOrder: true };
  const isExact = args.is(i, 'EXACTLY');
  if (args.count !== i + 3 || !(isExact || args.is(i, 'COUNT'))) throw SYNTAX_ERROR;
  const most = args.intWithin(i + 1, 1, Number.MAX_VALUE, COUNT_NOT_POSITIVE, COUNT_NOT_POSITIVE);
  const keepsOrder = args.is(i + 2, 'BULK');
  if (!keepsOrder && !args.is(i + 2, 'OBO')) throw SYNTAX_ERROR;
  return { from, to, least: isExact ? most : 1, most, keepsOrder };
}

/** Moves and replies. @returns whether there were enough elements */
function moveElements(call: Call, move: Move): boolean {
  const { args, db, reply } = call;
  const { from, to } = move;
  const source = call.writeKind(1, KindSet.List);
  const length = source === 0 ? 0 : list.open(db, source).length;
  if (length < move.least) return false;
  const found = call.writeKind(2, KindSet.List);
  list.open(db, source);
  const elements = Array.from({ length: Math.min(length, move.most) }, () => take(from));
  if (move.keepsOrder && from === to) elements.reverse();

  const bytes = elements.reduce((sum, element) => sum + element.length, 0);
  destination.open(db, found || addList(call, 2)).reserve(bytes, elements.length);
  for (const element of elements) destination.push(to, element, 0, element.length);
  call.signalReady(2);
  call.changedKey(db, args.view(2), EventClass.List, pushEvent(to));
  removed(call, 1, list.open(db, source), from, elements.length);
  if (call.propagating) propagateMove(call, move, elements, length);

  if (to === ListEnd.Head) elements.reverse();
  reply.array(elements.length);
  for (const element of elements) reply.bulk(element, 0, element.length);
  return true;
}

function take(end: ListEnd): Buffer {
  list.peek(end);
  const element = Buffer.from(list.buf.subarray(list.off, list.off + list.len));
  list.drop(end);
  return element;
}

/** @param length the source's length before the move */
function propagateMove(call: Call, { from, to }: Move, pushed: Buffer[], length: number): void {
  const source = call.args.view(1);
  const count = String(pushed.length);
  // A list moved onto itself must never be empty in between, or it would lose its TTL.
  const isWhole = pushed.length === length;
  if (!isWhole) call.propagateAs(popName(from), source, count);
  propagateElements(call, to === ListEnd.Head ? 'LPUSH' : 'RPUSH', 2, pushed);
  if (isWhole) call.propagateAs(to === ListEnd.Head ? 'RPOP' : 'LPOP', source, count);
}

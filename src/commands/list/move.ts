/**
 * LMOVE and RPOPLPUSH: atomically move an element from one end of a list to one end of the same or
 * another list. This is the basis of reliable queues.
 */
import { type ByteRange, HeapBytes } from '../../datastructs/memory/byte-store.js';
import { EventClass } from '../../keyspace/event-classes.js';
import { KindSet } from '../../keyspace/kinds.js';
import { ListEnd } from '../../keyspace/list/list.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec, KeySpec } from '../../server/api/command.js';
import { oneKey } from '../key-specs.js';
import { parseEnd } from './arguments.js';
import { removed } from './pop.js';
import { addList, pushEvent } from './push.js';
import { destination, list } from './windows.js';

/** An element of more bytes than this gets its own buffer instead of the shared one. */
const CARRIED_MAX = 64 * 1024;
const carried = new HeapBytes();

export const MOVE_KEYS: readonly KeySpec[] = [
  oneKey(['RW', 'access', 'delete']),
  oneKey(['RW', 'insert'], 2),
];
export const MOVE_ENDS = '(wherefrom: LEFT|RIGHT) (whereto: LEFT|RIGHT)';

export const lmove: CommandSpec = {
  name: 'lmove',
  summary: 'Moves an element from one end of a list to one end of another, and returns it.',
  since: '6.2.0',
  group: 'list',
  complexity: 'O(1)',
  arity: 5,
  flags: ['write', 'denyoom'],
  keys: MOVE_KEYS,
  args: `source:key destination:key ${MOVE_ENDS}`,
  reply: { oneOf: ['bulk', 'null'] },
  run(call: Call) {
    const from = parseEnd(call.args, 3);
    const to = parseEnd(call.args, 4);
    if (!moveElement(call, from, to)) call.reply.nil();
  },
};

export const rpoplpush: CommandSpec = {
  name: 'rpoplpush',
  summary: 'Moves the tail element of one list to the head of another, and returns it.',
  since: '1.2.0',
  group: 'list',
  complexity: 'O(1)',
  arity: 3,
  flags: ['write', 'denyoom'],
  docFlags: ['deprecated'],
  deprecated: { since: '6.2.0', replacedBy: '`LMOVE` with the `RIGHT` and `LEFT` arguments' },
  keys: MOVE_KEYS,
  args: 'source:key destination:key',
  reply: { oneOf: ['bulk', 'null'] },
  run(call: Call) {
    if (!moveElement(call, ListEnd.Tail, ListEnd.Head)) call.reply.nil();
  },
};

/**
 * Moves an element from argument 1's list to argument 2's and replies with it.
 * @returns whether there was one
 */
export function moveElement(call: Call, from: ListEnd, to: ListEnd): boolean {
  const { args, db, reply } = call;
  const source = call.writeKind(1, KindSet.List);
  if (source === 0) return false;
  const found = call.writeKind(2, KindSet.List);
  const element = takeElement(call, source, from);
  const target = found !== 0 ? found : addList(call, 2);
  destination.open(db, target).reserve(element.len, 1);
  destination.push(to, element.buf, element.off, element.len);
  if (found !== 0) call.signalReady(2);
  if (call.keyspace.observed) call.changedKey(db, args.view(2), EventClass.List, pushEvent(to));
  reply.bulk(element.buf, element.off, element.len);
  removed(call, 1, list.open(db, source), from, 1);
  return true;
}

/** Takes an element out of a list. @returns a copy, valid until the next call */
function takeElement(call: Call, e: number, end: ListEnd): ByteRange {
  list.open(call.db, e).peek(end);
  const { buf, off, len } = list;
  const bytes = len <= CARRIED_MAX ? carried : new HeapBytes();
  bytes.resize(len);
  bytes.range.buf.set(buf.subarray(off, off + len));
  list.drop(end);
  return bytes.range;
}

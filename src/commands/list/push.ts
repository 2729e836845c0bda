/** LPUSH and RPUSH push elements onto a list; LPUSHX and RPUSHX do so only if it exists. */
import { EventClass } from '../../keyspace/event-classes.js';
import { Kind, KindSet } from '../../keyspace/kinds.js';
import { EMPTY_LIST, ListEnd } from '../../keyspace/list/list.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { oneKey } from '../key-specs.js';
import { list } from './windows.js';

const COMMON = {
  group: 'list',
  complexity: 'O(1) per element pushed.',
  arity: -3,
  flags: ['write', 'denyoom', 'fast'],
  keys: [oneKey(['RW', 'insert'])],
  args: 'key element...',
  reply: 'integer',
} as const satisfies Partial<CommandSpec>;

export const lpush: CommandSpec = {
  ...COMMON,
  name: 'lpush',
  summary: 'Pushes elements onto the head of a list, creating it if needed.',
  since: '1.0.0',
  history: [['2.4.0', 'Takes several elements.']],
  run(call: Call) {
    push(call, ListEnd.Head, call.writeKind(1, KindSet.List) || addList(call, 1));
  },
};

export const rpush: CommandSpec = {
  ...COMMON,
  name: 'rpush',
  summary: 'Pushes elements onto the tail of a list, creating it if needed.',
  since: '1.0.0',
  history: [['2.4.0', 'Takes several elements.']],
  run(call: Call) {
    push(call, ListEnd.Tail, call.writeKind(1, KindSet.List) || addList(call, 1));
  },
};

export const lpushx: CommandSpec = {
  ...COMMON,
  name: 'lpushx',
  summary: 'Pushes elements onto the head of a list, only if the list exists.',
  since: '2.2.0',
  history: [['4.0.0', 'Takes several elements.']],
  run(call: Call) {
    const e = call.writeKind(1, KindSet.List);
    if (e === 0) call.reply.int(0);
    else push(call, ListEnd.Head, e);
  },
};

export const rpushx: CommandSpec = {
  ...COMMON,
  name: 'rpushx',
  summary: 'Pushes elements onto the tail of a list, only if the list exists.',
  since: '2.2.0',
  history: [['4.0.0', 'Takes several elements.']],
  run(call: Call) {
    const e = call.writeKind(1, KindSet.List);
    if (e === 0) call.reply.int(0);
    else push(call, ListEnd.Tail, e);
  },
};

/** Creates an empty list at the key of argument `i`, which must not exist. @returns the entry */
export function addList(call: Call, i: number): number {
  return call.addRaw(i, Kind.ListListpack, EMPTY_LIST, 0, EMPTY_LIST.length);
}

/** The notification's name. */
export function pushEvent(end: ListEnd): string {
  return end === ListEnd.Head ? 'lpush' : 'rpush';
}

/** Adds the arguments from the second on to the list of entry `e`. */
function push(call: Call, end: ListEnd, e: number): void {
  const { args, db } = call;
  const { buf, offs, lens, base, count } = args;
  list.open(db, e).pushAll(end, buf, offs, lens, base + 2, base + count);
  call.signalReady(1);
  call.changed(1, EventClass.List, pushEvent(end));
  call.dirty += count - 3;
  call.reply.int(list.length);
}

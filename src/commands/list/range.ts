/** LLEN, LINDEX and LRANGE read a list; LTRIM trims it to a range. */
import { EventClass } from '../../keyspace/event-classes.js';
import { KindSet } from '../../keyspace/kinds.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { oneKey } from '../key-specs.js';
import { replyRange } from './reply.js';
import { cursor, list } from './windows.js';

export const llen: CommandSpec = {
  name: 'llen',
  summary: 'Returns the number of elements of a list.',
  since: '1.0.0',
  group: 'list',
  complexity: 'O(1)',
  arity: 2,
  flags: ['readonly', 'fast'],
  keys: [oneKey(['RO'])],
  args: 'key',
  reply: 'integer',
  run(call: Call) {
    const e = call.readKind(1, KindSet.List);
    call.reply.int(e === 0 ? 0 : list.open(call.db, e).length);
  },
};

export const lindex: CommandSpec = {
  name: 'lindex',
  summary: 'Returns the element of a list at an index, counted from either end.',
  since: '1.0.0',
  group: 'list',
  complexity: 'O(N) for a list of N elements; O(1) at either end.',
  arity: 3,
  flags: ['readonly'],
  keys: [oneKey(['RO', 'access'])],
  args: 'key index:int',
  reply: { oneOf: ['bulk', 'null'] },
  run(call: Call) {
    const { args, db, reply } = call;
    const e = call.readKind(1, KindSet.List);
    // As in Redis, the index is not validated if the key is missing.
    if (e === 0) {
      reply.nil();
      return;
    }
    const index = args.int(2);
    list.open(db, e);
    if (cursor.seek(list, index < 0 ? index + list.length : index)) {
      cursor.read();
      reply.bulk(cursor.buf, cursor.off, cursor.len);
    } else {
      reply.nil();
    }
  },
};

export const lrange: CommandSpec = {
  name: 'lrange',
  summary: 'Returns a range of elements of a list.',
  since: '1.0.0',
  group: 'list',
  complexity: 'O(S+N) for S elements skipped to reach the range and N elements returned.',
  arity: 4,
  flags: ['readonly'],
  keys: [oneKey(['RO', 'access'])],
  args: 'key start:int stop:int',
  reply: { arrayOf: 'bulk' },
  run(call: Call) {
    const { args, db, reply } = call;
    const start = args.int(2);
    const stop = args.int(3);
    const e = call.readKind(1, KindSet.List);
    if (e === 0) {
      reply.array(0);
      return;
    }
    const { length } = list.open(db, e);
    const from = firstOf(start, length);
    replyRange(reply, list, from, Math.max(0, lastOf(stop, length) - from + 1));
  },
};

export const ltrim: CommandSpec = {
  name: 'ltrim',
  summary: 'Trims a list to an index range.',
  since: '1.0.0',
  group: 'list',
  complexity: 'O(N) for N elements to remove.',
  arity: 4,
  flags: ['write'],
  keys: [oneKey(['RW', 'delete'])],
  args: 'key start:int stop:int',
  reply: 'OK',
  run(call: Call) {
    const { args, db, reply } = call;
    const start = args.int(2);
    const stop = args.int(3);
    const e = call.writeKind(1, KindSet.List);
    if (e === 0) {
      reply.ok();
      return;
    }
    const { length } = list.open(db, e);
    const from = firstOf(start, length);
    const to = lastOf(stop, length);
    const isEmpty = from > to;
    const before = isEmpty ? length : from;
    const behind = isEmpty ? 0 : length - to - 1;
    list.removeRange(0, before);
    list.removeRange(length - before - behind, behind);
    // The event is always emitted, but a trim that removed nothing does not count as a change.
    if (before + behind === 0) call.notify(1, EventClass.List, 'ltrim');
    else {
      call.changed(1, EventClass.List, 'ltrim');
      call.dirty += before + behind - 1;
    }
    if (list.length === 0) call.emptied(1, e);
    else list.shrink();
    reply.ok();
  },
};

/** A range's first index, from the head; may be beyond the list. */
function firstOf(start: number, length: number): number {
  return Math.max(0, start < 0 ? start + length : start);
}

/** A range's last index, from the head, within the list; may be before the first. */
function lastOf(stop: number, length: number): number {
  return Math.min(length - 1, stop < 0 ? stop + length : stop);
}

/** SADD, SREM, SISMEMBER, SMISMEMBER, SCARD and SMOVE. */
import { EventClass } from '../../keyspace/event-classes.js';
import { KindSet } from '../../keyspace/kinds.js';
import type { StoredSet } from '../../keyspace/set/key-set.js';
import { WRONG_TYPE } from '../../resp/errors.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { oneKey } from '../key-specs.js';
import { createSet, Expire, holds, openNamed, readSet, setExpiry, view, writeSet } from './open.js';
import { addExpiredAgain } from './replayed-add.js';

const FROM_SECOND = { first: 2, step: 1 };

export const sadd: CommandSpec = {
  name: 'sadd',
  summary: 'Adds members to a set, creating it if needed.',
  since: '1.0.0',
  group: 'set',
  complexity: 'O(1) per member.',
  arity: -3,
  flags: ['write', 'denyoom', 'fast'],
  keys: [oneKey(['RW', 'insert'])],
  args: 'key member...',
  members: FROM_SECOND,
  history: [['2.4.0', 'Takes more than one `member`.']],
  reply: 'integer',
  run(call: Call) {
    const { args } = call;
    const count = args.count - 2;
    let set = writeSet(call, Expire.Named);
    if (set === undefined) set = createSet(call, 1, 2, count);
    else set.expect(count);
    set.expectLookups(count);
    let added = 0;
    for (let i = 2; i < args.count; i++) {
      if (set.add(args.buf, args.off(i), args.len(i), args.hash(i))) added++;
    }
    if (added === 0 && call.isReplayed) added = addExpiredAgain(call, set, 2, args.count).length;
    set.commitChanges();
    if (added > 0) {
      call.changed(1, EventClass.Set, 'sadd');
      call.dirty += added - 1;
    }
    call.reply.int(added);
  },
};

export const srem: CommandSpec = {
  name: 'srem',
  summary: 'Removes members from a set. An empty set is deleted.',
  since: '1.0.0',
  group: 'set',
  complexity: 'O(N) for N members named.',
  arity: -3,
  flags: ['write', 'fast'],
  keys: [oneKey(['RW', 'delete'])],
  args: 'key member...',
  members: FROM_SECOND,
  history: [['2.4.0', 'Takes more than one `member`.']],
  reply: 'integer',
  run(call: Call) {
    // An expired member is removed and counted like any other.
    const set = writeSet(call, Expire.None);
    const removed = set === undefined ? 0 : removeMembers(call, set);
    if (removed > 0) {
      set!.commitChanges();
      call.changed(1, EventClass.Set, 'srem');
      call.dirty += removed - 1;
      if (set!.size === 0) call.emptied(1, set!.entry);
    }
    call.reply.int(removed);
  },
};

function removeMembers({ args }: Call, set: StoredSet): number {
  set.expectLookups(args.count - 2);
  let removed = 0;
  for (let i = 2; i < args.count; i++) {
    if (!set.remove(args.buf, args.off(i), args.len(i), args.hash(i))) continue;
    removed++;
    if (set.size === 0) break;
  }
  return removed;
}

export const sismember: CommandSpec = {
  name: 'sismember',
  summary: 'Checks whether a set contains a value.',
  since: '1.0.0',
  group: 'set',
  complexity: 'O(1)',
  arity: 3,
  flags: ['readonly', 'fast'],
  keys: [oneKey(['RO'])],
  args: 'key member',
  members: FROM_SECOND,
  reply: { oneOf: [{ const: 0 }, { const: 1 }] },
  run(call: Call) {
    call.reply.int(holds(call, readSet(call, Expire.Named), 2) ? 1 : 0);
  },
};

export const smismember: CommandSpec = {
  name: 'smismember',
  summary: 'Checks, for each given value, whether a set contains it.',
  since: '6.2.0',
  group: 'set',
  complexity: 'O(N) for N members asked for.',
  arity: -3,
  flags: ['readonly', 'fast'],
  keys: [oneKey(['RO', 'access'])],
  args: 'key member...',
  members: FROM_SECOND,
  reply: { arrayOf: { oneOf: [{ const: 0 }, { const: 1 }] } },
  run(call: Call) {
    const { args, reply } = call;
    const set = readSet(call, Expire.Named);
    set?.expectLookups(args.count - 2);
    reply.array(args.count - 2);
    for (let i = 2; i < args.count; i++) reply.int(holds(call, set, i) ? 1 : 0);
  },
};

export const scard: CommandSpec = {
  name: 'scard',
  summary: 'Counts the members of a set.',
  since: '1.0.0',
  group: 'set',
  complexity: 'O(1)',
  arity: 2,
  flags: ['readonly', 'fast'],
  keys: [oneKey(['RO'])],
  args: 'key',
  reply: 'integer',
  run(call: Call) {
    const e = call.readKind(1, KindSet.Set);
    call.reply.int(e === 0 ? 0 : view(0).open(call.db, e).size);
  },
};

export const smove: CommandSpec = {
  name: 'smove',
  summary: 'Removes a member from one set and adds it to another, atomically.',
  since: '1.0.0',
  group: 'set',
  complexity: 'O(1)',
  arity: 4,
  flags: ['write', 'fast'],
  traits: ['GrowsHeap'],
  keys: [oneKey(['RW', 'access', 'delete']), oneKey(['RW', 'insert'], 2)],
  args: 'source:key destination:key member',
  reply: { oneOf: [{ const: 1 }, { const: 0 }] },
  run(call: Call) {
    const { reply } = call;
    const from = call.write(1);
    const to = call.write(2);
    // Without a source, the destination's type does not matter.
    if (from === 0) {
      reply.int(0);
      return;
    }
    mustBeSet(call, from);
    if (to !== 0) mustBeSet(call, to);
    const source = openNamed(call, from, 3, 4);
    if (from === to) reply.int(holds(call, source, 3) ? 1 : 0);
    else reply.int(source !== undefined && move(call, source, to) ? 1 : 0);
  },
};

/** The member keeps its TTL, or its lack of one. @param to the destination's entry, 0 if it has none */
function move(call: Call, source: StoredSet, to: number): boolean {
  const { args } = call;
  const off = args.off(3);
  const len = args.len(3);
  if (!source.remove(args.buf, off, len)) return false;
  const { expiresAt } = source;
  source.commitChanges();
  call.changed(1, EventClass.Set, 'srem');
  if (source.size === 0) call.emptied(1, source.entry);
  let target = openNamed(call, to, 3, 4) ?? createSet(call, 2, 3, 1);
  const isNew = target.add(args.buf, off, len);
  const changesTtl = expiresAt !== 0 || target.expiresAt !== 0;
  if (changesTtl) target = setExpiry(call, target, 3, expiresAt);
  target.commitChanges();
  if (isNew) call.changed(2, EventClass.Set, 'sadd');
  if (changesTtl) call.changed(2, EventClass.Set, expiresAt === 0 ? 'spersist' : 'sexpire');
  return true;
}

function mustBeSet({ db }: Call, e: number): void {
  if (((KindSet.Set >>> db.kind(e)) & 1) === 0) throw WRONG_TYPE;
}

/**
 * SPOP and SRANDMEMBER: uniformly random members.
 *
 * Distinct members are picked with Floyd's algorithm (Bentley: More Programming Pearls, 13), or by
 * Knuth's selection sampling (The Art of Computer Programming 3.4.2, S) if a traversal is cheaper.
 *
 * SPOP is propagated as its effect: an SREM of the members, or a DEL if none is left.
 */
import { EventClass } from '../../keyspace/event-classes.js';
import { Kind } from '../../keyspace/kinds.js';
import { FreeSet } from '../../keyspace/set/free-set.js';
import { KeySet, type StoredSet } from '../../keyspace/set/key-set.js';
import { MUST_BE_POSITIVE, SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { checkDrawn } from '../draw-limit.js';
import { oneKey } from '../key-specs.js';
import { Expire, readSet, replyMembers, writeSet } from './open.js';

/**
 * SPOP removes members in place if (remaining members) * TAKE_OUT_FACTOR > count. Otherwise it
 * moves the remaining members to a new set. OBJECT ENCODING can reveal the difference.
 */
const TAKE_OUT_FACTOR = 5;
/** Members per propagated SREM. */
const SREM_BATCH = 1024;
/** SRANDMEMBER traverses the whole set if count * WALK_FACTOR exceeds its size. */
const WALK_FACTOR = 3;
const LEAST_COUNT = -(2n ** 63n) + 1n;
const COUNT_OUT_OF_RANGE = new ReplyError(
  'ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807',
);

export const spop: CommandSpec = {
  name: 'spop',
  summary: 'Removes and returns random members of a set. An empty set is deleted.',
  since: '1.0.0',
  group: 'set',
  complexity: 'O(1) per member popped.',
  arity: -2,
  flags: ['write', 'fast'],
  keys: [oneKey(['RW', 'access', 'delete'])],
  args: 'key [count:int]@3.2.0',
  history: [['3.2.0', 'Takes a `count`.']],
  tips: ['nondeterministic_output'],
  reply: { oneOf: ['null', 'bulk', { setOf: 'bulk' }] },
  run(call: Call) {
    const { args, reply } = call;
    if (args.count > 3) throw SYNTAX_ERROR;
    if (args.count === 3) {
      const count = args.intWithin(2, 0, 2 ** 63, MUST_BE_POSITIVE, MUST_BE_POSITIVE);
      const set = writeSet(call, Expire.All);
      if (set === undefined || count === 0) reply.set(0);
      else popMany(call, set, count);
      return;
    }
    const set = writeSet(call, Expire.All);
    if (set === undefined) reply.nil();
    else popOne(call, set);
  },
};

function popOne(call: Call, set: StoredSet): void {
  const { args, reply } = call;
  set.draw(call.keyspace.random);
  reply.bulk(set.buf, set.off, set.len);
  if (call.propagating) call.propagateAs('SREM', args.view(1), currentMember(set));
  set.removeCurrent();
  set.commitChanges();
  call.changed(1, EventClass.Set, 'spop');
  if (set.size === 0) call.emptied(1, set.entry);
}

function popMany(call: Call, set: StoredSet, count: number): void {
  const { size } = set;
  call.changed(1, EventClass.Set, 'spop');
  call.dirty += Math.min(count, size) - 1;
  if (count >= size) {
    popAll(call, set);
    return;
  }
  call.reply.set(count);
  const gone: Uint8Array[] = [];
  if (set instanceof KeySet && (size - count) * TAKE_OUT_FACTOR <= count)
    keepSome(call, set, size - count, gone);
  else takeOut(call, set, count, gone);
  for (let i = 0; i < gone.length; i += SREM_BATCH) {
    call.propagateAs('SREM', call.args.view(1), ...gone.slice(i, i + SREM_BATCH));
  }
}

function popAll(call: Call, set: StoredSet): void {
  const { args, keyspace, server } = call;
  keyspace.hits++; // Redis looks the set up once more, as SUNION
  replyMembers(call, set);
  keyspace.noteReplaced(call.db, set.entry);
  call.emptied(1, set.entry);
  call.propagateAs(
    server.config.values['lazyfree-lazy-server-del'] ? 'UNLINK' : 'DEL',
    args.view(1),
  );
}

/** Pops by removing random members in place. */
function takeOut(call: Call, set: StoredSet, count: number, gone: Uint8Array[]): void {
  const { random } = call.keyspace;
  if (set.isListpack) {
    // Selection sampling, in one pass.
    let left = set.size;
    let wanted = count;
    for (set.rewind(); wanted > 0 && set.next(); left--) {
      if (random() * left >= wanted) continue;
      hand(call, set, gone);
      set.removeCurrent();
      wanted--;
    }
  } else {
    for (let i = 0; i < count; i++) {
      set.draw(random);
      hand(call, set, gone);
      set.removeCurrent();
    }
  }
  set.commitChanges();
}

/** Pops most of the set: moves `count` random members to a new set, and replies with the rest. */
function keepSome(call: Call, set: KeySet, count: number, gone: Uint8Array[]): void {
  const { random } = call.keyspace;
  const kept = new FreeSet(
    call.db,
    set.kind === Kind.SetIntset ? Kind.SetIntset : Kind.SetListpack,
  );
  for (let i = 0; i < count; i++) {
    set.random(random);
    kept.add(set.buf, set.off, set.len, set.hash);
    set.removeCurrent();
  }
  for (set.rewind(); set.next();) hand(call, set, gone);
  set.replaceBy(kept);
}

/** Replies with the current member and records it for propagation. */
function hand(call: Call, set: StoredSet, gone: Uint8Array[]): void {
  call.reply.bulk(set.buf, set.off, set.len);
  if (call.propagating) gone.push(currentMember(set));
}

function currentMember(set: StoredSet): Uint8Array {
  return Buffer.from(set.buf.subarray(set.off, set.off + set.len));
}

export const srandmember: CommandSpec = {
  name: 'srandmember',
  summary: 'Returns random members of a set.',
  since: '1.0.0',
  group: 'set',
  complexity: 'O(1) per member returned.',
  arity: -2,
  flags: ['readonly'],
  keys: [oneKey(['RO', 'access'])],
  args: 'key [count:int]@2.6.0',
  history: [['2.6.0', 'Takes a `count`.']],
  tips: ['nondeterministic_output'],
  reply: { oneOf: ['null', 'bulk', { arrayOf: 'bulk' }] },
  run(call: Call) {
    const { args, keyspace, reply } = call;
    if (args.count > 3) throw SYNTAX_ERROR;
    if (args.count === 3) {
      const count = parseCount(call);
      const set = readSet(call, Expire.All);
      // All members may have expired, on a server that cannot remove them now.
      if (!set?.size || count === 0) reply.array(0);
      else replyRandom(call, set, count);
      return;
    }
    const set = readSet(call, Expire.All);
    if (!set?.size) {
      reply.nil();
      return;
    }
    set.random(keyspace.random);
    reply.bulk(set.buf, set.off, set.len);
  },
};

function parseCount({ args }: Call): number {
  const count = args.int(2);
  if (count <= -(2 ** 63) && args.int64(2) < LEAST_COUNT) throw COUNT_OUT_OF_RANGE;
  return count;
}

/** @param count if negative, -count members with repetition */
function replyRandom(call: Call, set: StoredSet, count: number): void {
  const { reply } = call;
  const { size } = set;
  if (count < 0 || count === 1) {
    drawEach(call, set, Math.abs(count));
  } else if (count >= size) {
    reply.array(size);
    for (set.rewind(); set.next();) reply.bulk(set.buf, set.off, set.len);
  } else {
    reply.array(count);
    if (set.isListpack || count * WALK_FACTOR > size) choose(call, set, count);
    else drawDistinct(call, set, count);
  }
}

function drawEach(call: Call, set: StoredSet, count: number): void {
  const { keyspace, reply } = call;
  reply.array(count);
  for (let i = 0; i < count; i++) {
    checkDrawn(reply);
    set.random(keyspace.random);
    reply.bulk(set.buf, set.off, set.len);
  }
}

/** Selection sampling: one pass, in which every subset of `count` members is equally likely. */
function choose(call: Call, set: StoredSet, count: number): void {
  const { keyspace, reply } = call;
  const { size } = set;
  const walks = set.isListpack;
  let wanted = count;
  set.rewind();
  for (let i = 0; wanted > 0; i++) {
    if (walks) set.next();
    if (keyspace.random() * (size - i) >= wanted) continue;
    if (!walks) set.at(i);
    reply.bulk(set.buf, set.off, set.len);
    wanted--;
  }
}

/**
 * Floyd's algorithm: exactly `count` picks. A repeated pick is replaced by the highest candidate
 * index.
 */
function drawDistinct(call: Call, set: StoredSet, count: number): void {
  const { keyspace, reply } = call;
  const drawn = new Set<number>();
  for (let last = set.size - count; last < set.size; last++) {
    const any = Math.floor(keyspace.random() * (last + 1));
    const index = drawn.has(any) ? last : any;
    drawn.add(index);
    set.at(index);
    reply.bulk(set.buf, set.off, set.len);
  }
}

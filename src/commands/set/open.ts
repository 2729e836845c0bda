/**
 * Access to the sets at a command's keys.
 *
 * A KeySet is a small view of a set, not a copy. Views are pooled, so a command on one set
 * allocates nothing.
 */

import { EMPTY_INTSET } from '../../datastructs/intset.js';
import { scratch } from '../../datastructs/memory/scratch.js';
import { Kind, KindSet } from '../../keyspace/kinds.js';
import { KeySet } from '../../keyspace/set/key-set.js';
import { EMPTY_LISTPACK } from '../../keyspace/set/set-value.js';
import type { Call } from '../../server/api/call.js';
import { isInt64 } from '../../text/int64.js';
import { replyElements } from '../reply-listpack.js';

/** Size of the pool, for commands on many keys. */
const VIEWS_MAX = 64;
/** The pool. A view's state does not carry over between commands. */
const views: KeySet[] = [];

/** A pooled view, which the caller must attach to a set. Numbers beyond the pool share the last. */
export function view(number: number): KeySet {
  return (views[Math.min(number, VIEWS_MAX - 1)] ??= scratch(new KeySet()));
}

/** The set at argument `i`, for reading; undefined if there is none. @throws WRONGTYPE */
export function readSet(call: Call, i: number): KeySet | undefined {
  const e = call.readKind(i, KindSet.Set);
  return e === 0 ? undefined : view(0).attach(call.db, e);
}

/** The set at argument `i`, to be changed; undefined if there is none. @throws WRONGTYPE */
export function writeSet(call: Call, i: number): KeySet | undefined {
  const e = call.writeKind(i, KindSet.Set);
  return e === 0 ? undefined : view(0).attach(call.db, e);
}

/**
 * Creates an empty set at the key of argument `i`, which must not exist. The encoding depends on
 * the first member and the expected size.
 * @param member argument index of the first member
 * @param count expected number of members
 */
export function createSet(call: Call, i: number, member: number, count: number): KeySet {
  const { args, db } = call;
  const isInteger = isInt64(args.buf, args.off(member), args.len(member));
  const e =
    isInteger && count <= db.limits.setMaxIntsetEntries
      ? call.addRaw(i, Kind.SetIntset, EMPTY_INTSET, 0, EMPTY_INTSET.length)
      : call.addRaw(i, Kind.SetListpack, EMPTY_LISTPACK, 0, EMPTY_LISTPACK.length);
  const set = view(0).attach(db, e);
  set.expect(count);
  return set;
}

/** Replies with all members. */
export function replyMembers(call: Call, set: KeySet): void {
  const { reply } = call;
  reply.set(set.size);
  if (set.isListpack) replyElements(reply, set.listpack, set.listpack.first(), set.size, 1);
  else for (set.rewind(); set.next(); ) reply.bulk(set.buf, set.off, set.len);
}

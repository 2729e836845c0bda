/**
 * Access to the sets at a command's keys.
 *
 * A KeySet is a small view of a set, not a copy. Views are pooled, so a command on one set
 * allocates nothing.
 */

import { EMPTY_INTSET } from '../../datastructs/intset.js';
import { scratch } from '../../datastructs/memory/scratch.js';
import { isTimedSet, Kind, KindSet } from '../../keyspace/kinds.js';
import { KeySet, type StoredSet } from '../../keyspace/set/key-set.js';
import { EMPTY_LISTPACK } from '../../keyspace/set/set-value.js';
import type { Call } from '../../server/api/call.js';
import { isInt64 } from '../../text/int64.js';
import { replyElements } from '../reply-listpack.js';
import { expireAll, expireNamed, membersNow } from './lazy-expiry.js';

/** Size of the pool, for commands on many keys. */
const VIEWS_MAX = 64;
/** The pool. A view's state does not carry over between commands. */
const views: KeySet[] = [];

/** A pooled view, which the caller must attach to a set. Numbers beyond the pool share the last. */
export function view(number: number): KeySet {
  return (views[Math.min(number, VIEWS_MAX - 1)] ??= scratch(new KeySet()));
}

/** Which of its expired members a set loses when it is opened (lazy-expiry.ts). */
export const Expire = { None: 0, Named: 1, All: 2 } as const;

/**
 * The set at argument 1, for reading; undefined if there is none. It hides expired members.
 * @param expire one of Expire. The names are the arguments after the key.
 * @throws WRONGTYPE
 */
export function readSet(call: Call, expire: number): StoredSet | undefined {
  return open(call, call.readKind(1, KindSet.Set), expire, true);
}

/** Like `readSet`, for a set to be changed. It hides nothing. */
export function writeSet(call: Call, expire: number): StoredSet | undefined {
  return open(call, call.writeKind(1, KindSet.Set), expire, false);
}

function open(call: Call, e: number, expire: number, hides: boolean): StoredSet | undefined {
  if (e === 0) return undefined;
  const { db } = call;
  const kind = db.kind(e);
  return isTimedSet(kind) ? openTimed(call, e, expire, hides) : view(0).attach(db, e, kind);
}

function openTimed(call: Call, e: number, expire: number, hides: boolean): StoredSet | undefined {
  if (expire === Expire.Named && expireNamed(call, e, 2, call.args.count) === 0) return undefined;
  if (expire === Expire.All && expireAll(call, e) === 0) return undefined;
  return view(0).open(call.db, e, hides ? membersNow(call) : 0);
}

/** Like `writeSet`, for entry `e` (or 0) and the members in arguments `first` to `end` - 1. */
export function openNamed(
  call: Call,
  e: number,
  first: number,
  end: number,
): StoredSet | undefined {
  return open(call, expireNamed(call, e, first, end), Expire.None, false);
}

/** Whether the set contains argument `i`. If so, its `expiresAt` is that member's. */
export function holds({ args }: Call, set: StoredSet | undefined, i: number): boolean {
  return set?.has(args.buf, args.off(i), args.len(i), args.hash(i)) ?? false;
}

/**
 * Sets the expiry time (0 for none) of argument `i`, the member last found or added. All times must
 * be the same until `commitChanges`.
 * @returns the view to continue with
 */
export function setExpiry(call: Call, set: StoredSet, i: number, atMs: number): StoredSet {
  const timed = set instanceof KeySet ? set.allowTtls() : set;
  if (timed !== set) holds(call, timed, i);
  timed.fields.setFieldExpiry(atMs);
  return timed;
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
export function replyMembers(call: Call, set: StoredSet): void {
  const { reply } = call;
  reply.set(set.size);
  if (set.isListpack) replyElements(reply, set.listpack, set.listpack.first(), set.size, 1);
  else for (set.rewind(); set.next();) reply.bulk(set.buf, set.off, set.len);
}

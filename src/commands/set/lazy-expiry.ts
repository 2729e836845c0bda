/**
 * How commands treat set members that have expired but are still stored.
 *
 * A read hides them, except SCARD. A replayed command sees them all, because it must not depend on
 * the clock. A write therefore first removes those that would affect it, which propagates SREM.
 */
import { notifyExpired, removeExpiredFields } from '../../keyspace/hash/expire-fields.js';
import { isTimedSet } from '../../keyspace/kinds.js';
import type { Call } from '../../server/api/call.js';
import { CommandBit } from '../../server/api/command-table.js';
import { FIELDS, meet, removesExpiredFields } from '../hash/access.js';

/** Members count as expired if their time is before this one. */
export function membersNow(call: Call): number {
  return call.isReplayed ? 0 : call.expiryNow;
}

/**
 * Removes the expired members among arguments `first` to `end` - 1.
 * @param e the entry of a set, or 0
 * @returns `e`, or 0 if the set is gone
 */
export function expireNamed(call: Call, e: number, first: number, end: number): number {
  if (!opensExpired(call, e)) return e;
  const { count } = FIELDS;
  FIELDS.expectLookups(end - first);
  for (let i = first; i < end; i++) meet(call, i);
  if (FIELDS.count < count) notifyExpired(call.keyspace, FIELDS);
  return FIELDS.entry;
}

/** Like `expireNamed`, for all members. The value may have any type. */
export function expireAll(call: Call, e: number): number {
  if (!opensExpired(call, e)) return e;
  // A write cannot leave them for the sake of a snapshot.
  if (isWrite(call) || removesExpiredFields(call))
    removeExpiredFields(call.keyspace, FIELDS, call.expiryNow);
  return FIELDS.entry;
}

export function isWrite({ command }: Call): boolean {
  return (command.bits & CommandBit.Write) !== 0;
}

/** Whether the value is a set that may have expired members. If so, FIELDS is open on it. */
function opensExpired(call: Call, e: number): boolean {
  const { db } = call;
  return e !== 0 && isTimedSet(db.kind(e)) && FIELDS.open(db, e).mayHaveExpired(membersNow(call));
}

/**
 * Replays an SADD or SADDEX by which Redis replaced an expired member.
 *
 * Redis propagates no SREM for such a member, and our clock cannot tell what had expired there. But
 * a command is propagated only if it changed something. If all its members exist here, then at least
 * those with the earliest expiry time had expired, and were added again without a TTL.
 */
import type { StoredSet } from '../../keyspace/set/key-set.js';
import type { Call } from '../../server/api/call.js';
import { holds, setExpiry } from './open.js';

/**
 * Call it if a replayed command has changed none of the members in arguments `first` to `end` - 1.
 * @returns the argument indexes of the members that were added again
 */
export function addExpiredAgain(call: Call, set: StoredSet, first: number, end: number): number[] {
  const expiryOf = (i: number): number => (holds(call, set, i) ? set.expiresAt : 0);
  let earliest = Infinity;
  for (let i = first; i < end; i++) earliest = Math.min(earliest, expiryOf(i) || Infinity);
  const added: number[] = [];
  for (let i = first; i < end; i++) {
    if (expiryOf(i) !== earliest) continue;
    setExpiry(call, set, i, 0);
    added.push(i);
  }
  return added;
}

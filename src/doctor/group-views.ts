/** What the readings show of a synchronous group, for its own checks and for those that must allow for it. */
import { masterOf } from './check.js';
import type { Reading } from './reading.js';

/** The master's refusals of a join, as `master_sync_error` quotes them. */
const WRONG_SEAT = /GROUP (Seat \d is |The master is in group )/;
const IS_REPLICA = /GROUP It is a replica of /;
const IS_OUTSIDE = /^The master is in no synchronous group/;

export function isMember(node: Reading | undefined): boolean {
  return node?.text('group_name') !== undefined;
}

/** The command that gives a server a seat in a group. */
export function takeSeat(name: string | undefined, size: string | undefined): string {
  return `\`CONFIG SET synchronous-group "${name} SEAT ${size}"\``;
}

/** Why a member's master will never admit it. If that server was not read, the member's own INFO decides. */
export function mistakeOf(
  replica: Reading,
  all: readonly Reading[],
): 'wrong-seat' | 'follows-replica' | 'follows-outsider' | undefined {
  if (!isMember(replica)) return undefined;
  const error = replica.text('master_sync_error') ?? '';
  const master = masterOf(replica, all).reading;
  if (master ? master.role === 'replica' : IS_REPLICA.test(error)) return 'follows-replica';
  const isUnadmitted =
    replica.text('master_link_status') === 'up' && replica.text('group_promise') === '0';
  if (master ? !isMember(master) : isUnadmitted || IS_OUTSIDE.test(error))
    return 'follows-outsider';
  return WRONG_SEAT.test(error) ? 'wrong-seat' : undefined;
}

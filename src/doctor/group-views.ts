/** What the readings show of a synchronous group, for its own checks and for those that must allow for it. */
import { idsDiffer } from '../formats/group-record.js';
import { infoParts } from '../text/info-text.js';
import { masterOf } from './check.js';
import type { Reading } from './reading.js';

/** The master's refusals of a join, as `master_sync_error` quotes them. */
const WRONG_SEAT = /GROUP (Seat \d is |The master is in group )/;
const IS_OTHER_GROUP = /GROUP The master is in another group /;
const IS_REPLICA = /GROUP It is a replica of /;
const IS_OUTSIDE = /^The master is in no synchronous group/;

/** The directives that decide what clients get from the master. None of them holds a secret. */
export const SHARED_DIRECTIVES = (
  'busy-reply-threshold client-query-buffer-limit databases maxclients maxmemory maxmemory-policy min-replicas-max-lag ' +
  'min-replicas-to-write notify-keyspace-events proto-max-bulk-len synchronous-timeout timeout'
).split(' ');

export const REPOINT = "`REPLICAOF HOST PORT` with the address of its group's master";

/** Another member, as the master sees it. */
export interface Seat {
  readonly seat: number;
  readonly state: string;
  /** Empty if it is absent. */
  readonly host: string;
}

export function isMember(node: Reading | undefined): boolean {
  return node?.text('group_name') !== undefined;
}

/** Whether it has `synchronous-members`. Neither a Sentinel nor an operator then gives it a role or a seat. */
export function isElecting(node: Reading | undefined): boolean {
  return node?.text('group_master_seat') !== undefined;
}

export function inOneGroup(a: Reading, b: Reading): boolean {
  return (
    isMember(a) &&
    a.text('group_name') === b.text('group_name') &&
    !idsDiffer(a.text('group_id'), b.text('group_id'))
  );
}

/** Whether a master without an ID waits because one of its members is of another group. */
export function isOfferedTwoIds(master: Reading | undefined): boolean {
  return master?.text('group_waiting')?.startsWith('The members are of two groups') === true;
}

export function seatsOf(master: Reading): Seat[] {
  return [1, 2, 3].flatMap((seat) => {
    const { ip = '', state } = infoParts(master.text(`group_member${seat}`) ?? '');
    return state === undefined ? [] : [{ seat, state, host: ip }];
  });
}

/** The command that gives a server a seat in a group. */
export function takeSeat(name: string | undefined, size: string | undefined): string {
  return `\`CONFIG SET synchronous-group "${name} SEAT ${size}"\``;
}

/** Why a member's master will never admit it. If that server was not read, the member's own INFO decides. */
export function mistakeOf(
  replica: Reading,
  all: readonly Reading[],
): 'wrong-seat' | 'other-group' | 'follows-replica' | 'follows-outsider' | undefined {
  if (!isMember(replica) || isElecting(replica)) return undefined;
  const error = replica.text('master_sync_error') ?? '';
  const master = masterOf(replica, all).reading;
  if (master ? master.role === 'replica' : IS_REPLICA.test(error)) return 'follows-replica';
  const isUnadmitted =
    replica.text('master_link_status') === 'up' && replica.text('group_promise') === '0';
  if (master ? !isMember(master) : isUnadmitted || IS_OUTSIDE.test(error))
    return 'follows-outsider';
  if (IS_OTHER_GROUP.test(error)) return 'other-group';
  return WRONG_SEAT.test(error) ? 'wrong-seat' : undefined;
}

/** Checks of whether a synchronous group serves, and would survive a fault. */
import { type Check, FOLLOW_NEW_MASTER, found } from '../check.js';
import {
  isElecting,
  isOfferedTwoIds,
  REPOINT,
  type Seat,
  seatsOf,
  takeSeat,
} from '../group-views.js';
import type { Reading } from '../reading.js';
import { monitoredWith } from '../sentinel-views.js';

const OWN_DISK = 'The master waits for its own disk';

export const GROUP: readonly Check[] = [
  {
    id: 'group-down',
    on: 'master',
    *find(node, all) {
      if (node.text('group_serving') !== '0' || isElecting(node)) return;
      const monitored = monitoredWith(node, all);
      // The Sentinels send it no clients, and will make it a replica.
      if (monitored && monitored.master !== node) return;
      yield found('critical', [
        `This master of the synchronous group ${node.text('group_name')} does not serve. ${node.text('group_waiting')}`,
        downCure(node, monitored?.name),
      ]);
    },
  },
  {
    id: 'group-file',
    on: 'server',
    *find(node) {
      const error = node.text('group_file_error');
      if (error === undefined) return;
      yield found('critical', [
        `This member cannot take part in a new term of its synchronous group. ${error}`,
        'Check the free space and the permissions of the data directory, which no other member may use. The server tries again by itself.',
      ]);
    },
  },
  {
    id: 'group-at-risk',
    on: 'master',
    *find(node) {
      if (node.text('group_serving') !== '1' || isElecting(node)) return;
      const name = node.text('group_name');
      if (node.text('group_size') === '2')
        return yield found('notice', [
          `The synchronous group ${name} has two members, so it stops serving if either fails.`,
          `If it must survive a fault, choose a new name, and start a third member with it. Then send the replica, and then the master, ${takeSeat('NEW-NAME', '3')} and \`CONFIG REWRITE\`.`,
        ]);
      const seats = weakSeats(node);
      if (seats.length === 0) return;
      yield found('warning', [
        `One more fault would stop the synchronous group ${name}. ${seatsText(seats)}`,
        `Do not restart another member. ${seats.some(isLost) ? lostCure(node) : `For now, ${connectedCure(seats)}`}`,
      ]);
    },
  },
];

/** @param name under which Sentinels monitor the master */
function downCure(master: Reading, name: string | undefined): string {
  const seats = weakSeats(master);
  const lost = seats.filter(isLost).length;
  if (isOfferedTwoIds(master))
    return `Do not empty either member. The one that does not belong here has the same group_id in INFO as another group's master. Send it ${REPOINT}, and \`CONFIG REWRITE\`. Then start the member whose seat it had taken, unless that one runs.`;
  if (master.text('group_waiting')?.startsWith(OWN_DISK)) {
    const repair =
      "Check this master's disk, and cure its other findings. It then serves again by itself.";
    return lost > 0 || master.text('group_size') === '2'
      ? repair
      : `${repair} ${failoverCure(name, 'If the repair takes long and both other members run')}`;
  }
  if (lost === 0)
    return `If the message names a cure, follow it. Otherwise ${connectedCure(seats)}`;
  const cutOff = failoverCure(name, 'If both other members run but cannot reach this master');
  return `${lostCure(master, lost === 2 ? `${cutOff} ` : '')} That may lose acknowledged writes.`;
}

/** The other seats that do not acknowledge. One that does is also intact. */
function weakSeats(master: Reading): Seat[] {
  return seatsOf(master).filter(({ state }) => state !== 'acknowledging');
}

function isLost({ state }: Seat): boolean {
  return state === 'absent' || state === 'silent';
}

function seatsText(seats: readonly Seat[]): string {
  return seats.map(({ seat, state }) => `Seat ${seat} is ${state}.`).join(' ');
}

function connectedCure(seats: readonly Seat[]): string {
  return seats.some(({ state }) => state === 'lagging')
    ? 'check the disk and the CPU of each member that lags, and run the doctor on it.'
    : 'wait for the sync.';
}

/** @param advice precedes the last resort, and ends with a space */
function lostCure(master: Reading, advice = ''): string {
  const join = takeSeat(master.text('group_name'), master.text('group_size'));
  return `Start each missing member. If it does not start, its log says why. If it runs, run the doctor on it. If its INFO has no group_name, send it ${join} and \`CONFIG REWRITE\`. ${advice}Only if a member is lost for good, make sure that it cannot return, and start an empty server with its seat.`;
}

/** @param name under which Sentinels monitor the master */
function failoverCure(name: string | undefined, condition: string): string {
  if (name !== undefined) return `${condition}, send one Sentinel \`SENTINEL FAILOVER ${name}\`.`;
  return `If Sentinels monitor this master, run the doctor on a Sentinel instead. If another member is the master already, send this one \`REPLICAOF HOST PORT\` with its address. ${condition}, send one of them \`REPLICAOF NO ONE\`. ${FOLLOW_NEW_MASTER}`;
}

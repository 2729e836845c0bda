/** Checks of an operator's mistakes in a synchronous group: its seats, its master, and replicas outside it. */
import { type Check, FOLLOW_NEW_MASTER, found, KEEP_SETTING, masterOf } from '../check.js';
import { isMember, isOfferedTwoIds, mistakeOf, REPOINT, takeSeat } from '../group-views.js';
import type { Reading } from '../reading.js';
import { monitoredWith, readingOf } from '../sentinel-views.js';

const LEAVE = '`CONFIG SET synchronous-group ""`';

export const GROUP_SETUP: readonly Check[] = [
  {
    id: 'group-refused',
    on: 'replica',
    *find(node, all) {
      if (mistakeOf(node, all) !== 'wrong-seat') return;
      // The other group's member may hold this member's rightful seat. The master's finding has the cure.
      if (isOfferedTwoIds(masterOf(node, all).reading)) return;
      const error = node.text('master_sync_error')!;
      const [ownName, ownSize] = [node.text('group_name'), node.text('group_size')];
      const [, name = ownName, size = ownSize] = /in group (\S+) of size (\d)/.exec(error) ?? [];
      // A member cannot change its seat or size under one name.
      const change =
        name === ownName
          ? `If this server is a clone, or has been replaced, shut it down for good. Otherwise send it ${LEAVE}, then`
          : `If this server belongs to another group, send it ${REPOINT}. Otherwise send it`;
      yield found('warning', [
        `This server has 'synchronous-group ${ownName} ${node.text('group_seat')} ${ownSize}'. ${error}`,
        `${change} ${takeSeat(name, size)} with a seat that no other server has, and \`CONFIG REWRITE\`.`,
      ]);
    },
  },
  {
    id: 'group-other-id',
    on: 'replica',
    *find(node, all) {
      if (mistakeOf(node, all) !== 'other-group') return;
      yield found('warning', [
        `This member has the data of another group than its master ${masterOf(node, all).address}, and keeps it. ${node.text('master_sync_error')}`,
        `Send it ${REPOINT}, whose INFO has group_id:${node.text('group_id')}, and \`CONFIG REWRITE\`. If it is meant to change groups instead, wait until its present master shows group_serving:1. Then stop this server, move its files to a safe place, and start it with an empty data directory.`,
      ]);
    },
  },
  {
    id: 'group-wrong-master',
    on: 'replica',
    *find(node, all) {
      if (mistakeOf(node, all) !== 'follows-replica') return;
      yield found('warning', [
        `This member follows ${masterOf(node, all).address}, which is a replica. Only a master can admit it to the synchronous group.`,
        `Send it ${REPOINT}, and \`CONFIG REWRITE\`.`,
      ]);
    },
  },
  {
    id: 'group-bypassed',
    on: 'replica',
    *find(node, all) {
      if (mistakeOf(node, all) !== 'follows-outsider') return;
      const name = node.text('group_name');
      const master = masterOf(node, all);
      const message = `This server is not in the synchronous group ${name}, but members have it as their master. The writes that it acknowledges can be lost.`;
      const monitored = master.reading && monitoredWith(master.reading, all);
      const sentinelName = monitored?.master === master.reading ? monitored?.name : undefined;
      const isNew = node.text('group_promise') === '0';
      const cure = isNew
        ? `Send this server ${takeSeat(name, node.text('group_size'))} with the seat that no member has, and \`CONFIG REWRITE\`. Its clients wait until all members have joined.`
        : `To keep this server's data and end the group, send each member ${LEAVE} and \`CONFIG REWRITE\`. ${returnCure(sentinelName)}`;
      const severity = !isNew && sentinelName !== undefined ? 'critical' : 'warning';
      const unrelated =
        sentinelName === undefined
          ? `If a member merely has the wrong address, send it ${REPOINT}, and skip the rest. `
          : '';
      yield found(severity, [message, unrelated + cure], {}, master.address);
    },
  },
  {
    id: 'group-extra-replica',
    on: 'replica',
    *find(node, all) {
      if (!isExtra(node) || node.text('slave_priority') === '0') return;
      if (!isMember(monitoredWith(node, all)?.master)) return;
      yield found('warning', [
        "This replica is outside its master's synchronous group. Redis's Sentinels may promote it, and it would then serve without the group.",
        `Unless it is meant to be a member, send it \`CONFIG SET replica-priority 0\`. ${KEEP_SETTING}`,
      ]);
    },
  },
  {
    id: 'group-extra-replica',
    on: 'sentinel',
    *find({ groups }, all) {
      for (const { master, name, replicas: listed } of groups) {
        const parallel = Number(master['parallel-syncs']);
        const replicas = Number(master['num-slaves']);
        if (parallel >= replicas || !isMember(readingOf(master, all))) continue;
        if (!listed.some((seen) => isExtra(readingOf(seen, all)))) continue;
        yield found(
          'warning',
          [
            `${name} has ${replicas} replicas, not all of them in its synchronous group, and parallel-syncs is ${parallel}. In a failover, Redis's Sentinels may wait for such a replica before they repoint the member that the new master needs.`,
            `Send this Sentinel \`SENTINEL SET ${name} parallel-syncs ${replicas}\`.`,
          ],
          { parallel, replicas },
        );
      }
    },
  },
];

function isExtra(node: Reading | undefined): boolean {
  return node?.role === 'replica' && !isMember(node);
}

/** Takes the master's role from a server outside the group. @param name under which Sentinels monitor it */
function returnCure(name: string | undefined): string {
  const intro = 'To return to the group instead, which may discard those writes, send';
  return name === undefined
    ? `${intro} one member \`REPLICAOF NO ONE\`. ${FOLLOW_NEW_MASTER}`
    : `${intro} this server \`CONFIG SET replica-priority 0\`, and one Sentinel \`SENTINEL FAILOVER ${name}\`.`;
}

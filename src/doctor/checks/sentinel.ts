/** Checks of what the Sentinels know: whether each master is up, and could fail over. */
import { type Check, found, masterOf, ONLY_WITH_DATA } from '../check.js';
import { isMember } from '../group-views.js';
import type { Fields, Group, Reading } from '../reading.js';
import {
  addressOf,
  hasLeft,
  isDownForAll,
  isRefusing,
  isSdown,
  monitorsReplica,
  nodesOf,
  readingOf,
  viewsOf,
} from '../sentinel-views.js';
import { sameHost } from './replication.js';

const ONE_MEMBER_LEFT =
  'Its synchronous group does not serve with one member. If the others are lost for good, see docs/synchronous-groups.md.';

const MASTER_LOST =
  'If that master is lost for good, leave the Sentinels as they are, make sure that it stays down, and send this replica `REPLICAOF NO ONE` and `CONFIG REWRITE`.';

export const SENTINEL: readonly Check[] = [
  {
    id: 'monitors-replica',
    on: 'sentinel',
    *find({ groups }, all) {
      for (const group of groups.filter((each) => monitorsReplica(each, all))) {
        const { master, name } = group;
        const replica = readingOf(master, all)!;
        const monitor = `${name} ${replica.text('master_host')} ${replica.text('master_port')} ${master['quorum']}`;
        yield found(
          'critical',
          [
            `The server that Sentinels monitor as the master of ${name} is a replica.`,
            `First check that its master ${masterOf(replica, all).address} answers. If so, send each Sentinel \`SENTINEL REMOVE ${name}\`, and then \`SENTINEL MONITOR ${monitor}\`. If that server is a replica too, use its master. A host name needs \`resolve-hostnames yes\`. Then repeat its settings with SENTINEL SET, including any auth-pass. ${MASTER_LOST}`,
          ],
          { name },
          addressOf(master),
        );
      }
    },
  },
  {
    id: 'cut-off',
    on: 'sentinel',
    *find({ groups }, all) {
      for (const group of groups.filter((each) => !monitorsReplica(each, all))) {
        const { master, name, sentinels } = group;
        const missed = nodesOf(group).filter(
          (seen) => isSdown(seen) && !isDownForAll(seen, name, all) && !asksForFailover(seen, all),
        );
        if (missed.length === 0) continue;
        const nodes = missed.map(addressOf).sort().join(', ');
        const refusing = missed.filter(isRefusing);
        const logins = [
          refusing.some((seen) => !sentinels.includes(seen)) && serverLogin(name),
          refusing.some((seen) => sentinels.includes(seen)) && SENTINEL_LOGIN,
        ].filter(Boolean);
        const cure =
          logins.length > 0
            ? `Those nodes refuse this Sentinel's login. Send this Sentinel ${logins.join(', and ')}.`
            : "Check this Sentinel's log, and its network path to those nodes. Do not restart the nodes.";
        const views = viewsOf(name, all);
        const isSeenByNone = views.length > 1 && views.every((view) => isSdown(view.master));
        const isCritical = missed.includes(master) && isSeenByNone;
        const effect = isCritical ? ' It may then complete a failover that it has begun.' : '';
        yield found(
          isCritical ? 'critical' : 'warning',
          [
            `This Sentinel regards nodes of ${name} as down that answer others: ${nodes}.`,
            cure + effect,
          ],
          { name, nodes },
        );
      }
    },
  },
  {
    id: 'node-down',
    on: 'sentinel',
    *find(node, all) {
      for (const { master, name, replicas, sentinels } of trustedGroups(node, all)) {
        // A Sentinel finds the replicas again only through their master.
        const forget = isSdown(master)
          ? 'Start it again. Do not send SENTINEL RESET while the master is down.'
          : `Start it again. If it is gone for good, first cure any replica that has no link to its master, because the Sentinels would forget that replica too. Then send \`SENTINEL RESET ${name}\` to each Sentinel, 30 seconds apart.`;
        const members = replicas.filter((seen) => isMember(readingOf(seen, all))).length;
        const caution = [` ${ONLY_WITH_DATA}`, ` ${ONE_MEMBER_LEFT}`][members] ?? '';
        const failOver = `Wait for the failover. If none begins, send one Sentinel \`SENTINEL FAILOVER ${name}\`. Then start this server again, or continue its process.${caution}`;
        for (const [role, nodes, cure, login] of [
          ['master', [master], failOver, serverLogin(name)],
          ['replica', replicas, forget, serverLogin(name)],
          ['Sentinel', sentinels, forget, SENTINEL_LOGIN],
        ] as const)
          for (const seen of nodes.filter((one) => isDownForAll(one, name, all)))
            yield found(
              role === 'master' ? 'critical' : 'warning',
              isRefusing(seen)
                ? [
                    `This ${role} of ${name} answers a Sentinel only with an error.`,
                    `Cure its other findings first. If it refuses the login, send each Sentinel ${login}.`,
                  ]
                : [`This ${role} of ${name} does not answer a Sentinel.`, cure],
              { name },
              addressOf(seen),
            );
      }
    },
  },
  {
    id: 'few-sentinels',
    on: 'sentinel',
    *find(node, all) {
      if (node.groups.length === 0 && node === all[0])
        yield found('notice', [
          'This Sentinel monitors no master.',
          'Send it `SENTINEL MONITOR NAME HOST PORT QUORUM`, or run the doctor on another Sentinel.',
        ]);
      for (const group of trustedGroups(node, all)) {
        const { master, name, sentinels } = group;
        const left = sentinels.filter((peer) => hasLeft(peer, name, all));
        const working =
          1 +
          sentinels.filter((peer) => !left.includes(peer) && !isDownForAll(peer, name, all)).length;
        const majority = Math.floor((sentinels.length + 1) / 2) + 1;
        const needed = Math.max(Number(master['quorum']), majority);
        if (working > needed) continue;
        const effect =
          working < needed ? 'cannot fail over' : 'cannot fail over if a Sentinel fails with it';
        const message = `The master of ${name} ${effect}. Working Sentinels: ${working}. Needed: ${needed}.`;
        const cure =
          left.length === 0 && working > majority
            ? `Lower the quorum: send each Sentinel \`SENTINEL SET ${name} quorum ${majority}\`.`
            : moreSentinels(group, left);
        yield found('warning', [message, cure], { working, needed }, addressOf(master));
      }
    },
  },
  {
    id: 'no-replica',
    on: 'sentinel',
    *find(node, all) {
      for (const group of trustedGroups(node, all)) {
        const { master, name, replicas } = group;
        // Replicas with `replica-announced no` are counted, but not listed.
        if (promotable(group, all).length > 0 || Number(master['num-slaves']) > replicas.length)
          continue;
        const message = `The master of ${name} has no replica that a Sentinel can promote.`;
        const cure = isMember(readingOf(master, all))
          ? 'Start the other members of its synchronous group, with a replica-priority other than 0.'
          : `Start a replica with \`replicaof ${master['ip']} ${master['port']}\` in its configuration file, and a replica-priority other than 0.`;
        yield found('warning', [message, cure], { replicas: replicas.length }, addressOf(master));
      }
    },
  },
  {
    id: 'same-host',
    on: 'sentinel',
    *find(node, all) {
      const hostOf = ({ ip = '' }: Fields) => ip;
      for (const group of trustedGroups(node, all))
        yield* sameHost(
          addressOf(group.master),
          hostOf(group.master),
          promotable(group, all).map(hostOf),
          nodesOf(group).map(hostOf),
        );
    },
  },
];

const SENTINEL_LOGIN = '`SENTINEL CONFIG SET sentinel-pass PASSWORD`';

function serverLogin(name: string): string {
  return `\`SENTINEL SET ${name} auth-pass PASSWORD\` (and correct its auth-user, if any)`;
}

/** During a full fetch, the master of a synchronous group answers only the Sentinels with an error. */
function asksForFailover(seen: Fields, all: readonly Reading[]): boolean {
  return isRefusing(seen) && readingOf(seen, all)?.text('group_term') === '0';
}

/** A Sentinel that is cut off from a master learns nothing new of that master's replicas and Sentinels. */
function trustedGroups({ groups }: Reading, all: readonly Reading[]): Group[] {
  return groups
    .filter((group) => !monitorsReplica(group, all))
    .filter(({ master, name }) => !isSdown(master) || isDownForAll(master, name, all));
}

function promotable({ name, replicas }: Group, all: readonly Reading[]): Fields[] {
  return replicas.filter((one) => !isDownForAll(one, name, all) && one['slave-priority'] !== '0');
}

/** @param left the Sentinels that no longer monitor this master */
function moreSentinels({ master, name }: Group, left: readonly Fields[]): string {
  const monitor = `${name} ${master['ip']} ${master['port']} ${master['quorum']}`;
  if (left.length === 0)
    return `Start the Sentinels that are down. If there are fewer than three, add some on other hosts, with \`sentinel monitor ${monitor}\` and the other settings of ${name} in their configuration files. If two have the same \`sentinel myid\` line from a copied file, stop one, delete that line, and start it again.`;
  return `These Sentinels no longer monitor it: ${left.map(addressOf).sort().join(', ')}. Send each of them \`SENTINEL MONITOR ${monitor}\`, and then its settings with SENTINEL SET, including any auth-pass. If the master is being retired, remove it from the other Sentinels too.`;
}

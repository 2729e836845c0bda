/** Checks of a cluster's slots and nodes. Those that CLUSTER EXPLAIN has too are in cluster/problems.ts. */
import {
  coverageProblem,
  hasSlots,
  isWorking,
  nodeProblem,
  openSlotsProblem,
  quorumProblem,
  replicaProblem,
  replicasOf,
} from '../../cluster/problems.js';
import { humanBytes } from '../../text/memory-units.js';
import type { Severity } from '../../web/contract/doctor.js';
import { type Check, found, MB, warningIf } from '../check.js';
import { itemsOf } from '../reading.js';
import { sameHost } from './replication.js';

const TROUBLE = 'cluster.md#troubleshooting';
const FAILOVER = 'cluster.md#failover';
const RESHARDING = 'cluster.md#resharding';
const ADD_REPLICA =
  'Restart its replica, or add one with `respd cli --cluster add-node NEW EXISTING --cluster-slave`.';
/** The largest master is uneven if it has this many times what the smallest has. */
const UNEVEN_RATIO = 1.5;
const UNEVEN_BYTES = 32 * MB;

/** The lines of CLUSTER EXPLAIN that need a node's inner state. The last kinds pass during a failover. */
const EXPLAINED: readonly [RegExp, Severity][] = [
  [/^This node does not serve /, 'critical'],
  [/^This node (can't write|has unreachable keys)/, 'warning'],
  [/ answers this node, but not | under epoch |given up that claim/, 'notice'],
];

export const CLUSTER: readonly Check[] = [
  {
    id: 'slots-uncovered',
    on: 'cluster',
    page: TROUBLE,
    *find({ members }) {
      const problem = coverageProblem(members);
      const assigned = members.reduce((sum, { slots }) => sum + slots.length, 0);
      if (problem) yield found('critical', problem, { assigned });
    },
  },
  {
    id: 'node-down',
    on: 'cluster',
    page: FAILOVER,
    *find({ members }) {
      for (const member of members) {
        const problem = nodeProblem(member, members);
        const otherwise = member.flags.includes('handshake') ? 'notice' : 'warning';
        const figures = { id: member.id, slots: member.slots.length };
        if (problem)
          yield found(hasSlots(member) ? 'critical' : otherwise, problem, figures, member.name);
      }
    },
  },
  {
    id: 'cluster-down',
    on: 'cluster',
    page: TROUBLE,
    *find(first, all) {
      first.reply('CLUSTER INFO');
      const down = all.filter(
        (node) =>
          node.has('CLUSTER INFO') && node.field('CLUSTER INFO', 'cluster_state') === 'fail',
      );
      const [node] = down;
      if (node === undefined) return;
      const members = node.has('CLUSTER NODES') ? node.members : undefined;
      const [why, cure] = (members && (quorumProblem(members) ?? coverageProblem(members))) ?? [
        '',
        'Restart or replace the masters that CLUSTER NODES shows as failed there.',
      ];
      const message = `${down.length} of ${all.length} nodes refuse commands with CLUSTERDOWN. ${why}`;
      yield found('critical', [message.trim(), cure], { nodes: down.length }, node.address);
    },
  },
  {
    id: 'cluster-explain',
    on: 'server',
    page: TROUBLE,
    *find(node) {
      for (const line of itemsOf(node.reply('CLUSTER EXPLAIN')).map(String)) {
        const severity = EXPLAINED.find(([pattern]) => pattern.test(line))?.[1];
        const end = line.lastIndexOf('. ') + 1;
        if (severity) yield found(severity, [line.slice(0, end), line.slice(end + 1)]);
      }
    },
  },
  {
    id: 'slots-open',
    on: 'master',
    page: RESHARDING,
    *find({ myself }) {
      for (const [way, slots = []] of [
        ['to', myself?.migrating],
        ['from', myself?.importing],
      ] as const)
        if (slots.length > 0)
          yield found('notice', openSlotsProblem(slots, way, 'another node'), {
            slots: slots.length,
          });
    },
  },
  {
    id: 'no-replica',
    on: 'cluster',
    page: FAILOVER,
    *find({ members }) {
      const masters = members.filter(hasSlots);
      if (masters.length > 0 && members.every(({ masterId }) => masterId === undefined))
        yield found(
          'notice',
          [
            'No master has a replica, so none can fail over.',
            'Add replicas with `respd cli --cluster add-node`.',
          ],
          { masters: masters.length },
        );
      for (const master of masters.filter(isWorking)) {
        const problem = replicaProblem(master, members);
        if (problem)
          yield found(
            'warning',
            [problem, ADD_REPLICA],
            { slots: master.slots.length },
            master.name,
          );
      }
    },
  },
  {
    id: 'no-failover',
    on: 'cluster',
    page: FAILOVER,
    *find({ members }) {
      const masters = members.filter(hasSlots);
      if (masters.length > 0 && masters.length < 3 && members.some(({ masterId }) => masterId)) {
        const message = 'With fewer than three masters, no majority is left to elect a replica.';
        const severity = warningIf(members.some(({ host }) => host !== masters[0]!.host));
        yield found(severity, [message, 'Give slots to at least three masters.'], {
          masters: masters.length,
        });
      }
      for (const master of masters) {
        const replicas = replicasOf(master, members).filter(isWorking);
        if (replicas.length === 0 || replicas.some(({ flags }) => !flags.includes('nofailover')))
          continue;
        const message = 'All replicas of this master have cluster-replica-no-failover.';
        yield found(
          'warning',
          [message, 'Set it to no on one of them.'],
          { replicas: replicas.length },
          master.name,
        );
      }
    },
  },
  {
    id: 'same-host',
    on: 'cluster',
    page: FAILOVER,
    *find({ members }) {
      const known = members.filter(
        ({ flags, host }) => host !== '' && !flags.includes('handshake'),
      );
      const hosts = [...new Set(known.map(({ host }) => host))];
      for (const master of known.filter(hasSlots)) {
        const replicaHosts = replicasOf(master, known)
          .filter(isWorking)
          .map(({ host }) => host);
        yield* sameHost(master.name, master.host, replicaHosts, hosts);
      }
    },
  },
  {
    id: 'no-slots',
    on: 'cluster',
    page: RESHARDING,
    *find(node) {
      const { members } = node;
      const cure = `Run \`respd cli --cluster rebalance ${node.address} --cluster-use-empty-masters\`, or make it a replica.`;
      for (const member of members.some(hasSlots) ? members : [])
        if (member.flags.includes('master') && !hasSlots(member) && !nodeProblem(member, members))
          yield found(
            'notice',
            ['This master has no slots.', cure],
            { id: member.id },
            member.name,
          );
    },
  },
  {
    id: 'slots-uneven',
    on: 'cluster',
    page: RESHARDING,
    *find({ address, members }) {
      const pair = uneven(
        members.filter(hasSlots).map(({ name, slots }) => [name, slots.length]),
        1,
      );
      if (pair === undefined) return;
      const { largest, least, most, smallest } = pair;
      const message = `This master has ${most} slots, and ${smallest} has ${least}.`;
      yield found(
        'notice',
        [message, `Run \`respd cli --cluster rebalance ${address}\`.`],
        { most, least },
        largest,
      );
    },
  },
  {
    id: 'memory-uneven',
    on: 'cluster',
    page: 'cluster.md#slot-statistics',
    *find(_first, all) {
      const masters = all.filter((node) => node.role === 'master' && node.myself?.slots.length);
      const pair = uneven(
        masters.map((node) => [node.address, Math.max(node.number('used_memory_dataset'), 0)]),
        UNEVEN_BYTES,
      );
      if (pair === undefined) return;
      const { largest, least, most, smallest } = pair;
      const message = `This master holds ${humanBytes(most)} of data, and ${smallest} ${humanBytes(least)}.`;
      const cure =
        'Look for large keys and crowded hash tags with `respd cli --memkeys`, or move slots.';
      yield found('notice', [message, cure], { mostBytes: most, leastBytes: least }, largest);
    },
  },
];

/** The smallest and the largest, if they differ by UNEVEN_RATIO and by more than `tolerance`. */
function uneven(
  sizes: readonly (readonly [address: string, size: number])[],
  tolerance: number,
): { smallest: string; least: number; largest: string; most: number } | undefined {
  const sorted = sizes.toSorted((a, b) => a[1] - b[1]);
  if (sorted.length === 0) return undefined;
  const [[smallest, least], [largest, most]] = [sorted[0]!, sorted.at(-1)!];
  const isUneven = most > UNEVEN_RATIO * least && most - least > tolerance;
  return isUneven ? { smallest, least, largest, most } : undefined;
}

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
import type { ClusterProblemKind } from '../../server/api/cluster/cluster.js';
import { humanBytes } from '../../text/memory-units.js';
import type { Problem } from '../../text/problem.js';
import { type Check, found, KEEP_SETTING, MB, ONLY_WITH_DATA, warningIf } from '../check.js';
import {
  addReplica,
  coverageCure,
  downCure,
  fillEmptyMasters,
  manager,
  target,
} from '../cluster-cures.js';
import { itemsOf, type Reading } from '../reading.js';
import type { Severity } from '../report.js';
import { sameHost } from './replication.js';

/** The largest master is uneven if it has this many times what the smallest has. */
const UNEVEN_RATIO = 1.5;
const UNEVEN_BYTES = 32 * MB;

/** The problems that only a node's inner state shows. The notices also occur during a failover. */
const EXPLAINED: Partial<Record<ClusterProblemKind, { severity: Severity; fix?: string }>> = {
  'slots-disputed': { severity: 'critical' },
  'import-missed': { severity: 'critical' },
  'config-unwritable': { severity: 'warning' },
  'keys-unreachable': { severity: 'warning', fix: ' --cluster-search-multiple-owners' },
  'claims-conflict': { severity: 'notice' },
  'claim-dropped': { severity: 'notice', fix: '' },
  'node-suspected': { severity: 'notice' },
};

export const CLUSTER: readonly Check[] = [
  {
    id: 'slots-uncovered',
    on: 'cluster',
    *find(node) {
      const { members } = node;
      const [problem] = coverageProblem(members) ?? [];
      const assigned = members.reduce((sum, { slots }) => sum + slots.length, 0);
      if (problem) yield found('critical', [problem, coverageCure(node)], { assigned });
    },
  },
  {
    id: 'cut-off',
    on: 'server',
    *find(node, all) {
      if (!node.isInCluster) return;
      const isolated = isIsolated(node, all);
      const missed = node.suspects.flatMap((id) => readingOf(id, all) ?? []);
      const others = isolated
        ? accusersOf(node, all)
        : missed.filter((one) => !isIsolated(one, all));
      if (others.length === 0) return;
      const nodes = others.map(({ address }) => address).join(', ');
      const message = isolated
        ? `This node answers the doctor, but most others regard it as down: ${nodes}.`
        : `This node regards nodes as down that answer the doctor: ${nodes}.`;
      const cure =
        "If a node has just been started, wait. Otherwise check that the network lets the nodes connect to each other's bus ports, which `CLUSTER NODES` shows after the @.";
      yield found('warning', [message, cure], { nodes });
    },
  },
  {
    id: 'node-down',
    on: 'cluster',
    *find(first, all) {
      const reported = new Set<string>();
      // The first node may have forgotten one that the others still have.
      const knowsMore = (view: Reading) =>
        view.has('CLUSTER NODES') && view.suspects.some((id) => !reported.has(id));
      for (const view of all) {
        if (view !== first && !knowsMore(view)) continue;
        for (const member of view.members) {
          const problem = nodeProblem(member, view.members);
          if (problem === undefined || reported.has(member.id)) continue;
          reported.add(member.id);
          if (!isWorking(member) && readingOf(member.id, all)) continue;
          const otherwise = member.flags.includes('handshake') ? 'notice' : 'warning';
          yield found(
            hasSlots(member) ? 'critical' : otherwise,
            [problem[0], downCure(member, view, (id) => readingOf(id, all)) ?? problem[1]],
            { id: member.id, slots: member.slots.length },
            member.flags.includes('noaddr') ? member.id : member.name,
          );
        }
      }
    },
  },
  {
    id: 'cluster-down',
    on: 'cluster',
    *find(first, all) {
      first.reply('CLUSTER INFO');
      const down = all.filter(
        (node) =>
          node.has('CLUSTER INFO') && node.field('CLUSTER INFO', 'cluster_state') === 'fail',
      );
      const [node] = down;
      if (node === undefined) return;
      const [why, cure] = whyDown(node);
      const message = `${down.length} of ${all.length} nodes refuse commands with CLUSTERDOWN. ${why}`;
      yield found('critical', [message.trim(), cure], { nodes: down.length }, node.address);
    },
  },
  {
    id: 'cluster-explain',
    on: 'server',
    *find(node) {
      for (const problem of itemsOf(node.reply('CLUSTER EXPLAIN PROBLEMS'))) {
        const [kind, description = '', cure = ''] = itemsOf(problem).map(String);
        const { fix, severity } = EXPLAINED[kind as ClusterProblemKind] ?? {};
        if (severity === undefined) continue;
        const run = fix === undefined ? cure : `Run ${manager(`fix ${target(node)}${fix}`)}.`;
        yield found(severity, [description, run], { kind: kind! });
      }
    },
  },
  {
    id: 'slots-open',
    on: 'master',
    *find(node) {
      const { myself } = node;
      const cure = `If no resharding is running, run ${manager(`fix ${target(node)}`)}.`;
      for (const [way, slots = []] of [
        ['to', myself?.migrating],
        ['from', myself?.importing],
      ] as const)
        if (slots.length > 0)
          yield found('notice', [openSlotsProblem(slots, way, 'another node')[0], cure], {
            slots: slots.length,
          });
    },
  },
  {
    id: 'no-replica',
    on: 'cluster',
    *find(node) {
      const { members } = node;
      const masters = members.filter(hasSlots);
      if (masters.length > 0 && members.every(({ masterId }) => masterId === undefined))
        yield found(
          'notice',
          [
            'No master has a replica, so none can fail over.',
            `For each master, start an empty node, and run ${addReplica(node)}.`,
          ],
          { masters: masters.length },
        );
      for (const master of masters.filter(isWorking)) {
        const problem = replicaProblem(master, members);
        if (problem)
          yield found(
            'warning',
            [
              problem,
              `Start its replica again. To add another, start an empty node, and run ${addReplica(node, master)}.`,
            ],
            { slots: master.slots.length },
            master.name,
          );
      }
    },
  },
  {
    id: 'no-failover',
    on: 'cluster',
    *find(node) {
      const { members } = node;
      const masters = members.filter(hasSlots);
      if (masters.length > 0 && masters.length < 3 && members.some(({ masterId }) => masterId)) {
        const message = 'With fewer than three masters, no majority is left to elect a replica.';
        const severity = warningIf(members.some(({ host }) => host !== masters[0]!.host));
        const cure = `Start empty nodes until there are three masters, and add each with ${manager(`add-node NEW-HOST:PORT ${target(node)}`)}. Then run ${fillEmptyMasters(node)}, and give the new masters replicas.`;
        yield found(severity, [message, cure], {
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
          [
            message,
            `Send \`CONFIG SET cluster-replica-no-failover no\` to one of them, such as ${replicas[0]!.name}. ${KEEP_SETTING}`,
          ],
          { replicas: replicas.length },
          master.name,
        );
      }
    },
  },
  {
    id: 'same-host',
    on: 'cluster',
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
    *find(node) {
      const { members } = node;
      const cure = `To give it slots, run ${fillEmptyMasters(node)}. To make it a replica instead, send it \`CLUSTER REPLICATE MASTER-ID\`.`;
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
    *find(node) {
      const pair = uneven(
        node.members.filter(hasSlots).map(({ name, slots }) => [name, slots.length]),
        1,
      );
      if (pair === undefined) return;
      const { largest, least, most, smallest } = pair;
      const message = `This master has ${most} slots, and ${smallest} has ${least}.`;
      yield found(
        'notice',
        [
          message,
          `If the masters are equally large machines, run ${manager(`rebalance ${target(node)}`)}.`,
        ],
        { most, least },
        largest,
      );
    },
  },
  {
    id: 'memory-uneven',
    on: 'cluster',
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

function readingOf(id: string, all: readonly Reading[]): Reading | undefined {
  return all.find((node) => node.has('CLUSTER NODES') && node.myself?.id === id);
}

/** The nodes that regard this one as down. */
function accusersOf(node: Reading, all: readonly Reading[]): Reading[] {
  const doubting = all.filter((view) => view.has('CLUSTER NODES') && view.suspects.length > 0);
  const id = doubting.length > 0 ? node.myself?.id : undefined;
  return doubting.filter(({ suspects }) => id !== undefined && suspects.includes(id));
}

function isIsolated(node: Reading, all: readonly Reading[]): boolean {
  return accusersOf(node, all).length > all.length / 2;
}

function whyDown(node: Reading): Problem {
  const members = node.has('CLUSTER NODES') ? node.members : undefined;
  const [noQuorum] = (members && quorumProblem(members)) ?? [];
  const [uncovered] = (members && coverageProblem(members)) ?? [];
  if (noQuorum === undefined && uncovered !== undefined) return [uncovered, coverageCure(node)];
  const restart = `Cure the findings about the failed masters first: start them again, or repair the network between the nodes. ${ONLY_WITH_DATA}`;
  if (noQuorum === undefined) return ['', restart];
  return [
    noQuorum,
    `${restart} Only if those masters are lost for good, send one replica of each \`CLUSTER FAILOVER TAKEOVER\`.`,
  ];
}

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

/**
 * The other nodes that a reading names. One that is known to be down is left out, unless other readings
 * disagree: another server may have its address by now, and must not get the login.
 */
import type { Address } from '../../cluster/nodes-table.js';
import { hasSlots, type Member, nodeProblem } from '../../cluster/problems.js';
import { listOf } from '../../doctor/election-views.js';
import { isElecting } from '../../doctor/group-views.js';
import { type Fields, type Reading, Unread } from '../../doctor/reading.js';
import { isAnsweringReplica, isDownForAll, isRefusing } from '../../doctor/sentinel-views.js';

export interface Neighbor extends Address {
  /** Its cluster, run or replication ID. Behind NAT or a tunnel, another server may have its address. */
  readonly id: string | undefined;
  readonly role: 'master' | 'sentinel' | 'other';
}

/** @param all the nodes that have been read so far */
export function neighborsOf(node: Reading, all: readonly Reading[]): Neighbor[] {
  try {
    if (node.role === 'sentinel') return ofSentinel(node, all);
    return node.isInCluster ? ofCluster(node, all) : ofReplication(node);
  } catch (error) {
    // The checks that need the same command report its refusal.
    if (error instanceof Unread) return [];
    throw error;
  }
}

/** Whether the reading is that of the expected server. */
export function isNeighbor(node: Reading, { id }: Neighbor): boolean {
  if (!id) return true;
  if (node.isInCluster) return !node.has('CLUSTER NODES') || node.myself?.id === id;
  return ['run_id', 'master_replid', 'master_replid2'].some((name) => node.text(name) === id);
}

function ofCluster({ members, suspects }: Reading, all: readonly Reading[]): Neighbor[] {
  const isReachedBy = (view: Reading, id: string) =>
    view.has('CLUSTER NODES') &&
    String(view.reply('CLUSTER NODES')).includes(id) &&
    !view.suspects.includes(id);
  // A node that is cut off marks all others as PFAIL, and none as FAIL.
  const isDisputed = ({ flags, id }: Member) =>
    flags.includes('fail?') || (suspects.includes(id) && all.some((view) => isReachedBy(view, id)));
  return members
    .filter(({ flags }) => !flags.includes('myself'))
    .filter((member) => !nodeProblem(member, members) || isDisputed(member))
    .map((member) => {
      const { host, id, port } = member;
      return { host, port, id, role: hasSlots(member) ? 'master' : 'other' };
    });
}

function ofSentinel({ groups }: Reading, all: readonly Reading[]): Neighbor[] {
  return groups.flatMap(({ master, name, replicas, sentinels }) => {
    const answering = (nodes: readonly Fields[]) =>
      nodes.filter(
        (seen) => !isDownForAll(seen, name, all) || isRefusing(seen) || isAnsweringReplica(seen),
      );
    return [
      ...answering([master]).map((one) => neighbor(one, one['runid'], 'master')),
      ...answering(replicas).map((one) => neighbor(one, one['runid'], 'other')),
      // A Sentinel's ID is not in its INFO.
      ...answering(sentinels).map((one) => neighbor(one, undefined, 'sentinel')),
    ];
  });
}

function ofReplication(node: Reading): Neighbor[] {
  const others = node
    .lines('replication', 'slave')
    .filter(({ port, state }) => state === 'online' && port !== '0');
  const history = node.text('master_replid');
  const replicas = others.map((one) => neighbor(one, history, 'other'));
  // The members themselves log in at each of these addresses, also at one that does not answer.
  const listed = listOf(node).map(({ host, port, seat }): Neighbor => {
    const role = seat === node.number('group_master_seat') ? 'master' : 'other';
    return { host, port, id: undefined, role };
  });
  if (isElecting(node)) return [...listed, ...replicas];
  // A member of a synchronous group that waits is no replica yet, and may have another history.
  const members = node
    .lines('replication', 'group_member')
    .filter(({ port, state }) => (state === 'waiting' || state === 'syncing') && port !== '0')
    .map((one) => neighbor(one, undefined, 'other'));
  if (node.role === 'master') return [...replicas, ...members];
  const master = { ip: node.text('master_host'), port: node.text('master_port') };
  return [
    neighbor(master, node.text('master_link_status') === 'up' ? history : undefined, 'master'),
    ...replicas,
  ];
}

function neighbor(
  { ip = '', port }: Fields,
  id: string | undefined,
  role: Neighbor['role'],
): Neighbor {
  return { host: ip, port: Number(port), id, role };
}

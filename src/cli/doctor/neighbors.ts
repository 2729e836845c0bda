/** The other nodes that a reading names, apart from those that it reports as down. */
import type { Address } from '../../cluster/nodes-table.js';
import { nodeProblem } from '../../cluster/problems.js';
import { type Fields, isSdown, type Reading, Unread } from '../../doctor/reading.js';

export interface Neighbor extends Address {
  /** Its cluster, run or replication ID. Behind NAT or a tunnel, another server may have its address. */
  readonly id: string | undefined;
  readonly isSentinel: boolean;
}

export function neighborsOf(node: Reading): Neighbor[] {
  try {
    if (node.role === 'sentinel') return ofSentinel(node);
    return node.isInCluster ? ofCluster(node) : ofReplication(node);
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

function ofCluster({ members }: Reading): Neighbor[] {
  return members
    .filter((member) => !member.flags.includes('myself') && !nodeProblem(member, members))
    .map(({ host, id, port }) => ({ host, port, id, isSentinel: false }));
}

function ofSentinel({ groups }: Reading): Neighbor[] {
  const working = (all: readonly Fields[]) => all.filter((one) => !isSdown(one));
  return groups.flatMap(({ master, replicas, sentinels }) => [
    ...working([master, ...replicas]).map((one) => neighbor(one, one['runid'])),
    // A Sentinel's ID is not in its INFO.
    ...working(sentinels).map((one) => neighbor(one, undefined, true)),
  ]);
}

function ofReplication(node: Reading): Neighbor[] {
  const others = node
    .lines('replication', 'slave')
    .filter(({ port, state }) => state === 'online' && port !== '0');
  const history = node.text('master_replid');
  const replicas = others.map((one) => neighbor(one, history));
  if (node.role === 'master') return replicas;
  const master = { ip: node.text('master_host'), port: node.text('master_port') };
  return [
    neighbor(master, node.text('master_link_status') === 'up' ? history : undefined),
    ...replicas,
  ];
}

function neighbor({ ip = '', port }: Fields, id: string | undefined, isSentinel = false): Neighbor {
  return { host: ip, port: Number(port), id, isSentinel };
}

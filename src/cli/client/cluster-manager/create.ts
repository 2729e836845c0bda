/** `--cluster create`: joins empty nodes into a cluster. */

import { parseAddress, slotsBetween } from '../../../cluster/nodes-table.js';
import { optional } from '../../../server/network/link.js';
import { UsageError } from '../../usage-error.js';
import { checkCluster } from './check.js';
import { ClusterFailure, type Manager } from './manager.js';
import { ManagedNode } from './node.js';
import { planShards, type Shard, separateHosts, sharedHosts } from './placement.js';
import { Topology } from './topology.js';

const MIN_MASTERS = 3;

export async function create(manager: Manager, args: readonly string[]): Promise<boolean> {
  const nodes = await connectEmptyNodes(manager, args);
  const shards = plan(manager, nodes);
  const masterOf = new Map(
    shards.flatMap(({ master, replicas }) => replicas.map((node) => [node, master] as const)),
  );
  for (const node of nodes) {
    const master = masterOf.get(node);
    manager.print(
      master ? `S: ${node.id} ${node.address}\n   replicates ${master.id}` : node.describe(0),
    );
  }
  // redis-cli also exits with 0 when the plan is declined.
  if (!(await manager.confirm("Can I set the above configuration? (type 'yes' to accept): ")))
    return true;
  for (const { master } of shards) await master.command('CLUSTER', 'ADDSLOTS', ...master.slots);
  manager.print('>>> Nodes configuration updated');
  manager.print('>>> Assign a different config epoch to each node');
  // A node that was reset may still have an epoch, and refuses. The cluster resolves any collision.
  for (const [i, { link }] of nodes.entries())
    await optional(link.command('CLUSTER', 'SET-CONFIG-EPOCH', i + 1));
  manager.print('>>> Sending CLUSTER MEET messages to join the cluster');
  for (const node of nodes.slice(1)) await node.meet(nodes[0]!);
  await new Topology(manager, nodes).waitForAgreement(() =>
    nodes.every(({ id }) => nodes[0]!.entries.some((entry) => entry.id === id)),
  );
  for (const [replica, master] of masterOf)
    await replica.command('CLUSTER', 'REPLICATE', master.id);
  await checkCluster(await Topology.load(manager, nodes[0]!));
  return true;
}

async function connectEmptyNodes(
  manager: Manager,
  args: readonly string[],
): Promise<ManagedNode[]> {
  const nodes: ManagedNode[] = [];
  for (const arg of args) {
    const address = parseAddress(arg);
    if (address === undefined) throw new UsageError(`Invalid address format: ${arg}`);
    const node = await ManagedNode.connect(manager, address);
    await node.requireEmpty();
    if (nodes.some(({ id }) => id === node.id))
      throw new ClusterFailure(`[ERR] Node ${node.address} is listed more than once.`);
    nodes.push(node);
  }
  return nodes;
}

/** Prints the plan, and notes each master's slots in its entry. */
function plan(manager: Manager, nodes: readonly ManagedNode[]): Shard<ManagedNode>[] {
  const replicasEach = Math.max(manager.settings.replicas, 0);
  const masterCount = Math.floor(nodes.length / (replicasEach + 1));
  if (masterCount < MIN_MASTERS) {
    throw new ClusterFailure(
      '*** ERROR: Invalid configuration for cluster creation.\n' +
        `*** Redis Cluster requires at least ${MIN_MASTERS} master nodes.\n` +
        `*** This is not possible with ${nodes.length} nodes and ${replicasEach} replicas per node.\n` +
        `*** At least ${MIN_MASTERS * (replicasEach + 1)} nodes are required.`,
    );
  }
  manager.print(`>>> Performing hash slots allocation on ${nodes.length} nodes...`);
  const shards = planShards(nodes, masterCount, replicasEach);
  const needsSeparation = affinityWarning(shards) !== undefined;
  separateHosts(shards);
  for (const [i, { firstSlot, lastSlot, master }] of shards.entries()) {
    manager.print(`Master[${i}] -> Slots ${firstSlot} - ${lastSlot}`);
    master.self.slots = slotsBetween(firstSlot, lastSlot);
  }
  const additions = (from: number, to?: number) =>
    shards.flatMap(({ master, replicas }) =>
      replicas
        .slice(from, to)
        .map(({ address }) => `Adding replica ${address} to ${master.address}`),
    );
  const extra = additions(replicasEach);
  if (extra.length > 0) extra.unshift('Adding extra replicas...');
  for (const line of [...additions(0, replicasEach), ...extra]) manager.print(line);
  if (needsSeparation) {
    manager.print('>>> Trying to optimize slaves allocation for anti-affinity');
    manager.print(affinityWarning(shards) ?? '[OK] Perfect anti-affinity obtained!');
  }
  return shards;
}

function affinityWarning(shards: readonly Shard<ManagedNode>[]): string | undefined {
  const { withMaster, withReplica } = sharedHosts(shards);
  if (withMaster > 0) return '[WARNING] Some slaves are in the same host as their master';
  return withReplica > 0
    ? '[WARNING] Some slaves of the same master are in the same host'
    : undefined;
}

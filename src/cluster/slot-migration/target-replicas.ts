/**
 * Which replicas of a migration's target must have the imported keys before the handover.
 *
 * WAIT may have confirmed the writes to these keys, and no failover may lose those. That holds even if the source
 * has no replicas, because it may have got the keys by a failover or an earlier migration. So every node that could
 * succeed the target needs them: its replicas, and a former master of its shard together with the replicas that
 * still follow that one.
 *
 * A cluster that runs without replicas is exempt: WAIT confirms nothing there, and the target's replicas are usually
 * masters that it has just drained. Only those that are online are awaited.
 */
import type { ReplicaFacts } from '../../server/api/replication/replicas.js';
import { NodeFlag } from '../bus/packet.js';
import type { ClusterNode } from '../state/cluster-node.js';
import type { ClusterView } from '../state/view.js';

function successorsOf({ all }: ClusterView, target: ClusterNode): ClusterNode[] {
  const isInShard = (node: ClusterNode) => {
    const head = node.master ?? node;
    return head === target || (head.isInShardOf(target) && !head.isVoter);
  };
  if (!includesReplica(all.filter((node) => !isInShard(node)))) return [];
  return all.filter((node) => isInShard(node) && node !== target && !node.is(NodeFlag.NoFailover));
}

/** A master that was replaced while it was down counts, and shows only by its shard ID. */
function includesReplica(nodes: readonly ClusterNode[]): boolean {
  const shards = new Set(nodes.map(({ shardId }) => shardId));
  return shards.size < nodes.length || nodes.some(({ master }) => master !== undefined);
}

/** @returns why the target cannot import now, if so */
export function importRefusal(view: ClusterView, target: ClusterNode): string | undefined {
  const down = successorsOf(view, target).find((node) => node.is(NodeFlag.Fail));
  return (
    down &&
    `Node ${down.id} of the target's shard is down, and could later be elected without the ` +
      'migrated keys. Start it, or remove it with CLUSTER FORGET on all nodes'
  );
}

/** Whether all replicas that need it have acknowledged the replication offset. */
export function isReplicated(
  view: ClusterView,
  target: ClusterNode,
  replicas: readonly ReplicaFacts[],
  offset: number,
): boolean {
  const online = replicas.filter(({ state }) => state === 'online');
  if (online.some((replica) => replica.ackedOffset < offset && !hasFailed(view, replica)))
    return false;
  const ids = online.filter(({ ackedOffset }) => ackedOffset >= offset).map(({ nodeId }) => nodeId);
  const unnamed = successorsOf(view, target).filter(({ id }) => !ids.includes(id));
  // Only those of respd and Valkey 9 announce their IDs. The others can only be counted.
  return unnamed.length <= ids.filter((id) => id === '').length;
}

/** The connection of a dead host stays open until `repl-timeout`. */
function hasFailed(
  { myself }: ClusterView,
  { ip, lagSeconds, nodeId, port }: ReplicaFacts,
): boolean {
  const isSame = (node: ClusterNode) =>
    node.id === nodeId || (node.ip === ip && [node.port, node.tlsPort].includes(port));
  return (
    lagSeconds > 1 && [...myself.replicas].some((node) => node.is(NodeFlag.Fail) && isSame(node))
  );
}

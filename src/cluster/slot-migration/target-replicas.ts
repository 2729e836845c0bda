/**
 * Which replicas of a migration's target must have the imported keys before the handover: all that are online.
 * If the source has replicas, also those that are still connecting or syncing, so that replicated data stays
 * replicated. A node that is down is not awaited. It cannot be elected until it has caught up (../state/last-import.ts).
 */
import type { ReplicaFacts } from '../../server/api/replication/replicas.js';
import { NodeFlag } from '../bus/packet.js';
import type { ClusterNode } from '../state/cluster-node.js';
import type { ClusterView } from '../state/view.js';
import type { MovePlan } from './move.js';

/** Chosen when the import begins. A replica that joins later needs a full sync, which could outlast the handover. */
export function replicasToAwait({ source, target }: MovePlan): ClusterNode[] {
  if (source.replicas.size === 0) return [];
  return [...target.replicas].filter((node) => !node.is(NodeFlag.NoFailover));
}

/** Whether all replicas that need it have acknowledged the replication offset. */
export function isReplicated(
  view: ClusterView,
  awaited: readonly ClusterNode[],
  replicas: readonly ReplicaFacts[],
  offset: number,
): boolean {
  const online = replicas.filter(({ state }) => state === 'online');
  if (online.some((replica) => replica.ackedOffset < offset && !hasFailed(view, replica)))
    return false;
  const ids = online.filter(({ ackedOffset }) => ackedOffset >= offset).map(({ nodeId }) => nodeId);
  const unnamed = awaited.filter(
    (node) => view.myself.replicas.has(node) && node.isWorking && !ids.includes(node.id),
  );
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

/** The order in which replicas hold their elections (election.ts). This node must be a replica. */
import { NodeFlag } from '../bus/packet.js';
import type { ClusterView } from './view.js';

/**
 * Number of replicas that go first: those with a greater offset, or an equal offset and a smaller
 * node ID. A replica whose AOF is missing loses all ties. Redis: `clusterGetSlaveRank`.
 */
export function replicaRank({ facts, myself, shardMaster }: ClusterView): number {
  // Its offset is from an earlier history, so it waits for all that follow the master.
  let rank = facts.isLeftBehind ? shardMaster.replicas.size : 0;
  let isTied = false;
  for (const other of shardMaster.replicas) {
    if (other === myself || other.is(NodeFlag.NoFailover)) continue;
    if (other.offset > facts.offset) rank++;
    else if (other.offset === facts.offset && other.isWorking) {
      isTied = true;
      if (other.id < myself.id || facts.lacksAof) rank++;
    }
  }
  // The others do not know of its AOF, and may still leave a turn for it.
  return isTied && facts.lacksAof ? rank + 1 : rank;
}

/**
 * Number of shards that go first: those with a failing master of a smaller node ID and a working
 * replica. PFAIL counts too, because masters that fail together become FAIL in any order.
 */
export function shardsBefore({ shardMaster, voters }: ClusterView): number {
  let count = 0;
  for (const node of voters)
    if (!node.isWorking && node.id < shardMaster.id && node.workingReplicas > 0) count++;
  return count;
}

/** Whether all competing replicas have reported their offsets since the master went silent. */
export function isRankFinal({ myself, settings, shardMaster }: ClusterView): boolean {
  if (!shardMaster.is(NodeFlag.Fail)) return false;
  const silentSinceMs = shardMaster.failedMs - settings.nodeTimeoutMs / 2;
  for (const other of shardMaster.replicas) {
    if (other === myself || other.is(NodeFlag.NoFailover | NodeFlag.Fail)) continue;
    if (other.offsetMs <= silentSinceMs) return false;
  }
  return true;
}

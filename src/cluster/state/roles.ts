/**
 * Maintains the master/replica relations and shard IDs in the view, and changes this node's own
 * role.
 */

import { invariant } from '../../platform/invariant.js';
import { NO_IMPORT, NodeFlag } from '../bus/packet.js';
import type { ClusterNode } from './cluster-node.js';
import { reviewOpenSlots } from './open-slots.js';
import type { ClusterView } from './view.js';

export class Roles {
  /** Called when this node has changed its master or has been promoted. */
  onChange: () => void = () => {};

  constructor(private readonly view: ClusterView) {}

  setMaster(node: ClusterNode): void {
    if (node.isMaster) return;
    if (node.master !== undefined) node.flags |= NodeFlag.MigrateTo;
    // The election has ended. Its vote must not count again if the node returns to that master.
    if (node.master?.vote?.candidate === node) node.master.vote = undefined;
    this.leaveMaster(node);
    node.flags = (node.flags & ~NodeFlag.Replica) | NodeFlag.Master;
    this.view.changed();
  }

  /** @param master undefined if not known yet */
  setReplica(node: ClusterNode, master: ClusterNode | undefined): void {
    if (!node.is(NodeFlag.Replica)) {
      node.flags = (node.flags & ~(NodeFlag.Master | NodeFlag.MigrateTo)) | NodeFlag.Replica;
      node.lastImport = NO_IMPORT;
      this.view.changed();
    }
    if (node.master === master) return;
    this.leaveMaster(node);
    this.view.changed();
    if (master === undefined) return;
    node.master = master;
    master.replicas.add(node);
    master.flags |= NodeFlag.MigrateTo;
    this.setShard(node, master.shardId);
  }

  /** Sets the shard ID of a node and its replicas. */
  setShard(node: ClusterNode, shardId: string): void {
    if (node.shardId === shardId) return;
    node.shardId = shardId;
    for (const replica of node.replicas) this.setShard(replica, shardId);
    this.view.changed();
  }

  private leaveMaster(node: ClusterNode): void {
    const { master } = node;
    if (master === undefined) return;
    master.replicas.delete(node);
    // A master whose replicas have all been reconfigured does not count as orphaned.
    if (master.replicas.size === 0) master.flags &= ~NodeFlag.MigrateTo;
    node.master = undefined;
  }

  // ---- this node

  /**
   * Promotes this replica: takes the slots that its master claims, under `epoch`.
   * @returns false if nodes.conf cannot be saved. The node then stays a replica.
   */
  replaceMaster(epoch: number): boolean {
    const { view } = this;
    const { shardMaster, myself, slots } = view;
    invariant(
      epoch > shardMaster.configEpoch,
      "a promoted replica's config epoch exceeds its master's",
    );
    reviewOpenSlots(view, shardMaster);
    this.setMaster(myself);
    if (!view.takeSlots(slots.claimedRangesOf(shardMaster), epoch, shardMaster.lastImport)) {
      this.setReplica(myself, shardMaster);
      return false;
    }
    reviewOpenSlots(view, myself);
    invariant(view.isSaved, 'a promotion is saved before it takes effect');
    view.outputs.follow(undefined);
    this.onChange();
    return true;
  }

  /** Becomes a replica of the master that has taken the last slots of this shard. */
  followSuccessor(master: ClusterNode): void {
    this.view.log(
      'notice',
      `Configuration change detected. Reconfiguring myself as a replica of ${master}`,
    );
    this.follow(master);
  }

  follow(master: ClusterNode): void {
    const { view } = this;
    const { myself } = view;
    invariant(master !== myself, 'a node does not replicate itself');
    if (!myself.isInShardOf(master) || !master.isRespd) view.slots.close();
    this.setReplica(myself, master);
    view.changed(true);
    view.outputs.follow(master);
    this.onChange();
  }
}

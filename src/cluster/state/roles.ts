/** Who is a master, and who is whose replica. */
import { NodeFlag } from '../bus/packet.js';
import type { ClusterNode } from './cluster-node.js';
import { reviewOpenSlots } from './open-slots.js';
import type { ClusterView } from './view.js';

export class Roles {
  /** This node has another master than before, or has taken its master's place. */
  onChange: () => void = () => {};

  constructor(private readonly view: ClusterView) {}

  setMaster(node: ClusterNode): void {
    if (node.isMaster) return;
    if (node.master !== undefined) node.flags |= NodeFlag.MigrateTo;
    this.leaveMaster(node);
    node.flags = (node.flags & ~NodeFlag.Replica) | NodeFlag.Master;
    this.view.changed();
  }

  /** @param master undefined: it is not known yet */
  setReplica(node: ClusterNode, master: ClusterNode | undefined): void {
    if (!node.is(NodeFlag.Replica)) {
      node.flags = (node.flags & ~(NodeFlag.Master | NodeFlag.MigrateTo)) | NodeFlag.Replica;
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

  /** Replicas are of their master's shard. */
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
    // A master whose replicas have left it on purpose is no orphan.
    if (master.replicas.size === 0) master.flags &= ~NodeFlag.MigrateTo;
    node.master = undefined;
  }

  // ---- this node

  /**
   * Takes the slots that its master claims, under an epoch that it has won or taken.
   * @returns false: that can't be saved, and it stays a replica
   */
  replaceMaster(epoch: number): boolean {
    const { view } = this;
    const { shardMaster, myself, slots } = view;
    reviewOpenSlots(view, shardMaster);
    this.setMaster(myself);
    if (!view.takeSlots(slots.claimedRangesOf(shardMaster), epoch)) {
      this.setReplica(myself, shardMaster);
      return false;
    }
    reviewOpenSlots(view, myself);
    view.outputs.follow(undefined);
    this.onChange();
    return true;
  }

  /** Follows the master that has got the last slots of this node's shard. */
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
    if (!myself.isInShardOf(master) || !master.isRespd) view.slots.close();
    this.setReplica(myself, master);
    view.changed(true);
    view.outputs.follow(master);
    this.onChange();
  }
}

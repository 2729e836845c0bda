/**
 * Applies the role, config epoch and slots that a packet header states for its sender.
 *
 * Epoch and slots are always applied together, because old slots under a new epoch would beat their
 * real owner. Each pair of nodes has two links, so packets can arrive out of order. A stale packet
 * must not undo a failover.
 */
import { type Header, NodeFlag } from '../bus/packet.js';
import type { Claims } from './claims.js';
import type { ClusterNode } from './cluster-node.js';
import type { Roles } from './roles.js';
import { slotRanges } from './slot-map.js';
import type { Ties } from './ties.js';
import type { ClusterView } from './view.js';

export class SenderRole {
  constructor(
    private readonly view: ClusterView,
    private readonly roles: Roles,
    private readonly claims: Claims,
    private readonly ties: Ties,
  ) {}

  take(sender: ClusterNode, header: Header): void {
    if (header.master === '') this.ofMaster(sender, header);
    else this.ofReplica(sender, header);
  }

  private ofMaster(sender: ClusterNode, { configEpoch, slots }: Header): void {
    if (configEpoch < sender.configEpoch && sender.slotCount > 0) return;
    // A replica that is now an empty master was reset and has left its shard. Redis 7.0 sends no
    // shard ID to show that.
    if (sender.is(NodeFlag.Replica) && slotRanges(slots).length === 0) {
      this.roles.setShard(sender, this.view.facts.newId());
    }
    this.claims.apply(sender, configEpoch, slots);
    this.ties.heard(sender, slots);
  }

  private ofReplica(sender: ClusterNode, header: Header): void {
    const { claims, roles, view } = this;
    const { myself } = view;
    const master = view.nodes.get(header.master);
    if (master === sender || master?.is(NodeFlag.Handshake)) return;
    if (sender.isMaster && isBeforePromotion(sender, master, header)) return;
    if (master === myself && myself.master === sender) {
      if (view.facts.isHeldByScript) return;
      view.log(
        'warning',
        `This node and ${sender} replicate each other, so this node becomes the master.`,
      );
      if (!roles.replaceMaster(view.currentEpoch + 1)) return;
    }
    if (sender.slotCount > 0) {
      // The demoted master's packet may arrive before the new master's.
      if (master !== undefined) claims.applyRelayed(master, header.configEpoch, header.slots);
      view.slots.freeAllOf(sender);
    }
    roles.setReplica(sender, master);
    if (myself.master === sender) this.leaveReplica(sender);
  }

  /**
   * This node's master has become a replica: follows the top of the replication chain instead,
   * stopping at a cycle.
   */
  private leaveReplica(replica: ClusterNode): void {
    const { roles, view } = this;
    const passed = new Set([view.myself, replica]);
    let top = replica;
    while (top.master !== undefined && !passed.has(top.master)) passed.add((top = top.master));
    if (top === replica) return;
    view.log('notice', `This node's master has become a replica. This node now replicates ${top}.`);
    roles.follow(top);
  }
}

/**
 * Whether the packet is stale: sent by a node now known as a master while it was still a replica.
 */
function isBeforePromotion(
  sender: ClusterNode,
  master: ClusterNode | undefined,
  header: Header,
): boolean {
  if (header.currentEpoch < sender.configEpoch) return true;
  if (header.configEpoch >= sender.configEpoch || sender.slotCount === 0) return false;
  return master === undefined || !master.isVoter || master.isInShardOf(sender);
}

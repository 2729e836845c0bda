/**
 * Slots that a master claims. Who claims a slot under the greatest epoch has it: this is how a failover, a
 * migration and the healing of a split cluster come to be known.
 */
import type { Header } from '../bus/packet.js';
import type { BusLink, ClusterNode } from './cluster-node.js';
import type { Messages } from './messages.js';
import { reviewOpenSlots } from './open-slots.js';
import type { Roles } from './roles.js';
import { flipRange, hasSlot, isSameMap, slotRanges, toSlots } from './slot-map.js';
import type { Holding } from './slot-table.js';
import type { ClusterView } from './view.js';

export class Claims {
  constructor(
    private readonly view: ClusterView,
    private readonly roles: Roles,
    private readonly messages: Messages,
  ) {}

  /** A third node tells of a master's claim. An older one than is known does not count. */
  hearOf(claimant: ClusterNode, epoch: number, claimed: Uint8Array): void {
    if (claimant === this.view.myself || epoch < claimant.configEpoch) return;
    if (epoch === claimant.configEpoch) this.hearOfArrival(claimant, claimed);
    else if (slotRanges(claimed).length > 0) this.apply(claimant, epoch, claimed);
  }

  /**
   * Who has the greatest epoch takes no new one for a slot. So its claim may be news to the slot's old owner,
   * and to its own replicas.
   */
  private hearOfArrival(claimant: ClusterNode, claimed: Uint8Array): void {
    const { myself, slots } = this.view;
    if (!claimant.isMaster) return;
    const arrived = slots
      .holdings(slotRanges(claimed))
      .filter(({ owner }) => owner === myself || myself.master === claimant)
      .filter(({ owner }) => owner !== undefined && owner.configEpoch < claimant.configEpoch);
    if (arrived.length === 0) return;
    const all = slots.claimedBy(claimant).slice();
    for (const range of arrived) flipRange(all, range);
    this.apply(claimant, claimant.configEpoch, all);
  }

  /** Another node is a master, and claims these slots and no others. @param epoch under which it does */
  apply(claimant: ClusterNode, epoch: number, claimed: Uint8Array): void {
    const { view } = this;
    const { slots } = view;
    this.roles.setMaster(claimant);
    if (claimant.configEpoch !== epoch) view.changed(true);
    claimant.configEpoch = epoch;
    if (isSameMap(slots.claimedBy(claimant), claimed)) return;
    this.noteUnclaimed(claimant, claimed);
    const won = slots
      .holdings(slotRanges(claimed))
      .filter(({ isClaimed, owner }) => !isClaimed || owner!.configEpoch < epoch);
    if (won.length === 0) return;
    view.give(won, claimant);
    // A resharding tells every node of every slot: who only looks on need not wait for its disk each time.
    view.changed(won.some(({ owner }) => owner === view.myself));
    if (this.isNewShardMaster(claimant, won)) this.roles.followSuccessor(claimant);
    else {
      const lost = won.filter(({ owner }) => owner === view.shardMaster && owner !== claimant);
      if (lost.length > 0) view.outputs.dropSlots(toSlots(lost));
    }
    reviewOpenSlots(view, claimant);
  }

  /** Slots that the master had, and does not claim any more. */
  private noteUnclaimed(claimant: ClusterNode, claimed: Uint8Array): void {
    const { view } = this;
    const { unclaimed } = view.slots;
    const { size } = unclaimed;
    for (const { from, to } of view.slots.rangesOf(claimant)) {
      for (let slot = from; slot <= to; slot++) if (!hasSlot(claimed, slot)) unclaimed.add(slot);
    }
    if (unclaimed.size > size) view.changed();
  }

  /** Whether the master of this node's shard has nothing left, and the claimant is to be followed. */
  private isNewShardMaster(claimant: ClusterNode, won: readonly Holding[]): boolean {
    const { shardMaster, myself, settings, slots } = this.view;
    if (claimant === shardMaster || slots.claimedRangesOf(shardMaster).length > 0) return false;
    let taken = 0;
    for (const { from, owner, to } of won) if (owner === shardMaster) taken += to - from + 1;
    if (claimant.isInShardOf(myself)) return taken > 0 || shardMaster !== myself;
    if (taken === 0) return false;
    // Its shard may be unknown. If it has these slots and no others, it looks like a failover.
    return settings.allowsMigration || (!claimant.isRespd && taken === claimant.slotCount);
  }

  /**
   * Tells a sender that names slots, its own or its master's, which are another's by a greater epoch.
   * A master is told of an equal one, too: it has to break the tie.
   */
  correct(sender: ClusterNode, header: Header, link: BusLink): void {
    if (isSameMap((sender.master ?? sender).slots, header.slots)) return;
    const epoch = header.configEpoch - (sender.isMaster ? 1 : 0);
    const owners = new Set(this.newerThan(epoch, header.slots).map(({ owner }) => owner!));
    for (const owner of owners) if (owner !== sender) this.messages.update(link, owner);
  }

  /** A replica may have missed its master's last slots. If that can't tell it any more, the voters do. */
  updateReplica({ master }: ClusterNode, header: Header, link: BusLink): void {
    const { myself, slots } = this.view;
    if (master === undefined || master.isWorking || !master.isVoter || !myself.isVoter) return;
    if (!isSameMap(slots.claimedBy(master), header.slots)) this.messages.update(link, master);
  }

  /** Those of some slots that are claimed under a greater epoch. */
  newerThan(configEpoch: number, slots: Uint8Array): Holding[] {
    return this.view.slots
      .holdings(slotRanges(slots))
      .filter(({ isClaimed, owner }) => isClaimed && owner!.configEpoch > configEpoch);
  }
}

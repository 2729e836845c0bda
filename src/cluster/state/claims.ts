/**
 * Slot claims. Every packet carries the slots and config epoch of its sender's shard, and a slot
 * belongs to the master that claims it under the greatest config epoch. This one rule propagates
 * failovers and slot migrations, and resolves conflicts after a partition.
 *
 *     A: "0-99, epoch 7" ──> this node rebinds 0-99 from B (epoch 4) to A      `apply`
 *     B: "0-99, epoch 4" ──> this node sends B an UPDATE with A's claim        `sendUpdateIfStale`
 *                            B rebinds 0-99 to A as well                       `applyRelayed`
 *
 * A master that loses its last slot becomes a replica of the winner, as do its replicas
 * (`isNewShardMaster` has the exceptions). If it loses only some slots, it deletes their keys,
 * except those that a key-by-key migration has left behind (`keepLeftBehind`). ties.ts handles equal epochs.
 *
 * `apply` is Redis's `clusterUpdateSlotsConfigWith`; the other two are the UPDATE handling in
 * `clusterProcessPacket`. Differences from Redis 7.2:
 * - A claim also rebinds a slot that this node is importing (see `reviewOpenSlots`).
 * - An UPDATE is sent for every newer owner, not only the first, and to a master also for a tie.
 * - An UPDATE with an already known epoch can still add slots (`applyRelayedImport`).
 * - Voters send the slots of a failed master to its replicas (`updateReplica`).
 * - nodes.conf is saved at once only if an epoch changed or this node lost slots.
 *
 * Source: "Hash slots configuration propagation" in the Redis Cluster specification.
 */

import { invariant } from '../../platform/invariant.js';
import type { Header } from '../bus/packet.js';
import type { BusLink, ClusterNode } from './cluster-node.js';
import type { Messages } from './messages.js';
import { keepLeftBehind, mustStayMaster, reviewOpenSlots } from './open-slots.js';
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

  /**
   * Applies a claim that a third node has relayed, unless its epoch is older than the known one.
   */
  applyRelayed(claimant: ClusterNode, epoch: number, claimed: Uint8Array): void {
    if (claimant === this.view.myself || epoch < claimant.configEpoch) return;
    if (epoch === claimant.configEpoch) this.applyRelayedImport(claimant, claimed);
    else if (slotRanges(claimed).length > 0 && !this.wouldSplitShard(claimant, claimed))
      this.apply(claimant, epoch, claimed);
  }

  /**
   * Whether a relayed claim gives only some of this master's slots to its own, reachable replica. That would delete
   * their keys on both if they have been restored from a backup. A promoted replica makes its claim itself.
   */
  private wouldSplitShard(claimant: ClusterNode, claimed: Uint8Array): boolean {
    const { myself, slots } = this.view;
    if (claimant.master !== myself || !claimant.isWorking) return false;
    return slots.claimedBy(myself).some((byte, i) => (byte & ~claimed[i]!) !== 0);
  }

  /**
   * Handles a relayed claim with an unchanged epoch. A master that already has the greatest epoch
   * imports slots without taking a new one, so the claim may still be news to the slots' old owner
   * and to the claimant's replicas.
   */
  private applyRelayedImport(claimant: ClusterNode, claimed: Uint8Array): void {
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

  /** Records that `claimant` is a master and claims exactly these slots under `epoch`. */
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
    invariant(
      won.every(
        ({ from, owner }) => !owner || owner.configEpoch < epoch || slots.unclaimed.has(from),
      ),
      'a claim takes a claimed slot only with a greater config epoch',
    );
    view.give(won, claimant);
    // Resharding notifies every node of every slot. Uninvolved nodes need not wait for a save each
    // time.
    view.changed(won.some(({ owner }) => owner === view.myself));
    const isMigrated = keepLeftBehind(view, claimant, won);
    const successor =
      !(isMigrated && mustStayMaster(view)) &&
      this.isNewShardMaster(claimant, won) &&
      this.preferOwnShard(claimant);
    if (successor && successor !== view.shardMaster) this.roles.followSuccessor(successor);
    else {
      const lost = won.filter(({ owner }) => owner === view.shardMaster && owner !== claimant);
      const dropped = toSlots(lost).filter((slot) => !view.serves(slot));
      if (dropped.length > 0) view.outputs.dropSlots(dropped);
    }
    reviewOpenSlots(view, claimant);
  }

  /** A node that learns of a failover first, and of a migration later, stays in its shard. */
  private preferOwnShard(claimant: ClusterNode): ClusterNode {
    const { all, myself } = this.view;
    return [claimant, ...all].find((node) => node.isVoter && node.isInShardOf(myself)) ?? claimant;
  }

  /** Records the slots that `claimant` owns but no longer claims. */
  private noteUnclaimed(claimant: ClusterNode, claimed: Uint8Array): void {
    const { view } = this;
    const { unclaimed } = view.slots;
    const { size } = unclaimed;
    for (const { from, to } of view.slots.rangesOf(claimant)) {
      for (let slot = from; slot <= to; slot++) if (!hasSlot(claimed, slot)) unclaimed.add(slot);
    }
    if (unclaimed.size > size) view.changed();
  }

  /**
   * Whether this shard's master has no slots left, and this node should become a replica of
   * `claimant`.
   */
  private isNewShardMaster(claimant: ClusterNode, won: readonly Holding[]): boolean {
    const { shardMaster, myself, settings, slots } = this.view;
    if (claimant === shardMaster || slots.claimedRangesOf(shardMaster).length > 0) return false;
    let taken = 0;
    for (const { from, owner, to } of won) if (owner === shardMaster) taken += to - from + 1;
    if (claimant.isInShardOf(myself)) return taken > 0 || shardMaster !== myself;
    if (taken === 0) return false;
    // A Redis node's shard may be unknown. If it owns exactly the slots taken, assume a failover.
    return settings.allowsMigration || (!claimant.isRespd && taken === claimant.slotCount);
  }

  /**
   * Sends UPDATE to a node whose header claims slots that another master owns under a greater
   * epoch. A master is also told about an equal epoch, because it has to resolve the collision.
   */
  sendUpdateIfStale(sender: ClusterNode, header: Header, link: BusLink): void {
    if (isSameMap((sender.master ?? sender).slots, header.slots)) return;
    this.sendNewer(sender, header.configEpoch - (sender.isMaster ? 1 : 0), header.slots, link);
  }

  /** Sends an UPDATE for each master that claims any of `slots` under an epoch above `epoch`. */
  sendNewer(sender: ClusterNode, epoch: number, slots: Uint8Array, link: BusLink): void {
    const owners = new Set(this.newerThan(epoch, slots).map(({ owner }) => owner!));
    // Its successor comes last. It then loses all remaining slots at once, and becomes its replica.
    const rank = (owner: ClusterNode) => Number(owner.isInShardOf(sender));
    for (const owner of [...owners].sort((a, b) => rank(a) - rank(b)))
      if (owner !== sender) this.messages.update(link, owner);
  }

  /**
   * A replica may have missed its master's latest slot changes. Once that master is unreachable,
   * the voters send them.
   */
  updateReplica({ master }: ClusterNode, header: Header, link: BusLink): void {
    const { myself, slots } = this.view;
    if (master === undefined || master.isWorking || !master.isVoter || !myself.isVoter) return;
    if (!isSameMap(slots.claimedBy(master), header.slots)) this.messages.update(link, master);
  }

  /** The parts of `slots` that are claimed under an epoch greater than `configEpoch`. */
  newerThan(configEpoch: number, slots: Uint8Array): Holding[] {
    return this.view.slots
      .holdings(slotRanges(slots))
      .filter(({ isClaimed, owner }) => isClaimed && owner!.configEpoch > configEpoch);
  }
}

/**
 * Keeps open (MIGRATING or IMPORTING) slots open across a failover at either end, which Redis 7.2
 * does not. A master sends its open slots to its replicas in a respd-only ping extension, and the
 * other end of the migration switches to the promoted replica. A Valkey master propagates its
 * CLUSTER SETSLOT commands instead.
 */
import type { SetslotAction } from '../../server/api/cluster/cluster.js';
import type { OpenSlots } from '../bus/packet.js';
import type { ClusterNode } from './cluster-node.js';
import { toSlots } from './slot-map.js';
import type { Holding, SlotTable } from './slot-table.js';
import type { ClusterView } from './view.js';

/** Groups a master's open slots for the ping extension. */
export function listOpenSlots({ importing, migrating }: SlotTable): OpenSlots[] {
  const list: OpenSlots[] = [];
  for (const open of [migrating, importing]) {
    for (const [{ id }, entries] of Map.groupBy(open, ([, partner]) => partner))
      list.push({ partner: id, isMigrating: open === migrating, slots: entries.map(([n]) => n) });
  }
  return list;
}

/**
 * Copies the master's open slots on a replica. They are not saved, because the master repeats them.
 */
export function mirrorOpenSlots(view: ClusterView, list: readonly OpenSlots[]): void {
  for (const open of [view.slots.migrating, view.slots.importing]) {
    const closed = new Set(open.keys());
    for (const { isMigrating, partner, slots } of list) {
      const node = view.nodes.get(partner);
      if (node === undefined || isMigrating !== (open === view.slots.migrating)) continue;
      for (const slot of slots) {
        closed.delete(slot);
        if (open.get(slot) !== node) view.isChanged = true;
        open.set(slot, node);
      }
    }
    for (const slot of closed) open.delete(slot);
    if (closed.size > 0) view.isChanged = true;
  }
}

/**
 * Applies the master's CLUSTER SETSLOT on a replica. A slot that the master gives away stays open
 * until the new owner claims it, which also decides whether this shard has lost its last slot.
 */
export function mirrorSetslot(
  view: ClusterView,
  slot: number,
  action: SetslotAction,
  id: string,
): void {
  const { myself, nodes, shardMaster, slots } = view;
  if (myself.isMaster) return;
  const node = nodes.get(id);
  const isKept = action === 'NODE' && node === shardMaster;
  if (action === 'STABLE' || isKept) {
    slots.migrating.delete(slot);
    slots.importing.delete(slot);
    if (isKept) view.give([{ from: slot, to: slot }], shardMaster);
  } else if (node !== undefined && action !== 'NODE') {
    (action === 'MIGRATING' ? slots.migrating : slots.importing).set(slot, node);
  }
  view.changed();
}

/** Called after a full sync, which may have skipped the CLUSTER SETSLOT that closed a slot. */
export function forgetSetslots(view: ClusterView): void {
  if (view.shardMaster.isRespd || !view.slots.hasOpen) return;
  view.slots.close();
  view.changed();
}

/**
 * Called when `claimant` has won slots. A tool can end a migration before all keys have moved, as
 * redis-cli does with those outside database 0. The source then marks the slot as IMPORTING, which
 * keeps the keys, and shows `--cluster fix` where they are.
 * @returns whether this node has lost only slots that it was migrating to the claimant's shard
 */
export function keepLeftBehind(
  view: ClusterView,
  claimant: ClusterNode,
  won: readonly Holding[],
): boolean {
  const { facts, myself, slots } = view;
  // The keys of a master that has been replaced are outdated: its successor has done the migration.
  const isSuccessor = (node: ClusterNode) =>
    node !== myself && node.isVoter && node.isInShardOf(myself);
  if (slots.migrating.size === 0 || view.all.some(isSuccessor)) return false;
  const lost = toSlots(won.filter(({ owner }) => owner === myself));
  const migrated = lost.filter((slot) => {
    const target = slots.migrating.get(slot);
    return target === claimant || target?.isInShardOf(claimant);
  });
  for (const slot of migrated) {
    if (facts.keysIn(slot) === 0) continue;
    slots.importing.set(slot, claimant);
    slots.leftBehind.add(slot);
    view.log(
      'warning',
      `Slot ${slot} has migrated without ${facts.keysIn(slot)} of its keys. They stay on this ` +
        "node, where clients can't reach them, until 'respd cli --cluster fix' moves them.",
    );
  }
  return migrated.length === lost.length;
}

/** Whether a master has keys in slots that it imports. As a replica, it would lose them. */
export function mustStayMaster({ facts, myself, slots }: ClusterView): boolean {
  return myself.isMaster && slots.importing.keys().some((slot) => facts.keysIn(slot) > 0);
}

/**
 * Called when `master` has gained slots. Closes open slots that have reached their target, and
 * updates the partner of the others.
 */
export function reviewOpenSlots({ shardMaster, slots }: ClusterView, master: ClusterNode): void {
  const { importing, migrating } = slots;
  for (const [slot, target] of migrating) {
    if (slots.ownerOf(slot) !== shardMaster) migrating.delete(slot);
    else if (master !== shardMaster && target.slotCount === 0 && target.isInShardOf(master)) {
      migrating.set(slot, master);
    }
  }
  for (const slot of importing.keys()) {
    if (slots.ownerOf(slot) === shardMaster) importing.delete(slot);
    // Some keys may have arrived already, so the slot stays open even if a third shard owns it now.
    else if (slots.ownerOf(slot) === master) importing.set(slot, master);
  }
}

/**
 * Slots on their way between two shards stay open over a failover at either end. A master tells its replicas of
 * them, in an extension that only respd reads. The other end turns to whoever has taken its partner's place.
 */
import type { OpenSlots } from '../bus/packet.js';
import type { ClusterNode } from './cluster-node.js';
import type { SlotTable } from './slot-table.js';
import type { ClusterView } from './view.js';

/** As a master tells them. */
export function listOpenSlots({ importing, migrating }: SlotTable): OpenSlots[] {
  const list: OpenSlots[] = [];
  for (const open of [migrating, importing]) {
    const byPartner = new Map<ClusterNode, number[]>();
    for (const [slot, partner] of open) {
      if (!byPartner.has(partner)) byPartner.set(partner, []);
      byPartner.get(partner)!.push(slot);
    }
    for (const [{ id }, slots] of byPartner) {
      list.push({ partner: id, isMigrating: open === migrating, slots });
    }
  }
  return list;
}

/** As a replica hears them. They are not saved: its master tells them again. */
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

/** A master has got slots: open ones end where they have arrived, and the others get their present partner. */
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
    // Keys may have come already, so it stays open even if a third shard has it now.
    else if (slots.ownerOf(slot) === master) importing.set(slot, master);
  }
}

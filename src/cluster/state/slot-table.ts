/** Whose the slots are, as this node knows it, and which of them are on their way. */
import { SLOT_COUNT } from '../bus/packet.js';
import type { ClusterNode } from './cluster-node.js';
import { flipRange, type SlotRange, slotRanges, toSlots } from './slot-map.js';

/** Slots of which the same is known. */
export interface Holding extends SlotRange {
  readonly owner: ClusterNode | undefined;
  /** Whether there is an owner that stands by them. */
  readonly isClaimed: boolean;
}

export class SlotTable {
  readonly owners: (ClusterNode | undefined)[] = new Array(SLOT_COUNT).fill(undefined);
  /** Slots of this node that go to another, and slots of others that come to it. */
  readonly migrating = new Map<number, ClusterNode>();
  readonly importing = new Map<number, ClusterNode>();
  /**
   * Slots that their owner claims no more. They stay with it until somebody else claims them, so that clients
   * are sent on; but nobody is told that they are its.
   */
  readonly unclaimed = new Set<number>();
  /** How many slots have an owner. */
  assigned = 0;

  /** Cuts ranges where the owner changes, or its claim. */
  holdings(ranges: readonly SlotRange[]): Holding[] {
    const { owners, unclaimed } = this;
    const areAllClaimed = unclaimed.size === 0;
    const found: Holding[] = [];
    for (const range of ranges) {
      for (let from = range.from, to = from; from <= range.to; from = ++to) {
        const owner = owners[from];
        const isLeft = unclaimed.has(from);
        while (
          to < range.to &&
          owners[to + 1] === owner &&
          (areAllClaimed || unclaimed.has(to + 1) === isLeft)
        )
          to++;
        found.push({ from, to, owner, isClaimed: owner !== undefined && !isLeft });
      }
    }
    return found;
  }

  /** @param node undefined: they are nobody's */
  set(ranges: readonly SlotRange[], node: ClusterNode | undefined): void {
    const { owners, unclaimed } = this;
    for (const range of ranges) {
      for (const holding of this.holdings([range])) {
        const { from, isClaimed, owner, to } = holding;
        if (owner !== undefined) {
          this.count(owner, holding, -1);
          if (!isClaimed) for (let slot = from; slot <= to; slot++) unclaimed.delete(slot);
        }
        for (let slot = from; slot <= to; slot++) owners[slot] = node;
        if (node !== undefined) this.count(node, holding, 1);
      }
    }
  }

  private count(node: ClusterNode, range: SlotRange, sign: 1 | -1): void {
    const change = sign * (range.to - range.from + 1);
    flipRange(node.slots, range);
    node.slotCount += change;
    this.assigned += change;
  }

  freeAllOf(node: ClusterNode): void {
    this.set(slotRanges(node.slots), undefined);
  }

  /** A node's slots without those that it claims no more: its own map, if there are none such. */
  claimedBy(node: ClusterNode): Uint8Array {
    if (this.unclaimed.size === 0) return node.slots;
    let claimed: Uint8Array | undefined;
    for (const slot of this.unclaimed) {
      if (this.owners[slot] !== node) continue;
      claimed ??= node.slots.slice();
      flipRange(claimed, { from: slot, to: slot });
    }
    return claimed ?? node.slots;
  }

  get hasOpen(): boolean {
    return this.migrating.size + this.importing.size > 0;
  }

  /** Nothing is on its way any more. */
  close(): void {
    this.migrating.clear();
    this.importing.clear();
  }

  /** A node is gone: nothing is its, and nothing comes from it or goes to it. */
  forget(node: ClusterNode): void {
    this.freeAllOf(node);
    for (const open of [this.migrating, this.importing]) {
      for (const [slot, other] of open) if (other === node) open.delete(slot);
    }
  }
}

/** The slots that a map of bits names. It may change meanwhile. */
export function slotsIn(slots: Uint8Array): number[] {
  return toSlots(slotRanges(slots));
}

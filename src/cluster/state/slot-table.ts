/**
 * Whose the slots are, as this node knows it, and which of them are on their way. The nodes' maps of bits say
 * it, and are worked on by ranges.
 */
import { SLOT_COUNT } from '../../keyspace/key-slot.js';
import type { SlotRange } from '../../server/api/cluster/slot-moves.js';
import type { ClusterNode } from './cluster-node.js';
import { flipRange, hasSlot, runEnd, slotRanges, toSlots } from './slot-map.js';

/** Slots of which the same is known. */
export interface Holding extends SlotRange {
  readonly owner: ClusterNode | undefined;
  /** Whether there is an owner that stands by them. */
  readonly isClaimed: boolean;
}

export class SlotTable {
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
  /** Nodes that have slots. */
  private holders: readonly ClusterNode[] = [];
  /** Their slots as ranges, until they change: each save names them. */
  private readonly ranges = new Map<ClusterNode, readonly SlotRange[]>();
  private index: (ClusterNode | undefined)[] | undefined = undefined;

  /** The owner of each slot, for who asks at each request. It is made at the first use, and kept up. */
  get owners(): readonly (ClusterNode | undefined)[] {
    return (this.index ??= Array.from({ length: SLOT_COUNT }, (_, slot) => this.ownerOf(slot)));
  }

  ownerOf(slot: number): ClusterNode | undefined {
    for (const node of this.holders) if (hasSlot(node.slots, slot)) return node;
    return undefined;
  }

  /** Cuts ranges where the owner changes, or its claim. */
  holdings(ranges: readonly SlotRange[]): Holding[] {
    const found: Holding[] = [];
    for (const { from, to } of ranges) {
      for (let at = from; at <= to; at = found.at(-1)!.to + 1) found.push(this.holdingAt(at, to));
    }
    return found;
  }

  private holdingAt(from: number, last: number): Holding {
    const { holders, unclaimed } = this;
    const owner = this.ownerOf(from);
    let end = last + 1;
    for (const { slots } of owner === undefined ? holders : [owner]) end = runEnd(slots, from, end);
    const isLeft = unclaimed.has(from);
    let to = unclaimed.size === 0 ? end - 1 : from;
    while (to + 1 < end && unclaimed.has(to + 1) === isLeft) to++;
    return { from, to, owner, isClaimed: owner !== undefined && !isLeft };
  }

  /** @param node undefined: they are nobody's */
  set(ranges: readonly SlotRange[], node: ClusterNode | undefined): void {
    for (const range of ranges) {
      for (const holding of this.holdings([range])) {
        const { from, isClaimed, owner, to } = holding;
        if (owner === undefined) continue;
        this.count(owner, holding, -1);
        if (!isClaimed) for (let slot = from; slot <= to; slot++) this.unclaimed.delete(slot);
      }
      if (node !== undefined) this.count(node, range, 1);
      this.index?.fill(node, range.from, range.to + 1);
    }
  }

  private count(node: ClusterNode, range: SlotRange, sign: 1 | -1): void {
    const change = sign * (range.to - range.from + 1);
    flipRange(node.slots, range);
    this.ranges.delete(node);
    if (node.slotCount === 0) this.holders = [...this.holders, node];
    node.slotCount += change;
    if (node.slotCount === 0) this.holders = this.holders.filter((holder) => holder !== node);
    this.assigned += change;
  }

  freeAllOf(node: ClusterNode): void {
    this.set(this.rangesOf(node), undefined);
  }

  rangesOf(node: ClusterNode): readonly SlotRange[] {
    if (node.slotCount === 0) return [];
    if (!this.ranges.has(node)) this.ranges.set(node, slotRanges(node.slots));
    return this.ranges.get(node)!;
  }

  claimedRangesOf(node: ClusterNode): readonly SlotRange[] {
    const claimed = this.claimedBy(node);
    return claimed === node.slots ? this.rangesOf(node) : slotRanges(claimed);
  }

  /** A node's slots without those that it claims no more: its own map, if there are none such. */
  claimedBy(node: ClusterNode): Uint8Array {
    if (this.unclaimed.size === 0) return node.slots;
    let claimed: Uint8Array | undefined;
    for (const slot of this.unclaimed) {
      if (!hasSlot(node.slots, slot)) continue;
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

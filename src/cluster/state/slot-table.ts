/**
 * This node's view of slot ownership, and of MIGRATING and IMPORTING slots. The nodes' slot bitmaps
 * are the source of truth, and are processed by ranges rather than slot by slot.
 */
import { SLOT_COUNT } from '../../keyspace/key-slot.js';
import type { SlotRange } from '../../server/api/cluster/slot-moves.js';
import type { ClusterNode } from './cluster-node.js';
import { flipRange, hasSlot, runEnd, slotRanges, toSlots } from './slot-map.js';

/** A range of slots with the same owner and claim status. */
export interface Holding extends SlotRange {
  readonly owner: ClusterNode | undefined;
  /** Whether the slots have an owner that still claims them. */
  readonly isClaimed: boolean;
}

export class SlotTable {
  /** Open slots, with the target or source node. */
  readonly migrating = new Map<number, ClusterNode>();
  readonly importing = new Map<number, ClusterNode>();
  /** The slots that were last opened only to keep their keys here (`keepLeftBehind`). Not saved. */
  readonly leftBehind = new Set<number>();
  /**
   * Slots that their owner no longer claims (Redis: `owner_not_claiming_slot`). They stay bound to
   * it for redirects until another node claims them, but are left out of the packets that this node
   * sends.
   */
  readonly unclaimed = new Set<number>();
  /** How many slots have an owner. */
  assigned = 0;
  /** The bitmap of those slots. It saves asking each holder about a free one. */
  private readonly owned = new Uint8Array(SLOT_COUNT / 8);
  /** Nodes that have slots. The array is copy-on-write. */
  holders: readonly ClusterNode[] = [];
  /** Cache for `rangesOf`, which each save of nodes.conf needs. */
  private readonly ranges = new Map<ClusterNode, readonly SlotRange[]>();
  private index: (ClusterNode | undefined)[] | undefined = undefined;

  /**
   * The owner of each slot, for per-request lookups. Built on first use and then kept up to date.
   */
  get owners(): readonly (ClusterNode | undefined)[] {
    return (this.index ??= this.buildIndex());
  }

  private buildIndex(): (ClusterNode | undefined)[] {
    const index = new Array<ClusterNode | undefined>(SLOT_COUNT).fill(undefined);
    for (const node of this.holders)
      for (const range of this.rangesOf(node)) fillRange(index, range, node);
    return index;
  }

  ownerOf(slot: number): ClusterNode | undefined {
    if (!hasSlot(this.owned, slot)) return undefined;
    return this.index?.[slot] ?? this.holders.find((node) => hasSlot(node.slots, slot));
  }

  /** Splits ranges wherever the owner or the claim status changes. */
  holdings(ranges: readonly SlotRange[]): Holding[] {
    const found: Holding[] = [];
    for (const { from, to } of ranges) {
      for (let at = from; at <= to;) {
        const holding = this.holdingAt(at, to);
        found.push(holding);
        at = holding.to + 1;
      }
    }
    return found;
  }

  private holdingAt(from: number, last: number): Holding {
    const { unclaimed } = this;
    const owner = this.ownerOf(from);
    const end = runEnd(owner?.slots ?? this.owned, from, last + 1);
    const isLeft = unclaimed.has(from);
    let to = unclaimed.size === 0 ? end - 1 : from;
    while (to + 1 < end && unclaimed.has(to + 1) === isLeft) to++;
    return { from, to, owner, isClaimed: owner !== undefined && !isLeft };
  }

  /** @param node undefined to unassign the slots */
  set(ranges: readonly SlotRange[], node: ClusterNode | undefined): void {
    const { index } = this;
    if (node !== undefined) this.ranges.delete(node);
    for (const range of ranges) {
      this.free(range);
      if (node !== undefined) this.count(node, range, 1);
      if (index !== undefined) fillRange(index, range, node);
    }
  }

  private free({ from, to }: SlotRange): void {
    for (let at = from, end = from; at <= to; at = end) {
      const owner = this.ownerOf(at);
      end = runEnd(owner?.slots ?? this.owned, at, to + 1);
      if (owner === undefined) continue;
      this.ranges.delete(owner);
      this.count(owner, { from: at, to: end - 1 }, -1);
      const { unclaimed } = this;
      for (let slot = at; slot < end && unclaimed.size > 0; slot++) unclaimed.delete(slot);
    }
  }

  private count(node: ClusterNode, range: SlotRange, sign: 1 | -1): void {
    const change = sign * (range.to - range.from + 1);
    flipRange(node.slots, range);
    flipRange(this.owned, range);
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
    return this.ranges.getOrInsertComputed(node, () => slotRanges(node.slots));
  }

  claimedRangesOf(node: ClusterNode): readonly SlotRange[] {
    const claimed = this.claimedBy(node);
    return claimed === node.slots ? this.rangesOf(node) : slotRanges(claimed);
  }

  /**
   * A node's bitmap without its unclaimed slots. If there are none, this is `node.slots` itself,
   * not a copy.
   */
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

  /** Clears all MIGRATING and IMPORTING states. */
  close(): void {
    this.migrating.clear();
    this.importing.clear();
  }

  /** Unassigns the slots of a removed node, and closes the open slots that involve it. */
  forget(node: ClusterNode): void {
    this.freeAllOf(node);
    for (const open of [this.migrating, this.importing]) {
      for (const [slot, other] of open) if (other === node) open.delete(slot);
    }
  }
}

/** Most ranges of a fragmented cluster are single slots, for which `fill` is slow. */
function fillRange<T>(index: T[], { from, to }: SlotRange, value: T): void {
  if (from === to) index[from] = value;
  else index.fill(value, from, to + 1);
}

/** The slots of a bitmap, as an array that is unaffected by later changes. */
export function slotsIn(slots: Uint8Array): number[] {
  return toSlots(slotRanges(slots));
}

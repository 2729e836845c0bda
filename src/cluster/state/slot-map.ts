/**
 * Slot bitmaps in wire format: slot j is bit `j & 7` of byte `j >> 3`. Most bitmaps consist of a
 * few long ranges, so these functions work on runs of bits.
 */
import { SLOT_COUNT } from '../../keyspace/key-slot.js';
import type { SlotRange } from '../../server/api/cluster/slot-moves.js';

export function hasSlot(map: Uint8Array, slot: number): boolean {
  return (map[slot >> 3]! & (1 << (slot & 7))) !== 0;
}

export function isSameMap(a: Uint8Array, b: Uint8Array): boolean {
  return Buffer.compare(a, b) === 0;
}

/** The set bits of a bitmap, as ranges. */
export function slotRanges(map: Uint8Array): SlotRange[] {
  const ranges: SlotRange[] = [];
  for (let from = 0; from < SLOT_COUNT;) {
    const end = runEnd(map, from, SLOT_COUNT);
    if (hasSlot(map, from)) ranges.push({ from, to: end - 1 });
    from = end;
  }
  return ranges;
}

/** The intersection of two bitmaps. */
export function commonRanges(a: Uint8Array, b: Uint8Array): SlotRange[] {
  return slotRanges(a.map((bits, i) => bits & b[i]!));
}

/** @returns the first slot after `from` whose bit differs, at most `limit` */
export function runEnd(map: Uint8Array, from: number, limit: number): number {
  const bits = hasSlot(map, from) ? 0xff : 0;
  const last = (limit - 1) >> 3;
  let i = from >> 3;
  let others = (map[i]! ^ bits) & (0xff << (from & 7));
  while (others === 0 && i < last) others = map[++i]! ^ bits;
  return others === 0 ? limit : Math.min(limit, i * 8 + 31 - Math.clz32(others & -others));
}

/** Inverts the bits of a range. */
export function flipRange(map: Uint8Array, { from, to }: SlotRange): void {
  for (let i = from >> 3; i <= to >> 3; i++) map[i]! ^= 0xff;
  map[from >> 3]! ^= (1 << (from & 7)) - 1;
  map[to >> 3]! ^= 0xfe << (to & 7);
}

export function toSlots(ranges: readonly SlotRange[]): number[] {
  const slots: number[] = [];
  for (const { from, to } of ranges) for (let slot = from; slot <= to; slot++) slots.push(slot);
  return slots;
}

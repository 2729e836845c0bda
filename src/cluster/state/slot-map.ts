/** Sets of slots as the bus has them: slot j is bit `j & 7` of byte `j >> 3`. Most are a few long ranges. */
import { SLOT_COUNT } from '../bus/packet.js';

/** Both ends belong to it. */
export interface SlotRange {
  readonly from: number;
  readonly to: number;
}

export function hasSlot(map: Uint8Array, slot: number): boolean {
  return (map[slot >> 3]! & (1 << (slot & 7))) !== 0;
}

export function isSameMap(a: Uint8Array, b: Uint8Array): boolean {
  return Buffer.compare(a, b) === 0;
}

/** The slots that a map names, as ranges. */
export function slotRanges(map: Uint8Array): SlotRange[] {
  const ranges: SlotRange[] = [];
  for (let from = runEnd(map, 0, 0); from < SLOT_COUNT; ) {
    const end = runEnd(map, from, 0xff);
    ranges.push({ from, to: end - 1 });
    from = runEnd(map, end, 0);
  }
  return ranges;
}

/** @param bits eight equal ones @returns the first slot from `from` on that has another, or SLOT_COUNT */
function runEnd(map: Uint8Array, from: number, bits: number): number {
  if (from === SLOT_COUNT) return from;
  let i = from >> 3;
  let others = (map[i]! ^ bits) & (0xff << (from & 7));
  while (others === 0) {
    if (++i === SLOT_COUNT / 8) return SLOT_COUNT;
    others = map[i]! ^ bits;
  }
  return i * 8 + 31 - Math.clz32(others & -others);
}

/** Turns the bits of a range over. */
export function flipRange(map: Uint8Array, { from, to }: SlotRange): void {
  for (let i = from >> 3; i <= to >> 3; i++) map[i]! ^= 0xff;
  map[from >> 3]! ^= (1 << (from & 7)) - 1;
  map[to >> 3]! ^= 0xfe << (to & 7);
}

/** Slots that follow each other become one range. */
export function toRanges(slots: Iterable<number>): SlotRange[] {
  const ranges: { from: number; to: number }[] = [];
  for (const slot of slots) {
    const last = ranges.at(-1);
    if (last?.to === slot - 1) last.to = slot;
    else ranges.push({ from: slot, to: slot });
  }
  return ranges;
}

export function toSlots(ranges: readonly SlotRange[]): number[] {
  const slots: number[] = [];
  for (const { from, to } of ranges) for (let slot = from; slot <= to; slot++) slots.push(slot);
  return slots;
}

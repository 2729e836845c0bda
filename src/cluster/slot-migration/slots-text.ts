/** Slots as one word, between nodes and in nodes.conf: `0-10,20-20`. */
import { SLOT_COUNT } from '../../keyspace/key-slot.js';
import { toRanges } from '../state/slot-map.js';

export function slotsText(slots: Iterable<number>): string {
  const ranges = toRanges(Uint16Array.from(new Set(slots)).sort());
  return ranges.map(({ from, to }) => `${from}-${to}`).join(',');
}

/** @returns none if the text is not one that `slotsText` makes */
export function parseSlots(text: string): number[] {
  const slots: number[] = [];
  for (const word of text.split(',', SLOT_COUNT)) {
    const [, from = -1, to = -1] = /^(\d+)-(\d+)$/.exec(word)?.map(Number) ?? [];
    if (from <= (slots.at(-1) ?? -1) || to < from || to >= SLOT_COUNT) return [];
    for (let slot = from; slot <= to; slot++) slots.push(slot);
  }
  return slots;
}

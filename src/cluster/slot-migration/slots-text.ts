/**
 * Serializes a set of slots as a single argument, such as `0-10,20-20`, for CLUSTER SYNCSLOTS and
 * nodes.conf.
 */

import { SLOT_COUNT } from '../../keyspace/key-slot.js';
import { toRanges } from '../../server/api/cluster/slot-moves.js';

export function slotsText(slots: Iterable<number>): string {
  const ranges = toRanges(Uint16Array.from(new Set(slots)).sort());
  return ranges.map(({ from, to }) => `${from}-${to}`).join(',');
}

/** The inverse of `slotsText`. @returns an empty array if `text` is malformed */
export function parseSlots(text: string): number[] {
  const slots: number[] = [];
  for (const word of text.split(',', SLOT_COUNT)) {
    const [, from = -1, to = -1] = /^(\d+)-(\d+)$/.exec(word)?.map(Number) ?? [];
    if (from <= (slots.at(-1) ?? -1) || to < from || to >= SLOT_COUNT) return [];
    for (let slot = from; slot <= to; slot++) slots.push(slot);
  }
  return slots;
}

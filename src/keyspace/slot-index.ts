/**
 * Indexes keys by hash slot in cluster mode. Each slot has a doubly linked list, whose links are
 * dict entry numbers.
 *
 *     slots   … 12182: { first: 7, count: 2 } …
 *                               │
 *     links   … 3: { next: 0, previous: 7 } … 7: { next: 3, previous: 0 } …
 *
 * This costs 8 bytes per key. A key's slot is not stored; it is recomputed when the key is removed.
 */
import type { EntryIndex } from '../datastructs/dict.js';
import { keySlot, SLOT_COUNT } from './key-slot.js';

/** Links are stored in segments of 2^14 entries, so that growing copies nothing. */
const SEGMENT_SHIFT = 14;
const SEGMENT_MASK = (1 << SEGMENT_SHIFT) - 1;
const SEGMENT_WORDS = 2 << SEGMENT_SHIFT;
/** Word offsets within a slot's record and within an entry's links. */
const FIRST = 0;
const COUNT = 1;
const NEXT = 0;
const PREVIOUS = 1;

export class SlotIndex implements EntryIndex {
  private readonly slots = new Int32Array(2 * SLOT_COUNT);
  private readonly links: Int32Array[] = [];

  count(slot: number): number {
    return this.slots[2 * slot + COUNT]!;
  }

  /** The slot's newest entry, or 0 if it is empty. */
  first(slot: number): number {
    return this.slots[2 * slot + FIRST]!;
  }

  /** The next entry of the same slot, or 0. */
  next(e: number): number {
    return this.link(e, NEXT);
  }

  // ---- EntryIndex

  get bytes(): number {
    return this.slots.byteLength + this.links.length * SEGMENT_WORDS * 4;
  }

  fit(top: number): boolean {
    const { links } = this;
    const needed = ((top - 1) >>> SEGMENT_SHIFT) + 1;
    if (links.length === needed) return false;
    while (links.length < needed) links.push(new Int32Array(SEGMENT_WORDS));
    links.length = needed;
    return true;
  }

  /** Allocates nothing; guarded by `npm run bench -- cluster`. */
  add(e: number, key: Uint8Array, off: number, len: number): void {
    const { slots } = this;
    const at = 2 * keySlot(key, off, len);
    const next = slots[at + FIRST]!;
    this.setLink(e, NEXT, next);
    this.setLink(e, PREVIOUS, 0);
    if (next !== 0) this.setLink(next, PREVIOUS, e);
    slots[at + FIRST] = e;
    slots[at + COUNT]!++;
  }

  remove(e: number, key: Uint8Array, off: number, len: number): void {
    const { slots } = this;
    const at = 2 * keySlot(key, off, len);
    const next = this.link(e, NEXT);
    const previous = this.link(e, PREVIOUS);
    if (previous === 0) slots[at + FIRST] = next;
    else this.setLink(previous, NEXT, next);
    if (next !== 0) this.setLink(next, PREVIOUS, previous);
    slots[at + COUNT]!--;
  }

  private link(e: number, word: number): number {
    return this.links[e >>> SEGMENT_SHIFT]![((e & SEGMENT_MASK) << 1) + word]!;
  }

  private setLink(e: number, word: number, to: number): void {
    this.links[e >>> SEGMENT_SHIFT]![((e & SEGMENT_MASK) << 1) + word] = to;
  }
}

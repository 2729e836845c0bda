/**
 * The keys of each hash slot, on a node of a cluster: a list per slot, linked both ways through the numbers of
 * the dict's entries.
 *
 *     slots   … 12182: { first: 7, count: 2 } …
 *                               │
 *     links   … 3: { next: 0, previous: 7 } … 7: { next: 3, previous: 0 } …
 *
 * That is 8 bytes a key. A key's slot is not kept: it is worked out again when the key goes.
 */
import type { EntryIndex } from '../datastructs/dict.js';
import { keySlot, SLOT_COUNT } from './key-slot.js';

/** Links of 2^14 entries lie together: growth copies nothing. */
const SEGMENT_SHIFT = 14;
const SEGMENT_MASK = (1 << SEGMENT_SHIFT) - 1;
const SEGMENT_WORDS = 2 << SEGMENT_SHIFT;
/** The words of a slot, and those of an entry. */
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

  /** The slot's newest entry; 0: it has none. */
  first(slot: number): number {
    return this.slots[2 * slot + FIRST]!;
  }

  /** The next entry of the same slot; 0: there is none. */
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

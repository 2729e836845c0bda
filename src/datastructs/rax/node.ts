/**
 * The layout of a radix tree node (rax.ts), which is a block in an arena.
 *
 *     word 0     | n (30 bits) | run | key |
 *     word 1     the node's own value, if `key`
 *     …          slots: one for a run, n for a branch
 *     then       n bytes: a run's compressed path, or a branch's edge labels in ascending order
 *
 * A slot is a child pointer. A positive slot is a node address, a negative slot is the bitwise
 * complement of a leaf's value (leaves have no node), and 0 is empty.
 */
import { type Arena, SEGMENT_MASK, SEGMENT_SHIFT } from '../memory/arena.js';

/** Bits of a node's header. */
export const KEY = 1;
export const RUN = 2;
export const COUNT_SHIFT = 2;

/** A node's size in bytes. */
export function nodeBytes(header: number): number {
  const n = header >>> COUNT_SHIFT;
  const slots = (header & RUN) !== 0 ? 1 : n;
  return ((1 + (header & KEY) + slots) << 2) + n;
}

/** Number of slots of a node. */
export function slotCount(header: number): number {
  return (header & RUN) !== 0 ? 1 : header >>> COUNT_SHIFT;
}

/** Whether a node of a small tree, or a value taken as an address, is in a segment that is being emptied. */
export function isTreeLeaving(arena: Arena, slot: number): boolean {
  if (slot < 0) return arena.isLeaving(~slot);
  if (arena.isLeaving(slot)) return true;
  const words = arena.words[slot >>> SEGMENT_SHIFT]!;
  let at = (slot & SEGMENT_MASK) << 1;
  const header = words[at++]!;
  if ((header & KEY) !== 0 && arena.isLeaving(words[at++]!)) return true;
  for (let i = slotCount(header); i > 0; i--) if (isTreeLeaving(arena, words[at++]!)) return true;
  return false;
}

/** A view for reading and writing one node in place. Valid until the arena's next `alloc`. */
export class NodeView {
  words: Int32Array = NO_WORDS;
  bytes: Uint8Array = NO_BYTES;
  header = 0;
  /** Index of the first slot in `words`. */
  slots = 0;
  /** Offset of the first byte in `bytes`. */
  chars = 0;
  /** The number of key bytes in the node. */
  n = 0;

  open(arena: Arena, node: number): this {
    const segment = node >>> SEGMENT_SHIFT;
    const words = arena.words[segment]!;
    const at = (node & SEGMENT_MASK) << 1;
    const header = words[at]!;
    const n = header >>> COUNT_SHIFT;
    this.words = words;
    this.bytes = arena.bytes[segment]!;
    this.header = header;
    this.n = n;
    this.slots = at + 1 + (header & KEY);
    this.chars = (this.slots + ((header & RUN) !== 0 ? 1 : n)) << 2;
    return this;
  }

  get isKey(): boolean {
    return (this.header & KEY) !== 0;
  }

  get isRun(): boolean {
    return (this.header & RUN) !== 0;
  }

  /** The node's own value, if it is a key. */
  get value(): number {
    return this.words[this.slots - 1]!;
  }
}

/** Index of the first of `n` sorted bytes that is >= `c`; `n` if there is none. */
export function lowerBound(bytes: Uint8Array, from: number, n: number, c: number): number {
  // Keys often arrive in ascending order, so check the last byte first.
  if (bytes[from + n - 1]! < c) return n;
  let low = 0;
  let high = n - 1;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (bytes[from + middle]! < c) low = middle + 1;
    else high = middle;
  }
  return low;
}

const NO_WORDS = new Int32Array(0);
const NO_BYTES = new Uint8Array(0);

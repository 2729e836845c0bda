/**
 * Rax: a radix tree (compressed trie), which is an ordered map from byte strings to numbers. The
 * design is that of Redis's rax.c.
 *
 * Keys with a common prefix share a path. A sequence of bytes without a fork is compressed into one
 * node, a run. Where keys diverge, a branch node has one slot for each next byte. For "annibale",
 * "annientare" and "anno":
 *
 *     (ann) -> [i o]
 *               | `-> value of "anno"
 *              [b e]
 *               | `-> (ntare) -> value of "annientare"
 *               `-> (ale) -> value of "annibale"
 *
 * A key that is a prefix of another key has its value in the node where it ends. Every other key
 * has its value in the slot that leads to its end, so a leaf takes four bytes. Nodes are arena
 * blocks (node.ts) linked by address, so even a million keys need no JavaScript objects.
 *
 * A key is any byte string, including the empty one. A value has 31 bits (0 to 2^31-1), enough for
 * an arena address. Lookup, insertion and removal take one step per fork on the key's path.
 *
 * Invariants:
 * - A run has at least one byte, and a branch at least two slots.
 * - The child of a run is a leaf, a branch, or a node that is a key.
 *
 * The shape of the tree therefore depends only on its keys, not on their insertion order, and
 * `nodes` matches Redis's count. `version` counts changes of shape, for iterators (iterator.ts).
 */

import { DOUBLE_FIELD } from '../double-field.js';
import { type Arena, blockBytes, SEGMENT_MASK, SEGMENT_SHIFT, sameClass } from '../memory/arena.js';
import { FREED_AT_ONCE } from '../memory/lazy-free.js';
import { copyBytes, moveBytes } from '../memory/move-bytes.js';
import { scratch } from '../memory/scratch.js';
import type { RecordReader, RecordWriter } from '../record.js';
import { atOnce, type Work } from '../work.js';
import { COUNT_SHIFT, KEY, lowerBound, NodeView, nodeBytes, RUN, slotCount } from './node.js';

/** The result of a lookup for a missing key. */
export const NOT_FOUND = -1;
const SLOT_BYTES = 4;

export class Rax {
  /** The number of keys. */
  size = 0;
  /** The root slot. */
  root = 0;
  /** Incremented by every change of the tree's shape. */
  version = 0;
  /** Bytes of all nodes, each rounded up to its size class. */
  bytes = DOUBLE_FIELD;
  /** The number of nodes that have a block. */
  private blocks = 0;
  /** The number of keys that are leaves. */
  private leaves = 0;

  constructor(public arena: Arena) {
    this.bytes = 0;
  }

  /**
   * Writes the fields of a tree of less than 2 GiB. Its nodes stay where they are.
   * @param ownsBlocks whether its values are addresses that the record does not list otherwise
   */
  pack(out: RecordWriter, ownsBlocks = false): void {
    out.int(this.size);
    if (this.size === 0) return;
    out.int(this.bytes);
    out.int(this.blocks);
    out.int(this.leaves);
    if (this.blocks === 0) out.int(this.root);
    else out.address(ownsBlocks || this.blocks > 1 ? ~this.root : this.root);
  }

  static unpack(input: RecordReader, arena: Arena): Rax {
    const rax = new Rax(arena);
    rax.size = input.int();
    if (rax.size === 0) return rax;
    rax.bytes = input.int();
    rax.blocks = input.int();
    rax.leaves = input.int();
    rax.root = rax.blocks === 0 ? input.int() : input.address();
    if (rax.blocks > 0 && rax.root < 0) rax.root = ~rax.root;
    return rax;
  }

  /** The node count as Redis reports it: leaves count as nodes, and an empty tree has one. */
  get nodes(): number {
    return Math.max(1, this.blocks + this.leaves);
  }

  /** The key's value, or NOT_FOUND. Allocates nothing. */
  find(key: Uint8Array, off: number, len: number): number {
    const { arena } = this;
    let slot = this.root;
    let i = 0;
    while (slot > 0) {
      const words = arena.words[slot >>> SEGMENT_SHIFT]!;
      const bytes = arena.bytes[slot >>> SEGMENT_SHIFT]!;
      const at = (slot & SEGMENT_MASK) << 1;
      const header = words[at]!;
      const n = header >>> COUNT_SHIFT;
      const slots = at + 1 + (header & KEY);
      if (i === len) return (header & KEY) !== 0 ? words[at + 1]! : NOT_FOUND;
      if ((header & RUN) !== 0) {
        const chars = (slots + 1) << 2;
        if (len - i < n) return NOT_FOUND;
        for (let j = 0; j < n; j++) if (bytes[chars + j] !== key[off + i + j]) return NOT_FOUND;
        i += n;
        slot = words[slots]!;
      } else {
        const chars = (slots + n) << 2;
        const c = key[off + i]!;
        const index = lowerBound(bytes, chars, n, c);
        if (index === n || bytes[chars + index] !== c) return NOT_FOUND;
        i++;
        slot = words[slots + index]!;
      }
    }
    return slot < 0 && i === len ? ~slot : NOT_FOUND;
  }

  /** Adds or overwrites a key. @returns the previous value, or NOT_FOUND */
  set(key: Uint8Array, off: number, len: number, value: number): number {
    const slot = this.locate(key, off, len);
    const { consumed, matched, depth } = path;
    if (slot < 0 && consumed === len) {
      this.setSlot(depth, ~value);
      return ~slot;
    }
    if (slot > 0 && consumed === len && matched === 0) return this.setOwn(depth, slot, value);
    this.addAt(slot, key, off, len, value);
    return NOT_FOUND;
  }

  /** Adds a key unless it exists. @returns the existing value, or NOT_FOUND */
  add(key: Uint8Array, off: number, len: number, value: number): number {
    const slot = this.locate(key, off, len);
    const { consumed, matched, depth } = path;
    if (slot < 0 && consumed === len) return ~slot;
    if (slot > 0 && consumed === len && matched === 0) {
      view.open(this.arena, slot);
      return view.isKey ? view.value : this.setOwn(depth, slot, value);
    }
    this.addAt(slot, key, off, len, value);
    return NOT_FOUND;
  }

  /** Removes a key. @returns its value, or NOT_FOUND */
  remove(key: Uint8Array, off: number, len: number): number {
    const slot = this.locate(key, off, len);
    const { consumed, matched, depth } = path;
    if (consumed !== len || matched !== 0 || slot === 0) return NOT_FOUND;
    if (slot < 0) {
      this.leaves--;
      this.cut(depth);
      this.size--;
      this.version++;
      return ~slot;
    }
    view.open(this.arena, slot);
    if (!view.isKey) return NOT_FOUND;
    const { value } = view;
    this.dropOwn(depth, slot);
    this.size--;
    this.version++;
    return value;
  }

  /**
   * Frees all nodes, one by one, leaving the tree empty.
   * @param drop called with every value, in no particular order
   */
  clear(drop: (value: number) => void): void {
    atOnce(this.clearInSteps(drop));
  }

  /** Like `clear`, for `Arena.lazyFree`. The tree is unusable in the meantime. */
  *clearInSteps(drop: (value: number) => void): Work {
    const { arena, root } = this;
    const view = new NodeView();
    let left = FREED_AT_ONCE;
    if (root < 0) drop(~root);
    const pending = root > 0 ? [root] : [];
    for (let node = pending.pop(); node !== undefined; node = pending.pop()) {
      const { words, slots, header } = view.open(arena, node);
      if ((header & KEY) !== 0) drop(words[slots - 1]!);
      const end = slots + slotCount(header);
      for (let at = slots; at < end; at++) {
        const slot = words[at]!;
        if (slot < 0) drop(~slot);
        else pending.push(slot);
      }
      arena.free(node, nodeBytes(header));
      left -= end - slots;
      if (left > 0) continue;
      left = FREED_AT_ONCE;
      yield;
    }
    this.root = 0;
    this.size = 0;
    this.bytes = 0;
    this.blocks = 0;
    this.leaves = 0;
    this.version++;
  }

  /** Copies the tree into `arena`. @param map translates each value for the copy */
  copy(arena: Arena, map: (value: number) => number): Rax {
    const copy = new Rax(arena);
    copy.root = this.root;
    copy.size = this.size;
    copy.bytes = this.bytes;
    copy.blocks = this.blocks;
    copy.leaves = this.leaves;
    copy.transplant(this.arena, map, keepNode);
    return copy;
  }

  /** Moves all nodes to another arena. @param map translates each value */
  rehome(arena: Arena, map: (value: number) => number): void {
    const from = this.arena;
    this.arena = arena;
    this.transplant(from, map, freeNode);
    this.version++;
  }

  /**
   * Relocates the nodes on a key's path out of segments that are being emptied. Calling this for
   * all keys covers all nodes.
   */
  relocatePath(key: Uint8Array, off: number, len: number): void {
    const { arena } = this;
    const end = this.locate(key, off, len);
    const { depth } = path;
    for (let d = 0; d < depth; d++) {
      const node = path.nodes[d]!;
      if (arena.isLeaving(node)) path.nodes[d] = this.moveNode(d, node);
    }
    if (end > 0 && arena.isLeaving(end)) this.moveNode(depth, end);
  }

  /** Moves the node at this depth of the path. @returns its new address */
  private moveNode(depth: number, node: number): number {
    const { arena } = this;
    const size = nodeBytes(view.open(arena, node).header);
    const moved = copyNode(arena, node, size, arena);
    arena.free(node, size);
    this.setSlot(depth, moved);
    this.version++;
    return moved;
  }

  /** Copies all nodes from the arena `from` to this tree's arena. */
  private transplant(
    from: Arena,
    map: (value: number) => number,
    leave: (arena: Arena, node: number, size: number) => void,
  ): void {
    const { arena } = this;
    const move = (slot: number): number => {
      if (slot === 0) return 0;
      if (slot < 0) return ~map(~slot);
      const size = nodeBytes(view.open(from, slot).header);
      const node = copyNode(from, slot, size, arena);
      leave(from, slot, size);
      pending.push(node);
      return node;
    };
    // Copied nodes whose slots still point to the old nodes.
    const pending: number[] = [];
    this.root = move(this.root);
    for (let node = pending.pop(); node !== undefined; node = pending.pop()) {
      const { slots, header } = view.open(arena, node);
      const words = () => arena.words[node! >>> SEGMENT_SHIFT]!; // may change with any alloc
      if ((header & KEY) !== 0) {
        const value = map(words()[slots - 1]!);
        words()[slots - 1] = value;
      }
      const end = slots + slotCount(header);
      for (let at = slots; at < end; at++) {
        const moved = move(words()[at]!);
        words()[at] = moved;
      }
    }
  }

  // ---- lookup

  /**
   * Descends as far as the key matches, and records the path in `path`.
   * @returns the slot where the descent stopped: 0 in an empty tree, a leaf at or before the end of
   *   the key, or a node (with `path.matched` bytes of its run matched)
   */
  private locate(key: Uint8Array, off: number, len: number): number {
    const { arena } = this;
    let slot = this.root;
    let i = 0;
    let depth = 0;
    let matched = 0;
    while (slot > 0) {
      const words = arena.words[slot >>> SEGMENT_SHIFT]!;
      const bytes = arena.bytes[slot >>> SEGMENT_SHIFT]!;
      const at = (slot & SEGMENT_MASK) << 1;
      const header = words[at]!;
      const n = header >>> COUNT_SHIFT;
      const slots = at + 1 + (header & KEY);
      if (i === len) break;
      let index = 0;
      if ((header & RUN) !== 0) {
        const chars = (slots + 1) << 2;
        const limit = Math.min(n, len - i);
        let j = 0;
        while (j < limit && bytes[chars + j] === key[off + i + j]) j++;
        i += j;
        if (j < n) {
          matched = j;
          break;
        }
      } else {
        const chars = (slots + n) << 2;
        const c = key[off + i]!;
        index = lowerBound(bytes, chars, n, c);
        if (index === n || bytes[chars + index] !== c) break;
        i++;
      }
      path.push(depth++, slot, index);
      slot = words[slots + index]!;
    }
    path.depth = depth;
    path.consumed = i;
    path.matched = matched;
    return slot;
  }

  /** Writes the slot that leads to this depth of the path. */
  private setSlot(depth: number, slot: number): void {
    if (depth === 0) {
      this.root = slot;
      return;
    }
    const { words, slots } = view.open(this.arena, path.nodes[depth - 1]!);
    words[slots + path.indexes[depth - 1]!] = slot;
  }

  // ---- insertion

  /** Sets a node's own value. @returns the previous value, or NOT_FOUND */
  private setOwn(depth: number, node: number, value: number): number {
    const { words, slots, header } = view.open(this.arena, node);
    if ((header & KEY) !== 0) {
      const before = words[slots - 1]!;
      words[slots - 1] = value;
      return before;
    }
    const keyed = this.resized(node, header | KEY);
    view.open(this.arena, keyed);
    view.words[view.slots - 1] = value;
    this.setSlot(depth, keyed);
    this.size++;
    this.version++;
    return NOT_FOUND;
  }

  /** Inserts a new key at the point where `locate` stopped. */
  private addAt(slot: number, key: Uint8Array, off: number, len: number, value: number): void {
    const { consumed, matched, depth } = path;
    this.size++;
    this.version++;
    const at = off + consumed;
    const rest = len - consumed;
    if (slot === 0) {
      this.setSlot(0, this.tail(key, at, rest, value));
    } else if (slot < 0) {
      // The leaf's key is a prefix of the new key, so the leaf becomes a node.
      this.leaves--;
      this.setSlot(depth, this.run(~slot, key, at, rest, this.leaf(value)));
    } else if (view.open(this.arena, slot).isRun) {
      this.split(depth, slot, matched, key, at, rest, value);
    } else {
      const node = this.fork(slot, key[at]!, this.tail(key, at + 1, rest - 1, value));
      this.setSlot(depth, node);
    }
  }

  /** Creates a path of these bytes that ends in a leaf. @returns its slot */
  private tail(bytes: Uint8Array, off: number, len: number, value: number): number {
    const leaf = this.leaf(value);
    return len === 0 ? leaf : this.run(NOT_FOUND, bytes, off, len, leaf);
  }

  private leaf(value: number): number {
    this.leaves++;
    return ~value;
  }

  /** Creates a run of these bytes. @param own the node's own value, or NOT_FOUND */
  private run(own: number, from: Uint8Array, off: number, len: number, slot: number): number {
    const key = own === NOT_FOUND ? 0 : KEY;
    const node = this.allocate((len << COUNT_SHIFT) | RUN | key);
    const { words, slots, bytes, chars } = view.open(this.arena, node);
    if (key !== 0) words[slots - 1] = own;
    words[slots] = slot;
    copyBytes(from, off, len, bytes, chars);
    return node;
  }

  /** Splits a run after `j` bytes, where the new key ends (`rest` is 0) or diverges. */
  private split(
    depth: number,
    node: number,
    j: number,
    key: Uint8Array,
    off: number,
    rest: number,
    value: number,
  ): void {
    // Copy these fields now, because the allocations below reuse `view`.
    const { words, slots, bytes, chars, n, header } = view.open(this.arena, node);
    const own = (header & KEY) !== 0 ? words[slots - 1]! : NOT_FOUND;
    const below = words[slots]!;
    const headOwn = j === 0 ? own : NOT_FOUND;
    let middle: number;
    if (rest === 0) {
      middle = this.run(value, bytes, chars + j, n - j, below);
    } else {
      const c = bytes[chars + j]!;
      const after = n - j - 1;
      const old = after > 0 ? this.run(NOT_FOUND, bytes, chars + j + 1, after, below) : below;
      const fresh = this.tail(key, off + 1, rest - 1, value);
      middle = this.branchOfTwo(headOwn, c, old, key[off]!, fresh);
    }
    const top = j > 0 ? this.run(own, bytes, chars, j, middle) : middle;
    this.setSlot(depth, top);
    this.release(node, header);
  }

  private branchOfTwo(own: number, a: number, aSlot: number, b: number, bSlot: number): number {
    const key = own === NOT_FOUND ? 0 : KEY;
    const node = this.allocate((2 << COUNT_SHIFT) | key);
    const { words, slots, bytes, chars } = view.open(this.arena, node);
    if (key !== 0) words[slots - 1] = own;
    const first = a < b ? 0 : 1;
    words[slots + first] = aSlot;
    bytes[chars + first] = a;
    words[slots + 1 - first] = bSlot;
    bytes[chars + 1 - first] = b;
    return node;
  }

  /** Adds a slot to a branch. @returns the branch's address, which may have changed */
  private fork(node: number, c: number, slot: number): number {
    const { header, n, bytes, chars } = view.open(this.arena, node);
    const index = lowerBound(bytes, chars, n, c);
    const size = nodeBytes(header);
    if (sameClass(size, size + SLOT_BYTES + 1)) {
      this.widen(node, index, c, slot);
      return node;
    }
    const grown = this.allocate(header + (1 << COUNT_SHIFT));
    old.open(this.arena, node);
    view.open(this.arena, grown);
    copyOwn(old, view);
    copySlots(old, 0, view, 0, index);
    copySlots(old, index, view, index + 1, n - index);
    view.words[view.slots + index] = slot;
    view.bytes[view.chars + index] = c;
    this.release(node, header);
    return grown;
  }

  /** Like `fork`, when the larger node still fits its block. */
  private widen(node: number, index: number, c: number, slot: number): void {
    const { words, bytes, slots, chars, n, header } = view.open(this.arena, node);
    words[slots - 1 - (header & KEY)] = header + (1 << COUNT_SHIFT);
    // Move the bytes first, because the slots grow into their place.
    moveBytes(bytes, chars + SLOT_BYTES + index + 1, chars + index, chars + n);
    moveBytes(bytes, chars + SLOT_BYTES, chars, chars + index);
    bytes[chars + SLOT_BYTES + index] = c;
    words.copyWithin(slots + index + 1, slots + index, slots + n);
    words[slots + index] = slot;
  }

  // ---- removal

  /** Removes the slot that leads to this depth of the path. It held a leaf or a node just freed. */
  private cut(depth: number): void {
    if (depth === 0) {
      this.root = 0;
      return;
    }
    const node = path.nodes[depth - 1]!;
    const { header, n, isKey, isRun, value } = view.open(this.arena, node);
    if (!isRun) {
      this.dropSlot(depth - 1, node, path.indexes[depth - 1]!, n);
      return;
    }
    this.release(node, header);
    if (isKey) this.setSlot(depth - 1, this.leaf(value));
    else this.cut(depth - 1);
  }

  /** Removes a slot from the branch at this depth. */
  private dropSlot(depth: number, node: number, index: number, n: number): void {
    if (n === 2) {
      const { words, slots, bytes, chars, header, isKey, value } = view.open(this.arena, node);
      const own = isKey ? value : NOT_FOUND;
      const other = 1 - index;
      this.joinRun(depth, own, bytes, chars + other, 1, words[slots + other]!);
      this.release(node, header);
      return;
    }
    const { header } = view;
    const fewer = header - (1 << COUNT_SHIFT);
    if (sameClass(nodeBytes(header), nodeBytes(fewer))) {
      const { bytes, chars, slots, words } = view;
      // The bytes follow the slots, so those before the gap move together with the slots.
      moveBytes(bytes, (slots + index) << 2, (slots + index + 1) << 2, chars + index);
      moveBytes(bytes, chars - 4 + index, chars + index + 1, chars + n);
      words[(node & SEGMENT_MASK) << 1] = fewer;
      return;
    }
    const shrunk = this.allocate(fewer);
    old.open(this.arena, node);
    view.open(this.arena, shrunk);
    copyOwn(old, view);
    copySlots(old, 0, view, 0, index);
    copySlots(old, index + 1, view, index, n - 1 - index);
    this.release(node, header);
    this.setSlot(depth, shrunk);
  }

  /** Removes a node's own value. */
  private dropOwn(depth: number, node: number): void {
    const { header, isRun } = view;
    if (isRun) {
      const { words, slots, bytes, chars, n } = view;
      this.joinRun(depth, NOT_FOUND, bytes, chars, n, words[slots]!);
      this.release(node, header);
      return;
    }
    this.setSlot(depth, this.resized(node, header & ~KEY));
  }

  /**
   * Puts a run of these bytes at this depth, merging it with its parent and child runs unless a key
   * separates them.
   * @param own the run's value, or NOT_FOUND
   */
  private joinRun(
    depth: number,
    own: number,
    bytes: Uint8Array,
    off: number,
    len: number,
    slot: number,
  ): void {
    const { arena } = this;
    const parent = own === NOT_FOUND && depth > 0 ? path.nodes[depth - 1]! : 0;
    const mergesParent = parent !== 0 && old.open(arena, parent).isRun;
    const mergesChild = slot > 0 && view.open(arena, slot).isRun && !view.isKey;
    const before = mergesParent ? old.n : 0;
    const length = before + len + (mergesChild ? view.n : 0);
    const joined = length <= JOINED.length ? JOINED : new Uint8Array(length);
    copyBytes(bytes, off, len, joined, before);
    const ownValue = mergesParent && old.isKey ? old.value : own;
    const below = mergesChild ? view.words[view.slots]! : slot;
    if (mergesChild) {
      copyBytes(view.bytes, view.chars, view.n, joined, before + len);
      this.release(slot, view.header);
    }
    if (mergesParent) {
      copyBytes(old.bytes, old.chars, before, joined, 0);
      this.release(parent, old.header);
    }
    this.setSlot(mergesParent ? depth - 1 : depth, this.run(ownValue, joined, 0, length, below));
  }

  // ---- blocks

  private allocate(header: number): number {
    const size = nodeBytes(header);
    const node = this.arena.alloc(size);
    this.arena.words[node >>> SEGMENT_SHIFT]![(node & SEGMENT_MASK) << 1] = header;
    this.blocks++;
    this.bytes += blockBytes(size);
    return node;
  }

  private release(node: number, header: number): void {
    const size = nodeBytes(header);
    this.arena.free(node, size);
    this.blocks--;
    this.bytes -= blockBytes(size);
  }

  /** Reallocates a node with or without the word for its own value. @returns the new address */
  private resized(node: number, header: number): number {
    const before = view.open(this.arena, node).header;
    const moved = this.allocate(header);
    old.open(this.arena, node);
    view.open(this.arena, moved);
    view.words.set(old.words.subarray(old.slots, old.slots + slotCount(header)), view.slots);
    copyBytes(old.bytes, old.chars, old.n, view.bytes, view.chars);
    this.release(node, before);
    return moved;
  }
}

/** The path from the root to where a lookup ended: the nodes, and the slot taken in each. */
class Path {
  nodes = new Int32Array(64);
  indexes = new Uint8Array(64);
  depth = 0;
  /** Bytes of the key that the path consumed, including those matched in the last node. */
  consumed = 0;
  /** Bytes matched in the run where the path ended. */
  matched = 0;

  push(depth: number, node: number, index: number): void {
    if (depth === this.nodes.length) {
      const nodes = new Int32Array(2 * depth);
      nodes.set(this.nodes);
      this.nodes = nodes;
      const indexes = new Uint8Array(2 * depth);
      indexes.set(this.indexes);
      this.indexes = indexes;
    }
    this.nodes[depth] = node;
    this.indexes[depth] = index;
  }
}

// Scratch state; its content is meaningless between calls.
const path = new Path();
const JOINED = new Uint8Array(256);
const view = scratch(new NodeView());
const old = scratch(new NodeView());

function copyOwn(from: NodeView, to: NodeView): void {
  if (from.isKey) to.words[to.slots - 1] = from.value;
}

/** For at least this many slots, a native copy is faster than a loop. */
const NATIVE_SLOTS = 16;

/** Copies slots and their edge labels from one branch to another. */
function copySlots(from: NodeView, at: number, to: NodeView, toAt: number, count: number): void {
  if (count >= NATIVE_SLOTS) {
    to.words.set(from.words.subarray(from.slots + at, from.slots + at + count), to.slots + toAt);
    copyBytes(from.bytes, from.chars + at, count, to.bytes, to.chars + toAt);
    return;
  }
  for (let i = 0; i < count; i++) {
    to.words[to.slots + toAt + i] = from.words[from.slots + at + i]!;
    to.bytes[to.chars + toAt + i] = from.bytes[from.chars + at + i]!;
  }
}

function copyNode(from: Arena, node: number, size: number, to: Arena): number {
  const copy = to.alloc(size);
  const source = from.bytes[node >>> SEGMENT_SHIFT]!;
  const target = to.bytes[copy >>> SEGMENT_SHIFT]!;
  copyBytes(source, (node & SEGMENT_MASK) << 3, size, target, (copy & SEGMENT_MASK) << 3);
  return copy;
}

function keepNode(): void {}

function freeNode(arena: Arena, node: number, size: number): void {
  arena.free(node, size);
}

/**
 * The hash part of a table in dictionary mode (one without a shape): maps each key to its slot, and
 * tracks the node that it would occupy in PUC Lua's hash part.
 *
 * A large dict rehashes incrementally. The new nodes are allocated at once, and keys move there a
 * few at a time, in the order in which PUC Lua would move them. Keys added meanwhile queue up
 * behind them:
 *
 *     old nodes  [. . . . d c b a]         to be placed: a b c d …, then the keys added since
 *
 * Scripts cannot observe this. Lookups use the index and not the nodes, and iteration (pairs) first
 * completes the move with `finishRehash`. A key's node depends on which other keys exist, so the
 * move is also completed before a key is removed.
 */
import { KeyIndex } from './key-index.js';
import { ceilLog2, Nodes, zeroCounts } from './nodes.js';

/** The number of keys moved for each key added during a rehash. */
const MOVES = 8;

export class Dict {
  readonly index = new KeyIndex();
  readonly keys: unknown[] = [];
  /** The hashOf of each slot's key. */
  readonly hashes: number[] = [];
  readonly free: number[] = [];
  /** The keys that could be array indexes: counts per power of two, and the total. */
  readonly counts: number[] = zeroCounts();
  integers = 0;
  private growth: Growth | undefined = undefined;

  /** @param nodes valid only while no rehash is in progress */
  constructor(public nodes: Nodes) {}

  /** The number of keys, including dead keys whose value is now nil. */
  get count(): number {
    return this.keys.length - this.free.length;
  }

  /** Allocates a slot for a new key, without placing it in a node. */
  add(key: unknown, hash: number): number {
    const slot = this.free.pop() ?? this.keys.length;
    this.keys[slot] = key;
    this.hashes[slot] = hash;
    this.index.set(key, slot);
    this.integers += countInteger(key, this.counts);
    return slot;
  }

  remove(slot: number): void {
    const key = this.keys[slot];
    this.index.delete(key);
    this.keys[slot] = undefined;
    this.free.push(slot);
    this.integers -= countInteger(key, this.counts, -1);
  }

  /** Whether an incremental rehash is in progress. */
  get isGrowing(): boolean {
    return this.growth !== undefined;
  }

  /** Starts an incremental rehash into `size` nodes, which must be enough for all keys. */
  grow(size: number): void {
    this.growth = new Growth(this.nodes);
    this.nodes = new Nodes(size);
  }

  /** Queues a slot behind those still to be placed, and advances the rehash in progress. */
  placeLater(slot: number): void {
    this.growth?.late.push(slot);
    this.move(MOVES);
  }

  /** Completes the incremental rehash, if there is one. */
  finishRehash(): void {
    if (this.growth !== undefined) this.move(Number.POSITIVE_INFINITY);
  }

  private move(count: number): void {
    const { growth, hashes, nodes } = this;
    if (growth === undefined) return;
    for (let left = count; left > 0; left--) {
      const slot = growth.next();
      if (slot < 0) {
        this.growth = undefined;
        return;
      }
      nodes.place(slot, nodes.mainPosition(hashes[slot]), hashes);
    }
  }
}

/** The state of an incremental rehash. */
class Growth {
  /** Slots of the keys added since it started. */
  readonly late: number[] = [];
  private lateAt = 0;
  /** Old nodes from this index on have been moved. */
  private at: number;

  constructor(private readonly old: Nodes) {
    this.at = old.size;
  }

  /** The next slot to place, or -1 if none is left. */
  next(): number {
    while (this.at > 0) {
      const slot = this.old.slotAt(--this.at);
      if (slot >= 0) return slot;
    }
    return this.lateAt < this.late.length ? this.late[this.lateAt++] : -1;
  }
}

/** Counts `key` if it could be an array index (PUC Lua's countint). @returns 1 if so, else 0 */
export function countInteger(key: unknown, counts: number[], by = 1): number {
  if (typeof key !== 'number' || key < 1 || key > 2 ** 26 || !Number.isInteger(key)) return 0;
  counts[ceilLog2(key)] += by;
  return 1;
}

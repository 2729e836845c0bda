/**
 * A model of the node array in PUC Lua's hash part (ltable.c): a chained scatter table with Brent's
 * variation. It determines the iteration order of `pairs` and when a table is full. Each node holds
 * a slot number (the key is stored elsewhere) and the next node of its collision chain.
 *
 *     node    0   1   2   3         A key belongs at its main position, hash mod size. If that node
 *     slot    2   -   0   1         holds a key with the same main position, the new key takes the
 *     next    -   -   3   -         last free node and joins the chain. Otherwise the other key moves
 *                         ^free     to the free node. With no free node left, the table is full.
 */

/** The smallest n such that 2^n >= x. */
export function ceilLog2(x: number): number {
  return x <= 1 ? 0 : 32 - Math.clz32(x - 1);
}

/** Added to mark the hashes of numbers and objects, which are reduced modulo an odd number. */
export const ODD_MODULUS = 2 ** 32;

type Numbers = Int32Array | number[];

/** Up to this length, a plain array is much faster to create than a typed array. */
const ZEROS: readonly number[] = Array.from({ length: 64 }, () => 0);

function zeros(length: number): Numbers {
  return length <= ZEROS.length ? ZEROS.slice(0, length) : new Int32Array(length);
}

/** A zeroed counter for each power of two. */
export function zeroCounts(): number[] {
  return ZEROS.slice(0, 32);
}

export class Nodes {
  /** Slot and node numbers plus one, with 0 for none, so that zeroed memory is committed lazily. */
  private readonly slots: Numbers;
  private readonly next: Numbers;
  /** No node at or above this index is free (PUC Lua's lastfree). */
  private free: number;

  /**
   * @param size a power of two, or 0
   * @param from nodes of the same size to copy
   */
  constructor(
    readonly size: number,
    from?: Nodes,
  ) {
    this.slots = from?.slots.slice() ?? zeros(size);
    this.next = from?.next.slice() ?? zeros(size);
    this.free = from?.free ?? size;
  }

  copy(): Nodes {
    return new Nodes(this.size, this);
  }

  /** @param hash a hash from key-hash.ts */
  mainPosition(hash: number): number {
    if (hash < ODD_MODULUS) return (hash & (this.size - 1)) >>> 0;
    return (hash - ODD_MODULUS) % ((this.size - 1) | 1);
  }

  /** The slot that a node holds, or -1. */
  slotAt(node: number): number {
    return this.slots[node] - 1;
  }

  /** Replaces the slot in a node, leaving its chain intact. */
  replace(node: number, slot: number): void {
    this.slots[node] = slot + 1;
  }

  /**
   * Inserts a slot, as PUC Lua's newkey does.
   * @param main the main position of its key
   * @param hashes the hash of each slot's key
   * @returns false if there is no free node
   */
  place(slot: number, main: number, hashes: readonly number[]): boolean {
    const { slots, next } = this;
    if (this.size === 0) return false;
    const held = slots[main] - 1;
    if (held < 0) {
      slots[main] = slot + 1;
      return true;
    }
    const free = this.takeFree();
    if (free < 0) return false;
    let before = this.mainPosition(hashes[held]);
    if (before === main) {
      slots[free] = slot + 1;
      next[free] = next[main];
      next[main] = free + 1;
      return true;
    }
    while (next[before] - 1 !== main) before = next[before] - 1;
    next[before] = free + 1;
    slots[free] = held + 1;
    next[free] = next[main];
    next[main] = 0;
    slots[main] = slot + 1;
    return true;
  }

  private takeFree(): number {
    while (this.free > 0) {
      this.free--;
      if (this.slots[this.free] === 0) return this.free;
    }
    return -1;
  }

  /** The node that holds a slot. */
  find(slot: number, hash: number): number {
    let node = this.mainPosition(hash);
    while (node >= 0 && this.slots[node] - 1 !== slot) node = this.next[node] - 1;
    // Reusing a dead key's node can break a chain, so fall back to a linear search.
    return node >= 0 ? node : this.slots.indexOf(slot + 1);
  }
}

/** The nodes of a table without a hash part. */
export const NO_NODES = new Nodes(0);

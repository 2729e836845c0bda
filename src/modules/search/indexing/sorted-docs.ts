/**
 * A list of documents sorted by a numeric key, in blocks of up to 256. It serves as a posting list
 * (the key is the write order) and as a range index (the key is a field's value).
 *
 * Blocks are copy-on-write. `take` hands them out and marks them as shared, and a shared block is
 * copied before it changes. So a query that runs over many turns sees the list as it was when the
 * query took it.
 */
import type { Doc } from './doc.js';

export type Blocks = (readonly Doc[])[];

interface Block {
  keys: number[];
  docs: Doc[];
  isShared: boolean;
}

const BLOCK_MAX = 256;

function isBefore({ keys, docs }: Block, i: number, key: number, order: number): boolean {
  return keys[i] < key || (keys[i] === key && docs[i].order < order);
}

/** The first index in the block that is not before (key, order). */
function placeIn(block: Block, key: number, order: number): number {
  let low = 0;
  for (let high = block.keys.length; low < high; ) {
    const middle = (low + high) >> 1;
    if (isBefore(block, middle, key, order)) low = middle + 1;
    else high = middle;
  }
  return low;
}

export class SortedDocs {
  size = 0;
  /** No block is empty. */
  private blocks: Block[] = [];

  /** Does nothing if the document is already there with this key. */
  add(doc: Doc, key = doc.order): void {
    if (this.size === 0) {
      this.blocks = [{ keys: [key], docs: [doc], isShared: false }];
      this.size = 1;
      return;
    }
    const b = this.blockOf(key, doc.order);
    const block = this.toChange(b);
    const { keys, docs } = block;
    if (isBefore(block, keys.length - 1, key, doc.order)) {
      keys.push(key);
      docs.push(doc);
    } else {
      const at = placeIn(block, key, doc.order);
      if (docs[at] === doc && keys[at] === key) return;
      keys.splice(at, 0, key);
      docs.splice(at, 0, doc);
    }
    this.size++;
    if (keys.length < BLOCK_MAX) return;
    const half = (from: number) => ({
      keys: keys.slice(from, from + BLOCK_MAX / 2),
      docs: docs.slice(from, from + BLOCK_MAX / 2),
      isShared: false,
    });
    this.blocks.splice(b, 1, half(0), half(BLOCK_MAX / 2));
  }

  /** @returns whether it was there */
  delete(doc: Doc, key = doc.order): boolean {
    if (this.size === 0) return false;
    const b = this.blockOf(key, doc.order);
    const block = this.toChange(b);
    const at = placeIn(block, key, doc.order);
    if (block.docs[at] !== doc || block.keys[at] !== key) return false;
    block.keys.splice(at, 1);
    block.docs.splice(at, 1);
    if (block.keys.length === 0) this.blocks.splice(b, 1);
    this.size--;
    return true;
  }

  /** The approximate number of documents that `take` would return. */
  estimate(min: number, max: number): number {
    const blocks = this.blockOf(max, Infinity) - this.blockOf(min, 0) + 1;
    return (Math.max(blocks, 0) * this.size) / (this.blocks.length || 1);
  }

  /**
   * The blocks that cover the keys from `min` to `max`. The first and the last may also hold other
   * keys.
   */
  take(min = -Infinity, max = Infinity): Blocks {
    return this.blocks.slice(this.blockOf(min, 0), this.blockOf(max, Infinity) + 1).map((block) => {
      block.isShared = true;
      return block.docs;
    });
  }

  /** The first block whose last entry is not before (key, order), or else the last block. */
  private blockOf(key: number, order: number): number {
    const { blocks } = this;
    let low = 0;
    let high = blocks.length - 1;
    if (high > 0 && blocks[high].keys[0] < key) return high;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (isBefore(blocks[middle], blocks[middle].keys.length - 1, key, order)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  private toChange(b: number): Block {
    const block = this.blocks[b];
    if (block.isShared) block.docs = block.docs.slice();
    block.isShared = false;
    return block;
  }
}

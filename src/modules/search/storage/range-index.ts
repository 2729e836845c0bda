/**
 * Document IDs sorted by a number, for range queries. It is a radix tree whose key is the number, in eight
 * bytes that sort as the number does, followed by the ID.
 */
import type { Arena } from '../../../datastructs/memory/arena.js';
import { compareBytes } from '../../../datastructs/memory/move-bytes.js';
import { RaxIterator } from '../../../datastructs/rax/iterator.js';
import { Rax } from '../../../datastructs/rax/rax.js';

const NUMBER_BYTES = 8;
const KEY_BYTES = NUMBER_BYTES + 4;
const KEY = Buffer.alloc(KEY_BYTES);

/** Flips the sign bit of a positive number, and all bits of a negative one. */
function keyOf(number: number, id: number): Buffer {
  // Adding 0 turns -0 into 0.
  KEY.writeDoubleBE(number + 0, 0);
  if (number < 0) for (let i = 0; i < NUMBER_BYTES; i++) KEY[i] ^= 0xff;
  else KEY[0] ^= 0x80;
  KEY.writeInt32BE(id, NUMBER_BYTES);
  return KEY;
}

export class RangeIndex {
  private readonly tree: Rax;

  constructor(arena: Arena) {
    this.tree = new Rax(arena);
  }

  add(number: number, id: number): void {
    this.tree.set(keyOf(number, id), 0, KEY_BYTES, id);
  }

  delete(number: number, id: number): void {
    this.tree.remove(keyOf(number, id), 0, KEY_BYTES);
  }

  /** @returns a function that gives the ID of the next number from `min` to `max`, or -1 after the last */
  reader(min: number, max: number): () => number {
    const last = Buffer.from(keyOf(max, 0));
    const iterator = new RaxIterator().attach(this.tree);
    iterator.seekGe(keyOf(min, 0), 0, KEY_BYTES);
    return () => {
      const { key, valid, value } = iterator;
      if (!valid || compareBytes(key, 0, NUMBER_BYTES, last, 0, NUMBER_BYTES) > 0) return -1;
      iterator.next();
      return value;
    };
  }
}

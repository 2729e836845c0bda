/** Defragments a radix tree of a stream (see OwnedObject.evacuate). */

import { scratch } from '../../datastructs/memory/scratch.js';
import { RaxIterator } from '../../datastructs/rax/iterator.js';
import type { Rax } from '../../datastructs/rax/rax.js';
import type { Work } from '../../datastructs/work.js';

/** For trees that take one step. A new iterator costs more than moving a small stream. */
const SHARED = scratch(new RaxIterator());

/**
 * Relocates a tree's nodes, `count` keys per step. The tree may change between steps.
 * @param move called first for each key, to relocate the block that its value points to and update
 *   the value
 */
export function* evacuateTree(
  rax: Rax,
  count: number,
  move: (key: Uint8Array, value: number) => void,
): Work {
  const it = (rax.size < count ? SHARED : new RaxIterator()).attach(rax);
  let left = count;
  for (let ok = it.first(); ok; ok = it.next()) {
    move(it.key, it.value);
    rax.relocatePath(it.key, 0, it.len);
    if (--left > 0) continue;
    yield;
    left = count;
  }
}

/**
 * Decides which arena holds the blocks of a large collection.
 *
 * Up to OWN_ARENA_MEMBERS members, a collection shares the arena of its database. It then needs no
 * segments of its own, and freeing its blocks one by one takes well under a millisecond. A larger
 * collection moves to its own arena, so that deleting it only discards that arena, whatever its
 * size. This replaces the background thread of Redis's lazyfree.c.
 */
import type { Dict } from '../datastructs/dict.js';
import type { Work } from '../datastructs/work.js';

export const OWN_ARENA_MEMBERS = 4096;

/** Implements OwnedObject.evacuate for a collection that is backed by a dict. */
export function* evacuateDict(dict: Dict, count: number): Work {
  for (let e = 1; e < dict.entryTop; e++) {
    if (dict.isUsed(e)) dict.moveBlock(e);
    if (e % count === 0) yield;
  }
}

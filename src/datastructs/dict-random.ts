/** Draws random entries from a dict. */
import type { Dict } from './dict.js';

/** Attempts to sample a random entry before falling back to another method. */
const RANDOM_TRIES = 100;

/**
 * Returns a random entry, with roughly uniform probability; 0 if the dict is empty.
 * @param random numbers in [0, 1)
 */
export function randomEntry(dict: Dict, random: () => number): number {
  if (dict.size === 0) return 0;
  // Entry numbers are dense, except after a mass deletion.
  if (dict.size >= dict.entryTop >>> 4) {
    for (let tries = 0; tries < RANDOM_TRIES; tries++) {
      const e = 1 + Math.floor(random() * (dict.entryTop - 1));
      if (dict.blockOf(e) !== 0) return e;
    }
  }
  return randomInBuckets(dict, random);
}

/** Samples a random entry by bucket: the bucket table shrinks, but entry numbers stay sparse. */
function randomInBuckets(dict: Dict, random: () => number): number {
  const { table, table1 } = dict;
  const buckets = table.length + table1.length;
  let head = 0;
  let b = 0;
  for (let tries = 0; head === 0; tries++) {
    // If the table is still sparse, fall back to a linear probe from the last sample.
    b = tries < RANDOM_TRIES ? Math.floor(random() * buckets) : b + 1 < buckets ? b + 1 : 0;
    head = b < table.length ? table[b]! : table1[b - table.length]!;
  }
  let length = 0;
  for (let e = head; e !== 0; e = dict.nextOf(e)) length++;
  for (let skip = Math.floor(random() * length); skip > 0; skip--) head = dict.nextOf(head);
  return head;
}

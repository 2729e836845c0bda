/**
 * Samples the evictable keys of a database that has blessed ones.
 *
 * If nearly all keys are blessed, random draws find nothing. A sweep then visits the others in
 * turn, from the end of the table, where new keys are. It starts again once it has met them all.
 */
import { randomEntry } from '../../datastructs/dict-random.js';
import type { Database } from '../database.js';

const DRAWS_MAX = 16;

export class UnblessedSampler {
  /** The entry number, or the expiry slot, below which the sweep continues. */
  private position = 0;
  /** The number of keys that this sweep has yet to meet. */
  private left = 0;

  constructor(
    private readonly isVolatileOnly: boolean,
    private readonly random: () => number,
  ) {}

  /** @param count the number of evictable keys; at least 1 */
  next(db: Database, count: number): number {
    for (let i = 0; i < DRAWS_MAX; i++) {
      const e = randomKey(db, this.isVolatileOnly, this.random);
      if (!db.isBlessed(e)) return e;
    }
    const top = this.isVolatileOnly ? db.content.expires.size : db.dict.entryTop;
    this.position = Math.min(this.position, top);
    const e = --this.left > 0 ? this.sweep(db) : 0;
    if (e !== 0) return e;
    this.position = top;
    this.left = count;
    return this.sweep(db);
  }

  /** @returns the next evictable key, or 0 at the start of the table */
  private sweep({ content: { blessed, dict, expires } }: Database): number {
    while (this.position > 0) {
      if (this.isVolatileOnly) {
        const e = expires.entryOf(--this.position);
        if (!blessed!.has(e)) return e;
      } else {
        this.position = blessed!.unblessedBelow(this.position);
        if (dict.isUsed(this.position)) return this.position;
      }
    }
    return 0;
  }
}

/** A random key, blessed or not. There must be one. */
export function randomKey(db: Database, isVolatileOnly: boolean, random: () => number): number {
  return isVolatileOnly
    ? db.content.expires.entryOf(Math.floor(random() * db.content.expires.size))
    : randomEntry(db.dict, random);
}

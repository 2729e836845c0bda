/**
 * The eviction pool: the best eviction candidates sampled so far.
 *
 *     worst | 3 | 8 | 8 | 40 | 97 | … | best        at most 16, by score
 *
 * Exact LRU would have to examine every key. Evicting the oldest of a random sample approximates
 * it, and keeping the best keys of earlier samples improves the approximation. A sampled key enters
 * the pool if it scores higher than the worst candidate, and eviction takes the best one.
 *
 * A candidate is identified by its entry number and hash. By the time it is taken, the key may have
 * been deleted (and its number reused), accessed again, or changed so that the policy no longer
 * covers it; it is then skipped. Redis (evict.c) does not check for an access.
 *
 * Source: https://redis.io/docs/latest/develop/reference/eviction/#approximated-lru-algorithm
 */
import type { Database } from '../database.js';

export const POOL_SIZE = 16;

export class EvictionPool {
  private count = 0;
  /** Indexes into the arrays below: the occupied ones, worst first, followed by the free ones. */
  private readonly order = Uint8Array.from({ length: POOL_SIZE }, (_, i) => i);
  // Parallel arrays, one element per candidate.
  private readonly scores = new Float64Array(POOL_SIZE);
  private readonly entries = new Int32Array(POOL_SIZE);
  private readonly hashes = new Int32Array(POOL_SIZE);
  private readonly clocks = new Int32Array(POOL_SIZE);
  private readonly databases: (Database | undefined)[] = new Array(POOL_SIZE).fill(undefined);

  /** The database of the key that `take` returned. */
  database: Database | undefined = undefined;

  /** @param isEligible whether the policy allows a key to be evicted now */
  constructor(private readonly isEligible: (db: Database, e: number) => boolean) {}

  /**
   * Adds a key if the pool is not full or the key beats the worst candidate. Allocates nothing.
   * @param score a higher score is evicted sooner
   */
  offer(db: Database, e: number, score: number): void {
    const { count, order, scores } = this;
    if (count === POOL_SIZE && score <= scores[order[0]!]!) return;
    let at = count;
    while (at > 0 && scores[order[at - 1]!]! > score) at--;
    if (this.isKnown(db, e, score, at)) return;
    let place: number;
    if (count < POOL_SIZE) {
      place = order[count]!;
      for (let i = count; i > at; i--) order[i] = order[i - 1]!;
      this.count++;
    } else {
      place = order[0]!;
      at--;
      for (let i = 0; i < at; i++) order[i] = order[i + 1]!;
    }
    order[at] = place;
    scores[place] = score;
    this.entries[place] = e;
    this.hashes[place] = db.dict.hashOf(e);
    this.clocks[place] = db.clockOf(e);
    this.databases[place] = db;
  }

  /**
   * Removes the best candidate that still exists, is still eligible, and has not been accessed since it was sampled.
   * @returns its entry in `database`, or 0 if there is none
   */
  take(): number {
    while (this.count > 0) {
      const place = this.order[--this.count]!;
      const db = this.databases[place]!;
      const e = this.entries[place]!;
      this.databases[place] = undefined;
      if (!db.dict.isUsed(e) || db.dict.hashOf(e) !== this.hashes[place]) continue;
      if (db.clockOf(e) !== this.clocks[place] || !this.isEligible(db, e)) continue;
      this.database = db;
      return e;
    }
    this.database = undefined;
    return 0;
  }

  clear(): void {
    this.databases.fill(undefined);
    this.count = 0;
    this.database = undefined;
  }

  /** Whether the key is already among the candidates with the same score, which end at `at`. */
  private isKnown(db: Database, e: number, score: number, at: number): boolean {
    const { order } = this;
    for (let i = at - 1; i >= 0 && this.scores[order[i]!] === score; i--) {
      if (this.entries[order[i]!] === e && this.databases[order[i]!] === db) return true;
    }
    return false;
  }
}

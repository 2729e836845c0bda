/**
 * Simulated LRU caches of several sizes, which hold the sizes and expiry times of sampled keys.
 *
 * They share one list in order of use. A key has a bit for each cache that holds it, and each cache
 * evicts from its own position in the list. Reuse distances alone would not do: a deletion does not
 * bring evicted keys back, and a TTL starts at the miss that loads the key, which depends on the size.
 */
import type { Dict } from '../../../datastructs/dict.js';

/** The sizes, as multiples of the server's. */
const FACTORS = [0.25, 0.35, 0.5, 0.75, 1, 1.5, 2, 3, 4];
export const ALL_CACHES = (1 << FACTORS.length) - 1;
/** As `Database.expiry` returns it. */
export const NO_TTL = -1;

export class SampledKey {
  older: SampledKey | undefined = undefined;
  newer: SampledKey | undefined = undefined;
  /** The bits of the caches that hold it. */
  heldBy = 0;
  bytes = 0;
  /** The expiry time in each cache, once the key has had a TTL. */
  expiriesMs: number[] | undefined = undefined;
  /** Whether the server had the key when it was last seen. */
  isStored = false;
  /** Whether the server has missed it since, so that the next write only reloads it. */
  wasMissed = false;
  /** Whether it waits for `KeySample.applyWrites`. */
  isWritten = false;
  /** Its expiry time in the server, and the TTL that this came from. */
  expiryMs = NO_TTL;
  ttlMs = NO_TTL;

  constructor(
    readonly dict: Dict,
    readonly hash: number,
  ) {}
}

class ModelCache {
  limitBytes = 0;
  usedBytes = 0;
  /** The cache holds no key that is older than this one. */
  oldest: SampledKey | undefined = undefined;
  /** How many more misses than the server it had, scaled to all keys. Negative for fewer. */
  extraMisses = 0;

  constructor(
    readonly factor: number,
    readonly bit: number,
  ) {}

  release(key: SampledKey): void {
    if ((key.heldBy & this.bit) !== 0) this.usedBytes -= key.bytes;
    key.heldBy &= ~this.bit;
  }

  evict(): void {
    while (this.usedBytes > this.limitBytes && this.oldest !== undefined) {
      this.release(this.oldest);
      this.oldest = this.oldest.newer;
    }
  }
}

export class ModelCaches {
  readonly all: readonly ModelCache[] = FACTORS.map((factor, i) => new ModelCache(factor, 1 << i));
  private newest: SampledKey | undefined = undefined;
  private totalBytes = 0;
  private squaredBytes = 0;

  /** The mean size of the keys, weighted by size: a few large keys make a sample unreliable. */
  get weightedKeyBytes(): number {
    return this.squaredBytes / this.totalBytes;
  }

  /** Makes a key the most recently used. */
  touch(key: SampledKey): void {
    if (key === this.newest) return;
    this.unlink(key);
    key.older = this.newest;
    if (this.newest !== undefined) this.newest.newer = key;
    this.newest = key;
  }

  /** Touches a key, and adds it to the caches that lack it. */
  load(key: SampledKey, now: number): void {
    this.touch(key);
    if (key.heldBy === ALL_CACHES) return;
    this.startTtl(key, ~key.heldBy, now);
    for (const cache of this.all) {
      if ((key.heldBy & cache.bit) !== 0) continue;
      key.heldBy |= cache.bit;
      cache.usedBytes += key.bytes;
      cache.oldest ??= key;
      cache.evict();
    }
  }

  /** @param caches the bits of those in which the key's TTL starts now */
  startTtl(key: SampledKey, caches: number, now: number): void {
    if (key.ttlMs === NO_TTL && key.expiriesMs === undefined) return;
    key.expiriesMs ??= FACTORS.slice().fill(Number.POSITIVE_INFINITY);
    const atMs = key.ttlMs === NO_TTL ? Number.POSITIVE_INFINITY : now + key.ttlMs;
    for (let i = 0; i < FACTORS.length; i++) if ((caches >> i) & 1) key.expiriesMs[i] = atMs;
  }

  expire(key: SampledKey, now: number): void {
    if (key.expiriesMs === undefined) return;
    for (let i = 0; i < FACTORS.length; i++)
      if (key.expiriesMs[i]! < now) this.all[i]!.release(key);
  }

  resize(key: SampledKey, bytes: number): void {
    const grown = bytes - key.bytes;
    if (grown === 0) return;
    this.totalBytes += grown;
    this.squaredBytes += grown * (bytes + key.bytes);
    key.bytes = bytes;
    for (const cache of this.all) {
      if ((key.heldBy & cache.bit) !== 0) cache.usedBytes += grown;
      cache.evict();
    }
  }

  remove(key: SampledKey): void {
    for (const cache of this.all) cache.release(key);
    this.resize(key, 0);
    this.unlink(key);
  }

  private unlink(key: SampledKey): void {
    const { older, newer } = key;
    for (const cache of this.all) if (cache.oldest === key) cache.oldest = newer;
    if (older !== undefined) older.newer = newer;
    if (newer !== undefined) newer.older = older;
    if (this.newest === key) this.newest = older;
    key.newer = undefined;
  }
}

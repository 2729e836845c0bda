/**
 * Simulated caches of several sizes, which hold the sizes and expiry times of sampled keys. They evict as
 * `allkeys-lru` does (keyspace/eviction): by random samples, a pool of candidates and a clock of whole
 * seconds. An exact LRU would be far off for a loop, or for a cache that turns over within seconds.
 *
 * A key has a bit for each cache that holds it. Reuse distances alone would not do: a deletion does not
 * bring evicted keys back, and a TTL starts at the miss that loads the key, which depends on the size.
 */
import type { Dict } from '../../../datastructs/dict.js';
import { POOL_SIZE } from '../../../keyspace/eviction/candidates.js';

/** The sizes, as multiples of the server's. */
const FACTORS = [0.25, 0.35, 0.5, 0.75, 1, 1.5, 2, 3, 4];
export const ALL_CACHES = (1 << FACTORS.length) - 1;
/** As `Database.expiry` returns it. */
export const NO_TTL = -1;
const RANDOM_MAX = 2 ** 30 - 1;

/** What the caches take from the server. */
export interface ModelSettings {
  /** `maxmemory-samples` */
  samples(): number;
  /** Monotonic time in ms. */
  now(): number;
}

export class SampledKey {
  /** The second of its last use. */
  usedAt = 0;
  /** The bits of the caches that hold it. */
  heldBy = 0;
  /** The bits of the caches that have it in `keys`. */
  listedIn = 0;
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
  /** How many more misses than the server it had, scaled to all keys. Negative for fewer. */
  extraMisses = 0;
  /** The keys that it holds, and some that it has released. */
  private keys: SampledKey[] = [];
  private count = 0;
  /** A linear congruential generator. Drawing from the server's would change its seeded replies. */
  private random = 1;
  /** The candidates for eviction, the oldest last, and their `usedAt` when they were sampled. */
  private readonly pool: SampledKey[] = [];
  private readonly poolTimes: number[] = [];

  constructor(
    readonly factor: number,
    readonly bit: number,
    private readonly settings: ModelSettings,
  ) {}

  holds(key: SampledKey): boolean {
    return (key.heldBy & this.bit) !== 0;
  }

  add(key: SampledKey): void {
    key.heldBy |= this.bit;
    this.usedBytes += key.bytes;
    this.count++;
    if ((key.listedIn & this.bit) === 0) this.keys.push(key);
    key.listedIn |= this.bit;
  }

  release(key: SampledKey): void {
    if (!this.holds(key)) return;
    key.heldBy &= ~this.bit;
    this.usedBytes -= key.bytes;
    if (this.keys.length > 2 * --this.count) this.unlistReleased();
  }

  evict(): void {
    while (this.usedBytes > this.limitBytes && this.count > 0) {
      for (let i = this.settings.samples(); i > 0; i--) this.offer(this.randomKey());
      while (this.pool.length > 0) {
        const best = this.pool.pop()!;
        if (this.poolTimes.pop() !== best.usedAt || !this.holds(best)) continue;
        this.release(best);
        break;
      }
    }
  }

  private randomKey(): SampledKey {
    for (;;) {
      this.random = (Math.imul(this.random, 1_664_525) + 1_013_904_223) & RANDOM_MAX;
      const key = this.keys[Math.floor((this.random / (RANDOM_MAX + 1)) * this.keys.length)]!;
      if (this.holds(key)) return key;
    }
  }

  private offer(key: SampledKey): void {
    const { pool, poolTimes } = this;
    const { usedAt } = key;
    const isFull = pool.length === POOL_SIZE;
    if ((isFull && usedAt >= poolTimes[0]!) || pool.includes(key)) return;
    if (isFull) {
      pool.shift();
      poolTimes.shift();
    }
    let at = pool.length;
    for (; at > 0 && poolTimes[at - 1]! < usedAt; at--) {
      pool[at] = pool[at - 1]!;
      poolTimes[at] = poolTimes[at - 1]!;
    }
    pool[at] = key;
    poolTimes[at] = usedAt;
  }

  private unlistReleased(): void {
    for (const key of this.keys) if (!this.holds(key)) key.listedIn &= ~this.bit;
    this.keys = this.keys.filter((key) => this.holds(key));
  }
}

export class ModelCaches {
  readonly all: readonly ModelCache[];
  private totalBytes = 0;
  private squaredBytes = 0;

  constructor(private readonly settings: ModelSettings) {
    this.all = FACTORS.map((factor, i) => new ModelCache(factor, 1 << i, settings));
  }

  /** The mean size of the keys, weighted by size: a few large keys make a sample unreliable. */
  get weightedKeyBytes(): number {
    return this.squaredBytes / this.totalBytes;
  }

  touch(key: SampledKey): void {
    key.usedAt = Math.floor(this.settings.now() / 1000);
  }

  /** Touches a key, and adds it to the caches that lack it. */
  load(key: SampledKey, now: number): void {
    this.touch(key);
    if (key.heldBy === ALL_CACHES) return;
    this.startTtl(key, ~key.heldBy, now);
    for (const cache of this.all) {
      if (cache.holds(key)) continue;
      cache.add(key);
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
      if (cache.holds(key)) cache.usedBytes += grown;
      cache.evict();
    }
  }

  remove(key: SampledKey): void {
    for (const cache of this.all) cache.release(key);
    this.resize(key, 0);
  }
}

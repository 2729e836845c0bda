/**
 * The keys whose hash is below a threshold, which falls to keep their number bounded (fixed-size
 * SHARDS). A key is identified by its dict and hash, so it follows SWAPDB and is lost in a flush.
 *
 * Writes have no hook. A key that a write command looks up is compared with the database afterwards,
 * and a background sweep finds the changes that no command made.
 */
import type { Dict } from '../../../datastructs/dict.js';
import type { Database } from '../../../keyspace/database.js';
import { type ModelCaches, NO_TTL, SampledKey } from './model-caches.js';

const MAX_KEYS = 8192;
/** A full sample is reduced to this share. */
const KEPT_SHARE = 7 / 8;
const HASH_RANGE = 1 << 30;
/** Limits the CPU cost: at most one key in 32 is sampled. */
const MAX_THRESHOLD = HASH_RANGE >> 5;
const SWEPT_AT_ONCE = 128;

export class KeySample {
  size = 0;
  private threshold = MAX_THRESHOLD;
  private readonly tables = new Map<Dict, { db: Database; keys: Map<number, SampledKey> }>();
  /** The keys that write commands have looked up since `applyWrites`. */
  private written: SampledKey[] = [];
  private unswept = this.keys();

  constructor(readonly caches: ModelCaches) {}

  /** The share of all keys that is sampled. */
  get rate(): number {
    return this.threshold / HASH_RANGE;
  }

  covers(hash: number): boolean {
    return hash >>> 2 < this.threshold;
  }

  private *keys(): Generator<SampledKey, undefined> {
    for (const { keys } of this.tables.values()) yield* keys.values();
  }

  find(db: Database, hash: number): SampledKey | undefined {
    return this.tables.get(db.dict)?.keys.get(hash);
  }

  add(db: Database, hash: number): SampledKey {
    const key = new SampledKey(db.dict, hash);
    this.tables.getOrInsertComputed(db.dict, () => ({ db, keys: new Map() })).keys.set(hash, key);
    this.size++;
    return key;
  }

  /** Reads the size and TTL of a key that the server has. */
  update(key: SampledKey, db: Database, e: number, now: number): void {
    this.caches.resize(key, db.memoryBytes(e));
    const expiryMs = db.expiry(e);
    if (expiryMs !== key.expiryMs) {
      key.expiryMs = expiryMs;
      key.ttlMs = expiryMs === NO_TTL ? NO_TTL : Math.max(expiryMs - now, 0);
      // A cache that had a hit would not have received this write.
      if (!key.wasMissed) this.caches.startTtl(key, key.heldBy, now);
    }
    key.isStored = true;
    key.wasMissed = false;
  }

  noteWrite(db: Database, hash: number): void {
    const key = this.find(db, hash) ?? this.add(db, hash);
    if (!key.isWritten) this.written.push(key);
    key.isWritten = true;
  }

  /** @param now the time of the writes */
  applyWrites(now: number): void {
    if (this.written.length === 0) return;
    for (const key of this.written) {
      if (!key.isWritten) continue;
      key.isWritten = false;
      // DEL of an evicted key changes nothing here, but would in a larger cache.
      if (this.refresh(key, now)) this.caches.load(key, now);
      else this.remove(key);
    }
    this.written = [];
  }

  /** Removes the keys of flushed databases, and refreshes some others. */
  sweep(now: number): void {
    for (const [dict, { db, keys }] of this.tables) {
      if (db.dict === dict) continue;
      for (const key of keys.values()) this.remove(key);
      this.tables.delete(dict);
    }
    for (let i = 0; i < SWEPT_AT_ONCE; i++) {
      const key = this.unswept.next().value;
      if (key === undefined) {
        this.unswept = this.keys();
        return;
      }
      if (!this.refresh(key, now) && key.heldBy === 0) this.remove(key);
    }
  }

  /** Reduces a sample that has reached `maxKeys`. @returns whether the rate fell */
  narrow(maxKeys = MAX_KEYS): boolean {
    if (this.size < maxKeys) return false;
    const before = this.threshold;
    for (;;) {
      for (const key of this.keys()) {
        const isNeeded = key.heldBy !== 0 || key.isStored || key.isWritten;
        if (!isNeeded || !this.covers(key.hash)) this.remove(key);
      }
      if (this.size <= maxKeys * KEPT_SHARE) return this.threshold < before;
      this.threshold = Math.floor(this.threshold * KEPT_SHARE);
    }
  }

  /** Returns to the highest rate if few keys are left. @returns whether the rate rose */
  widen(): boolean {
    if (this.size > MAX_KEYS / 8 || this.threshold === MAX_THRESHOLD) return false;
    this.threshold = MAX_THRESHOLD;
    return true;
  }

  /** @returns whether the server has the key */
  private refresh(key: SampledKey, now: number): boolean {
    const { db } = this.tables.get(key.dict)!;
    const e = db.dict === key.dict ? db.dict.findHash(key.hash) : 0;
    this.caches.expire(key, now);
    if (e !== 0) this.update(key, db, e, now);
    // Neither evicted nor expired: it lost its last hash field or its hash slot, for example.
    else if (key.isStored && (key.expiryMs === NO_TTL || key.expiryMs > now))
      for (const cache of this.caches.all) cache.release(key);
    key.isStored = e !== 0;
    return key.isStored;
  }

  private remove(key: SampledKey): void {
    this.caches.remove(key);
    this.tables.get(key.dict)!.keys.delete(key.hash);
    key.isWritten = false;
    this.size--;
  }
}

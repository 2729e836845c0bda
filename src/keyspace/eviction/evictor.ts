/**
 * Chooses the keys to evict according to `maxmemory-policy`. Redis: evict.c.
 *
 *     candidates   allkeys: every key; volatile: keys with a TTL; never a blessed key
 *     order        lru: least recently used; lrm: least recently modified;
 *                  lfu: least frequently used; ttl: nearest expiry time; random;
 *                  adaptive: fewest expected hits per byte (adaptive.ts)
 *
 * Every policy except random samples some keys of each database and keeps the best in the eviction
 * pool (candidates.ts). Sampling picks entry numbers, which are dense, so it is uniform over the
 * keys.
 */

import { idleSeconds, lfuCounter } from '../access-clock.js';
import type { Database } from '../database.js';
import type { Keyspace } from '../keyspace.js';
import { Kind } from '../kinds.js';
import { EvictionPool } from './candidates.js';
import { EntrySampler } from './entry-sampler.js';
import { randomKey, UnblessedSampler } from './unblessed-sampler.js';

export type EvictionOrder = 'none' | 'lru' | 'lrm' | 'lfu' | 'ttl' | 'random' | 'adaptive';

export interface EvictorSettings {
  /** `lfu-decay-time` */
  lfuDecayMinutes(): number;
  /** `maxmemory-samples` */
  samples(): number;
  /** Restricts eviction to keys whose values have objects on V8's heap. */
  readonly takesObjectsOnly?: boolean;
}

/** Maximum number of samples spent on finding one key with heap objects. */
const OBJECT_DRAWS_MAX = 4096;
/** Maximum number of such keys that are compared. Redis limits `maxmemory-samples` to this. */
const OBJECT_SAMPLES_MAX = 64;
/** Multiplies `maxmemory-samples` under an adaptive policy, whose best victims are few large keys. */
const ADAPTIVE_SAMPLES = 3;
const LFU_MAX = 255;
/** Later than any expiry time. */
const LATEST = Number.MAX_SAFE_INTEGER;

export class Evictor {
  private order: EvictionOrder = 'none';
  private isVolatileOnly = false;
  private readonly candidates = new EvictionPool((db, e) => this.isEligible(db, e));
  /** By database number. */
  private readonly samplers: (EntrySampler | undefined)[] = [];
  private readonly unblessedSamplers: (UnblessedSampler | undefined)[] = [];
  /** `lfu-decay-time`, cached for the current `choose` call. */
  private decayMinutes = 0;
  /** The next database to evict from under a random policy (round robin). */
  private nextDatabase = 0;

  /** The database of the key that `choose` returned. */
  database: Database | undefined = undefined;

  constructor(
    private readonly keyspace: Keyspace,
    private readonly settings: EvictorSettings,
  ) {}

  /** @param policy the value of `maxmemory-policy` */
  set policy(policy: string) {
    const [keys, order] = policy.split('-');
    this.order = order === undefined ? 'none' : (order as EvictionOrder);
    this.isVolatileOnly = keys === 'volatile';
    this.candidates.clear();
    this.unblessedSamplers.length = 0;
  }

  /** Whether the policy is `noeviction`. */
  get isIdle(): boolean {
    return this.order === 'none';
  }

  /** Picks the next key to evict. @returns its entry in `database`, or 0 if there is none */
  choose(): number {
    if (this.order === 'none') return 0;
    if (this.order === 'lfu') this.decayMinutes = this.settings.lfuDecayMinutes();
    // The first attempt may find only stale candidates.
    if (this.settings.takesObjectsOnly) return this.chooseObject() || this.chooseObject();
    return this.order === 'random' ? this.chooseAny() : this.chooseBest();
  }

  private chooseBest(): number {
    const { candidates, keyspace } = this;
    for (;;) {
      let keys = 0;
      for (const db of keyspace.databases) {
        const count = this.countOf(db);
        if (count > 0) this.draw(db, count);
        keys += count;
      }
      if (keys === 0) return 0;
      const e = candidates.take();
      if (e !== 0) {
        this.database = candidates.database;
        return e;
      }
    }
  }

  private chooseAny(): number {
    const { databases } = this.keyspace;
    for (let i = 0; i < databases.length; i++) {
      const db = databases[this.nextDatabase++ % databases.length]!;
      const count = this.countOf(db);
      if (count === 0) continue;
      this.database = db;
      return this.sample(db, count);
    }
    return 0;
  }

  private chooseObject(): number {
    const { candidates, keyspace } = this;
    const samples = Math.min(this.samples(), OBJECT_SAMPLES_MAX);
    for (const db of keyspace.databases) {
      for (let i = 0; i < samples; i++) {
        const e = this.drawObject(db);
        if (e === 0) break;
        const score = this.order === 'random' ? keyspace.random() : this.scoreOf(db, e);
        candidates.offer(db, e, score);
      }
    }
    const e = candidates.take();
    this.database = candidates.database;
    return e;
  }

  /** Samples a key with heap objects. @returns its entry, or 0 if none was found */
  private drawObject(db: Database): number {
    const count = this.countOf(db);
    if (count === 0 || db.content.objects.size === 0) return 0;
    for (let left = Math.min(OBJECT_DRAWS_MAX, 16 * count); left > 0; left--) {
      const e = this.sample(db, count);
      if (this.isEligible(db, e)) return e;
    }
    return 0;
  }

  /** One of the `count` keys that the policy may evict. */
  private sample(db: Database, count: number): number {
    const { random } = this.keyspace;
    if (db.content.blessed === undefined) return randomKey(db, this.isVolatileOnly, random);
    this.unblessedSamplers[db.index] ??= new UnblessedSampler(this.isVolatileOnly, random);
    return this.unblessedSamplers[db.index]!.next(db, count);
  }

  private isEligible(db: Database, e: number): boolean {
    if (db.isBlessed(e) || (this.isVolatileOnly && !db.isVolatile(e))) return false;
    if (!this.settings.takesObjectsOnly) return true;
    return db.hasObject(e) && db.kind(e) !== Kind.StringLarge;
  }

  private samples(): number {
    return this.settings.samples() * (this.order === 'adaptive' ? ADAPTIVE_SAMPLES : 1);
  }

  /** The number of keys in a database that the policy may evict. */
  private countOf(db: Database): number {
    if (this.isVolatileOnly) return db.content.expires.size - (db.content.blessed?.volatile ?? 0);
    return db.size - (db.content.blessed?.size ?? 0);
  }

  /** Offers a sample of a database's keys to the pool, or all of them if there are few. */
  private draw(db: Database, count: number): void {
    const { random } = this.keyspace;
    const samples = this.samples();
    if (db.content.blessed !== undefined) {
      for (let i = Math.min(samples, count); i > 0; i--) this.offer(db, this.sample(db, count));
      return;
    }
    if (this.isVolatileOnly) {
      const all = count <= samples;
      const draws = all ? count : samples;
      for (let i = 0; i < draws; i++) {
        this.offer(db, db.content.expires.entryOf(all ? i : Math.floor(random() * count)));
      }
      return;
    }
    const { dict } = db;
    if (count > samples) {
      this.samplers[db.index] ??= new EntrySampler();
      const sampler = this.samplers[db.index]!;
      for (let i = 0; i < samples; i++) this.offer(db, sampler.next(dict, random));
      return;
    }
    for (let e = 1; e < dict.entryTop; e++) if (dict.isUsed(e)) this.offer(db, e);
  }

  private offer(db: Database, e: number): void {
    this.candidates.offer(db, e, this.scoreOf(db, e));
  }

  /** A higher score is evicted sooner. */
  private scoreOf(db: Database, e: number): number {
    if (this.order === 'lru' || this.order === 'lrm') return idleSeconds(db.clockOf(e), db.clock);
    if (this.order === 'ttl') return LATEST - db.expiry(e);
    const { ranking } = this.keyspace;
    if (ranking !== undefined) return ranking.scoreOf(db, e);
    return LFU_MAX - lfuCounter(db.clockOf(e), db.clock, this.decayMinutes);
  }
}

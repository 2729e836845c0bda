/**
 * All databases of a server and the state that they share: the SipHash key, the statistics, the
 * access clock and the observers. Every expired or evicted key is removed here, so that its removal
 * is counted, propagated and notified in one place.
 */

import { DOUBLE_FIELD } from '../datastructs/double-field.js';
import { SipHasher } from '../datastructs/hashing/siphash.js';
import { MemoryMeter } from '../datastructs/memory/memory-meter.js';
import { SegmentPool } from '../datastructs/memory/segment-pool.js';
import type { Work } from '../datastructs/work.js';
import type { ContentOptions } from './content.js';
import { Database } from './database.js';
import { EncodingLimits } from './encoding-limits.js';
import { EventClass } from './event-classes.js';
import type { FieldListener, KeyspaceObserver, RemovalListener, RemovalReason } from './events.js';
import { freeEffort, LAZY_FREE_FROM } from './free-effort.js';
import type { HitRatioEstimate } from './hit-ratio.js';
import { Observers } from './observers.js';
import type { OwnExpiries } from './own-expiries.js';
import { OpenValues } from './packing/open-values.js';

const REMOVAL_CLASS = { expired: EventClass.Expired, evicted: EventClass.Evicted } as const;

export interface KeyspaceOptions extends Pick<ContentOptions, 'debugArena' | 'indexesSlots'> {
  databases: number;
  /** Returns a random number in [0, 1). Seeds the hash function and picks random keys. */
  random: () => number;
  /** Makes the hash function repeatable, and so predictable. */
  hashSeed?: number | undefined;
}

/** An eviction policy that has state of its own (eviction/adaptive.ts). */
export interface KeyRanking {
  /** The memory of its tables. */
  readonly bytes: number;
  /** Called before a key is inserted. @returns its access clock */
  added(db: Database, hash: number): number;
  /** Called before a key is evicted. */
  evicted(db: Database, e: number): void;
  /** A higher score is evicted sooner. */
  scoreOf(db: Database, e: number): number;
}

export class Keyspace {
  readonly databases: Database[];
  /** The result of `makeSpares`, until it has been used or dropped. */
  spares: Database[] = [];
  readonly hasher: SipHasher;
  readonly random: () => number;
  /** The size limits of the compact encodings, shared by all databases. */
  readonly limits = new EncodingLimits();
  /** Counts the memory of all databases, and holds the memory limit if there is one. */
  readonly meter = new MemoryMeter();
  readonly pool = new SegmentPool();
  readonly openValues: OpenValues;
  /** The number of keys at which a database is full. It leaves some of the 2^31 entry numbers for the delay of eviction. */
  maxKeys = 2_100_000_000;
  /** Whether any observer is registered. Check this before calling `observers`. */
  observed = false;
  readonly observers = new Observers();
  /** Whether an observer wants the events `overwritten` and `type_changed`. */
  notifiesReplaced = false;
  fieldListener: FieldListener | undefined = undefined;
  /** Propagates removals that no command caused. */
  removals: RemovalListener | undefined = undefined;
  /**
   * Whether expired keys are hidden rather than removed, because writes are paused or the master
   * decides when keys expire. Lookups check it; see Call.removesExpired.
   */
  expiryHeld = false;
  /** DEBUG SET-ALLOW-ACCESS-EXPIRED: commands see expired keys and hash fields. */
  showsExpired = false;
  /**
   * Keys that are removed despite `expiryHeld`: those whose TTL was set by a client of this
   * writable replica.
   */
  ownExpiries: OwnExpiries | undefined = undefined;
  /** Set while `hit-ratio-estimation` is on. */
  hitRatio: HitRatioEstimate | undefined = undefined;
  /** Defined under an adaptive policy. */
  ranking: KeyRanking | undefined = undefined;

  // Counters, for INFO stats.
  hits = DOUBLE_FIELD;
  misses = DOUBLE_FIELD;
  expired = DOUBLE_FIELD;
  /** The part of `expired` that active expiry removed, as opposed to lazy expiry on access. */
  expiredByCycle = DOUBLE_FIELD;
  /** Expired hash fields. */
  expiredFields = DOUBLE_FIELD;
  expiredFieldsByCycle = DOUBLE_FIELD;
  /** Evicted keys. */
  evicted = DOUBLE_FIELD;
  /** Large values that count as lazily freed, plus keys flushed asynchronously. */
  lazyFreed = DOUBLE_FIELD;
  /** `lazyfree-lazy-expire`, `lazyfree-lazy-eviction` and `lazyfree-lazy-server-del`. */
  expiresLazily = false;
  evictsLazily = false;
  private replacesLazily = false;
  private readonly countReplaced = (db: Database, e: number) => this.noteLazy(db, e);

  constructor(options: KeyspaceOptions) {
    this.resetCounters();
    const { databases, debugArena, hashSeed, indexesSlots, random } = options;
    this.random = random;
    const half = () => hashSeed ?? random() * 0x100000000;
    this.hasher = new SipHasher(half(), half());
    this.openValues = new OpenValues(this.hasher, debugArena);
    const { meter, openValues, pool } = this;
    const shared = { debugArena, indexesSlots, meter, openValues, pool };
    this.databases = [];
    for (let i = 0; i < databases; i++)
      this.databases.push(new Database(i, this.hasher, this.limits, shared));
  }

  /**
   * Creates a full set of empty databases for data that may replace the current data
   * (`replaceAll`). Their memory counts towards the same meter.
   */
  makeSpares(): Database[] {
    this.spares = this.databases.map(({ clock, discarded, options }, index) => {
      const spare = new Database(index, this.hasher, this.limits, options, discarded);
      spare.clock = clock;
      return spare;
    });
    return this.spares;
  }

  /** The databases, followed by the spare ones while those exist. */
  get withSpares(): readonly Database[] {
    return this.spares.length === 0 ? this.databases : [...this.databases, ...this.spares];
  }

  /** The number of keys in a hash slot, in all databases. Only for cluster mode. */
  keysInSlot(slot: number): number {
    let count = 0;
    for (const { slotIndex } of this.databases) count += slotIndex.count(slot);
    return count;
  }

  /** Bytes of all keys, values and tables. Recomputes the total that `meter` tracks. */
  get usedBytes(): number {
    let total = 0;
    for (const db of this.databases) total += db.content.usedBytes;
    return total;
  }

  /** The size of the arenas, including what a flush with loans has not freed yet. */
  get arenaBytes(): number {
    return this.databases.reduce(
      (sum, { content }) => sum + content.arenas.sum('capacityBytes'),
      0,
    );
  }

  /** `usedBytes` plus the unused capacity of the arenas. */
  get capacityBytes(): number {
    let total = 0;
    for (const { content } of this.databases) {
      const { arenas, usedBytes } = content;
      total += usedBytes + arenas.sum('capacityBytes') - arenas.sum('usedBytes');
    }
    return total;
  }

  resetCounters(): void {
    this.hits = 0;
    this.misses = 0;
    this.expired = 0;
    this.expiredByCycle = 0;
    this.expiredFields = 0;
    this.expiredFieldsByCycle = 0;
    this.evicted = 0;
    this.lazyFreed = 0;
  }

  /** Sets the access clock that new entries get, in all databases. */
  setClock(clock: number): void {
    for (const db of this.databases) db.clock = clock;
  }

  setRanking(ranking: KeyRanking | undefined): void {
    this.ranking = ranking;
    for (const db of this.databases) db.ranking = ranking;
  }

  addObserver(observer: KeyspaceObserver): void {
    this.observers.add(observer);
    this.observed = true;
  }

  removeObserver(observer: KeyspaceObserver): void {
    this.observers.remove(observer);
    this.observed = this.observers.count > 0;
  }

  /** Removes an expired key, propagates the removal and notifies observers. */
  expire(db: Database, e: number): void {
    this.expired++;
    this.noteExpired(db, e);
    this.removeAndPropagate(db, e, 'expired');
  }

  /**
   * Applies `lazyfree-lazy-server-del`, which covers values that commands delete as a side effect.
   */
  setReplacesLazily(isLazy: boolean): void {
    this.replacesLazily = isLazy;
    for (const db of this.databases) db.onReplaced = isLazy ? this.countReplaced : undefined;
  }

  /** Updates the lazy-free count for a key that a command is about to delete as a side effect. */
  noteReplaced(db: Database, e: number): void {
    if (this.replacesLazily) this.noteLazy(db, e);
  }

  /** Removes a key as a side effect of a command that replaces it. */
  removeReplaced(db: Database, e: number): void {
    this.noteReplaced(db, e);
    db.remove(e);
  }

  /** Updates the lazy-free count for a key that is about to be removed as expired. */
  noteExpired(db: Database, e: number): void {
    if (this.expiresLazily) this.noteLazy(db, e);
  }

  /** Counts a value that is about to be freed as lazily freed, if it is large enough. */
  noteLazy(db: Database, e: number): void {
    if (freeEffort(db, e) > LAZY_FREE_FROM) this.lazyFreed++;
  }

  /** The number of discarded pieces of memory that have not been released yet. */
  get pendingPieces(): number {
    let pieces = 0;
    for (const db of this.databases) pieces += db.discardedPieces;
    return pieces;
  }

  /** Whether a flush with loans has left keys to free (loans.ts). */
  get hasRemains(): boolean {
    return this.databases.some(({ discarded }) => discarded.remains.length > 0);
  }

  /** Frees the blocks of the collections that have been deleted so far. */
  *freeDeleted(): Work {
    for (const { discarded } of this.databases) while (discarded.freeRemains()) yield;
    for (const { content } of this.databases)
      for (const { lazyFree } of content.arenas.all)
        if (lazyFree.length > 0) yield* lazyFree.catchUp();
  }

  /** Evicts a key, propagates the removal and notifies observers. */
  evict(db: Database, e: number): void {
    this.evicted++;
    this.hitRatio?.beforeEviction(db, e);
    this.ranking?.evicted(db, e);
    if (this.evictsLazily) this.noteLazy(db, e);
    this.removeAndPropagate(db, e, 'evicted');
  }

  /** Removes a key whose hash slot belongs to another node, and propagates the removal. */
  disown(db: Database, e: number): void {
    this.removeAndPropagate(db, e, 'disowned');
  }

  /** Removes a key on the server's own initiative. */
  private removeAndPropagate(db: Database, e: number, why: RemovalReason): void {
    if (!this.observed && this.removals === undefined) {
      db.remove(e);
      return;
    }
    const key = db.keyName(e);
    db.remove(e);
    this.removals?.keyRemoved(db, key, why);
    if (!this.observed) return;
    this.observers.keyChanged(db, key, 'server');
    // A disowned key still exists on another node, so it raises no keyspace event.
    if (why !== 'disowned') this.observers.keyEvent(db, REMOVAL_CLASS[why], why, key);
  }

  /** Whether a snapshot is running. */
  get isBeingSaved(): boolean {
    return this.databases.some((db) => db.cut !== undefined);
  }

  /**
   * Replaces all databases and discards the old keys. The caller must switch clients to the new
   * databases; a stale reference sees an empty one.
   * @param spares from `makeSpares`
   */
  replaceAll(spares: readonly Database[]): void {
    this.spares = [];
    for (const [i, next] of spares.entries()) {
      const old = this.databases[i]!;
      this.databases[i] = next;
      next.onReplaced = old.onReplaced;
      next.ranking = old.ranking;
      next.waiters = old.waiters;
      old.waiters = undefined;
      next.waiters?.replaced(next);
      old.retire();
    }
  }

  /** Discards databases from `makeSpares` that are not going to be used. */
  dropSpares(spares: readonly Database[]): void {
    this.spares = [];
    for (const spare of spares) spare.retire();
  }

  /** Implements SWAPDB: clients that have selected one database see the other's keys. */
  swap(a: number, b: number): void {
    const { databases } = this;
    const first = databases[b]!;
    const second = databases[a]!;
    databases[a] = first;
    databases[b] = second;
    first.index = a;
    second.index = b;
    // Blocked clients stay with the database index.
    [first.waiters, second.waiters] = [second.waiters, first.waiters];
    first.waiters?.replaced(first);
    second.waiters?.replaced(second);
  }
}

/**
 * All databases of a server, and what they have in common: the hash key, the counters, the access
 * clock, and the one place where a key that is due is removed.
 */
import { DOUBLE_FIELD } from '../datastructs/double-field.js';
import { SipHasher } from '../datastructs/hashing/siphash.js';
import { MemoryMeter } from '../datastructs/memory/memory-meter.js';
import { Database } from './database.js';
import { EncodingLimits } from './encoding-limits.js';
import {
  EventClass,
  type FieldListener,
  type KeyspaceObserver,
  type RemovalListener,
  type RemovalReason,
} from './events.js';
import { freeEffort, LAZY_FREE_FROM } from './free-effort.js';
import { Observers } from './observers.js';
import type { OwnExpiries } from './own-expiries.js';

const REMOVAL_CLASS = { expired: EventClass.Expired, evicted: EventClass.Evicted } as const;

export interface KeyspaceOptions {
  databases: number;
  /** A random number in [0, 1): seeds the hash, draws random keys. */
  random: () => number;
  /** Check the arenas' every free; slow. For tests. */
  debugArena?: boolean;
  /** Whether the keys of each hash slot are to be known: on a node of a cluster. */
  indexesSlots?: boolean;
}

export class Keyspace {
  readonly databases: Database[];
  readonly hasher: SipHasher;
  readonly random: () => number;
  /** Up to which size collections stay compact, in all databases. */
  readonly limits = new EncodingLimits();
  /** Counts what all databases use; who limits memory has a limit set. */
  readonly meter = new MemoryMeter();
  /** Whether anyone wants to be told of changes: to be asked before `observers` is called. */
  observed = false;
  readonly observers = new Observers();
  /** Whether an observer wants the events `overwritten` and `type_changed`. */
  tellsReplaced = false;
  fieldListener: FieldListener | undefined = undefined;
  /** Who propagates what is removed without a command. */
  removals: RemovalListener | undefined = undefined;
  /**
   * Whether keys that are due stay where they are, unseen: nothing may change (a pause), or another server
   * says when they go. Who comes across one asks; see Call.removesExpired.
   */
  expiryHeld = false;
  /** Keys that go all the same: of a writable replica, whose clients have given them their time to live. */
  ownExpiries: OwnExpiries | undefined = undefined;

  // Counters, for INFO stats.
  hits = DOUBLE_FIELD;
  misses = DOUBLE_FIELD;
  expired = DOUBLE_FIELD;
  /** Of those, found by the cycle and not by an access. */
  expiredByCycle = DOUBLE_FIELD;
  /** Fields of hashes. */
  expiredFields = DOUBLE_FIELD;
  /** Keys that went because memory was full. */
  evicted = DOUBLE_FIELD;
  /** Values that were big and allowed to be freed lazily, and keys flushed so. */
  lazyFreed = DOUBLE_FIELD;
  /** Whether what expires and is evicted is allowed to (lazyfree-lazy-expire, lazyfree-lazy-eviction). */
  expiresLazily = false;
  evictsLazily = false;
  private replacesLazily = false;
  private readonly countReplaced = (db: Database, e: number) => this.noteLazy(db, e);

  constructor(private readonly options: KeyspaceOptions) {
    this.hits = 0;
    this.misses = 0;
    this.expired = 0;
    this.expiredByCycle = 0;
    this.expiredFields = 0;
    this.evicted = 0;
    this.lazyFreed = 0;
    const { random } = options;
    this.random = random;
    this.hasher = new SipHasher(random() * 0x100000000, random() * 0x100000000);
    this.databases = [];
    for (let i = 0; i < options.databases; i++) this.databases.push(this.makeDatabase(i));
  }

  private makeDatabase(index: number): Database {
    const { debugArena, indexesSlots } = this.options;
    return new Database(index, this.hasher, this.limits, debugArena, this.meter, indexesSlots);
  }

  /**
   * Empty databases, as many as there are, for data that may take the place of these (`replaceAll`). What
   * they take is counted with the rest.
   */
  makeSpares(): Database[] {
    return this.databases.map(({ clock }, index) => {
      const spare = this.makeDatabase(index);
      spare.clock = clock;
      return spare;
    });
  }

  /** Bytes of all keys and values, their tables included: what `meter` counts, summed up anew. */
  get usedBytes(): number {
    let total = 0;
    for (const db of this.databases) total += db.usedBytes;
    return total;
  }

  /** As `usedBytes`, with what the arenas hold and nobody uses. */
  get capacityBytes(): number {
    let total = 0;
    for (const { arena, usedBytes } of this.databases) {
      total += usedBytes + arena.capacityBytes - arena.usedBytes;
    }
    return total;
  }

  resetCounters(): void {
    this.hits = 0;
    this.misses = 0;
    this.expired = 0;
    this.expiredByCycle = 0;
    this.expiredFields = 0;
    this.evicted = 0;
    this.lazyFreed = 0;
  }

  /** Gives all databases the access clock that new entries get. */
  setClock(clock: number): void {
    for (const db of this.databases) db.clock = clock;
  }

  /** From now on this observer is told of changes. */
  addObserver(observer: KeyspaceObserver): void {
    this.observers.add(observer);
    this.observed = true;
  }

  removeObserver(observer: KeyspaceObserver): void {
    this.observers.remove(observer);
    this.observed = this.observers.count > 0;
  }

  /** A key's time has come: it goes, and whoever has to know of it is told. */
  expire(db: Database, e: number): void {
    this.expired++;
    this.noteExpired(db, e);
    this.removeUnasked(db, e, 'expired');
  }

  /** Says whether values that commands replace by the way may be freed lazily (lazyfree-lazy-server-del). */
  setReplacesLazily(isLazy: boolean): void {
    this.replacesLazily = isLazy;
    for (const db of this.databases) db.onReplaced = isLazy ? this.countReplaced : undefined;
  }

  /** Counts a key that a command is about to remove by the way, to put another in its place for one. */
  noteReplaced(db: Database, e: number): void {
    if (this.replacesLazily) this.noteLazy(db, e);
  }

  /** Removes a key that a command replaces by the way. */
  removeReplaced(db: Database, e: number): void {
    this.noteReplaced(db, e);
    db.remove(e);
  }

  /** Counts a key that is about to be removed because its time is set to what is past. */
  noteExpired(db: Database, e: number): void {
    if (this.expiresLazily) this.noteLazy(db, e);
  }

  /** Counts a key's value, which is about to be freed and may be lazily, if it is big. */
  noteLazy(db: Database, e: number): void {
    if (freeEffort(db, e) > LAZY_FREE_FROM) this.lazyFreed++;
  }

  /** Pieces of memory that nothing needs any more and that were not yet given back. */
  get pendingPieces(): number {
    let pieces = 0;
    for (const db of this.databases) pieces += db.discardedPieces;
    return pieces;
  }

  /** Memory is full: a key makes room, and whoever has to know of it is told. */
  evict(db: Database, e: number): void {
    this.evicted++;
    if (this.evictsLazily) this.noteLazy(db, e);
    this.removeUnasked(db, e, 'evicted');
  }

  /** A key's slot is another node's: it goes, and whoever has to know of it is told. */
  disown(db: Database, e: number): void {
    this.removeUnasked(db, e, 'disowned');
  }

  /** Removes a key though no command says so. */
  private removeUnasked(db: Database, e: number, why: RemovalReason): void {
    if (!this.observed && this.removals === undefined) {
      db.remove(e);
      return;
    }
    const key = db.keyName(e);
    db.remove(e);
    this.removals?.keyRemoved(db, key, why);
    if (!this.observed) return;
    this.observers.keyChanged(db, key, 'server');
    // It still exists, on another node: there is no event for that.
    if (why !== 'disowned') this.observers.keyEvent(db, REMOVAL_CLASS[why], why, key);
  }

  /** Whether a snapshot is being taken: nothing may be moved about. */
  get isBeingSaved(): boolean {
    return this.databases.some((db) => db.cut !== undefined);
  }

  /**
   * Puts other databases in the place of all that there are, whose keys are thrown away. Clients of the old
   * ones must be given the new; whoever still looks at an old one finds it empty.
   * @param spares from `makeSpares`
   */
  replaceAll(spares: readonly Database[]): void {
    for (const [i, next] of spares.entries()) {
      const old = this.databases[i]!;
      this.databases[i] = next;
      next.onReplaced = old.onReplaced;
      next.waiters = old.waiters;
      old.waiters = undefined;
      next.waiters?.replaced(next);
      old.retire(next);
    }
  }

  /** Throws the data away that were to take the place of the present ones. */
  dropSpares(spares: readonly Database[]): void {
    for (const [i, spare] of spares.entries()) spare.retire(this.databases[i]!);
  }

  /** Exchanges two databases' content; clients that use one of them see the other's keys. */
  swap(a: number, b: number): void {
    const { databases } = this;
    const first = databases[b]!;
    const second = databases[a]!;
    databases[a] = first;
    databases[b] = second;
    first.index = a;
    second.index = b;
    // Who waits, waits in the number.
    [first.waiters, second.waiters] = [second.waiters, first.waiters];
    first.waiters?.replaced(first);
    second.waiters?.replaced(second);
  }
}

/**
 * What a change of the keyspace tells others: WATCH, client-side caching, keyspace notifications,
 * blocked clients. Who listens says so (observers.ts); while nobody does, `Keyspace` doesn't call
 * anybody.
 */
import type { Database } from './database.js';

/** Classes of `notify-keyspace-events`, one bit each (letters in Redis's documentation). */
export const EventClass = {
  /** g: DEL, EXPIRE, RENAME and others that know no type */
  Generic: 1 << 2,
  /** $ */
  String: 1 << 3,
  /** l */
  List: 1 << 4,
  /** s */
  Set: 1 << 5,
  /** h */
  Hash: 1 << 6,
  /** z */
  Zset: 1 << 7,
  /** x: a key expired */
  Expired: 1 << 8,
  /** e: a key was evicted */
  Evicted: 1 << 9,
  /** t */
  Stream: 1 << 10,
  /** m: a key was looked for and not there */
  KeyMiss: 1 << 11,
  /** d */
  Module: 1 << 13,
  /** n: a key was created */
  New: 1 << 14,
  /** o: a key's value was replaced as a whole, … */
  Overwritten: 1 << 20,
  /** c: … by one of another type */
  TypeChanged: 1 << 21,
  /** a */
  Array: 1 << 22,
} as const;

export interface KeyspaceObserver {
  /**
   * A key's value or time to live has changed, or it came or went.
   * @param by server: what was due has gone, or the key had to make room; no client has said so
   */
  keyChanged(db: Database, key: Uint8Array, by: 'command' | 'server'): void;
  /** Something with a name has happened to a key. */
  keyEvent(db: Database, eventClass: number, event: string, key: Uint8Array): void;
  /** All keys of this database (all databases: undefined) are about to go. */
  flushed(db: Database | undefined): void;
  /** Two databases are about to exchange their numbers: who uses one sees the other's keys. */
  swapped(a: Database, b: Database): void;
}

/** Told which fields the next event of a hash is about. */
export interface FieldListener {
  fieldChanged(field: Uint8Array): void;
}

/** Why a key goes though no command says so: it was due, memory was full, or its slot is another node's. */
export type RemovalReason = 'expired' | 'evicted' | 'disowned';

/**
 * Told of what the server removes though no command says so, which others (the append-only file,
 * replicas) would not know of. Apart from the observers, for whoever propagates needs nothing else.
 */
export interface RemovalListener {
  keyRemoved(db: Database, key: Uint8Array, why: RemovalReason): void;
  /** A field of a hash was removed: it was due. */
  fieldRemoved(db: Database, key: Uint8Array, field: Uint8Array): void;
}

/**
 * The listener interfaces for keyspace changes, used by WATCH, client-side caching, keyspace
 * notifications and propagation. Observers register in observers.ts; while there are none,
 * `Keyspace` makes no calls.
 */
import type { Database } from './database.js';

export interface KeyspaceObserver {
  /**
   * A key was created or removed, or its value or TTL changed.
   * @param by 'server' if no command caused the change, as with expiry and eviction
   */
  keyChanged(db: Database, key: Uint8Array, by: 'command' | 'server'): void;
  /** A keyspace notification event, such as `set` or `expired`. */
  keyEvent(db: Database, eventClass: number, event: string, key: Uint8Array): void;
  /** Called before a database is flushed; `db` is undefined when all are. */
  flushed(db: Database | undefined): void;
  /** Called before SWAPDB exchanges two databases. */
  swapped(a: Database, b: Database): void;
}

/** Receives the fields that the next hash or set event refers to. */
export interface FieldListener {
  fieldChanged(field: Uint8Array): void;
}

/**
 * Why the server removed a key on its own: it expired, it was evicted, or its hash slot belongs to
 * another node.
 */
export type RemovalReason = 'expired' | 'evicted' | 'disowned';

/**
 * Notified of removals that no command caused, so that they can be propagated to the AOF and
 * replicas. It is separate from KeyspaceObserver because propagation needs no other events.
 */
export interface RemovalListener {
  keyRemoved(db: Database, key: Uint8Array, why: RemovalReason): void;
  /** A hash field or set member expired and was removed. */
  fieldRemoved(db: Database, key: Uint8Array, field: Uint8Array, command: 'HDEL' | 'SREM'): void;
}

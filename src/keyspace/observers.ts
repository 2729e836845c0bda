/**
 * The active observers of a keyspace: WATCH, client-side caching and keyspace notifications. Each
 * registers only while it has a reason to listen. With no observer, callers skip this class
 * (`Keyspace.observed`), so a write has no further cost.
 */
import type { Database } from './database.js';
import type { KeyspaceObserver } from './events.js';

export class Observers implements KeyspaceObserver {
  /** In notification order. */
  private active: KeyspaceObserver[] = [];

  get count(): number {
    return this.active.length;
  }

  /** Does nothing if the observer is already registered. */
  add(observer: KeyspaceObserver): void {
    if (!this.active.includes(observer)) this.active = [...this.active, observer];
  }

  remove(observer: KeyspaceObserver): void {
    if (!this.active.includes(observer)) return;
    this.active = this.active.filter((other) => other !== observer);
  }

  keyChanged(db: Database, key: Uint8Array, by: 'command' | 'server'): void {
    for (const observer of this.active) observer.keyChanged(db, key, by);
  }

  keyEvent(db: Database, eventClass: number, event: string, key: Uint8Array): void {
    for (const observer of this.active) observer.keyEvent(db, eventClass, event, key);
  }

  flushed(db: Database | undefined): void {
    for (const observer of this.active) observer.flushed(db);
  }

  swapped(a: Database, b: Database): void {
    for (const observer of this.active) observer.swapped(a, b);
  }
}

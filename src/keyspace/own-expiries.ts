/**
 * Expires keys whose TTL was set by a client of a writable replica. A replica normally waits for
 * its master to delete expired keys, but the master does not know these TTLs.
 *
 *     client         SET k v EX 10       record k with its expiry time
 *     expire cycle   that time passes    remove k, if it still has exactly that expiry time
 *
 * A key with a different expiry time has been changed since, perhaps by the master, and is left
 * alone. Records therefore need no cleanup when keys are changed, deleted or replaced by a full
 * sync.
 *
 * Source of the behaviour: the comment on slaveKeysWithExpire in Redis 7.2's expire.c
 */

import { SLICE_US } from '../datastructs/slice-lengths.js';
import type { Database } from './database.js';

const LOOKS_PER_CLOCK = 64;

/** Removes expired keys. Implemented by Keyspace. */
interface Expirer {
  expire(db: Database, e: number): void;
}

export class OwnExpiries {
  /** Expiry times in Unix ms, by database and key name (latin1). */
  private readonly times = new Map<Database, Map<string, number>>();

  constructor(private readonly keyspace: Expirer) {}

  /** The number of tracked keys. */
  get size(): number {
    let size = 0;
    for (const keys of this.times.values()) size += keys.size;
    return size;
  }

  /** Records the TTL that a client has just set on this key. */
  note(db: Database, e: number): void {
    let keys = this.times.get(db);
    if (keys === undefined) {
      keys = new Map();
      this.times.set(db, keys);
    }
    keys.set(db.keyName(e).toString('latin1'), db.expiry(e));
  }

  /**
   * Removes the tracked keys that have expired, for at most one time slice.
   * @param now Unix ms
   * @param micros a monotonic clock
   */
  run(now: number, micros: () => number): void {
    const end = micros() + SLICE_US.replicaExpire;
    for (const [db, keys] of this.times) {
      const { size } = keys;
      let looks = 0;
      for (const [name, atMs] of keys) {
        if (looks === size || (looks > 0 && looks % LOOKS_PER_CLOCK === 0 && micros() >= end))
          break;
        looks++;
        keys.delete(name);
        if (atMs < now) this.end(db, Buffer.from(name, 'latin1'), atMs);
        // Re-insert at the end, so that the next run starts with the keys not yet examined.
        else keys.set(name, atMs);
      }
      if (keys.size === 0) this.times.delete(db);
    }
  }

  private end(db: Database, key: Buffer, atMs: number): void {
    const e = db.find(key, 0, key.length, 0);
    if (e !== 0 && db.isVolatile(e) && db.expiry(e) === atMs) this.keyspace.expire(db, e);
  }
}

/**
 * Times to live that clients of a writable replica have given. Its master doesn't know of them, so nobody
 * would say when these keys go: the replica removes them itself. All other keys go when the master says so.
 *
 *     a client   SET k v EX 10      noted: k goes at that instant
 *     the cycle  the time has come  k goes, if it still has that very time to live
 *
 * A key that has another time by then was changed since, by the master perhaps, and is none of these. So
 * nothing has to be taken back when keys change, go, or are replaced by a master's data.
 *
 * Source of the behaviour: the comment on slaveKeysWithExpire in Redis 7.2's expire.c
 */

import { SLICE_US } from '../datastructs/slice-lengths.js';
import type { Database } from './database.js';

const LOOKS_PER_CLOCK = 64;

/** Who removes keys whose time has come. */
interface Expirer {
  expire(db: Database, e: number): void;
}

export class OwnExpiries {
  /** By database and key (latin1), when it goes, Unix ms. */
  private readonly times = new Map<Database, Map<string, number>>();

  constructor(private readonly keyspace: Expirer) {}

  /** How many keys are waited for. */
  get size(): number {
    let size = 0;
    for (const keys of this.times.values()) size += keys.size;
    return size;
  }

  /** A client has given this key a time to live. */
  note(db: Database, e: number): void {
    let keys = this.times.get(db);
    if (keys === undefined) {
      keys = new Map();
      this.times.set(db, keys);
    }
    keys.set(db.keyName(e).toString('latin1'), db.expiry(e));
  }

  /**
   * Removes those that are due; if there are very many keys, some now and the rest later.
   * @param now Unix ms @param micros a clock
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
        // Behind all others: next time these have their turn first.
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

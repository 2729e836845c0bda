/**
 * The clients blocked on each key of one database, in FIFO order (`blocking_keys` in Redis).
 *
 *     hash of "jobs" ──> KeyQueue "jobs": BLPOP of client 7, BLMOVE of client 9, BLPOP of client 3
 *     hash of "mail" ──> KeyQueue "mail": BLPOP of client 7
 *
 * A queue exists only while it has clients, and the database references its queues only while there
 * are any. A write to a key without blocked clients costs one hash and allocates nothing. Keys are
 * untrusted input, so the keyspace's keyed hash is used.
 *
 * The queues belong to the database index: after SWAPDB they refer to the swapped-in keys.
 */

import { sameBytes } from '../../datastructs/memory/move-bytes.js';
import { ownBytes } from '../../datastructs/memory/own-bytes.js';
import { SteadyMap } from '../../datastructs/steady-map.js';
import type { Database } from '../../keyspace/database.js';
import type { KeyWaiters } from '../../keyspace/key-waiters.js';

/** A blocked client. */
export interface Waiting {
  /** Whether deleting a key also wakes it. */
  readonly onDeletion: boolean;
}

export class KeyQueue<W extends Waiting> {
  /** In arrival order. A Set preserves that and removes any member in O(1). */
  readonly waiting = new Set<W>();
  /** The number of clients that a deletion wakes. */
  onDeletion = 0;
  /** Whether the queue is already scheduled to be served. */
  isReady = false;
  /** The next queue whose key has the same hash. */
  next: KeyQueue<W> | undefined = undefined;

  constructor(
    readonly home: KeyQueues<W>,
    readonly key: Buffer,
    readonly hash: number,
  ) {}

  /** The kind of the key's current value; 0 if it is missing or expired. */
  kind(nowMs: number): number {
    const { db } = this.home;
    const e = db.find(this.key, 0, this.key.length, this.hash);
    if (e === 0 || (db.isVolatile(e) && db.expiry(e) < nowMs)) return 0;
    return db.kind(e);
  }

  leave(one: W): void {
    if (!this.waiting.delete(one)) return;
    if (one.onDeletion) this.onDeletion--;
    if (this.waiting.size === 0) this.home.remove(this);
  }
}

export class KeyQueues<W extends Waiting> implements KeyWaiters<Database> {
  /** The number of keys that clients are blocked on. */
  size = 0;
  private readonly byHash = new SteadyMap<number, KeyQueue<W>>();

  /** @param onReady called once when a queue becomes ready */
  constructor(
    public db: Database,
    private readonly onReady: (queue: KeyQueue<W>) => void,
  ) {}

  /** The number of keys whose deletion wakes a client. */
  get onDeletionSize(): number {
    let count = 0;
    for (const queue of this.all()) if (queue.onDeletion > 0) count++;
    return count;
  }

  /** Appends a client to a key's queue, unless it is already there. @returns the queue */
  enter(one: W, key: Uint8Array, off: number, len: number): KeyQueue<W> {
    const queue = this.find(key, off, len) ?? this.create(ownBytes(key, off, len));
    if (queue.waiting.has(one)) return queue;
    queue.waiting.add(one);
    if (one.onDeletion) queue.onDeletion++;
    return queue;
  }

  /** Removes an empty queue. */
  remove(queue: KeyQueue<W>): void {
    const { byHash, db } = this;
    const first = byHash.get(queue.hash)!;
    if (first !== queue) {
      let before = first;
      while (before.next !== queue) before = before.next!;
      before.next = queue.next;
    } else if (queue.next !== undefined) byHash.set(queue.hash, queue.next);
    else byHash.delete(queue.hash);
    if (--this.size === 0) db.waiters = undefined;
  }

  // ---- KeyWaiters

  keyAdded(key: Uint8Array, off: number, len: number): void {
    const queue = this.find(key, off, len);
    if (queue !== undefined) this.ready(queue);
  }

  keyRemoved(key: Uint8Array, off: number, len: number): void {
    const queue = this.find(key, off, len);
    if (queue !== undefined && queue.onDeletion > 0) this.ready(queue);
  }

  cleared(): void {
    for (const queue of this.all())
      if (queue.onDeletion > 0 && has(this.db, queue)) this.ready(queue);
  }

  replaced(db: Database): void {
    const before = this.db;
    this.db = db;
    for (const queue of this.all()) {
      if (has(db, queue) || (queue.onDeletion > 0 && has(before, queue))) this.ready(queue);
    }
  }

  /** Schedules a queue to be served after the current command. */
  ready(queue: KeyQueue<W>): void {
    if (queue.isReady) return;
    queue.isReady = true;
    this.onReady(queue);
  }

  find(key: Uint8Array, off: number, len: number): KeyQueue<W> | undefined {
    let queue = this.byHash.get(this.db.hasher.hash(key, off, len));
    while (queue !== undefined && !isKey(queue.key, key, off, len)) queue = queue.next;
    return queue;
  }

  private create(key: Buffer): KeyQueue<W> {
    const { byHash, db } = this;
    const hash = db.hasher.hash(key, 0, key.length);
    const queue = new KeyQueue<W>(this, key, hash);
    queue.next = byHash.get(hash);
    byHash.set(hash, queue);
    if (this.size++ === 0) db.waiters = this;
    return queue;
  }

  private *all(): Generator<KeyQueue<W>> {
    for (const first of this.byHash.values()) {
      for (let queue: KeyQueue<W> | undefined = first; queue !== undefined; queue = queue.next) {
        yield queue;
      }
    }
  }
}

function has<W extends Waiting>(db: Database, { key, hash }: KeyQueue<W>): boolean {
  return db.find(key, 0, key.length, hash) !== 0;
}

function isKey(own: Buffer, key: Uint8Array, off: number, len: number): boolean {
  return own.length === len && sameBytes(own, 0, key, off, len);
}

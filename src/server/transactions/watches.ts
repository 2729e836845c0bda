/**
 * Watched keys, the optimistic locking of WATCH (touchWatchedKey in Redis). Changing a watched key
 * marks every client that watches it, and that client's EXEC then replies with a null.
 *
 *     (database, key) -> the watches on that key      client -> its watches
 *
 * A key that had already expired when it was watched counts as missing, so deleting it is not a
 * change. A key that expires afterwards counts as changed, whether or not it has been deleted yet.
 *
 * The keyspace is observed only while at least one key is watched.
 */

import { SteadyMap } from '../../datastructs/steady-map.js';
import type { Database } from '../../keyspace/database.js';
import type { KeyspaceObserver } from '../../keyspace/events.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { type ClientApi, ClientFlag } from '../api/client.js';

/** The memory of a watch besides its key: its object and two map entries (measured: 290 to 440). */
const WATCH_BYTES = 440;

interface Watch {
  readonly client: ClientApi;
  readonly database: number;
  /** See `nameOf`. */
  readonly name: string;
  /** Whether the key had expired when it was watched and has not been deleted yet. */
  wasExpired: boolean;
}

export class Watches implements KeyspaceObserver {
  private readonly byKey = new SteadyMap<string, Set<Watch>>();
  private readonly byClient = new SteadyMap<ClientApi, SteadyMap<string, Watch>>();
  private readonly keyBytes = new SteadyMap<ClientApi, number>();
  private readonly broken = new SteadyMap<ClientApi, true>();

  constructor(
    private readonly keyspace: Keyspace,
    private readonly now: () => number,
  ) {}

  add(client: ClientApi, db: Database, key: Uint8Array, wasExpired: boolean): void {
    const name = nameOf(db, key);
    let mine = this.byClient.get(client);
    if (mine === undefined) {
      mine = new SteadyMap();
      this.byClient.set(client, mine);
    }
    if (mine.has(name)) return;
    const watch: Watch = { client, database: db.index, name, wasExpired };
    mine.set(name, watch);
    this.keyBytes.set(client, (this.keyBytes.get(client) ?? 0) + name.length);
    const others = this.byKey.get(name);
    if (others === undefined) this.byKey.set(name, new Set([watch]));
    else others.add(watch);
    this.keyspace.addObserver(this);
  }

  get clientCount(): number {
    return this.byClient.size;
  }

  get keyCount(): number {
    return this.byKey.size;
  }

  countOf(client: ClientApi): number {
    return this.byClient.get(client)?.size ?? 0;
  }

  /** Memory that a client's watches take, in bytes. */
  bytesOf(client: ClientApi): number {
    return this.countOf(client) * WATCH_BYTES + (this.keyBytes.get(client) ?? 0);
  }

  /** Removes all watches of a client. */
  remove(client: ClientApi): void {
    const mine = this.byClient.get(client);
    if (mine === undefined) return;
    for (const watch of mine.values()) {
      const watches = this.byKey.get(watch.name)!;
      watches.delete(watch);
      if (watches.size === 0) this.byKey.delete(watch.name);
    }
    this.byClient.delete(client);
    this.keyBytes.delete(client);
    this.broken.delete(client);
    client.flags &= ~ClientFlag.WatchBroken;
    if (this.byKey.size === 0) this.keyspace.removeObserver(this);
  }

  /** Whether a key that the client watches has changed or expired. */
  isBroken(client: ClientApi): boolean {
    if (this.broken.has(client)) return true;
    for (const watch of this.byClient.get(client)?.values() ?? []) {
      if (!watch.wasExpired && this.isExpired(watch)) return true;
    }
    return false;
  }

  /** Fails every watch, because any key may change unseen. */
  breakAll(): void {
    for (const watches of this.byKey.values()) for (const watch of watches) this.break(watch);
  }

  // ---- KeyspaceObserver

  keyChanged(db: Database, key: Uint8Array): void {
    if (this.byKey.size === 0) return;
    const watches = this.byKey.get(nameOf(db, key));
    if (watches !== undefined)
      for (const watch of watches) this.touch(watch, db.find(key, 0, key.length, 0));
  }

  flushed(db: Database | undefined): void {
    for (const watches of this.byKey.values()) {
      for (const watch of watches) {
        if (db !== undefined && watch.database !== db.index) continue;
        const from = this.keyspace.databases[watch.database]!;
        if (find(from, watch) === 0) continue;
        if (watch.wasExpired) watch.wasExpired = false;
        else this.break(watch);
      }
    }
  }

  swapped(a: Database, b: Database): void {
    for (const watches of this.byKey.values()) {
      for (const watch of watches) {
        if (watch.database !== a.index && watch.database !== b.index) continue;
        if (watch.database === a.index) this.replaced(watch, a, b);
        else this.replaced(watch, b, a);
      }
    }
  }

  keyEvent(): void {}

  /** @param e the key's current entry */
  private touch(watch: Watch, e: number): void {
    if (watch.wasExpired && e === 0) watch.wasExpired = false;
    else this.break(watch);
  }

  /** Handles SWAPDB. Swapping among missing and already expired keys is not a change. */
  private replaced(watch: Watch, from: Database, to: Database): void {
    const before = find(from, watch);
    const after = find(to, watch);
    if (before === 0 && after === 0) return;
    const isGone = after === 0 || this.isExpiredIn(to, after);
    if (watch.wasExpired || before === 0) {
      watch.wasExpired = after !== 0 && isGone;
      if (isGone) return;
    }
    this.break(watch);
  }

  private break({ client }: Watch): void {
    this.broken.set(client, true);
    client.flags |= ClientFlag.WatchBroken;
  }

  private isExpired(watch: Watch): boolean {
    const db = this.keyspace.databases[watch.database]!;
    const e = find(db, watch);
    return e !== 0 && this.isExpiredIn(db, e);
  }

  private isExpiredIn(db: Database, e: number): boolean {
    return db.isVolatile(e) && db.expiry(e) < this.now();
  }
}

function nameOf(db: Database, key: Uint8Array): string {
  const { buffer, byteOffset, length } = key;
  return `${db.index}:${Buffer.from(buffer, byteOffset, length).toString('latin1')}`;
}

function find(db: Database, { name }: Watch): number {
  const key = Buffer.from(name.slice(name.indexOf(':') + 1), 'latin1');
  return db.find(key, 0, key.length, 0);
}

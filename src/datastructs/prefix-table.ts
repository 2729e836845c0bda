/**
 * The prefix table of client-side caching in broadcast mode (CLIENT TRACKING BCAST). For each
 * prefix it holds the subscribed clients and the keys changed in the current turn.
 *
 *     rax:  "user:" -> place       prefixes[place]:  clients { A, B }
 *           ""      -> place                         changed { user:7 by A, user:9 by no client }
 *
 * A changed key costs one lookup per distinct prefix length, not per prefix. With the prefixes
 * `user:` and `item:` there is one lookup, of the key's first five bytes.
 *
 * At the end of the turn, each prefix with changes produces one invalidation message. As in Redis,
 * both the prefixes and the keys are in byte order.
 */

import { Arena } from './memory/arena.js';
import { ownBytes } from './memory/own-bytes.js';
import { NOT_FOUND, Rax } from './rax/rax.js';

interface Change<M> {
  /** Undefined if the key expired or had several writers. */
  by: M | undefined;
  readonly databases: number[];
}

/**
 * @typeParam C a subscribed client
 * @typeParam M a client that modifies keys
 */
export class Prefix<C, M> {
  readonly clients = new Set<C>();
  /** By key, as latin1. */
  readonly changed = new Map<string, Change<M>>();

  constructor(
    readonly bytes: Buffer,
    readonly place: number,
  ) {}

  /**
   * The changed keys, in byte order.
   * @param except omits keys that only this client changed
   */
  keys(except?: M, isVisible?: (key: string, db: number) => boolean): string[] {
    const keys: string[] = [];
    for (const [key, { by, databases }] of this.changed) {
      if (except !== undefined && by === except) continue;
      if (isVisible === undefined || databases.some((db) => isVisible(key, db))) keys.push(key);
    }
    return keys.sort(byCode);
  }
}

export class PrefixTable<C, M> {
  private readonly rax = new Rax(new Arena());
  private readonly prefixes: (Prefix<C, M> | undefined)[] = [];
  private readonly vacant: number[] = [];
  /** The distinct prefix lengths, and the number of prefixes with each. */
  private readonly lengths: number[] = [];
  private readonly counts: number[] = [];
  private dirty: Prefix<C, M>[] = [];

  /** The number of prefixes. */
  get size(): number {
    return this.rax.size;
  }

  /** Whether there is anything to broadcast. */
  get isDirty(): boolean {
    return this.dirty.length > 0;
  }

  /** Subscribes a client to a prefix. */
  join(bytes: Uint8Array, client: C): Prefix<C, M> {
    const found = this.rax.find(bytes, 0, bytes.length);
    const prefix = found === NOT_FOUND ? this.add(ownBytes(bytes)) : this.prefixes[found]!;
    prefix.clients.add(client);
    return prefix;
  }

  /** Unsubscribes a client. A prefix without clients is removed, along with its pending changes. */
  leave(prefix: Prefix<C, M>, client: C): void {
    prefix.clients.delete(client);
    if (prefix.clients.size > 0) return;
    const { bytes, place } = prefix;
    prefix.changed.clear();
    this.rax.remove(bytes, 0, bytes.length);
    this.prefixes[place] = undefined;
    this.vacant.push(place);
    const i = this.lengths.indexOf(bytes.length);
    if (--this.counts[i]! > 0) return;
    this.lengths.splice(i, 1);
    this.counts.splice(i, 1);
  }

  /** Records a changed key. @param by the client that changed it; undefined if it expired */
  change(key: Uint8Array, db: number, by: M | undefined): void {
    let name: string | undefined;
    for (const length of this.lengths) {
      if (length > key.length) continue;
      const place = this.rax.find(key, 0, length);
      if (place === NOT_FOUND) continue;
      const prefix = this.prefixes[place]!;
      name ??= Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1');
      if (prefix.changed.size === 0) this.dirty.push(prefix);
      const change = prefix.changed.get(name);
      if (change === undefined) {
        prefix.changed.set(name, { by, databases: [db] });
        continue;
      }
      if (change.by !== by) change.by = undefined;
      if (!change.databases.includes(db)) change.databases.push(db);
    }
  }

  /**
   * Returns the prefixes with changes, in byte order, and resets the dirty list. The caller must
   * clear `changed` in each.
   */
  takeDirty(): Prefix<C, M>[] {
    const { dirty } = this;
    this.dirty = [];
    return dirty.filter(({ changed }) => changed.size > 0).sort(byBytes);
  }

  private add(bytes: Buffer): Prefix<C, M> {
    const place = this.vacant.pop() ?? this.prefixes.length;
    const prefix = new Prefix<C, M>(bytes, place);
    this.prefixes[place] = prefix;
    this.rax.set(bytes, 0, bytes.length, place);
    const i = this.lengths.indexOf(bytes.length);
    if (i >= 0) {
      this.counts[i]!++;
    } else {
      this.lengths.push(bytes.length);
      this.counts.push(1);
    }
    return prefix;
  }
}

function byCode(a: string, b: string): number {
  return a < b ? -1 : 1;
}

function byBytes(a: { bytes: Buffer }, b: { bytes: Buffer }): number {
  return Buffer.compare(a.bytes, b.bytes);
}

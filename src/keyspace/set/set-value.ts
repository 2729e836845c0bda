/**
 * A set in any of its encodings. Redis: t_set.c.
 *
 *     intset      sorted integers, in the key's block         while all members are integers
 *     listpack    strings and integers, in the key's block    while they are few and short
 *     hashtable   still a listpack (Kind.SetWide)             while it is small (wide-limits.ts)
 *     hashtable   an object (DictSet)                         from then on
 *
 * Members are returned as bytes in every encoding. `next`, `at` and `random` set `buf`, `off` and
 * `len`, which are valid until the set changes or one of those methods is called again. Reading
 * allocates nothing.
 *
 *     const set = new KeySet().attach(db, e);
 *     for (set.rewind(); set.next(); ) reply.bulk(set.buf, set.off, set.len);
 *
 * Encoding conversions follow Redis 7.2's rules (see `add`). A set never converts back.
 * A set with member TTLs has other encodings (timed-set.ts).
 */

import { INTSET_MAX_MEMBERS, Intset } from '../../datastructs/intset.js';
import {
  EMPTY_LISTPACK_BYTES,
  LISTPACK_INTEGER_BYTES,
  LISTPACK_MAX_BYTES,
  Listpack,
} from '../../datastructs/listpack.js';
import { ListpackFinder } from '../../datastructs/listpack-finder.js';
import { type ByteStore, HeapBytes } from '../../datastructs/memory/byte-store.js';
import type { Database } from '../database.js';
import { Kind } from '../kinds.js';
import { WIDE_MAX_BYTES, WIDE_MAX_MEMBERS } from '../wide-limits.js';
import { DictSet } from './dict-set.js';

export abstract class SetValue {
  /** Kind.SetIntset, SetListpack, SetWide or SetDict. */
  kind: number = Kind.SetIntset;
  /** Defined while the kind is SetDict. */
  table: DictSet | undefined = undefined;

  // The current member.
  buf: Uint8Array = EMPTY;
  off = 0;
  len = 0;
  /** Its hash, 0 if it is not known. */
  hash = 0;

  protected db: Database = undefined!;
  /** The argument of the last `expect`. */
  protected expected = 0;
  protected readonly intset: Intset;
  /** The members, while `isListpack`. */
  readonly listpack: Listpack;
  protected readonly finder: ListpackFinder;
  /**
   * Index, position or entry of the current member. Before the first it is 0 (-1 for an intset).
   */
  private place = 0;
  /** Whether `next` starts at the first member. */
  private atStart = true;

  constructor(protected store: ByteStore) {
    this.intset = new Intset(store);
    this.listpack = new Listpack(store);
    this.finder = new ListpackFinder(this.listpack);
  }

  /** Number of members. */
  get size(): number {
    if (this.kind === Kind.SetDict) return this.table!.size;
    return this.kind === Kind.SetIntset ? this.intset.count : this.listpack.count;
  }

  /** Whether the members are in a listpack, where `at` takes linear time. */
  get isListpack(): boolean {
    return this.kind === Kind.SetListpack || this.kind === Kind.SetWide;
  }

  /** Whether it is within the limits of the listpack encoding, and has never exceeded them. */
  get fitsListpack(): boolean {
    const { limits } = this.db;
    if (this.size > limits.setMaxListpackEntries) return false;
    if (this.kind === Kind.SetIntset) return this.longestInteger() <= limits.setMaxListpackValue;
    return this.kind === Kind.SetListpack;
  }

  /** Tests membership. @param hash the member's hash, or 0 if it is not known */
  has(bytes: Uint8Array, off: number, len: number, hash = 0): boolean {
    if (this.kind === Kind.SetDict) return this.table!.has(bytes, off, len, hash);
    if (this.kind === Kind.SetIntset) {
      return this.intset.load(bytes, off, len) && this.intset.has();
    }
    return this.finder.find(bytes, off, len, 1) !== 0;
  }

  // ---- iteration

  /** Starts an iteration, during which the set may be changed only by `removeCurrent`. */
  rewind(): void {
    this.atStart = true;
    this.place = this.kind === Kind.SetIntset ? -1 : 0;
  }

  /** Moves to the next member. @returns false when there is none */
  next(): boolean {
    if (this.kind === Kind.SetDict) {
      if (this.place >= this.table!.size) return false;
      this.readEntry(this.place + 1);
      return true;
    }
    if (this.kind === Kind.SetIntset) {
      if (this.place + 1 >= this.intset.count) return false;
      this.readIndex(this.place + 1);
      return true;
    }
    const { listpack } = this;
    const p = this.atStart ? listpack.first() : listpack.next(this.place);
    if (p === 0) return false;
    this.atStart = false;
    this.readPosition(p);
    return true;
  }

  /** Moves to the member at `index` (0 … size - 1), in iteration order. */
  at(index: number): void {
    if (this.kind === Kind.SetDict) {
      const { dict } = this.table!;
      // Reads also advance incremental rehashing.
      if (dict.rehashAt >= 0) dict.rehashStep();
      this.readEntry(index + 1);
    } else if (this.kind === Kind.SetIntset) this.readIndex(index);
    else this.readPosition(this.listpack.seek(index));
  }

  /** Moves to a uniformly random member. The set must not be empty. */
  random(random: () => number): void {
    this.at(Math.floor(random() * this.size));
  }

  /** Like `random`, for a member that is about to be removed. */
  draw(random: () => number): void {
    if (this.kind === Kind.SetDict) this.at(this.table!.draw(random) - 1);
    else this.random(random);
  }

  // ---- changes

  /**
   * Adds a member, converting the encoding if necessary:
   *
   * - An intset that exceeds its limit becomes a hashtable.
   * - An intset that gets a non-integer becomes a listpack if all members fit, or else a hashtable.
   * - A listpack that is full, or gets a member that is too long, becomes a hashtable.
   *
   * @returns false if it was a member already
   */
  add(bytes: Uint8Array, off: number, len: number, hash = 0): boolean {
    if (this.kind === Kind.SetDict) return this.table!.add(bytes, off, len, hash);
    if (this.kind === Kind.SetIntset) return this.addToIntset(bytes, off, len, hash);
    return this.addToListpack(bytes, off, len, hash);
  }

  /** @returns false if it was not a member */
  remove(bytes: Uint8Array, off: number, len: number, hash = 0): boolean {
    if (this.kind === Kind.SetDict) return this.table!.remove(bytes, off, len, hash);
    if (this.kind === Kind.SetIntset) {
      return this.intset.load(bytes, off, len) && this.intset.remove();
    }
    const p = this.finder.find(bytes, off, len, 1);
    if (p === 0) return false;
    this.removeFromListpack(p);
    return true;
  }

  /** Removes the current member and invalidates its bytes. An iteration continues after it. */
  removeCurrent(): void {
    if (this.kind === Kind.SetDict) this.table!.removeEntry(this.place--);
    else if (this.kind === Kind.SetIntset) this.intset.removeAt(this.place--);
    else {
      const before = this.listpack.prev(this.place);
      this.removeFromListpack(this.place);
      this.place = before;
      this.atStart = before === 0;
    }
  }

  /** Converts to a hashtable in advance if `count` members exceed the encoding's limit. */
  expect(count: number): void {
    const { db, kind } = this;
    this.expected = count;
    if (
      (kind === Kind.SetListpack && count > db.limits.setMaxListpackEntries) ||
      (kind === Kind.SetIntset && count > maxIntset(db))
    ) {
      this.outgrow(count, 0);
    }
  }

  /** Replaces the intset with a listpack that was built in a separate buffer. */
  protected abstract adoptListpack(kind: number, bytes: HeapBytes): void;

  /** Changes the kind from SetListpack to SetWide. */
  protected widen(): void {
    this.kind = Kind.SetWide;
  }

  /** Replaces the current encoding with a hashtable. */
  protected abstract adoptTable(table: DictSet): void;

  private addToIntset(bytes: Uint8Array, off: number, len: number, hash: number): boolean {
    const { intset } = this;
    if (intset.load(bytes, off, len)) {
      if (!intset.add()) return false;
      if (intset.count > maxIntset(this.db)) this.outgrow(intset.count, 0);
      return true;
    }
    const { limits } = this.db;
    const { count } = intset;
    if (
      count < limits.setMaxListpackEntries &&
      len <= limits.setMaxListpackValue &&
      this.longestInteger() <= limits.setMaxListpackValue &&
      count * LISTPACK_INTEGER_BYTES + len <= LISTPACK_MAX_BYTES
    ) {
      this.toListpack(Kind.SetListpack);
    } else this.outgrow(count + 1, len);
    this.append(bytes, off, len, hash);
    return true;
  }

  private addToListpack(bytes: Uint8Array, off: number, len: number, hash: number): boolean {
    const { listpack } = this;
    if (this.finder.find(bytes, off, len, 1) !== 0) return false;
    const { limits } = this.db;
    const { count } = listpack;
    if (
      this.kind === Kind.SetWide ||
      count >= limits.setMaxListpackEntries ||
      len > limits.setMaxListpackValue ||
      listpack.byteLength + len > LISTPACK_MAX_BYTES
    ) {
      this.outgrow(count + 1, len);
    }
    this.append(bytes, off, len, hash);
    return true;
  }

  private removeFromListpack(p: number): void {
    const { listpack } = this;
    const before = listpack.byteLength;
    listpack.remove(p);
    this.finder.removed(p, before - listpack.byteLength);
  }

  /** Adds a new member to a listpack that has the capacity for it, or to a table. */
  private append(bytes: Uint8Array, off: number, len: number, hash: number): void {
    if (this.kind === Kind.SetDict) this.table!.add(bytes, off, len, hash);
    else this.listpack.append(bytes, off, len);
  }

  /**
   * Gives an intset or listpack the `hashtable` encoding: SetWide if it fits, or else SetDict.
   * @param count the number of members that it must hold
   * @param more bytes that are about to be added
   */
  protected outgrow(count: number, more: number): void {
    const { kind, size } = this;
    const members = Math.max(count, size, this.expected);
    const bytes =
      kind === Kind.SetIntset ? size * LISTPACK_INTEGER_BYTES : this.listpack.byteLength;
    if (members > WIDE_MAX_MEMBERS || bytes + more > WIDE_MAX_BYTES) this.toDict(members);
    else if (kind === Kind.SetIntset) this.toListpack(Kind.SetWide);
    else if (kind === Kind.SetListpack) {
      if (this.hasDuplicates()) this.toDict(members);
      else this.widen();
    }
  }

  /**
   * RESTORE may have accepted a listpack with duplicates. A SetWide must have none, because it is
   * saved member by member, and such an RDB file would not load.
   */
  protected hasDuplicates(): boolean {
    const { listpack } = this;
    for (let p = listpack.first(); p !== 0; p = listpack.next(p)) {
      listpack.read(p);
      if (listpack.find(listpack.next(p), listpack.buf, listpack.off, listpack.len, 0) !== 0) {
        return true;
      }
    }
    return false;
  }

  /** The decimal length of an intset's longest member, which is its first or last. */
  private longestInteger(): number {
    const { intset } = this;
    const { count } = intset;
    if (count === 0) return 0;
    intset.read(0);
    const first = intset.len;
    intset.read(count - 1);
    return Math.max(first, intset.len);
  }

  /** Converts an intset. @param kind Kind.SetListpack or SetWide */
  private toListpack(kind: number): void {
    const { intset } = this;
    const { count } = intset;
    const built = HeapBytes.pooled();
    Listpack.init(built);
    const listpack = new Listpack(built);
    for (let i = 0; i < count; i++) {
      intset.read(i);
      listpack.append(intset.buf, intset.off, intset.len);
    }
    this.adoptListpack(kind, built);
  }

  /** @param count the expected number of members */
  private toDict(count: number): void {
    const { db } = this;
    const table = DictSet.create(db.arena, db.hasher, count);
    for (this.rewind(); this.next();) table.add(this.buf, this.off, this.len, 0);
    this.adoptTable(table);
  }

  private readEntry(e: number): void {
    const { dict } = this.table!;
    this.place = e;
    dict.locate(e);
    this.buf = dict.buf;
    this.off = dict.keyOff;
    this.len = dict.keyLen;
    this.hash = dict.hashOf(e);
  }

  private readIndex(index: number): void {
    const { intset } = this;
    this.place = index;
    intset.read(index);
    this.buf = intset.buf;
    this.off = intset.off;
    this.len = intset.len;
    this.hash = 0;
  }

  private readPosition(p: number): void {
    const { listpack } = this;
    this.place = p;
    listpack.read(p);
    this.buf = listpack.buf;
    this.off = listpack.off;
    this.len = listpack.len;
    this.hash = 0;
  }
}

/** `set-max-intset-entries`, capped at what an intset can hold. */
export function maxIntset(db: Database): number {
  return Math.min(db.limits.setMaxIntsetEntries, INTSET_MAX_MEMBERS);
}

/** An empty listpack: the initial value of a new key. */
export const EMPTY_LISTPACK: Uint8Array = (() => {
  const bytes = new HeapBytes();
  Listpack.init(bytes);
  return bytes.view().slice(0, EMPTY_LISTPACK_BYTES);
})();

const EMPTY = new Uint8Array(0);

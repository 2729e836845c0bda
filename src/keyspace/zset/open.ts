/**
 * Opens the sorted set of a key for reading or writing, or builds a new one to be stored.
 *
 * The encoding is chosen here. A listpack converts to `skiplist` before it would exceed the
 * configured limits, and a stored set never converts back. While it is small, such a set remains a
 * listpack internally (Kind.ZsetWide, see wide-limits.ts).
 */

import { Listpack } from '../../datastructs/listpack.js';
import { HeapBytes } from '../../datastructs/memory/byte-store.js';
import type { Database } from '../database.js';
import type { DetachedValue } from '../detached-value.js';
import { InlineValue } from '../inline-value.js';
import { Kind } from '../kinds.js';
import { WIDE_MAX_BYTES, WIDE_MAX_MEMBERS } from '../wide-limits.js';
import type { Zset } from './zset.js';
import { ZsetListpack } from './zset-listpack.js';
import { ZsetSkiplist } from './zset-skiplist.js';

/**
 * Opens sorted sets for reading, one at a time.
 *
 * A listpack is read in place, so the result of `open` is valid only until this reader's next
 * `open`, or until any other key of the database changes.
 */
export class ZsetReader {
  private readonly inline = new InlineValue();
  private readonly listpack = new ZsetListpack(this.inline);

  /** Opens the value of entry `e`, which must be a sorted set. */
  open(db: Database, e: number): Zset {
    const kind = db.kind(e);
    if (kind === Kind.ZsetSkiplist) return db.objectOf(e) as ZsetSkiplist;
    return this.listpack.attach(this.inline.attach(db, e), kind === Kind.ZsetWide);
  }
}

/** Changes the sorted set of a key, or builds a new one. */
export class ZsetWriter {
  /** The set being changed. */
  zset: Zset;

  private db: Database = undefined!;
  /** The key's entry; 0 while building a new set. */
  private entry = 0;
  /** The number of members announced by `begin` or `expect`. */
  private expected = 0;
  private readonly inline = new InlineValue();
  private readonly heap = new HeapBytes();
  private readonly listpack = new ZsetListpack(this.heap);

  constructor() {
    this.zset = this.listpack;
  }

  /** Opens the set of entry `e` for writing. Call `commitChanges` afterwards. */
  open(db: Database, e: number): Zset {
    this.db = db;
    this.entry = e;
    this.expected = 0;
    const kind = db.kind(e);
    this.zset =
      kind === Kind.ZsetSkiplist
        ? (db.objectOf(e) as ZsetSkiplist)
        : this.listpack.attach(this.inline.attach(db, e), kind === Kind.ZsetWide);
    return this.zset;
  }

  /**
   * Starts a new set without a key. The caller stores it from `object` or `bytes`, or drops it.
   * @param members the expected number of members
   * @param len the length of one member
   */
  begin(db: Database, members: number, len: number): Zset {
    this.db = db;
    this.entry = 0;
    this.expected = members;
    const { zsetMaxListpackEntries, zsetMaxListpackValue } = db.limits;
    const isCompact = members <= zsetMaxListpackEntries && len <= zsetMaxListpackValue;
    if (isCompact || fitsWide(members, members * len)) this.beginListpack(!isCompact);
    else this.zset = ZsetSkiplist.create(db.arena, db.hasher, members);
    return this.zset;
  }

  /** Converts to `skiplist` in advance if `members` new members exceed the listpack limit. */
  expect(members: number): void {
    this.expected = members;
    if (this.zset === this.listpack && members > this.db.limits.zsetMaxListpackEntries) {
      this.outgrow(members, 0);
    }
  }

  /** Adds a member that does not exist yet, converting the encoding if necessary. */
  add(buf: Uint8Array, off: number, len: number, score: number, hash = 0): void {
    if (this.zset === this.listpack && !this.listpack.takes(len, this.db.limits)) {
      this.outgrow(this.zset.size + 1, len);
    }
    this.zset.add(buf, off, len, score, hash);
  }

  /** Updates the memory accounting, and may replace `zset` with a smaller copy. Must be called after changes. */
  commitChanges(): void {
    const { db, entry, object } = this;
    if (entry === 0 || object === undefined) return;
    db.content.updateMemory(object);
    if (!object.isSparse) return;
    const rebuilt = toSkiplist(object, db, object.size);
    this.zset = rebuilt;
    db.setObject(entry, Kind.ZsetSkiplist, rebuilt, true);
  }

  /** Kind.ZsetListpack, ZsetWide or ZsetSkiplist. */
  get kind(): number {
    if (this.zset !== this.listpack) return Kind.ZsetSkiplist;
    return this.listpack.isWide ? Kind.ZsetWide : Kind.ZsetListpack;
  }

  /** The skip list that was built; undefined if the set is a listpack (see `bytes`). */
  get object(): ZsetSkiplist | undefined {
    return this.zset === this.listpack ? undefined : (this.zset as ZsetSkiplist);
  }

  /** The listpack that was built. */
  get bytes(): HeapBytes {
    return this.heap;
  }

  /** Hands the set that was built over to `value`, which gets no value if the set is empty. */
  moveTo(value: DetachedValue): void {
    const { kind, object } = this;
    const { buf, off, len } = this.heap.range;
    if (this.zset.size === 0) {
      this.dispose();
      value.setNothing();
    } else if (object !== undefined) value.setObject(kind, object);
    else value.setBytes(kind, buf, off, len);
  }

  /** Frees a set that was built but is not going to be stored. */
  dispose(): void {
    const { object } = this;
    if (object !== undefined) this.db.discarded.add(object.dispose());
  }

  /**
   * Gives a listpack the `skiplist` encoding: ZsetWide if it fits, or else ZsetSkiplist.
   * @param members the number of members that it must hold
   * @param more bytes that are about to be added
   */
  outgrow(members: number, more: number): void {
    const { db, entry, listpack } = this;
    const count = Math.max(members, listpack.size, this.expected);
    if (!fitsWide(count, listpack.byteLength + more)) {
      const zset = toSkiplist(listpack, db, count);
      this.zset = zset;
      if (entry !== 0) db.setObject(entry, Kind.ZsetSkiplist, zset, true);
    } else if (!listpack.isWide) {
      listpack.isWide = true;
      if (entry !== 0) db.setKind(entry, Kind.ZsetWide);
    }
  }

  private beginListpack(isWide: boolean): void {
    Listpack.init(this.heap);
    this.zset = this.listpack.attach(this.heap, isWide);
  }
}

function fitsWide(members: number, bytes: number): boolean {
  return members <= WIDE_MAX_MEMBERS && bytes <= WIDE_MAX_BYTES;
}

/** @param members the initial capacity */
function toSkiplist(source: Zset, db: Database, members: number): ZsetSkiplist {
  const zset = ZsetSkiplist.create(db.arena, db.hasher, members);
  for (let p = source.first(); p !== 0; p = source.next(p)) {
    source.read(p);
    zset.add(source.buf, source.off, source.len, source.score(p));
  }
  return zset;
}

/**
 * Opens the sorted set of a key for reading or writing, or builds a new one to be stored.
 *
 * The encoding is chosen here. A listpack converts to a skip list before it would exceed the
 * configured limits, and a stored set never converts back.
 */

import { Listpack } from '../../datastructs/listpack.js';
import { HeapBytes } from '../../datastructs/memory/byte-store.js';
import type { Database } from '../database.js';
import { InlineValue } from '../inline-value.js';
import { Kind } from '../kinds.js';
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
    if (db.kind(e) === Kind.ZsetSkiplist) return db.objectOf(e) as ZsetSkiplist;
    return this.listpack.attach(this.inline.attach(db, e));
  }
}

/** Changes the sorted set of a key, or builds a new one. */
export class ZsetWriter {
  /** The set being changed. */
  zset: Zset;

  private db: Database = undefined!;
  /** The key's entry; 0 while building a new set. */
  private entry = 0;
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
    this.zset =
      db.kind(e) === Kind.ZsetSkiplist
        ? (db.objectOf(e) as ZsetSkiplist)
        : this.listpack.attach(this.inline.attach(db, e));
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
    const { zsetMaxListpackEntries, zsetMaxListpackValue } = db.limits;
    if (members <= zsetMaxListpackEntries && len <= zsetMaxListpackValue) {
      Listpack.init(this.heap);
      this.zset = this.listpack.attach(this.heap);
    } else this.zset = ZsetSkiplist.create(db.arena, db.hasher, members);
    return this.zset;
  }

  /**
   * Takes over a set without a key, converting it to a listpack if it fits.
   * @param longest the length of its longest member
   */
  adopt(db: Database, zset: ZsetSkiplist, longest: number): void {
    this.db = db;
    this.entry = 0;
    this.zset = zset;
    const { zsetMaxListpackEntries, zsetMaxListpackValue } = db.limits;
    if (zset.size > zsetMaxListpackEntries || longest > zsetMaxListpackValue) return;
    Listpack.init(this.heap);
    this.zset = this.listpack.attach(this.heap);
    for (let p = zset.first(); p !== 0; p = zset.next(p)) {
      zset.read(p);
      this.listpack.append(zset.buf, zset.off, zset.len, zset.score(p));
    }
    db.discard(zset.dispose());
  }

  /** Converts to a skip list in advance if `members` new members exceed the listpack limit. */
  expect(members: number): void {
    if (this.zset === this.listpack && members > this.db.limits.zsetMaxListpackEntries) {
      this.convert(members);
    }
  }

  /** Adds a member that does not exist yet, converting the encoding if necessary. */
  add(buf: Uint8Array, off: number, len: number, score: number, hash = 0): void {
    if (this.zset === this.listpack && !this.listpack.takes(len, this.db.limits)) {
      this.convert(this.zset.size + 1);
    }
    this.zset.add(buf, off, len, score, hash);
  }

  /** Updates the memory accounting. Must be called after changes. */
  commitChanges(): void {
    if (this.entry !== 0 && this.zset !== this.listpack)
      this.db.updateMemory(this.zset as ZsetSkiplist);
  }

  /** The skip list that was built; undefined if the set is a listpack (see `bytes`). */
  get object(): ZsetSkiplist | undefined {
    return this.zset === this.listpack ? undefined : (this.zset as ZsetSkiplist);
  }

  /** The listpack that was built. */
  get bytes(): HeapBytes {
    return this.heap;
  }

  private convert(members: number): void {
    const { db, entry } = this;
    // Copy an inline listpack first: allocating blocks in the same arena may move it.
    const source = entry === 0 ? this.listpack : copyOf(db, entry);
    const zset = toSkiplist(source, db, members);
    this.zset = zset;
    if (entry !== 0) db.setObject(entry, Kind.ZsetSkiplist, zset, true);
  }
}

function copyOf(db: Database, e: number): ZsetListpack {
  return new ZsetListpack(new HeapBytes(db.rawValue(e)));
}

/** @param members the initial capacity */
function toSkiplist(source: ZsetListpack, db: Database, members: number): ZsetSkiplist {
  const zset = ZsetSkiplist.create(db.arena, db.hasher, Math.max(members, source.size));
  for (let p = source.first(); p !== 0; p = source.next(p)) {
    source.read(p);
    zset.add(source.buf, source.off, source.len, source.score(p));
  }
  return zset;
}

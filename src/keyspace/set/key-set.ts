/**
 * A view of the set stored under a key. Modifications change the key's value, including its
 * encoding. The caller removes the key when the set becomes empty.
 */
import { Dict } from '../../datastructs/dict.js';
import { Listpack } from '../../datastructs/listpack.js';
import { HeapBytes } from '../../datastructs/memory/byte-store.js';
import type { HoldsValue } from '../../datastructs/memory/scratch.js';
import type { Database } from '../database.js';
import { withFieldSlot } from '../hash/hash-fields.js';
import { MemberTable } from '../hash/member-table.js';
import { InlineValue } from '../inline-value.js';
import { isTimedSet, Kind } from '../kinds.js';
import type { DictSet } from './dict-set.js';
import type { FreeSet } from './free-set.js';
import { SetValue } from './set-value.js';
import { TimedSet } from './timed-set.js';

export type StoredSet = KeySet | TimedSet;

export class KeySet extends SetValue implements HoldsValue {
  private readonly inline: InlineValue;
  /** The key's entry. */
  entry = 0;
  /** No member has a TTL. */
  readonly expiresAt = 0;
  private timed: TimedSet | undefined = undefined;

  constructor() {
    const inline = new InlineValue();
    super(inline);
    this.inline = inline;
  }

  /**
   * Returns a view of the set in entry `e`. An intset or listpack must be opened again after any
   * other key of the database changes.
   * @param now members that expired before this time are hidden
   */
  open(db: Database, e: number, now = 0): StoredSet {
    const kind = db.kind(e);
    if (!isTimedSet(kind)) return this.attach(db, e, kind);
    this.timed ??= new TimedSet();
    return this.timed.attach(db, e, now);
  }

  forgetValue(): void {
    this.timed = undefined;
  }

  /** Like `open`, for a set that does not support member TTLs. */
  attach(db: Database, e: number, kind = db.kind(e)): this {
    this.db = db;
    this.entry = e;
    this.expected = 0;
    this.kind = kind;
    if (kind === Kind.SetDict) {
      const table = db.objectOf(e) as DictSet;
      this.table = table;
      // While resizing is paused for the database's dict, it is paused for the set's too.
      table.dict.resizePaused = db.dict.resizePaused;
    } else {
      this.table = undefined;
      this.inline.attach(db, e);
      this.finder.reset();
    }
    return this;
  }

  /** Makes this many lookups faster, until the next `attach`. */
  expectLookups(count: number): void {
    if (this.table === undefined) this.finder.expect(count);
  }

  /** Updates the memory accounting. Must be called after every change. */
  commitChanges(): void {
    if (this.kind === Kind.SetDict) this.db.content.updateMemory(this.table!);
  }

  /** Replaces this set with `other`, keeping the key's TTL. */
  replaceBy(other: FreeSet): void {
    const { db, entry } = this;
    if (other.table !== undefined) {
      db.setObject(entry, other.kind, other.table, true);
    } else {
      const { buf, off, len } = other.bytes.range;
      db.setRaw(entry, other.kind, buf, off, len, true);
    }
  }

  /** Converts the set to an encoding that supports member TTLs. @returns its new view */
  allowTtls(): TimedSet {
    const { db, entry } = this;
    const mustGrow = !this.fitsListpack || (this.isListpack && this.hasDuplicates());
    if (mustGrow && this.table === undefined) this.outgrow(this.size, 0);
    if (this.table === undefined) {
      const bytes = withFieldSlot(this.triplets());
      db.setRaw(
        entry,
        mustGrow ? Kind.SetWideEx : Kind.SetListpackEx,
        bytes,
        0,
        bytes.length,
        true,
      );
    } else {
      const members = new MemberTable(this.takeDict(this.table), db.hasher);
      db.setObject(entry, Kind.SetDictEx, members, true);
    }
    return this.open(db, entry) as TimedSet;
  }

  /** A listpack in which each member has an empty value and no expiry time. */
  private triplets(): Uint8Array {
    const bytes = HeapBytes.pooled();
    Listpack.init(bytes);
    const triplets = new Listpack(bytes);
    for (this.rewind(); this.next();) {
      triplets.appendPair(this.buf, this.off, this.len, this.buf, 0, 0);
      triplets.appendInteger(0);
    }
    return bytes.view();
  }

  /** The members of a table that is about to be freed. */
  private takeDict(table: DictSet): Dict {
    const { dict } = table;
    dict.resizePaused = false;
    // A loan ends with its object.
    if (this.db.loans.has(table)) return dict.copy(this.db.arena);
    table.dict = Dict.ofCollection(dict.arena, 0);
    return dict;
  }

  protected adoptListpack(kind: number, bytes: HeapBytes): void {
    const { buf, off, len } = bytes.range;
    this.db.setRaw(this.entry, kind, buf, off, len, true);
    this.kind = kind;
    this.inline.attach(this.db, this.entry);
  }

  protected override widen(): void {
    super.widen();
    this.db.setKind(this.entry, this.kind);
  }

  protected adoptTable(table: DictSet): void {
    this.db.setObject(this.entry, Kind.SetDict, table, true);
    this.kind = Kind.SetDict;
    this.table = table;
  }
}

/**
 * A view of the set stored under a key. Modifications change the key's value, including its
 * encoding. The caller removes the key when the set becomes empty.
 */
import type { HeapBytes } from '../../datastructs/memory/byte-store.js';
import type { Database } from '../database.js';
import { InlineValue } from '../inline-value.js';
import { Kind } from '../kinds.js';
import type { DictSet } from './dict-set.js';
import type { FreeSet } from './free-set.js';
import { SetValue } from './set-value.js';

export class KeySet extends SetValue {
  private readonly inline: InlineValue;
  /** The key's entry. */
  entry = 0;

  constructor() {
    const inline = new InlineValue();
    super(inline);
    this.inline = inline;
  }

  /**
   * Attaches to the set in entry `e`. An intset or listpack must be attached again after any other
   * key of the database changes.
   */
  attach(db: Database, e: number): this {
    this.db = db;
    this.entry = e;
    this.expected = 0;
    const kind = db.kind(e);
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
    if (this.kind === Kind.SetDict) this.db.updateMemory(this.table!);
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

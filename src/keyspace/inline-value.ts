/**
 * A ByteStore over the listpack or intset of a small collection, which is stored inline in its
 * key's block. It must be attached again after any other key of the database changes.
 */
import { ByteRange, type ByteStore } from '../datastructs/memory/byte-store.js';
import type { Database } from './database.js';

export class InlineValue implements ByteStore {
  readonly range = new ByteRange();
  private db: Database = undefined!;
  private entry = 0;
  private skip = 0;

  /** Attaches to the value of entry `e`. @param skip length of a prefix to leave out */
  attach(db: Database, e: number, skip = 0): this {
    this.db = db;
    this.entry = e;
    this.skip = skip;
    db.open(e);
    this.take();
    return this;
  }

  resize(len: number): void {
    if (len === this.range.len) return;
    this.db.resizeRaw(this.entry, len + this.skip);
    this.take();
  }

  private take(): void {
    const { db, range, skip } = this;
    range.buf = db.buf;
    range.off = db.off + skip;
    range.len = db.len - skip;
  }
}

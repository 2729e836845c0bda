/**
 * A set that does not belong to a key yet, such as the result of SUNIONSTORE or the remainder after
 * SPOP. It must either be stored under a key or freed with `dispose`.
 */

import { Intset } from '../../datastructs/intset.js';
import { Listpack } from '../../datastructs/listpack.js';
import { newFinderTable } from '../../datastructs/listpack-finder.js';
import { HeapBytes } from '../../datastructs/memory/byte-store.js';
import type { Database } from '../database.js';
import type { DetachedValue } from '../detached-value.js';
import { Kind } from '../kinds.js';
import type { DictSet } from './dict-set.js';
import { maxIntset, SetValue } from './set-value.js';

const FINDER_TABLE = newFinderTable();

export class FreeSet extends SetValue {
  /** Bytes of the intset or listpack. */
  bytes: HeapBytes;

  /**
   * @param db the database that the set is allocated for
   * @param kind the initial encoding: Kind.SetIntset or Kind.SetListpack
   */
  constructor(db: Database, kind: number) {
    const bytes = HeapBytes.pooled();
    super(bytes);
    this.bytes = bytes;
    this.db = db;
    this.kind = kind;
    if (kind === Kind.SetIntset) Intset.init(bytes);
    else Listpack.init(bytes);
  }

  /**
   * Prepares for this many calls of `add` or `remove`. No earlier set that has called it may be searched
   * afterwards, because they share one table.
   */
  expectAdds(count: number): void {
    this.finder.expect(count, FINDER_TABLE);
  }

  /** Converts to an intset if the size allows it. All members must be integers. */
  preferIntset(): void {
    if (this.kind === Kind.SetIntset || this.size > maxIntset(this.db)) return;
    const bytes = HeapBytes.pooled();
    Intset.init(bytes);
    const intset = new Intset(bytes);
    for (this.rewind(); this.next();) {
      intset.load(this.buf, this.off, this.len);
      intset.add();
    }
    this.dispose();
    this.finder.reset();
    this.kind = Kind.SetIntset;
    this.take(bytes);
  }

  /** Hands the set over to `value`, which gets no value if the set is empty. */
  moveTo(value: DetachedValue): void {
    const { buf, off, len } = this.bytes.range;
    if (this.size === 0) {
      this.dispose();
      value.setNothing();
    } else if (this.table !== undefined) value.setObject(this.kind, this.table);
    else value.setBytes(this.kind, buf, off, len);
  }

  /** Frees a set that is not going to be stored. */
  dispose(): void {
    if (this.table !== undefined) this.db.discarded.add(this.table.dispose());
    this.table = undefined;
  }

  /** Every member came through `add`. */
  protected override hasDuplicates(): boolean {
    return false;
  }

  protected adoptListpack(kind: number, bytes: HeapBytes): void {
    this.kind = kind;
    this.take(bytes);
  }

  protected adoptTable(table: DictSet): void {
    this.kind = Kind.SetDict;
    this.table = table;
  }

  private take(bytes: HeapBytes): void {
    this.bytes = bytes;
    this.store = bytes;
    this.intset.attach(bytes);
    this.listpack.attach(bytes);
  }
}

/**
 * The HashTable of a set with member TTLs. Its dict has the form of a DictSet's, so the first TTL
 * converts a set of any size in constant time:
 *
 * - Entries have no `meta`. A member with a TTL has its expiry slot as its value instead.
 * - Entry numbers stay dense, for uniform sampling.
 */
import { Dict, EntryWords } from '../../datastructs/dict.js';
import { readUint32, writeUint32 } from '../../datastructs/memory/uint32.js';
import type { Database } from '../database.js';
import { type FieldType, HASH_FIELDS, SET_MEMBERS } from './field-types.js';
import { HashTable } from './hash-table.js';

const SLOT_BYTES = 4;

export class MemberTable extends HashTable {
  override get type(): FieldType {
    return SET_MEMBERS;
  }

  override get isSparse(): boolean {
    return false;
  }

  override remove(f: number): void {
    const { dict } = this;
    this.clearFieldExpiry(f);
    const lastSlot = this.slotOf(dict.size);
    if (lastSlot >= 0) this.expiries!.setEntry(lastSlot, f);
    dict.removeDense(f);
    dict.shrinkIfSparse();
  }

  /** The highest entry goes first, so that no removal renumbers another of them. */
  override removeAll(entries: Int32Array, count: number): void {
    super.removeAll(entries.subarray(0, count).sort(), count);
  }

  protected override slotOf(f: number): number {
    const { dict } = this;
    dict.locate(f);
    return dict.valLen === 0 ? -1 : readUint32(dict.buf, dict.valOff);
  }

  /** A cleared slot keeps its bytes, so that removing a member never allocates. */
  protected override setSlot(f: number, slot: number): void {
    const { dict } = this;
    dict.resizeValue(f, SLOT_BYTES);
    writeUint32(dict.buf, dict.valOff, slot);
  }
}

/** @param count the initial capacity */
export function emptyTable(type: FieldType, { arena, hasher }: Database, count: number): HashTable {
  if (type === HASH_FIELDS) return HashTable.empty(hasher, arena, count);
  return new MemberTable(Dict.ofCollection(arena, count, EntryWords.WithoutMeta), hasher);
}

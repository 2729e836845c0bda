/**
 * The `hashtable` encoding of a hash: a Dict of fields, each stored in one block with its value.
 *
 *     dict entry   field | value      meta: slot of the field's expiry time + 1 (0: no TTL)
 *     deadlines    slot 0: { time, dict entry }   slot 1: …      created with the first field TTL
 *
 * Field expiry times use the same table as key expiry times (expiry-table.ts). It is dense and has
 * a lower bound for every 1024 slots, so expired fields are found without scanning the others. A
 * hash without field TTLs has no such table.
 *
 * A hash that loses nearly all its fields is rebuilt. Otherwise iterating over the few that remain
 * would scan every entry number that it ever used.
 */

import { Dict } from '../../datastructs/dict.js';
import { scanBuckets } from '../../datastructs/dict-scan.js';
import type { SipHasher } from '../../datastructs/hashing/siphash.js';
import type { Arena } from '../../datastructs/memory/arena.js';
import { copyBytes } from '../../datastructs/memory/move-bytes.js';
import type { TableMap } from '../../datastructs/memory/table-memory.js';
import { DictCollection } from '../dict-collection.js';
import { BLOCK_SLOTS, ExpiryTable } from '../expiry-table.js';
import type { BigArray, FieldOwner } from '../object-table.js';
import { type FieldType, HASH_FIELDS } from './field-types.js';

/** Measured V8 heap size of this object with its dict, and of a table of field TTLs. */
const OBJECT_BYTES = 600;
const DEADLINES_BYTES = 520;

export class HashTable extends DictCollection implements FieldOwner {
  expirySlot = -1;
  /** The hash code of the field last passed to `find`. */
  private hash = 0;
  protected expiries: ExpiryTable | undefined = undefined;

  /** @param dict an empty dict, or a copy whose `meta` has the same meaning */
  constructor(
    dict: Dict,
    private readonly hasher: SipHasher,
  ) {
    super(dict);
  }

  /** Creates an empty hash. @param arena the database's arena @param fields the initial capacity */
  static empty(hasher: SipHasher, arena: Arena, fields: number): HashTable {
    return new HashTable(Dict.ofCollection(arena, fields), hasher);
  }

  get type(): FieldType {
    return HASH_FIELDS;
  }

  get memoryBytes(): number {
    const expiries = this.expiries === undefined ? 0 : DEADLINES_BYTES;
    return OBJECT_BYTES + this.dict.bytesOutsideArena + expiries;
  }

  /** The number of fields, including expired ones. */
  get size(): number {
    return this.dict.size;
  }

  /** The field's dict entry, or 0. @param hash from the hasher, or 0 to have it computed */
  find(field: Uint8Array, off: number, len: number, hash: number): number {
    this.hash = hash !== 0 ? hash : this.hasher.hash(field, off, len);
    return this.dict.find(field, off, len, this.hash);
  }

  /** Adds the field that the last `find` missed. @returns its dict entry */
  add(
    field: Uint8Array,
    fieldOff: number,
    fieldLen: number,
    value: Uint8Array,
    off: number,
    len: number,
  ): number {
    const { dict } = this;
    const f = dict.insert(field, fieldOff, fieldLen, this.hash, len, 0);
    copyBytes(value, off, len, dict.buf, dict.valOff);
    return f;
  }

  /** @returns whether the value's length has changed */
  setValue(f: number, value: Uint8Array, off: number, len: number): boolean {
    const { dict } = this;
    dict.locate(f);
    const changes = dict.valLen !== len;
    if (changes) dict.resizeValue(f, len);
    copyBytes(value, off, len, dict.buf, dict.valOff);
    return changes;
  }

  remove(f: number): void {
    this.clearFieldExpiry(f);
    this.dict.remove(f);
    this.dict.shrinkIfSparse();
  }

  /** Removes the first `count` of these dict entries, which may be reordered. */
  removeAll(entries: Int32Array, count: number): void {
    for (let i = count - 1; i >= 0; i--) this.remove(entries[i]!);
  }

  // ---- field TTLs

  /** A field's expiry time in Unix ms; 0 if it has no TTL. */
  expiresAt(f: number): number {
    const slot = this.slotOf(f);
    return slot < 0 ? 0 : this.expiries!.get(slot);
  }

  setFieldExpiry(f: number, atMs: number): void {
    const slot = this.slotOf(f);
    this.expiries ??= new ExpiryTable(this.arena.tables);
    if (slot >= 0) this.expiries.set(slot, atMs);
    else this.setSlot(f, this.expiries.add(f, atMs));
  }

  clearFieldExpiry(f: number): void {
    const slot = this.slotOf(f);
    if (slot < 0) return;
    const moved = this.expiries!.remove(slot);
    if (moved !== 0) this.setSlot(moved, slot);
    this.setSlot(f, -1);
  }

  /** A field's slot in `expiries`; -1 if it has no TTL. */
  protected slotOf(f: number): number {
    return this.dict.meta(f) - 1;
  }

  protected setSlot(f: number, slot: number): void {
    this.dict.setMeta(f, slot + 1);
  }

  /** Whether any field has a TTL. */
  get hasFieldTtls(): boolean {
    return this.expiries !== undefined && this.expiries.size > 0;
  }

  /** A lower bound on the fields' expiry times; Infinity if no field has a TTL. */
  earliestExpiry(): number {
    return this.expiries === undefined ? Number.POSITIVE_INFINITY : this.expiries.earliest();
  }

  /** The number of expired fields. */
  countExpired(now: number): number {
    const { expiries } = this;
    if (expiries === undefined) return 0;
    let count = 0;
    let block = expiries.expiredBlockBelow(expiries.blocks, now);
    for (; block >= 0; block = expiries.expiredBlockBelow(block, now)) {
      const end = Math.min((block + 1) * BLOCK_SLOTS, expiries.size);
      for (let slot = block * BLOCK_SLOTS; slot < end; slot++) {
        if (expiries.get(slot) < now) count++;
      }
    }
    return count;
  }

  /**
   * Collects the dict entries of expired fields, and makes the bounds of the scanned blocks exact.
   * @returns how many; less than `expired.length` means that there are no more
   */
  collectExpired(now: number, expired: Int32Array): number {
    const { expiries } = this;
    if (expiries === undefined) return 0;
    let count = 0;
    let block = expiries.expiredBlockBelow(expiries.blocks, now);
    for (; block >= 0; block = expiries.expiredBlockBelow(block, now)) {
      let earliest = Number.POSITIVE_INFINITY;
      const end = Math.min((block + 1) * BLOCK_SLOTS, expiries.size);
      for (let slot = block * BLOCK_SLOTS; slot < end; slot++) {
        const at = expiries.get(slot);
        if (at < now) {
          if (count === expired.length) return count;
          expired[count++] = expiries.entryOf(slot);
        }
        if (at < earliest) earliest = at;
      }
      expiries.setBound(block, earliest);
    }
    return count;
  }

  // ---- OwnedObject

  /** Rebuilds the dict without holes. @returns as `dispose`, for the old dict */
  rebuild(): readonly BigArray[] {
    const { dict: from, expiries } = this;
    const old = new HashTable(from, this.hasher);
    old.expiries = expiries;
    this.dict = Dict.ofCollection(from.arena, from.size);
    this.dict.owner = this;
    this.expiries = undefined;
    const move = (f: number) => {
      from.locate(f);
      const { buf, keyOff, keyLen, valOff, valLen } = from;
      this.hash = from.hashOf(f);
      const moved = this.add(buf, keyOff, keyLen, buf, valOff, valLen);
      const slot = from.meta(f) - 1;
      if (slot >= 0) this.setFieldExpiry(moved, expiries!.get(slot));
    };
    // Scan by bucket: there may be a thousand unused entry numbers for each used one.
    let cursor = 0;
    const fields: number[] = [];
    do cursor = scanBuckets(from, cursor, fields);
    while (cursor !== 0);
    for (const f of fields) move(f);
    return old.dispose();
  }

  copy(arena: Arena): HashTable {
    const copy = new (this.constructor as typeof HashTable)(this.dict.copy(arena), this.hasher);
    const { expiries } = this;
    if (expiries === undefined) return copy;
    // In the same order, so that every slot keeps its number.
    copy.expiries = new ExpiryTable(arena.tables);
    for (let slot = 0; slot < expiries.size; slot++) {
      copy.expiries.add(expiries.entryOf(slot), expiries.get(slot));
    }
    return copy;
  }

  override moveTo(arena: Arena): void {
    super.moveTo(arena);
    if (this.expiries !== undefined) this.expiries.tables = arena.tables;
  }

  protected override mapTables(map: TableMap): void {
    super.mapTables(map);
    this.expiries?.mapTables(map);
  }
}

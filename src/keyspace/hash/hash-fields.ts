/**
 * A hash in any encoding: finds, iterates, sets and removes fields. Redis: t_hash.c.
 *
 *     Kind.HashListpack     field value field value …        a listpack in the key's block
 *     Kind.HashListpackEx   field value time field value …   the same, with field expiry times
 *     Kind.HashWide         field value field value …        a HashListpack beyond its limits
 *     Kind.HashWideEx       field value time field value …   a HashListpackEx beyond its limits
 *     Kind.HashDict         a HashTable
 *     Kind.HashDictEx       a HashTable that may have field TTLs
 *
 * A hash starts as a listpack. It converts permanently to the `hashtable` encoding when it has too
 * many fields, or a field or value that is too long (EncodingLimits). Even a small table costs
 * about a thousand bytes, so a small hash stays a listpack internally (HashWide) and only reports
 * `hashtable`.
 *
 * The first command that could set a field TTL converts the hash to one of the Ex kinds, so
 * other hashes pay nothing for field TTLs. A HashListpackEx is sorted by expiry time, with the
 * fields that have none (0) last; its first triplet is the next to expire. The database's
 * `fieldExpires` tracks all hashes with field TTLs. Fields whose time changes move to their new
 * places together, in `commitChanges` (expiry-changes.ts).
 *
 * It also opens a set with member TTLs (field-types.ts), whose values have no meaning.
 *
 *     const fields = new HashFields().open(db, e);
 *     if (fields.find(name, 0, name.length)) use(fields.value, fields.valueOff, fields.valueLen);
 *     for (fields.rewind(); fields.next(); ) …
 *
 * A HashFields is a reusable view, and must be reopened after any other change to the database. Its
 * results are valid until the next call. Expired fields are returned too; the caller filters them
 * with `isExpired`.
 *
 * Iteration and lookup allocate nothing; guarded by `npm run bench`.
 */

import { randomEntry } from '../../datastructs/dict-random.js';
import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import {
  LISTPACK_HEADER_BYTES,
  LISTPACK_INTEGER_BYTES,
  LISTPACK_MAX_BYTES,
  Listpack,
} from '../../datastructs/listpack.js';
import { ListpackFinder } from '../../datastructs/listpack-finder.js';
import { HeapBytes } from '../../datastructs/memory/byte-store.js';
import { copyBytes } from '../../datastructs/memory/move-bytes.js';
import { writeUint32 } from '../../datastructs/memory/uint32.js';
import { NO_SLOT } from '../content.js';
import type { Database } from '../database.js';
import { InlineValue } from '../inline-value.js';
import { isObject, isTimedSet, isWide, Kind } from '../kinds.js';
import { WIDE_MAX_BYTES, WIDE_MAX_MEMBERS } from '../wide-limits.js';
import { ExpiryChanges, pairBytes } from './expiry-changes.js';
import { type FieldType, fieldTypeOf } from './field-types.js';
import type { HashTable } from './hash-table.js';
import { emptyTable } from './member-table.js';

/** Listpack elements per field, without and with an expiry time. */
const PAIR = 2;
const TRIPLET = 3;
/** Size of the prefix of a HashListpackEx, which holds its slot in `Content.fieldExpires`. */
export const FIELD_SLOT_BYTES = 4;
/** The latest expiry time of a field, in Unix ms. It is the limit of Redis's RDB format. */
export const MAX_FIELD_EXPIRY_MS = 2 ** 48 - 2;
const NEVER = Number.POSITIVE_INFINITY;
/** Maximum listpack overhead of one field and its value, in bytes. */
const PAIR_OVERHEAD = 20;

export class HashFields {
  // The current field.
  field: Uint8Array = NO_BYTES;
  fieldOff = 0;
  fieldLen = 0;
  value: Uint8Array = NO_BYTES;
  valueOff = 0;
  valueLen = 0;
  /** The current field's expiry time in Unix ms; 0 if it has no TTL. */
  expiresAt = DOUBLE_FIELD;

  /** The hash table; undefined while the hash is a listpack. */
  table: HashTable | undefined = undefined;
  db: Database = undefined!;
  /** The key's entry; 0 for a hash that has no key yet. */
  entry = 0;
  kind: number = Kind.None;
  /** Listpack elements per field. */
  stride = PAIR;
  /** The current field's listpack position or dict entry. */
  private at = 0;
  /** Whether `commitChanges` may have something to do. */
  private hasChanged = false;
  /** The position at which `next` continues. */
  private upcoming = 0;

  private readonly inline = new InlineValue();
  private readonly heap = new HeapBytes();
  /** The listpack; its `buf`, `off`, `len` are the value. */
  private readonly pack = new Listpack(this.inline);
  /** A second view of the listpack, for the field name. */
  private readonly names = new Listpack(this.inline);
  private readonly finder = new ListpackFinder(this.pack);
  private readonly expiryChanges = new ExpiryChanges(this.pack);

  constructor() {
    this.expiresAt = 0;
  }

  /** Opens the hash stored in entry `e`. */
  open(db: Database, e: number): this {
    this.db = db;
    this.entry = e;
    this.kind = db.kind(e);
    this.expiryChanges.clear();
    if (isObject(this.kind)) {
      this.table = db.objectOf(e) as HashTable;
    } else {
      this.table = undefined;
      this.openListpack();
    }
    return this;
  }

  /** Starts a new hash that has no key yet; `keep` in commands/hash stores it. */
  begin(db: Database): this {
    this.db = db;
    this.entry = 0;
    this.kind = Kind.HashListpack;
    this.table = undefined;
    this.stride = PAIR;
    Listpack.init(this.heap);
    this.pack.attach(this.heap);
    this.names.attach(this.heap);
    this.finder.reset();
    this.expiryChanges.clear();
    return this;
  }

  get type(): FieldType {
    return fieldTypeOf(this.kind);
  }

  /** The listpack of a hash started with `begin`. */
  get begun(): HeapBytes {
    return this.heap;
  }

  /** The hash, while it is a listpack. */
  get packed(): Listpack | undefined {
    return this.table === undefined ? this.pack : undefined;
  }

  /** The listpack, if the hash is encoded as plain field-value pairs. */
  get pairs(): Listpack | undefined {
    return this.stride === PAIR ? this.packed : undefined;
  }

  /** The number of fields, including expired ones. */
  get count(): number {
    return this.table === undefined ? this.pack.count / this.stride : this.table.size;
  }

  /** Whether the encoding supports field TTLs. */
  get hasFieldTtls(): boolean {
    return this.kind >= Kind.HashListpackEx;
  }

  /** The number of expired fields. */
  countExpired(now: number): number {
    if (this.kind < Kind.HashListpackEx) return 0;
    if (this.table !== undefined) return this.table.countExpired(now);
    let count = 0;
    for (this.rewind(); this.next() && this.isExpired(now);) count++;
    return count;
  }

  /** False if it is certain that no field has expired. */
  mayHaveExpired(now: number): boolean {
    return this.hasFieldTtls && this.db.content.fieldExpiry(this.entry) < now;
  }

  /** Whether the current field has expired. */
  isExpired(now: number): boolean {
    return this.expiresAt !== 0 && this.expiresAt < now;
  }

  // ---- lookup and iteration

  /** Makes this many lookups faster, until the hash is reopened or converted. */
  expectLookups(count: number): void {
    if (this.table === undefined) this.finder.expect(count);
  }

  /**
   * Looks up a field and makes it the current one.
   * @param hash from the database's hasher, or 0 to have it computed if needed
   * @returns whether the field exists, even if it has expired
   */
  find(field: Uint8Array, off: number, len: number, hash = 0): boolean {
    const { table } = this;
    if (table === undefined) {
      this.at = this.finder.find(field, off, len, this.stride);
      if (this.at === 0) return false;
      this.readValue();
      return true;
    }
    this.at = table.find(field, off, len, hash);
    if (this.at === 0) return false;
    this.locateValue(table);
    return true;
  }

  /** Starts an iteration over all fields. */
  rewind(): void {
    this.upcoming = this.table === undefined ? this.pack.first() : 1;
  }

  /** Advances to the next field, even if it has expired. @returns false at the end */
  next(): boolean {
    const { table } = this;
    if (table === undefined) {
      if (this.upcoming === 0) return false;
      this.go(this.upcoming);
      return true;
    }
    const { dict } = table;
    const top = dict.entryTop;
    let f = this.upcoming;
    while (f < top && !dict.isUsed(f)) f++;
    if (f >= top) return false;
    this.go(f);
    return true;
  }

  /** Moves to the field at a position such as one from `place` or `randomPlace`. */
  go(place: number): void {
    this.at = place;
    const { table } = this;
    if (table === undefined) {
      const { names } = this;
      names.read(place);
      this.field = names.buf;
      this.fieldOff = names.off;
      this.fieldLen = names.len;
      this.readValue();
      return;
    }
    this.locateValue(table);
    const { dict } = table;
    this.field = dict.buf;
    this.fieldOff = dict.keyOff;
    this.fieldLen = dict.keyLen;
    this.upcoming = place + 1;
  }

  /** The current field's position; valid until the hash changes. */
  get place(): number {
    return this.at;
  }

  /** The position of a roughly uniformly chosen field. @param random numbers in [0, 1) */
  randomPlace(random: () => number): number {
    const { table, pack } = this;
    if (table !== undefined) return randomEntry(table.dict, random);
    return pack.seek(Math.floor(random() * this.count) * this.stride);
  }

  // ---- modification: call `commitChanges` afterwards

  /**
   * Prepares for setting this many fields (counting duplicates), converting the encoding if needed.
   */
  expect(fields: number): void {
    const wide = isWide(this.kind);
    if (!wide && fields <= this.maxFields()) return;
    if (this.table !== undefined) return;
    if (fields + this.count > WIDE_MAX_MEMBERS) this.becomeTable(fields);
    else if (!wide) this.outgrow(0);
  }

  /** Sets a field's value and clears its TTL. @returns whether the field is new */
  set(
    field: Uint8Array,
    fieldOff: number,
    fieldLen: number,
    value: Uint8Array,
    off: number,
    len: number,
    hash = 0,
  ): boolean {
    if (this.update(field, fieldOff, fieldLen, value, off, len, hash)) return true;
    if (this.expiresAt !== 0) this.setFieldExpiry(0);
    return false;
  }

  /** Like `set`, but the field keeps its TTL. @returns whether the field is new */
  update(
    field: Uint8Array,
    fieldOff: number,
    fieldLen: number,
    value: Uint8Array,
    off: number,
    len: number,
    hash = 0,
  ): boolean {
    if (this.table === undefined) this.makeFit(fieldLen + len, Math.max(fieldLen, len));
    const { table } = this;
    if (table !== undefined) {
      this.at = table.find(field, fieldOff, fieldLen, hash);
      if (this.at !== 0) {
        if (table.setValue(this.at, value, off, len)) this.hasChanged = true;
        this.expiresAt = this.hasFieldTtls ? table.expiresAt(this.at) : 0;
        return false;
      }
      this.at = table.add(field, fieldOff, fieldLen, value, off, len);
      this.expiresAt = 0;
      this.hasChanged = true;
      return true;
    }
    const isNew = this.updateListpack(field, fieldOff, fieldLen, value, off, len);
    if (this.count > this.maxFields()) {
      this.outgrow(0);
      this.find(field, fieldOff, fieldLen);
    }
    return isNew;
  }

  /** Like `set` without its search, for a hash from `begin` that does not have the field. */
  append(
    field: Uint8Array,
    fieldOff: number,
    fieldLen: number,
    value: Uint8Array,
    off: number,
    len: number,
  ): void {
    if (this.table === undefined) this.makeFit(fieldLen + len, Math.max(fieldLen, len));
    if (this.table !== undefined) {
      this.update(field, fieldOff, fieldLen, value, off, len);
      return;
    }
    this.pack.appendPair(field, fieldOff, fieldLen, value, off, len);
    if (this.count > this.maxFields()) this.outgrow(0);
  }

  /** Removes the current field. */
  remove(): void {
    const { table } = this;
    if (table === undefined) {
      const { at, pack } = this;
      const before = pack.byteLength;
      pack.remove(at, this.stride);
      this.finder.removed(at, before - pack.byteLength);
      this.expiryChanges.shift(at, pack.byteLength - before);
    } else {
      table.remove(this.at);
      this.hasChanged = true;
    }
    if (this.expiresAt !== 0) this.fieldExpiryRemoved();
  }

  /** Completes the changes, updates the memory accounting and invalidates positions. */
  commitChanges(): void {
    if (!this.hasChanged) return;
    this.hasChanged = false;
    this.applyExpiryChanges();
    const { db, table } = this;
    if (table === undefined || this.entry === 0) return;
    if (table.isSparse) db.discarded.add(table.rebuild());
    db.content.updateMemory(table);
  }

  // ---- field TTLs: only for a hash that has a key

  /** Converts the hash to an encoding that supports field TTLs. */
  allowFieldTtls(): void {
    if (this.kind >= Kind.HashListpackEx) return;
    const { db, entry } = this;
    if (this.table !== undefined) {
      db.setKind(entry, Kind.HashDictEx);
      this.kind = Kind.HashDictEx;
      return;
    }
    this.addTimes();
    this.openListpack();
  }

  /**
   * Sets the current field's expiry time (Unix ms; 0 clears the TTL). Requires `allowFieldTtls`,
   * and the same time for all fields until `commitChanges`.
   */
  setFieldExpiry(atMs: number): void {
    const { db, entry, table } = this;
    this.hasChanged = true;
    if (table === undefined) this.expiryChanges.add(this.at, atMs);
    else if (atMs === 0) {
      table.clearFieldExpiry(this.at);
      this.fieldExpiryRemoved();
    } else {
      table.setFieldExpiry(this.at, atMs);
      if (atMs < db.content.fieldExpiry(entry)) db.content.setFieldExpiry(entry, atMs);
    }
  }

  /** Records the earliest field expiry time in the database's `fieldExpires`. */
  reschedule(): void {
    const { db, entry, table } = this;
    db.content.setFieldExpiry(
      entry,
      table === undefined ? this.firstTime() : table.earliestExpiry(),
    );
  }

  /**
   * Collects the positions of expired fields, earliest first for a listpack.
   * @returns how many, at most `expired.length`
   */
  collectExpired(now: number, expired: Int32Array): number {
    if (this.table !== undefined) return this.table.collectExpired(now, expired);
    let count = 0;
    for (this.rewind(); count < expired.length && this.next() && this.isExpired(now);) {
      expired[count++] = this.at;
    }
    return count;
  }

  /** Removes the `count` fields that `collectExpired` has found, at least one. */
  removeCollected(expired: Int32Array, count: number): void {
    const { pack, table } = this;
    if (table === undefined) pack.remove(pack.first(), count * TRIPLET);
    else table.removeAll(expired, count);
    this.finder.reset();
    this.hasChanged = true;
    this.fieldExpiryRemoved();
  }

  private updateListpack(
    field: Uint8Array,
    fieldOff: number,
    fieldLen: number,
    value: Uint8Array,
    off: number,
    len: number,
  ): boolean {
    const { pack } = this;
    const isTimed = this.stride === TRIPLET;
    const p = this.finder.find(field, fieldOff, fieldLen, this.stride);
    if (p !== 0) {
      const v = pack.next(p);
      const before = pack.byteLength;
      pack.replace(v, value, off, len);
      if (pack.byteLength !== before) {
        this.finder.shift(p, pack.byteLength - before);
        this.expiryChanges.shift(p, pack.byteLength - before);
      }
      this.at = p;
      this.expiresAt = isTimed ? this.expiryChanges.timeOf(p, pack.next(v)) : 0;
      return false;
    }
    this.at = pack.byteLength - 1;
    this.expiresAt = 0;
    pack.appendPair(field, fieldOff, fieldLen, value, off, len);
    if (isTimed) pack.appendInteger(0);
    // It must stay behind the fields that `set` has sent to the end.
    if (!this.expiryChanges.isEmpty) this.expiryChanges.add(this.at, 0);
    return true;
  }

  private openListpack(): void {
    const isEx = this.hasFieldTtls;
    this.stride = isEx ? TRIPLET : PAIR;
    this.inline.attach(this.db, this.entry, isEx ? FIELD_SLOT_BYTES : 0);
    this.pack.attach(this.inline);
    this.names.attach(this.inline);
    this.finder.reset();
  }

  /** Reads the value and expiry time that follow the field at `at`. */
  private readValue(): void {
    const { pack } = this;
    const v = pack.next(this.at);
    pack.read(v);
    this.value = pack.buf;
    this.valueOff = pack.off;
    this.valueLen = pack.len;
    let last = v;
    if (this.stride === TRIPLET) {
      last = pack.next(v);
      this.expiresAt = this.expiryChanges.timeOf(this.at, last);
    } else {
      this.expiresAt = 0;
    }
    this.upcoming = pack.next(last);
  }

  private locateValue(table: HashTable): void {
    const { dict } = table;
    dict.locate(this.at);
    this.value = dict.buf;
    this.valueOff = dict.valOff;
    this.valueLen = dict.valLen;
    this.expiresAt = this.hasFieldTtls ? table.expiresAt(this.at) : 0;
  }

  /**
   * Converts a listpack to another encoding if a field and value would not fit.
   * @param more their combined length in bytes
   * @param longest the length of the longer one
   */
  private makeFit(more: number, longest: number): void {
    const wide = isWide(this.kind);
    const bytes = this.pack.byteLength + more;
    if (wide ? bytes + PAIR_OVERHEAD > WIDE_MAX_BYTES : bytes > LISTPACK_MAX_BYTES) {
      this.becomeTable(0);
    } else if (!wide && longest > this.maxLength()) this.outgrow(more);
  }

  private maxLength(): number {
    const { limits } = this.db;
    return isTimedSet(this.kind) ? limits.setMaxListpackValue : limits.hashMaxListpackValue;
  }

  /** The maximum number of fields in the listpack. */
  private maxFields(): number {
    if (isWide(this.kind)) return WIDE_MAX_MEMBERS;
    const { limits } = this.db;
    return isTimedSet(this.kind) ? limits.setMaxListpackEntries : limits.hashMaxListpackEntries;
  }

  /**
   * Converts a listpack that exceeds its limits to a wide kind or a HashTable.
   * @param more bytes that are about to be added
   */
  private outgrow(more: number): void {
    const { db, entry, kind, pack } = this;
    const bytes = pack.byteLength + more + PAIR_OVERHEAD;
    if (isWide(kind) || bytes > WIDE_MAX_BYTES || this.count > WIDE_MAX_MEMBERS) {
      this.becomeTable(0);
      return;
    }
    this.kind = this.hasFieldTtls ? this.type.wideKind : Kind.HashWide;
    if (entry !== 0) db.setKind(entry, this.kind);
  }

  /** Converts the listpack to a HashTable. @param fields the minimum capacity */
  private becomeTable(fields: number): void {
    const { db, entry } = this;
    this.applyExpiryChanges();
    const table = emptyTable(this.type, db, Math.max(fields, this.count));
    for (this.rewind(); this.next();) {
      const { field, fieldOff, fieldLen, value, valueOff, valueLen } = this;
      table.find(field, fieldOff, fieldLen, 0);
      const f = table.add(field, fieldOff, fieldLen, value, valueOff, valueLen);
      if (this.expiresAt !== 0) table.setFieldExpiry(f, this.expiresAt);
    }
    const hadFieldTtls = this.hasFieldTtls;
    this.kind = hadFieldTtls ? this.type.tableKind : Kind.HashDict;
    this.table = table;
    if (entry === 0) return;
    db.setObject(entry, this.kind, table, true);
    if (hadFieldTtls) this.reschedule();
  }

  /** Converts a listpack of pairs to one of triplets, which must then be opened. */
  private addTimes(): void {
    const { db, entry, heap, pack, count } = this;
    const { buf, off, len } = pack.range;
    Listpack.init(heap);
    pack.attach(heap).beginAppend(len + count * LISTPACK_INTEGER_BYTES);
    for (let i = 0, at = off + LISTPACK_HEADER_BYTES; i < count; i++) {
      const size = pairBytes(buf, at);
      pack.putEncoded(buf, at, size, PAIR);
      pack.putInteger(0);
      at += size;
    }
    pack.endAppend();
    db.resizeRaw(entry, FIELD_SLOT_BYTES + pack.byteLength);
    writeUint32(db.buf, db.off, NO_SLOT);
    copyBytes(heap.range.buf, 0, pack.byteLength, db.buf, db.off + FIELD_SLOT_BYTES);
    this.kind = this.kind === Kind.HashWide ? Kind.HashWideEx : Kind.HashListpackEx;
    db.setKind(entry, this.kind);
  }

  private applyExpiryChanges(): void {
    if (this.expiryChanges.isEmpty) return;
    this.expiryChanges.apply(this.inline, isWide(this.kind));
    this.finder.reset();
    this.reschedule();
  }

  /** The earliest expiry time in the listpack. */
  private firstTime(): number {
    const { pack } = this;
    const p = pack.first();
    const time = p === 0 ? 0 : pack.integer(pack.next(pack.next(p)));
    return time === 0 ? NEVER : time;
  }

  /** Reschedules the hash after a TTL was cleared or the listpack's first triplet changed. */
  private fieldExpiryRemoved(): void {
    const { table } = this;
    // A table's bound may stay too early; the expire cycle corrects it on its next visit.
    if (table === undefined || !table.hasFieldTtls) this.reschedule();
  }
}

/** The value bytes for a listpack of triplets that is not yet in `Content.fieldExpires`. */
export function withFieldSlot(listpack: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(FIELD_SLOT_BYTES + listpack.length);
  writeUint32(bytes, 0, NO_SLOT);
  bytes.set(listpack, FIELD_SLOT_BYTES);
  return bytes;
}

const NO_BYTES = new Uint8Array(0);

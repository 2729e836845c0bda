/**
 * Encodes one key with its value for an RDB file, or a value alone for DUMP (Redis:
 * `rdbSaveKeyValuePair`, `rdbSaveObject`).
 *
 *     encoder.begin(db, e);                          // header, key, and the value if it is small
 *     while (!encoder.step(64 * 1024)) await turn;   // a large collection takes several steps
 *
 * The collection must not change between steps: a writer must call `finish` first. The rest of the
 * database may change.
 *
 * The RDB type of a value depends on the target version:
 *
 *     version   9   Redis 5.0 to 6.2   no listpacks: small lists, hashes and sorted sets go member by member
 *              10   Redis 7.0          listpacks are written as they are, except those of sets
 *              11   Redis 7.2          set listpacks; the active time of stream consumers
 *              12   Redis 7.4          hash field TTLs
 *              13   Redis 8.6          IDMP state of streams
 *              14   Redis 8.8          arrays; released stream entries (XNACK)
 *              17   Redis 8.12         set member TTLs; blessed keys
 *              80   Valkey 9           version 11, plus its own type for hash field TTLs
 *
 * The default target is 10, so that Redis 7.0 can read the output. A value that the target cannot
 * represent is written in the first version that can. `neededVersion` tracks the result, and
 * belongs in the file header. No file can mix the types of 80 with those of 13 to 17, so the caller
 * must check `forcedVersion` before it chooses 80 for a file.
 */

import { Listpack } from '../../datastructs/listpack.js';
import { HeapBytes } from '../../datastructs/memory/byte-store.js';
import type { Work } from '../../datastructs/work.js';
import { idleSeconds, lfuCounter } from '../../keyspace/access-clock.js';
import type { SparseArray } from '../../keyspace/array/sparse-array.js';
import type { Database } from '../../keyspace/database.js';
import { FIELD_SLOT_BYTES, HashFields } from '../../keyspace/hash/hash-fields.js';
import type { HashTable } from '../../keyspace/hash/hash-table.js';
import { Kind } from '../../keyspace/kinds.js';
import type { LargeString } from '../../keyspace/large-string.js';
import { ListCursor } from '../../keyspace/list/cursor.js';
import { List } from '../../keyspace/list/list.js';
import type { ModuleValue } from '../../keyspace/module/module-value.js';
import { RdbNeed } from '../../keyspace/packing/packer.js';
import type { DictSet } from '../../keyspace/set/dict-set.js';
import { KeySet } from '../../keyspace/set/key-set.js';
import { rdbNeedOf } from '../../keyspace/stream/rdb-need.js';
import type { Stream } from '../../keyspace/stream/stream.js';
import { ARRAY_TYPE } from '../../keyspace/type-of.js';
import { ZsetReader } from '../../keyspace/zset/open.js';
import type { ZsetSkiplist } from '../../keyspace/zset/zset-skiplist.js';
import { onDemand } from '../../platform/on-demand.js';
import { writeArray } from './array-value.js';
import { AMBIGUOUS_MIN_BYTES, hasAmbiguousString } from './backlen.js';
import type { ChunkWriter } from './chunk-writer.js';
import {
  EXTRA_STATE_AUX,
  NodeContainer,
  RDB_VERSION_MIN,
  RdbOpcode,
  RdbType,
  RdbVersion,
  versionOfType,
} from './format.js';
import { PartWriter } from './module-parts.js';
import { hasFieldTtls } from './needed-version.js';
import {
  writeHash,
  writeLargeString,
  writeList,
  writeQuicklist,
  writeRelativeExpiry,
  writeSet,
  writeValkeyExpiry,
  writeZset,
} from './walk-collections.js';
import { type BacklenSettings, writeStream } from './walk-stream.js';

/** Which eviction metadata is saved with each key: none, the LRU idle time, or the LFU counter. */
export const UsageField = { None: 0, Idle: 1, Freq: 2 } as const;

export interface EncoderSettings extends BacklenSettings {
  /** The target version, 9 to 12, or 80. The default is 10. */
  readonly version?: number;
  /** One of UsageField. */
  readonly usage?: number;
  /** `lfu-decay-time` */
  readonly lfuDecayMinutes?: number;
  /**
   * Whether a DUMP payload keeps its value's links to other keys, because those keys go to the same
   * destination.
   */
  readonly keepsLinks?: boolean;
}

const ALL = Number.POSITIVE_INFINITY;

/** For each type with listpacks, the one that holds the same member by member. */
const UNPACKED_TYPES: Readonly<Record<number, number>> = {
  [RdbType.ListQuicklist2]: RdbType.List,
  [RdbType.SetListpack]: RdbType.Set,
  [RdbType.SetListpackEx]: RdbType.SetMetadata,
  [RdbType.ZsetListpack]: RdbType.Zset2,
  [RdbType.HashListpack]: RdbType.Hash,
  [RdbType.HashListpackEx]: RdbType.HashMetadata,
};

export class EntryEncoder {
  /** The lowest RDB version that can read everything encoded so far. */
  neededVersion: number = RDB_VERSION_MIN;

  private readonly version: number;
  /**
   * Whether the version was set explicitly. Stream metadata that it cannot represent is then
   * dropped.
   */
  private readonly isNamed: boolean;
  private readonly keepsLinks: boolean;
  private readonly usage: number;
  private readonly lfuDecayMinutes: number;

  /** The remaining work for a large collection. */
  private rest: Work | undefined = undefined;
  /** The length of `out` at which the current step ends. */
  private readonly limit = { at: 0 };

  private readonly set = new KeySet();
  private readonly zset = new ZsetReader();
  private readonly hash = new HashFields();
  private readonly list = new List();
  private readonly cursor = new ListCursor();
  private readonly parts: PartWriter;

  constructor(
    private readonly out: ChunkWriter,
    private readonly settings: EncoderSettings = {},
  ) {
    this.parts = new PartWriter(out, this.limit);
    this.isNamed = settings.version !== undefined;
    this.version = settings.version ?? RdbVersion.Listpacks;
    this.keepsLinks = settings.keepsLinks ?? false;
    this.usage = settings.usage ?? UsageField.None;
    this.lfuDecayMinutes = settings.lfuDecayMinutes ?? 0;
  }

  /** Whether the current entry is complete. */
  get isDone(): boolean {
    return this.rest === undefined;
  }

  /** Starts an entry. The previous one must be complete. */
  begin(db: Database, e: number): void {
    const { out } = this;
    if (db.kind(e) === Kind.Module) this.writeExtraState(db.peekObject(e) as ModuleValue);
    if (db.isVolatile(e)) {
      const at = db.expiry(e);
      out.byte(RdbOpcode.ExpireTimeMs);
      out.int64(Number.isSafeInteger(at) ? at : db.expiryExact(e));
    }
    if (this.usage !== UsageField.None) this.writeUsage(db, e);
    if (db.isBlessed(e)) {
      out.byte(RdbOpcode.NoEvict);
      this.neededVersion = RdbVersion.MemberExpiry;
    }
    const type = this.typeOf(db, e);
    out.byte(type);
    const { dict } = db;
    dict.locate(e);
    this.parts.isAlone = false;
    out.string(dict.buf, dict.keyOff, dict.keyLen);
    this.writeValue(type, db, e);
  }

  /** Starts only the type and value of an entry, as for DUMP. */
  beginValue(db: Database, e: number): void {
    const type = this.typeOf(db, e);
    this.out.byte(type);
    this.parts.isAlone = !this.keepsLinks;
    this.writeValue(type, db, e);
  }

  /** Encodes about `bytes` more bytes. @returns whether the entry is complete */
  step(bytes: number): boolean {
    const { rest } = this;
    if (rest === undefined) return true;
    this.limit.at = this.out.length + bytes;
    if (rest.next().done) this.rest = undefined;
    return this.rest === undefined;
  }

  /** Encodes the rest of the entry. */
  finish(): void {
    // Loop, because a value such as a JSON document may also yield on a time limit.
    while (!this.step(ALL));
  }

  private writeExtraState(value: ModuleValue): void {
    const state = value.extraState();
    if (state === undefined) return;
    const { out } = this;
    out.byte(RdbOpcode.Aux);
    out.text(EXTRA_STATE_AUX);
    out.string(state, 0, state.length);
  }

  private writeUsage(db: Database, e: number): void {
    const { out } = this;
    const clock = db.clockOf(e);
    if (this.usage === UsageField.Idle) {
      out.byte(RdbOpcode.Idle);
      out.count(idleSeconds(clock, db.clock));
    } else {
      out.byte(RdbOpcode.Freq);
      out.byte(lfuCounter(clock, db.clock, this.lfuDecayMinutes));
    }
  }

  // ---- choosing the RDB type

  private typeOf(db: Database, e: number): number {
    const usual = this.formOf(db, e);
    const unpacked = UNPACKED_TYPES[usual];
    const type = unpacked !== undefined && isAmbiguous(db, e) ? unpacked : usual;
    const needed = versionOfType(type);
    if (needed > this.neededVersion) this.neededVersion = needed;
    return type;
  }

  private formOf(db: Database, e: number): number {
    const hasListpacks = this.version >= RdbVersion.Listpacks;
    const isValkey = this.version === RdbVersion.Valkey;
    switch (db.kind(e)) {
      case Kind.ListListpack:
      case Kind.ListQuicklist:
        return hasListpacks ? RdbType.ListQuicklist2 : RdbType.List;
      case Kind.SetIntset:
        return RdbType.SetIntset;
      case Kind.SetListpack:
        return this.version >= RdbVersion.SetListpacks ? RdbType.SetListpack : RdbType.Set;
      case Kind.SetDict:
      case Kind.SetWide:
        return RdbType.Set;
      case Kind.SetListpackEx:
        return hasFieldTtls(db, e) ? RdbType.SetListpackEx : RdbType.Set;
      case Kind.SetDictEx:
      case Kind.SetWideEx:
        return hasFieldTtls(db, e) ? RdbType.SetMetadata : RdbType.Set;
      case Kind.ZsetListpack:
        return hasListpacks ? RdbType.ZsetListpack : RdbType.Zset2;
      case Kind.ZsetSkiplist:
      case Kind.ZsetWide:
        return RdbType.Zset2;
      case Kind.HashListpack:
        return hasListpacks ? RdbType.HashListpack : RdbType.Hash;
      case Kind.HashListpackEx:
        if (hasFieldTtls(db, e)) return isValkey ? RdbType.ValkeyHash : RdbType.HashListpackEx;
        return hasListpacks ? RdbType.HashListpack : RdbType.Hash;
      case Kind.HashDictEx:
      case Kind.HashWideEx:
        if (!hasFieldTtls(db, e)) return RdbType.Hash;
        return isValkey ? RdbType.ValkeyHash : RdbType.HashMetadata;
      case Kind.HashDict:
      case Kind.HashWide:
        return RdbType.Hash;
      case Kind.Stream:
        return this.streamForm(db.peekObject(e) as Stream);
      case Kind.Module:
        return (db.peekObject(e) as ModuleValue).typeName === ARRAY_TYPE
          ? RdbType.Array
          : RdbType.Module2;
      default:
        return RdbType.String;
    }
  }

  private streamForm(stream: Stream): number {
    if (stream.hasReleased) return RdbType.StreamListpacks5;
    if (stream.idempotency !== undefined) return RdbType.StreamListpacks4;
    if (this.version >= RdbVersion.SetListpacks) return RdbType.StreamListpacks3;
    if (!this.isNamed && rdbNeedOf(stream) === RdbNeed.ActiveTimes) return RdbType.StreamListpacks3;
    const isOld = this.version < RdbVersion.Listpacks;
    return isOld ? RdbType.StreamListpacks : RdbType.StreamListpacks2;
  }

  // ---- the value

  private writeValue(type: number, db: Database, e: number): void {
    const { limit, out, settings } = this;
    switch (db.kind(e)) {
      case Kind.ListQuicklist:
        this.rest = (type === RdbType.List ? writeList : writeQuicklist)(
          out,
          limit,
          this.list.open(db, e).quicklist!,
        );
        return;
      case Kind.ListListpack:
        if (type === RdbType.List) this.writeListElements(db, e);
        else {
          out.count(1);
          out.count(NodeContainer.Packed);
          this.writeInline(db, e, 0);
        }
        return;
      case Kind.SetDict:
        this.rest = writeSet(out, limit, (db.peekObject(e) as DictSet).dict);
        return;
      case Kind.SetListpack:
      case Kind.SetWide:
        if (type === RdbType.Set) this.writeSetMembers(db, e);
        else this.writeInline(db, e, 0);
        return;
      case Kind.SetListpackEx:
      case Kind.SetDictEx:
      case Kind.SetWideEx:
        this.writeTimedSet(type, db, e);
        return;
      case Kind.ZsetSkiplist:
        this.rest = writeZset(out, limit, db.peekObject(e) as ZsetSkiplist);
        return;
      case Kind.ZsetListpack:
      case Kind.ZsetWide:
        if (type === RdbType.Zset2) this.writeZsetMembers(db, e);
        else this.writeInline(db, e, 0);
        return;
      case Kind.HashDict:
      case Kind.HashDictEx:
        this.rest = writeHash(out, limit, db.peekObject(e) as HashTable, type);
        return;
      case Kind.HashListpack:
      case Kind.HashWide:
      case Kind.HashListpackEx:
      case Kind.HashWideEx:
        this.writeSmallHash(type, db, e);
        return;
      case Kind.Stream:
        this.rest = writeStream(out, limit, db.peekObject(e) as Stream, type, db.limits, settings);
        return;
      case Kind.Module:
        this.rest =
          type === RdbType.Array
            ? onDemand(writeArray)(out, limit, db.peekObject(e) as SparseArray)
            : this.parts.value(db.peekObject(e) as ModuleValue);
        return;
      case Kind.StringLarge:
        if (out.compresses === true) this.writeInline(db, e, 0);
        else this.rest = writeLargeString(out, limit, db.peekObject(e) as LargeString);
        return;
      default:
        // Strings and intsets.
        this.writeInline(db, e, 0);
    }
  }

  /**
   * Writes the value's bytes as one string. @param skip length of a respd-internal prefix to omit
   */
  private writeInline(db: Database, e: number, skip: number): void {
    db.open(e, true);
    this.out.string(db.buf, db.off + skip, db.len - skip);
  }

  private writeListElements(db: Database, e: number): void {
    const { cursor, list, out } = this;
    out.count(list.open(db, e).length);
    for (let found = cursor.seek(list, 0); found; found = cursor.next()) {
      cursor.read();
      out.string(cursor.buf, cursor.off, cursor.len);
    }
  }

  private writeSetMembers(db: Database, e: number): void {
    const { out, set } = this;
    out.count(set.attach(db, e).size);
    for (set.rewind(); set.next();) out.string(set.buf, set.off, set.len);
  }

  private writeTimedSet(type: number, db: Database, e: number): void {
    const { hash, limit, out } = this;
    const { table } = hash.open(db, e);
    if (table !== undefined) {
      this.rest =
        type === RdbType.Set
          ? writeSet(out, limit, table.dict)
          : writeHash(out, limit, table, type);
      return;
    }
    const earliest = db.content.fieldExpiry(e);
    if (type !== RdbType.Set) out.int64(earliest);
    if (type === RdbType.SetListpackEx) {
      const pairs = pairsOf(hash).view();
      out.string(pairs, 0, pairs.length);
      return;
    }
    out.count(hash.count);
    for (hash.rewind(); hash.next();) {
      if (type === RdbType.SetMetadata) writeRelativeExpiry(out, hash.expiresAt, earliest);
      out.string(hash.field, hash.fieldOff, hash.fieldLen);
    }
  }

  private writeZsetMembers(db: Database, e: number): void {
    const { out } = this;
    const zset = this.zset.open(db, e);
    out.count(zset.size);
    for (let p = zset.last(); p !== 0; p = zset.prev(p)) {
      zset.read(p);
      out.string(zset.buf, zset.off, zset.len);
      out.double(zset.score(p));
    }
  }

  private writeSmallHash(type: number, db: Database, e: number): void {
    const { hash, out } = this;
    const isTimed = db.kind(e) === Kind.HashListpackEx;
    if (type === RdbType.HashListpackEx) {
      out.int64(db.content.fieldExpiry(e));
      this.writeInline(db, e, FIELD_SLOT_BYTES);
    } else if (type === RdbType.HashListpack && !isTimed) {
      this.writeInline(db, e, 0);
    } else if (type === RdbType.HashListpack) {
      const pairs = pairsOf(hash.open(db, e)).view();
      out.string(pairs, 0, pairs.length);
    } else {
      const hasMetadata = type === RdbType.HashMetadata;
      if (hasMetadata) out.int64(db.content.fieldExpiry(e));
      out.count(hash.open(db, e).count);
      for (hash.rewind(); hash.next();) {
        if (hasMetadata) writeRelativeExpiry(out, hash.expiresAt, db.content.fieldExpiry(e));
        out.string(hash.field, hash.fieldOff, hash.fieldLen);
        out.string(hash.value, hash.valueOff, hash.valueLen);
        if (type === RdbType.ValkeyHash) writeValkeyExpiry(out, hash.expiresAt);
      }
    }
  }
}

/** Whether the value is one listpack, and has an ambiguous string (backlen.ts). */
function isAmbiguous(db: Database, e: number): boolean {
  const kind = db.kind(e);
  if (kind === Kind.ListQuicklist) return false;
  db.open(e, true);
  if (db.len < AMBIGUOUS_MIN_BYTES) return false;
  const skip = kind === Kind.HashListpackEx || kind === Kind.SetListpackEx ? FIELD_SLOT_BYTES : 0;
  return hasAmbiguousString({ buf: db.buf, off: db.off + skip, len: db.len - skip });
}

/** Converts a listpack of triplets to (field, value) pairs, or a set's to (member, expiry time). */
function pairsOf(hash: HashFields): HeapBytes {
  const bytes = new HeapBytes();
  Listpack.init(bytes);
  const pairs = new Listpack(bytes);
  for (hash.rewind(); hash.next();) {
    pairs.append(hash.field, hash.fieldOff, hash.fieldLen);
    if (hash.kind === Kind.SetListpackEx) pairs.appendInteger(hash.expiresAt);
    else pairs.append(hash.value, hash.valueOff, hash.valueLen);
  }
  return bytes;
}

/**
 * One numbered database: reads and writes the keys of its content (content.ts), and reports their
 * changes to a running snapshot and to blocked clients. Redis: db.c.
 *
 * Methods take an entry number returned by `find`, where 0 means "no such key". An entry number
 * stays valid until the key is removed. `open` points `buf`, `off` and `len` at a string's bytes,
 * wherever they are stored; they are valid until the next change of the keyspace.
 *
 * This class does not update statistics, send keyspace notifications or check for expiry. Its
 * callers do (server/api/call.ts for commands).
 */

import type { Dict } from '../datastructs/dict.js';
import type { SipHasher } from '../datastructs/hashing/siphash.js';
import type { Arena } from '../datastructs/memory/arena.js';
import { leaveToCollector } from '../datastructs/memory/collector-release.js';
import { copyBytes } from '../datastructs/memory/move-bytes.js';
import { type BigArray, RELEASE_MIN, release } from '../datastructs/memory/release.js';
import { readUint32, writeUint32 } from '../datastructs/memory/uint32.js';
import { isInt64 } from '../text/int64.js';
import { BlessedKeys } from './blessed-keys.js';
import { plainLength } from './compression/compressed-strings.js';
import { Content, type ContentOptions, SLOT_BYTES } from './content.js';
import type { Cut } from './cut.js';
import { DiscardedMemory } from './discarded-memory.js';
import { EncodingLimits } from './encoding-limits.js';
import type { KeyWaiters } from './key-waiters.js';
import {
  CLOCK_SHIFT,
  INCOMPRESSIBLE,
  isObject,
  isPackable,
  KIND_MASK,
  Kind,
  UNUSED,
  VOLATILE,
} from './kinds.js';
import { LargeString } from './large-string.js';
import { endLoan, freeRemains, type Loan, setAsideBorrowed, setAsideOwn } from './loans.js';
import type { PlacedValue } from './module/placed-value.js';
import type { OwnedObject } from './object-table.js';
import type { SlotIndex } from './slot-index.js';

/** Longest string that shares a block with its key, in bytes. */
export const INLINE_MAX = 64 * 1024;
/** Longest `embstr` (Redis: what fits a 64-byte allocation with its headers). */
export const EMBSTR_MAX = 44;
/** Length of the longest 64-bit integer in decimal. */
const INT_TEXT_MAX = 20;
const REFERENCE_BYTES = 4;

export class Database {
  /** Whether a key ever held a module value, which cannot be rewritten as commands. */
  hasHadModuleValues = false;
  readonly loans = new Map<OwnedObject, Loan<Database>>();
  /** `content.dict`, which saves each lookup a load. */
  dict: Dict;
  /** Access clock given to new entries; kept up to date by the cron. */
  clock = 0;
  /** Gives new entries their clock instead, under an adaptive policy. */
  ranking: { added(db: Database, hash: number): number } | undefined = undefined;

  /** The clients blocked on keys of this database; undefined while there are none. */
  waiters: KeyWaiters<Database> | undefined = undefined;
  /** Called before an entry's object is replaced. */
  onReplaced: ((db: Database, e: number) => void) | undefined = undefined;
  /** The running snapshot's copy-on-write hooks; undefined while there is no snapshot. */
  cut: Cut<Database> | undefined = undefined;

  // The bytes located by `open`.
  buf: Uint8Array = EMPTY;
  off = 0;
  len = 0;

  constructor(
    /** The index used by SELECT. SWAPDB changes it. */
    public index: number,
    readonly hasher: SipHasher,
    /** The size limits of the compact encodings. */
    readonly limits = new EncodingLimits(),
    /** The same object for all databases of a keyspace. */
    readonly options: ContentOptions = {},
    /** Shared with its twins, and with the database that replaces it. */
    readonly discarded = new DiscardedMemory(),
    public content = new Content<Database>(options, discarded),
  ) {
    this.dict = content.dict;
  }

  /** The arena for new values. */
  get arena(): Arena {
    return this.content.arenas.current;
  }

  /** The keys of each hash slot. Exists only in cluster mode. */
  get slotIndex(): SlotIndex {
    return this.dict.index as SlotIndex;
  }

  get size(): number {
    return this.dict.size;
  }

  /** Whether any key has not expired. It looks at the newest expiry times first. */
  hasLiveKey(nowMs: number): boolean {
    const { expires } = this.content;
    if (this.size > expires.size) return true;
    for (let slot = expires.size - 1; slot >= 0; slot--)
      if (expires.get(slot) >= nowMs) return true;
    return false;
  }

  /** Whether its arenas may have blocks of live values. */
  get hasBlocks(): boolean {
    return this.size > 0 || this.loans.size > 0;
  }

  /**
   * Returns the key's entry, even if it has expired, or 0.
   * @param hash from `hasher`, or 0 to have it computed
   */
  find(key: Uint8Array, off: number, len: number, hash: number): number {
    return this.dict.find(key, off, len, hash !== 0 ? hash : this.hasher.hash(key, off, len));
  }

  kind(e: number): number {
    return this.dict.meta(e) & KIND_MASK;
  }

  /** Changes the kind of an entry whose value bytes are valid for both kinds. */
  setKind(e: number, kind: number): void {
    this.dict.setMeta(e, (this.dict.meta(e) & ~KIND_MASK) | kind);
  }

  /** A copy of the key's name. */
  keyName(e: number): Buffer {
    const { dict } = this;
    dict.locate(e);
    return Buffer.from(dict.buf.subarray(dict.keyOff, dict.keyOff + dict.keyLen));
  }

  /**
   * Must be called before a value or its TTL is changed in place, so that a running snapshot saves
   * the old state first (copy-on-write). The result of `open` stays valid.
   */
  beforeChange(e: number): void {
    if (this.cut === undefined) return;
    const { buf, len, off } = this;
    this.cut.beforeChange(e);
    this.buf = buf;
    this.off = off;
    this.len = len;
  }

  // ---- strings

  /**
   * Sets `buf`, `off`, `len` to the string's bytes. Those of a compressed string are a copy, so call `resizeString`
   * before changing them.
   * @param usesScratch whether the caller is done with them before the next `open`, which saves allocating that copy
   */
  open(e: number, usesScratch = false): void {
    const kind = this.openStored(e);
    if (kind === Kind.StringLarge || kind === Kind.StringCompressed)
      this.openIndirect(e, kind, usesScratch);
  }

  /** Like `open`, for the value as it is in the key's block. @returns its kind */
  openStored(e: number): number {
    const { dict } = this;
    const meta = dict.meta(e);
    dict.locate(e);
    const skip = (meta & VOLATILE) !== 0 ? SLOT_BYTES : 0;
    this.buf = dict.buf;
    this.off = dict.valOff + skip;
    this.len = dict.valLen - skip;
    return meta & KIND_MASK;
  }

  private openIndirect(e: number, kind: number, usesScratch: boolean): void {
    const { buf, off } = this;
    if (kind === Kind.StringLarge) {
      const large = this.content.objects.get(readUint32(buf, off)) as LargeString;
      this.buf = large.buf;
      this.len = large.length;
    } else {
      this.buf = this.content.compressed!.inflate(this, e, usesScratch);
      this.len = plainLength(buf, off);
    }
    this.off = 0;
  }

  /** The length of a string, without decompressing it. */
  stringLength(e: number): number {
    const kind = this.openStored(e);
    if (kind === Kind.StringCompressed) return plainLength(this.buf, this.off);
    return kind === Kind.StringLarge ? (this.objectOf(e) as LargeString).length : this.len;
  }

  /** A copy of the string. */
  stringBytes(e: number): Buffer {
    this.open(e);
    return Buffer.from(this.buf.subarray(this.off, this.off + this.len));
  }

  /**
   * Adds a key that does not exist yet, with a string value.
   * @param kind Kind.StringInt/Embstr/Raw; by default the encoding that SET would choose
   * @returns the new entry
   */
  addString(
    key: Uint8Array,
    keyOff: number,
    keyLen: number,
    hash: number,
    value: Uint8Array,
    off: number,
    len: number,
    kind = stringKind(value, off, len),
  ): number {
    const { dict } = this;
    const h = hash !== 0 ? hash : this.hasher.hash(key, keyOff, keyLen);
    if (len > INLINE_MAX) {
      const large = LargeString.copyOf(this.arena, value, off, len);
      return this.addObjectKey(key, keyOff, keyLen, h, Kind.StringLarge, large);
    }
    const e = dict.insert(key, keyOff, keyLen, h, len, this.freshMeta(kind, h));
    copyBytes(value, off, len, dict.buf, dict.valOff);
    this.content.plain?.count(e, 1);
    return e;
  }

  /**
   * Replaces an entry's value, of any type, with a string.
   * @param value may be the entry's own bytes only if it is longer than INLINE_MAX: a shorter one is copied after
   *   they have been freed
   */
  setString(
    e: number,
    value: Uint8Array,
    off: number,
    len: number,
    keepTtl: boolean,
    kind = stringKind(value, off, len),
  ): void {
    if (len > INLINE_MAX) this.setLarge(e, value, off, len, keepTtl);
    else this.setRaw(e, kind, value, off, len, keepTtl);
  }

  private setLarge(e: number, value: Uint8Array, off: number, len: number, keepTtl: boolean): void {
    // In place, unless a snapshot may need the old value.
    if (this.kind(e) === Kind.StringLarge && this.cut === undefined) {
      this.content.plain?.count(e, -1);
      const fits = (this.objectOf(e) as LargeString).overwrite(value, off, len);
      this.dict.setMeta(e, this.dict.meta(e) & ~INCOMPRESSIBLE);
      this.content.plain?.count(e, 1);
      if (fits && !keepTtl) this.persist(e);
      if (fits) return;
    }
    this.setObject(e, Kind.StringLarge, LargeString.copyOf(this.arena, value, off, len), keepTtl);
  }

  // ---- collections: small ones are stored inline in the key's block, large ones as objects

  /** The object that an entry of an object kind refers to. A packed value is opened for this command. */
  objectOf(e: number): unknown {
    const id = this.content.firstWord(e);
    return id >= 0 ? this.content.objects.get(id) : this.content.packed.open(e, id);
  }

  /** Like `objectOf`, only for reading. A packed value stays packed, so use it to walk many keys. */
  peekObject(e: number): unknown {
    const id = this.content.firstWord(e);
    return id >= 0 ? this.content.objects.get(id) : this.content.packed.peek(e);
  }

  /** Whether the value has objects on the heap at present. */
  hasObject(e: number): boolean {
    return isObject(this.kind(e)) && this.content.firstWord(e) >= 0;
  }

  /**
   * Adds a key that does not exist yet, with an inline value (listpack, intset, short string).
   * @returns the new entry
   */
  addRaw(
    key: Uint8Array,
    keyOff: number,
    keyLen: number,
    hash: number,
    kind: number,
    value: Uint8Array,
    off: number,
    len: number,
  ): number {
    const { dict } = this;
    const h = hash !== 0 ? hash : this.hasher.hash(key, keyOff, keyLen);
    const e = dict.insert(key, keyOff, keyLen, h, len, this.freshMeta(kind, h));
    copyBytes(value, off, len, dict.buf, dict.valOff);
    this.content.plain?.count(e, 1);
    this.waiters?.keyAdded(key, keyOff, keyLen);
    return e;
  }

  /** Like `addRaw`, for a key with a TTL. @returns the new entry */
  addVolatile(
    key: Uint8Array,
    keyOff: number,
    keyLen: number,
    hash: number,
    kind: number,
    value: Uint8Array,
    off: number,
    len: number,
    atMs: number,
  ): number {
    const { dict } = this;
    const h = hash !== 0 ? hash : this.hasher.hash(key, keyOff, keyLen);
    const meta = this.freshMeta(kind, h) | VOLATILE;
    const e = dict.insert(key, keyOff, keyLen, h, SLOT_BYTES + len, meta);
    copyBytes(value, off, len, dict.buf, dict.valOff + SLOT_BYTES);
    writeUint32(dict.buf, dict.valOff, this.content.expires.add(e, atMs));
    this.waiters?.keyAdded(key, keyOff, keyLen);
    this.content.plain?.count(e, 1);
    return e;
  }

  /** Replaces an entry's value, of any type, with an inline value. */
  setRaw(
    e: number,
    kind: number,
    value: Uint8Array,
    off: number,
    len: number,
    keepTtl: boolean,
  ): void {
    const { dict } = this;
    const meta = this.vacate(e, keepTtl);
    const skip = (meta & VOLATILE) !== 0 ? SLOT_BYTES : 0;
    dict.resizeValue(e, skip + len, skip);
    copyBytes(value, off, len, dict.buf, dict.valOff + skip);
    dict.setMeta(e, (meta & ~KIND_MASK) | kind);
    this.content.plain?.count(e, 1);
    if (this.waiters !== undefined) this.notifyWaiters(e, 'keyAdded');
  }

  /** Resizes an inline value to `len` bytes, keeping its prefix, and opens it. */
  resizeRaw(e: number, len: number): void {
    const { dict } = this;
    const skip = (dict.meta(e) & VOLATILE) !== 0 ? SLOT_BYTES : 0;
    dict.resizeValue(e, skip + len);
    this.buf = dict.buf;
    this.off = dict.valOff + skip;
    this.len = dict.valLen - skip;
  }

  /**
   * Replaces an entry's value, of any type, with an object.
   * @param keepTtl true for a change of encoding, false for a new value
   */
  setObject(e: number, kind: number, object: OwnedObject, keepTtl: boolean): void {
    this.dict.setMeta(e, this.vacate(e, keepTtl));
    this.storeObject(e, kind, object);
    this.content.plain?.count(e, 1);
    if (isPackable(kind)) this.notifyStored(e);
    if (this.waiters !== undefined) this.notifyWaiters(e, 'keyAdded');
  }

  /** Overwrites an inline value with the ID of an object. */
  storeObject(e: number, kind: number, object: OwnedObject): void {
    const { dict } = this;
    const skip = this.isVolatile(e) ? SLOT_BYTES : 0;
    dict.resizeValue(e, skip + REFERENCE_BYTES);
    writeUint32(dict.buf, dict.valOff + skip, this.content.addObject(object));
    this.setKind(e, kind);
  }

  /** Adds a key that does not exist yet, with an object as its value. @returns the new entry */
  addObjectKey(
    key: Uint8Array,
    keyOff: number,
    keyLen: number,
    hash: number,
    kind: number,
    object: OwnedObject,
  ): number {
    const { dict } = this;
    const h = hash !== 0 ? hash : this.hasher.hash(key, keyOff, keyLen);
    const id = this.content.addObject(object);
    const e = dict.insert(key, keyOff, keyLen, h, REFERENCE_BYTES, this.freshMeta(kind, h));
    writeUint32(dict.buf, dict.valOff, id);
    this.content.plain?.count(e, 1);
    if (isPackable(kind)) this.notifyStored(e);
    this.waiters?.keyAdded(key, keyOff, keyLen);
    return e;
  }

  // ---- TTLs

  isVolatile(e: number): boolean {
    return (this.dict.meta(e) & VOLATILE) !== 0;
  }

  /** The key's expiry time in Unix ms; -1 if it has no TTL. */
  expiry(e: number): number {
    return this.isVolatile(e) ? this.content.expires.get(this.content.expirySlot(e)) : -1;
  }

  /** Like `expiry`, but exact over the whole 64-bit range. */
  expiryExact(e: number): bigint {
    return this.isVolatile(e) ? this.content.expires.getExact(this.content.expirySlot(e)) : -1n;
  }

  setExpiry(e: number, atMs: number | bigint): void {
    if (this.isVolatile(e)) {
      this.content.expires.set(this.content.expirySlot(e), atMs);
      return;
    }
    const { dict } = this;
    dict.locate(e);
    const len = dict.valLen;
    dict.resizeValue(e, len + SLOT_BYTES);
    dict.buf.copyWithin(dict.valOff + SLOT_BYTES, dict.valOff, dict.valOff + len);
    writeUint32(dict.buf, dict.valOff, this.content.expires.add(e, atMs));
    dict.setMeta(e, dict.meta(e) | VOLATILE);
    if (this.content.blessed?.has(e)) this.content.blessed.volatile++;
  }

  /** Removes the key's TTL. @returns whether it had one */
  persist(e: number): boolean {
    if (!this.isVolatile(e)) return false;
    const { dict } = this;
    this.content.freeExpirySlot(e);
    dict.locate(e);
    const len = dict.valLen - SLOT_BYTES;
    dict.buf.copyWithin(dict.valOff, dict.valOff + SLOT_BYTES, dict.valOff + dict.valLen);
    dict.resizeValue(e, len);
    dict.setMeta(e, dict.meta(e) & ~VOLATILE);
    return true;
  }

  // ---- keys

  isBlessed(e: number): boolean {
    return this.content.blessed?.has(e) ?? false;
  }

  /** The mark belongs to the key, so a new value keeps it. */
  setBlessed(e: number, isBlessed: boolean): void {
    if (this.isBlessed(e) === isBlessed) return;
    const blessed = this.content.blessed ?? new BlessedKeys();
    const { bytes } = blessed;
    blessed.toggle(e, this.isVolatile(e));
    this.content.blessed = blessed.size > 0 ? blessed : undefined;
    this.content.accountObjects((this.content.blessed?.bytes ?? 0) - bytes);
  }

  /** Removes a key and frees its value. */
  remove(e: number): void {
    if (this.cut !== undefined) this.beforeLoss(this.cut, e);
    this.content.plain?.count(e, -1);
    const meta = this.dict.meta(e);
    if (this.content.blessed !== undefined) this.setBlessed(e, false);
    if (this.waiters !== undefined) this.notifyWaiters(e, 'keyRemoved');
    if ((meta & KIND_MASK) > Kind.StringRaw) this.freeValue(e, meta & KIND_MASK);
    if ((meta & VOLATILE) !== 0) this.content.freeExpirySlot(e);
    this.dict.remove(e);
  }

  /** A copy of an inline value (listpack, intset, short string). */
  rawValue(e: number): Buffer {
    const at = this.content.locateValue(e);
    const { buf, valLen, valOff } = this.dict;
    return Buffer.from(buf.subarray(at, valOff + valLen));
  }

  /** Access clock of an entry (24 bits). */
  clockOf(e: number): number {
    return this.dict.meta(e) >>> CLOCK_SHIFT;
  }

  setClock(e: number, clock: number): void {
    this.dict.setMeta(e, (this.dict.meta(e) & 0xff) | (clock << CLOCK_SHIFT));
  }

  /** The memory usage of a key: its entry, share of the buckets, block and object. */
  memoryBytes(e: number): number {
    let object = 0;
    if (isObject(this.kind(e))) {
      const { memoryBytes, sharedBytes } = this.peekObject(e) as OwnedObject;
      object = sharedBytes + (this.hasObject(e) ? memoryBytes : 0);
    }
    return this.dict.blockBytesOf(e) + 16 + 4 + (this.isVolatile(e) ? 12 : 0) + object;
  }

  /**
   * Removes all keys at once. `trim` then releases their memory incrementally. During a snapshot
   * the keys are handed over to the snapshot, which releases them.
   */
  clear(): void {
    setAsideBorrowed<Database>(this);
    const lends = this.loans.size > 0;
    if (lends) setAsideOwn<Database>(this);
    this.waiters?.cleared();
    const { content, cut } = this;
    content.setMeter(undefined);
    content.plain = undefined; // it reads the strings through this database
    this.content = new Content(this.options, this.discarded, lends ? content.arenas : undefined);
    this.dict = this.content.dict;
    this.dict.resizePaused = content.dict.resizePaused;
    this.cut = undefined;
    if (cut === undefined) this.twin(content).discard();
    else cut.detached(this.twin(content));
  }

  /** Gives up the memory of a twin, which is unusable afterwards. */
  discard(): void {
    if (this.content.remains === undefined) this.content.discard();
    else this.discarded.remains.push(freeRemains<Database>(this));
  }

  /** Discards all keys. The database stays empty, and is no longer metered. Those that it lends to must retire too. */
  retire(): void {
    for (const { holder } of this.loans.values()) setAsideBorrowed(holder);
    this.clear();
    this.content.setMeter(undefined);
  }

  /** Creates an unmetered database, for a snapshot's own data or a value under construction. */
  twin(content?: Content<Database>): Database {
    const { discarded, hasher, index, limits } = this;
    const { debugArena } = this.options;
    const twin = new Database(index, hasher, limits, { debugArena }, discarded, content);
    twin.clock = this.clock;
    return twin;
  }

  /** Lets the running snapshot save or take over a value that is about to be freed. */
  private beforeLoss(cut: Cut<Database>, e: number): void {
    // The snapshot cannot keep blocks that a flush of their lender would discard.
    const isOwn = this.hasObject(e) && !this.loans.has(this.objectOf(e) as OwnedObject);
    if (!isOwn || !cut.beforeLoss(e)) cut.beforeChange(e);
  }

  /**
   * Releases one piece of unused memory, which can take some milliseconds.
   * @param give receives the piece; by default it is released immediately
   * @returns whether there was anything to do
   */
  trim(give: (array: BigArray) => void = release): boolean {
    const piece = this.discarded.arrays.pop();
    if (piece !== undefined) {
      this.buf = EMPTY; // it may refer to this piece and keep it alive
      give(piece);
      return true;
    }
    if (this.discarded.disposeFlushed() || this.dict.trim()) return true;
    for (const arena of this.content.arenas.all) if (arena.trim(give)) return true;
    return false;
  }

  /** The number of values that have yet to be freed, and of pieces that `trim` has yet to release. */
  get discardedPieces(): number {
    return this.content.arenas.all.reduce(
      (sum, { lazyFree }) => sum + lazyFree.length,
      this.discarded.arrays.length + this.discarded.remains.length,
    );
  }

  private freshMeta(kind: number, hash: number): number {
    return kind | ((this.ranking?.added(this, hash) ?? this.clock) << CLOCK_SHIFT);
  }

  /** Frees what a value has outside its key's block. */
  private freeValue(e: number, kind: number): void {
    if (kind >= Kind.HashListpackEx) this.content.setFieldExpiry(e, Number.POSITIVE_INFINITY);
    if (isObject(kind)) this.freeObject(e);
    else if (kind === Kind.StringCompressed) this.content.countCompressed(e, -1);
  }

  freeObject(e: number): void {
    const object = this.takeObject(e);
    endLoan<Database>(object, this);
    const arrays = object.dispose();
    this.discarded.add(arrays);
    // The many small buffers of a large module value.
    if (arrays.length === 0 && object.accountedBytes >= RELEASE_MIN)
      leaveToCollector(object.accountedBytes);
  }

  /** Detaches the object from an entry, whose kind the caller must change. */
  takeObject(e: number): OwnedObject {
    const { content } = this;
    const id = content.firstWord(e);
    const object = id < 0 ? content.packed.take(e, id) : (content.objects.get(id) as OwnedObject);
    if (id >= 0) {
      content.accountObjects(-object.accountedBytes);
      content.packed.recount(object);
      content.objects.remove(id);
    }
    if (this.kind(e) === Kind.Module) (object as PlacedValue<Database>).removed(this, e);
    return object;
  }

  /**
   * Frees an entry's value and, unless `keepTtl`, its TTL. The caller must store another value.
   * @returns the entry's meta
   */
  private vacate(e: number, keepTtl: boolean): number {
    if (this.onReplaced !== undefined && isObject(this.kind(e))) this.onReplaced(this, e);
    if (this.cut !== undefined) this.beforeLoss(this.cut, e);
    this.content.plain?.count(e, -1);
    let meta = this.dict.meta(e) & ~(UNUSED | INCOMPRESSIBLE);
    if ((meta & KIND_MASK) > Kind.StringRaw) this.freeValue(e, meta & KIND_MASK);
    if ((meta & VOLATILE) !== 0 && !keepTtl) {
      this.content.freeExpirySlot(e);
      meta &= ~VOLATILE;
      this.dict.setMeta(e, meta);
    }
    return meta;
  }

  private notifyStored(e: number): void {
    this.content.packed.packLater(e);
    if (this.kind(e) !== Kind.Module) return;
    this.hasHadModuleValues = true;
    (this.objectOf(e) as PlacedValue<Database>).stored(this, e);
  }

  private notifyWaiters(e: number, event: 'keyAdded' | 'keyRemoved'): void {
    const { dict } = this;
    dict.locate(e);
    this.waiters![event](dict.buf, dict.keyOff, dict.keyLen);
  }
}

const EMPTY = new Uint8Array(0);

/** The kind that SET gives a value. */
export function stringKind(value: Uint8Array, off: number, len: number): number {
  if (len <= INT_TEXT_MAX && isInt64(value, off, len)) return Kind.StringInt;
  return len <= EMBSTR_MAX ? Kind.StringEmbstr : Kind.StringRaw;
}

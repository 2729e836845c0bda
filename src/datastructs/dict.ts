/**
 * A chained hash table of byte strings, stored outside the JavaScript heap. It backs the keyspace
 * and large hashes, sets and sorted sets. Redis: dict.c.
 *
 *     buckets   [ 0 | 7 | 0 | 3 | … ]            one entry number per bucket (0: none)
 *                    |
 *     entries   … 7: { hash, next, block, meta }  16 bytes side by side, four in a cache line
 *                                  |
 *     arena     [ key length | value length | key | value ]
 *
 * Incremental rehashing. At a load factor of 1 the dict allocates a second bucket table, and every
 * operation moves one bucket to it (`rehashStep`), so no single request pays for the whole resize.
 * `rehashAt` determines which table holds a hash, also for new entries. The second table is
 * therefore written in order, and the system commits its memory one page at a time. Rehashing only
 * relinks entries: it never moves one or changes its entry number.
 *
 * The dict's owner defines the meaning of `meta` (type, flags, access clock) and of the value
 * bytes, which are at `valOff` after `locate`. A set needs no `meta`, so its entries take 12 bytes.
 */

import { invariant } from '../platform/invariant.js';
import { blockSize, lengthBytes, readLength, writeLength } from './block-lengths.js';
import {
  BLOCK,
  ENTRY_MASK,
  ENTRY_SHIFT,
  EntryTable,
  HASH,
  META,
  NEXT,
  SHRUNK_FROM_BYTES,
} from './dict-entries.js';
import { DOUBLE_FIELD } from './double-field.js';
import { type Arena, blockBytes, SEGMENT_MASK, SEGMENT_SHIFT, sameClass } from './memory/arena.js';
import type { ArenaGroup } from './memory/arena-group.js';
import { bytesOutsideArena, packTable } from './memory/arena-tables.js';
import { FREED_AT_ONCE } from './memory/lazy-free.js';
import type { MemoryMeter } from './memory/memory-meter.js';
import { compareBytes, copyBytes, sameBytes } from './memory/move-bytes.js';
import { SlabTables } from './memory/slab.js';
import { mapSegments, type TableMap, type TableMemory } from './memory/table-memory.js';
import type { RecordReader, RecordWriter } from './record.js';
import type { Work } from './work.js';

/** The initial entry capacity. It is low because there may be many small collections. */
const FIRST_ENTRIES = 8;
const MIN_BUCKETS = 4;
const MAX_BUCKETS = 1 << 29;
/** The maximum number of empty buckets that one rehash step visits. */
const EMPTY_VISITS = 10;
/** Per `removeDense`. A shrink takes up to two steps per entry, and should end while half of them are left. */
const DENSE_REHASH_STEPS = 4;
/** The maximum factor by which one resize shrinks the table. */
const MAX_SHRINK = 1024;
/** The number of buckets whose entries are prefetched together during rehashing. */
const REHASH_AHEAD = 64;
/** The load factor that forces growth while resizing is paused (Redis: dict_force_resize_ratio). */
const PAUSED_MAX_LOAD_FACTOR = 5;

/** The number of 32-bit words per entry. */
export const EntryWords = { WithMeta: 4, WithoutMeta: 3 } as const;

export const BUCKET_BYTES = 4;
/** The load factor above which a table grows even beyond the memory limit, as in Redis. */
const MAX_LOAD_FACTOR = 1.618;

const NO_TABLE = new Int32Array(0);
const NO_BYTES = new Uint8Array(0);

/** The object that accounts for the memory of a dict's tables. */
export interface TableOwner {
  /** Called when `tableBytes` has changed. Even a lookup can cause this, by ending a rehash. */
  tablesChanged(): void;
  /** If a larger bucket table would exceed the memory limit, growth waits for MAX_LOAD_FACTOR. */
  readonly meter?: MemoryMeter;
}

/**
 * A secondary index with its own data for each entry number. Not supported for dicts that use
 * `removeDense` or `copy`.
 */
export interface EntryIndex {
  readonly bytes: number;
  /** Resizes the index to hold the entry numbers below `top`. @returns whether `bytes` changed */
  fit(top: number): boolean;
  add(e: number, key: Uint8Array, off: number, len: number): void;
  remove(e: number, key: Uint8Array, off: number, len: number): void;
}

export class Dict {
  /** Entries in use. */
  size = 0;
  /** Bytes of all blocks, each rounded up to its size class. */
  blockBytes = DOUBLE_FIELD;
  /** Next bucket of `table` to be moved to `table1`; -1 when not rehashing. */
  rehashAt = -1;
  /** Pauses shrinking, and growth up to PAUSED_MAX_LOAD_FACTOR. Set during a snapshot, as in Redis. */
  resizePaused = false;

  // The result of `locate`: the block's buffer, and the ranges of the key and value in it.
  buf: Uint8Array = NO_BYTES;
  keyOff = 0;
  keyLen = 0;
  valOff = 0;
  valLen = 0;

  /** Set once a database's dict has blocks in several arenas. `arena` is then the one for new blocks. */
  group: ArenaGroup | undefined = undefined;

  owner: TableOwner | undefined = undefined;

  // The buckets. Others only read them, to prefetch, scan or draw entries.
  table: Int32Array;
  table1: Int32Array = NO_TABLE;
  mask: number;
  /** During rehashing, the buckets of `table` below this index have been prefetched. */
  private prefetchedTo = 0;
  readonly entryTable: EntryTable;
  /** `entryTable.segments`, which saves each lookup a load. */
  readonly entries: Int32Array[];

  constructor(
    /** The arena that holds the blocks. */
    public arena: Arena,
    /** Notified of every entry that is added, removed or renumbered. */
    readonly index: EntryIndex | undefined = undefined,
    /** Words per entry: one of EntryWords. */
    readonly stride: number = EntryWords.WithMeta,
    private tables: TableMemory = new SlabTables((array) => arena.discard(array)),
    entries: Int32Array = tables.zeroed(FIRST_ENTRIES * stride),
    buckets: Int32Array = tables.zeroed(MIN_BUCKETS),
  ) {
    this.table = buckets;
    this.mask = buckets.length - 1;
    this.entries = [entries];
    this.entryTable = new EntryTable(this.entries, stride);
    this.blockBytes = 0;
  }

  /** Creates a dict whose tables are in the arena too. @param count the expected size */
  static ofCollection(arena: Arena, count: number, stride: number = EntryWords.WithMeta): Dict {
    const entries = Math.min(Math.max(count + 1, FIRST_ENTRIES), 1 << ENTRY_SHIFT);
    const dict = new Dict(
      arena,
      undefined,
      stride,
      arena.tables,
      arena.tables.zeroed(entries * stride),
    );
    dict.expand(count);
    return dict;
  }

  /** Writes the fields of a small collection's dict. It ends a rehash, so that lookups change nothing. */
  pack(out: RecordWriter): void {
    while (this.rehashAt >= 0) this.rehashStep();
    out.int(this.stride);
    packTable(this.entries[0]!, out);
    packTable(this.table, out);
    out.int(this.size);
    out.int(this.blockBytes);
    this.entryTable.pack(out);
  }

  static unpack(input: RecordReader, arena: Arena): Dict {
    const { tables } = arena;
    const dict = new Dict(
      arena,
      undefined,
      input.int(),
      tables,
      tables.unpack(input),
      tables.unpack(input),
    );
    dict.size = input.int();
    dict.blockBytes = input.int();
    dict.entryTable.unpack(input);
    return dict;
  }

  /** Returns the key's entry number, or 0. Allocates nothing; guarded by `npm run bench`. */
  find(key: Uint8Array, off: number, len: number, hash: number): number {
    let e: number;
    if (this.rehashAt >= 0) {
      this.rehashStep();
      e = this.chain(hash);
    } else {
      e = this.table[hash & this.mask]!;
    }
    while (e !== 0) {
      const words = this.entries[e >>> ENTRY_SHIFT]!;
      const at = (e & ENTRY_MASK) * this.stride;
      if (words[at] === hash && this.keyIs(e, words[at + BLOCK]!, key, off, len)) return e;
      e = words[at + NEXT]!;
    }
    return 0;
  }

  /** Returns an entry whose key has this hash, or 0. */
  findHash(hash: number): number {
    let e = this.chain(hash);
    while (e !== 0 && this.hashOf(e) !== hash) e = this.nextOf(e);
    return e;
  }

  /** Points `buf`, `keyOff`, `keyLen`, `valOff` and `valLen` at the entry's key and value. */
  locate(e: number): void {
    const block = this.entries[e >>> ENTRY_SHIFT]![(e & ENTRY_MASK) * this.stride + BLOCK]!;
    const bytes = this.arenaOf(e).bytes[block >>> SEGMENT_SHIFT]!;
    let at = (block & SEGMENT_MASK) << 3;
    this.buf = bytes;
    let keyLen = bytes[at]!;
    let valLen = bytes[at + 1]!;
    if ((keyLen | valLen) < 128) {
      this.keyOff = at + 2;
      this.keyLen = keyLen;
      this.valOff = at + 2 + keyLen;
      this.valLen = valLen;
      return;
    }
    keyLen = readLength(bytes, at);
    at += lengthBytes(keyLen);
    valLen = readLength(bytes, at);
    at += lengthBytes(valLen);
    this.keyOff = at;
    this.keyLen = keyLen;
    this.valOff = at + keyLen;
    this.valLen = valLen;
  }

  /**
   * Adds a key that does not exist yet, and reserves `valLen` bytes for its value. The caller must
   * write them at `buf[valOff..]` before any other call.
   * @returns the entry's number
   */
  insert(
    key: Uint8Array,
    off: number,
    len: number,
    hash: number,
    valLen: number,
    meta: number,
  ): number {
    if (this.rehashAt >= 0) this.rehashStep();
    else if (this.size > this.mask) this.grow();
    const { arena } = this;
    const block = this.makeBlock(arena, len, valLen);
    const bytes = this.buf;
    const to = this.keyOff;
    copyBytes(key, off, len, bytes, to);

    const e = this.entryTable.take() || this.extendAndTake();
    this.group?.setArena(e, arena);
    const words = this.entries[e >>> ENTRY_SHIFT]!;
    const at = (e & ENTRY_MASK) * this.stride;
    words[at] = hash;
    words[at + BLOCK] = block;
    if (this.stride > META) words[at + META] = meta;
    words[at + NEXT] = this.putFirst(e, hash);
    this.size++;
    if (this.index !== undefined) {
      if (this.index.fit(this.entryTable.top)) this.owner?.tablesChanged();
      this.index.add(e, key, off, len);
    }
    return e;
  }

  /** Resizes the entry's value to `valLen` bytes, keeping up to `keptLen` of them, and locates it. */
  resizeValue(e: number, valLen: number, keptLen: number = valLen): void {
    this.locate(e);
    const oldVal = this.valLen;
    if (valLen === oldVal) return;
    const { keyLen, buf: oldBuf, keyOff: oldKey } = this;
    const oldSize = blockSize(keyLen, oldVal);
    const newSize = blockSize(keyLen, valLen);
    const words = this.entries[e >>> ENTRY_SHIFT]!;
    const at = (e & ENTRY_MASK) * this.stride + BLOCK;
    const keep = Math.min(oldVal, keptLen);
    const from = this.arenaOf(e);
    if (sameClass(oldSize, newSize)) {
      const block = words[at]!;
      if (lengthBytes(oldVal) !== lengthBytes(valLen)) {
        const shift = lengthBytes(valLen) - lengthBytes(oldVal);
        oldBuf.copyWithin(oldKey + shift, oldKey, oldKey + keyLen + keep);
      }
      this.writeHeader(from, block, keyLen, valLen);
      return;
    }
    const oldBlock = words[at]!;
    const { arena } = this;
    words[at] = this.makeBlock(arena, keyLen, valLen);
    this.group?.setArena(e, arena);
    const { buf, keyOff } = this;
    copyBytes(oldBuf, oldKey, keyLen + keep, buf, keyOff);
    this.freeBlock(from, oldBlock, oldSize);
  }

  remove(e: number): void {
    const words = this.entries[e >>> ENTRY_SHIFT]!;
    const at = (e & ENTRY_MASK) * this.stride;
    // In this order, the cache misses of block and bucket overlap.
    this.locate(e);
    this.unlink(e, words[at + HASH]!);
    if (this.index !== undefined) this.index.remove(e, this.buf, this.keyOff, this.keyLen);
    this.freeBlock(this.arenaOf(e), words[at + BLOCK]!, blockSize(this.keyLen, this.valLen));
    this.entryTable.free(e);
    this.size--;
    if (this.rehashAt >= 0) this.rehashStep();
    if (this.size === 0) this.entryTable.reset();
  }

  /**
   * Like `remove`, but the highest-numbered entry takes over the freed number. If a dict removes
   * entries only this way, its numbers are always 1 … size. Random sampling is then uniform, and a
   * mass deletion releases the memory of the entries.
   */
  removeDense(e: number): void {
    this.locate(e);
    this.unlink(e, this.hashOf(e));
    this.freeBlock(this.arena, this.blockOf(e), blockSize(this.keyLen, this.valLen));
    const last = this.entryTable.top - 1;
    if (last !== e) this.renumber(last, e);
    this.entryTable.pop();
    this.size--;
    const steps = this.table.byteLength < SHRUNK_FROM_BYTES ? 1 : DENSE_REHASH_STEPS;
    for (let i = 0; i < steps && this.rehashAt >= 0; i++) this.rehashStep();
    // Wait for half a segment, so that a fluctuating size does not allocate and free one repeatedly.
    this.trim(1 << (ENTRY_SHIFT - 1));
  }

  /** See `EntryTable.trim`. */
  trim(spare = 0): boolean {
    if (!this.entryTable.trim(this.tables, spare)) return false;
    this.index?.fit(this.entryTable.top);
    this.owner?.tablesChanged();
    return true;
  }

  hashOf(e: number): number {
    return this.entries[e >>> ENTRY_SHIFT]![(e & ENTRY_MASK) * this.stride]!;
  }

  meta(e: number): number {
    return this.entries[e >>> ENTRY_SHIFT]![(e & ENTRY_MASK) * this.stride + META]!;
  }

  setMeta(e: number, meta: number): void {
    this.entries[e >>> ENTRY_SHIFT]![(e & ENTRY_MASK) * this.stride + META] = meta;
  }

  /** The arena of the entry's block. */
  arenaOf(e: number): Arena {
    return this.group === undefined ? this.arena : this.group.arenaOf(e);
  }

  /** The address of the entry's block. It changes only when the block is reallocated. */
  blockOf(e: number): number {
    return this.entries[e >>> ENTRY_SHIFT]![(e & ENTRY_MASK) * this.stride + BLOCK]!;
  }

  /** The size of the entry's block, rounded up to its size class. Also locates the entry. */
  blockBytesOf(e: number): number {
    this.locate(e);
    return blockBytes(blockSize(this.keyLen, this.valLen));
  }

  /** Bytes of the buckets, entries and index. The arena accounts for the blocks. */
  get tableBytes(): number {
    const buckets = (this.table.length + this.table1.length) * BUCKET_BYTES;
    return this.entryTable.bytes + buckets + (this.index === undefined ? 0 : this.index.bytes);
  }

  /** The part of a collection's `tableBytes` that is not in the arena. */
  get bytesOutsideArena(): number {
    return bytesOutsideArena(this.table) + bytesOutsideArena(this.table1);
  }

  /** The number of buckets, not counting the target table of a rehash. */
  get bucketCount(): number {
    return this.table.length;
  }

  /** The bucket counts of the main table and of the rehash target (0 when not rehashing). */
  get buckets(): [number, number] {
    return [this.table.length, this.table1.length];
  }

  /** Highest entry number ever used, plus one. */
  get entryTop(): number {
    return this.entryTable.top;
  }

  /** Whether `e` is the number of a live entry. */
  isUsed(e: number): boolean {
    return e > 0 && e < this.entryTable.top && this.blockOf(e) !== 0;
  }

  /** One step of incremental rehashing: moves one bucket to the new table. */
  rehashStep(): void {
    const { table } = this;
    let empty = EMPTY_VISITS;
    let b = this.rehashAt;
    if (b >= this.prefetchedTo) this.prefetchBuckets(b);
    while (table[b] === 0) {
      b++;
      if (b === table.length) {
        this.finishRehash();
        return;
      }
      if (--empty === 0) {
        this.rehashAt = b;
        return;
      }
    }
    this.moveBucket(b);
    this.rehashAt = b + 1;
    if (b + 1 === table.length) this.finishRehash();
  }

  /** Starts growing the table to at least `count` buckets, without moving any entry yet. */
  expand(count: number): void {
    if (this.rehashAt < 0 && count > this.table.length) this.resize(count);
  }

  /** Starts shrinking the table if the load factor is below 1/8. */
  shrinkIfSparse(): void {
    if (this.rehashAt >= 0 || this.resizePaused) return;
    if (this.table.length > MIN_BUCKETS && this.size < this.table.length / 8) {
      // Shrink in stages: during a rehash, one SCAN step visits all buckets that merge into one.
      this.resize(this.size === 0 ? 0 : Math.max(this.size, this.table.length / MAX_SHRINK));
    }
  }

  /** Visits each table, and may replace it. */
  mapTables(map: TableMap): void {
    this.table = map(this.table);
    if (this.table1 !== NO_TABLE) this.table1 = map(this.table1);
    mapSegments(this.entries, map);
  }

  /** Makes the dict unusable. @returns its tables that have a buffer of their own */
  takeMemory(): Int32Array[] {
    const memory = [this.table, this.table1, ...this.entries.splice(0)];
    // A remaining reference to the dict must not keep the tables from being garbage collected.
    this.table = NO_TABLE;
    this.table1 = NO_TABLE;
    this.buf = NO_BYTES;
    return memory.filter((table) => this.tables.hasOwnBuffer(table));
  }

  /** Moves a collection's blocks to another arena, to which the caller has moved the tables. */
  rehome(arena: Arena): void {
    for (let e = 1; e < this.entryTop; e++) if (this.isUsed(e)) this.moveBlockTo(e, arena);
    this.arena = arena;
    this.tables = arena.tables;
  }

  /** Returns a deep copy of a collection's dict in `arena`, with the same entry numbers. */
  copy(arena: Arena): Dict {
    // Finish the rehash, because one table is simpler to copy than two.
    while (this.rehashAt >= 0) this.rehashStep();
    const { tables } = arena;
    const copy = Dict.ofCollection(arena, 0, this.stride);
    tables.free(copy.table);
    tables.free(copy.entries[0]!);
    copy.table = this.table;
    copy.mask = this.mask;
    copy.size = this.size;
    copy.entryTable.assign(this.entryTable);
    copy.mapTables((table) => tables.copyOf(table));
    for (let e = 1; e < this.entryTop; e++) if (this.isUsed(e)) copy.copyBlock(this, e, arena);
    return copy;
  }

  /** The work of freeing all blocks. It may run after `takeMemory`, but it reads the entry table. */
  freeBlocks(): Work {
    return freeBlocks(this.arena, [...this.entries], this.stride, this.entryTable.top);
  }

  /** Relocates the entry's block if its segment is being emptied. @returns whether it moved */
  moveBlock(e: number): boolean {
    const arena = this.arenaOf(e);
    if (!arena.isLeaving(this.blockOf(e))) return false;
    this.moveBlockTo(e, arena);
    return true;
  }

  /** @param to the block's arena, or another of `group` */
  moveBlockTo(e: number, to: Arena): void {
    const from = this.arenaOf(e);
    const block = this.blockOf(e);
    this.copyBlock(this, e, to);
    this.group?.setArena(e, to);
    this.freeBlock(from, block, blockSize(this.keyLen, this.valLen));
  }

  /** Gives entry `e` a copy of the block that it has in `source`. */
  private copyBlock(source: Dict, e: number, to: Arena): void {
    source.locate(e);
    const { keyLen, valLen } = source;
    const block = this.makeBlock(to, keyLen, valLen);
    to.copyBlock(source.arenaOf(e), source.blockOf(e), block, blockSize(keyLen, valLen));
    this.entries[e >>> ENTRY_SHIFT]![(e & ENTRY_MASK) * this.stride + BLOCK] = block;
  }

  /** Bytes of the entry table that freed entries occupy. */
  get unusedEntryBytes(): number {
    return (this.entryTable.top - 1 - this.size) * this.stride * Int32Array.BYTES_PER_ELEMENT;
  }

  /** The histogram of chain lengths, for DEBUG HTSTATS: element n counts buckets with n entries. */
  chainLengths(which: 0 | 1): number[] {
    const counts: number[] = [];
    for (const head of which === 0 ? this.table : this.table1) {
      let n = 0;
      for (let e = head; e !== 0; e = this.nextOf(e)) n++;
      counts[n] = (counts[n] ?? 0) + 1;
    }
    return counts;
  }

  nextOf(e: number): number {
    return this.entries[e >>> ENTRY_SHIFT]![(e & ENTRY_MASK) * this.stride + NEXT]!;
  }

  /** First entry of the chain that this hash belongs to. */
  chain(hash: number): number {
    const table = this.tableOf(hash);
    return table[hash & (table.length - 1)]!;
  }

  private tableOf(hash: number): Int32Array {
    return (hash & this.mask) < this.rehashAt ? this.table1 : this.table;
  }

  /** Makes an entry the head of its bucket's chain. @returns the previous head */
  private putFirst(e: number, hash: number): number {
    const table = this.tableOf(hash);
    const b = hash & (table.length - 1);
    const next = table[b]!;
    table[b] = e;
    return next;
  }

  /** Prefetches the first three entries of each chain that will be rehashed next. */
  private prefetchBuckets(from: number): void {
    const { table } = this;
    const count = Math.min(REHASH_AHEAD, table.length - from);
    // Entry 0 links to itself, so short chains need no check.
    for (let i = 0; i < count; i++) AHEAD[i] = this.nextOf(table[from + i]!);
    for (let i = 0; i < count; i++) AHEAD[i] = this.nextOf(this.nextOf(AHEAD[i]!));
    this.prefetchedTo = from + count;
  }

  private moveBucket(b: number): void {
    const { table, table1 } = this;
    let e = table[b]!;
    while (e !== 0) {
      const words = this.entries[e >>> ENTRY_SHIFT]!;
      const at = (e & ENTRY_MASK) * this.stride;
      const next = words[at + NEXT]!;
      const to = words[at]! & (table1.length - 1);
      words[at + NEXT] = table1[to]!;
      table1[to] = e;
      e = next;
    }
    table[b] = 0;
  }

  private finishRehash(): void {
    this.tables.free(this.table);
    this.table = this.table1;
    this.mask = this.table.length - 1;
    this.table1 = NO_TABLE;
    this.rehashAt = -1;
    this.owner?.tablesChanged();
  }

  /** Grows a full table, unless resizing is paused or the memory limit defers it. */
  private grow(): void {
    const { length } = this.table;
    if (this.resizePaused && this.size < length * PAUSED_MAX_LOAD_FACTOR) return;
    const fits = this.owner?.meter?.hasRoomFor(length * 2 * BUCKET_BYTES) ?? true;
    if (fits || this.size > length * MAX_LOAD_FACTOR) this.resize(this.size + 1);
  }

  private resize(count: number): void {
    let buckets = MIN_BUCKETS;
    while (buckets < count && buckets < MAX_BUCKETS) buckets *= 2;
    if (buckets === this.table.length) return;
    this.table1 = this.tables.zeroed(buckets);
    this.prefetchedTo = 0;
    this.rehashAt = 0;
    this.owner?.tablesChanged();
    if (this.size === 0) this.finishRehash();
  }

  /** Separate from `insert`, because V8 deoptimizes a function when a branch is first taken. */
  private extendAndTake(): number {
    this.entryTable.extend(this.tables);
    this.owner?.tablesChanged();
    return this.entryTable.take();
  }

  private unlink(e: number, hash: number): void {
    const table = this.tableOf(hash);
    const b = hash & (table.length - 1);
    let at = table[b]!;
    if (at === e) {
      table[b] = this.nextOf(e);
      return;
    }
    while (at !== 0 && this.nextOf(at) !== e) at = this.nextOf(at);
    invariant(at !== 0, 'an entry is in its bucket');
    this.entries[at >>> ENTRY_SHIFT]![(at & ENTRY_MASK) * this.stride + NEXT] = this.nextOf(e);
  }

  /** Gives a live entry the unused number `to`. */
  renumber(e: number, to: number): void {
    const words = this.entries[e >>> ENTRY_SHIFT]!;
    const at = (e & ENTRY_MASK) * this.stride;
    const hash = words[at + HASH]!;
    const target = this.entries[to >>> ENTRY_SHIFT]!;
    const toAt = (to & ENTRY_MASK) * this.stride;
    this.unlink(e, hash);
    target[toAt + HASH] = hash;
    target[toAt + BLOCK] = words[at + BLOCK]!;
    if (this.stride > META) target[toAt + META] = words[at + META]!;
    target[toAt + NEXT] = this.putFirst(to, hash);
    this.group?.setArena(to, this.arenaOf(e));
    if (this.index === undefined) return;
    this.locate(to);
    this.index.remove(e, this.buf, this.keyOff, this.keyLen);
    this.index.add(to, this.buf, this.keyOff, this.keyLen);
  }

  /** Whether the block's key equals these bytes. */
  private keyIs(e: number, block: number, key: Uint8Array, off: number, len: number): boolean {
    const bytes = this.arenaOf(e).bytes[block >>> SEGMENT_SHIFT]!;
    let at = (block & SEGMENT_MASK) << 3;
    const keyLen = bytes[at]!;
    if (keyLen < 128) {
      if (keyLen !== len) return false;
      at += bytes[at + 1]! < 128 ? 2 : 1 + lengthBytes(readLength(bytes, at + 1));
      return sameBytes(bytes, at, key, off, len);
    }
    if (readLength(bytes, at) !== len) return false;
    at += lengthBytes(len);
    at += lengthBytes(readLength(bytes, at));
    return compareBytes(bytes, at, len, key, off, len) === 0;
  }

  /** Allocates a block, writes its header, and locates its key and value. */
  private makeBlock(arena: Arena, keyLen: number, valLen: number): number {
    const size = blockSize(keyLen, valLen);
    const block = arena.alloc(size);
    this.blockBytes += blockBytes(size);
    this.writeHeader(arena, block, keyLen, valLen);
    return block;
  }

  private freeBlock(arena: Arena, block: number, size: number): void {
    this.blockBytes -= blockBytes(size);
    arena.free(block, size);
  }

  private writeHeader(arena: Arena, block: number, keyLen: number, valLen: number): void {
    const bytes = arena.bytes[block >>> SEGMENT_SHIFT]!;
    let at = (block & SEGMENT_MASK) << 3;
    if (keyLen < 128 && valLen < 128) {
      bytes[at] = keyLen;
      bytes[at + 1] = valLen;
      at += 2;
    } else {
      at = writeLength(bytes, at, keyLen);
      at = writeLength(bytes, at, valLen);
    }
    this.buf = bytes;
    this.keyOff = at;
    this.keyLen = keyLen;
    this.valOff = at + keyLen;
    this.valLen = valLen;
  }
}

function* freeBlocks(arena: Arena, entries: Int32Array[], stride: number, top: number): Work {
  for (let e = 1; e < top; e++) {
    if (e % FREED_AT_ONCE === 0) yield;
    const block = entries[e >>> ENTRY_SHIFT]![(e & ENTRY_MASK) * stride + BLOCK]!;
    if (block === 0) continue;
    const bytes = arena.bytes[block >>> SEGMENT_SHIFT]!;
    const at = (block & SEGMENT_MASK) << 3;
    const keyLen = readLength(bytes, at);
    arena.free(block, blockSize(keyLen, readLength(bytes, at + lengthBytes(keyLen))));
  }
}

/** Receives the loads of `prefetchBuckets`, so that they are not optimized away. */
const AHEAD = new Int32Array(REHASH_AHEAD);

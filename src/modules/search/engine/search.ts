/**
 * The search engine of one server: its indexes, dictionaries and cursors.
 *
 * A write only queues its key. Indexing runs later, in time slices between turns:
 *
 *     HSET doc:1 … ──keyChanged──▶ queue of keys ──slice──▶ SearchIndex.update ──▶ the fields' indexes
 *
 * A query first indexes the keys that were queued before it, so it sees every acknowledged write:
 *
 *     FT.SEARCH ──▶ catchUp ──▶ query/parser ──▶ query/plan ──▶ query/find ──▶ sort, page ──▶ load content
 *                               (tree)           (matchers)     (scored hits)                 (from the keyspace)
 *
 * RediSearch indexes inside the write command instead. Deferring makes writes cheap, and indexes a
 * key once when it is written several times in a row. A query runs as a long read, so other clients
 * are served while it runs. So a key may change between its match and its load. A query checks for that
 * (`Request.isCurrent`), matches the new version if needed, and reads the row, all without yielding.
 *
 * The queue is bounded (../indexing/backlog.ts). While it is full, the server calls `reduceBacklog` before
 * each write. It does the same while writers are too far ahead of a scan (../indexing/scan-pace.ts).
 *
 * The index itself is described in ../indexing/search-index.ts.
 *
 * Indexes belong to database 0, whichever keys SWAPDB puts there. Only their definitions are saved
 * (rdb-aux.ts), and a background scan rebuilds them after loading. An index that has skipped its initial scan
 * is rebuilt from the keys that it held, so that dropping it never deletes the others. The writes of an AOF are
 * left to that scan too, unless such an index covers their key.
 */

import Denque from 'denque';
import { scanBuckets } from '../../../datastructs/dict-scan.js';
import { leaveToCollector } from '../../../datastructs/memory/collector-release.js';
import { SLICE_US } from '../../../datastructs/slice-lengths.js';
import type { Work } from '../../../datastructs/work.js';
import type { ModuleData } from '../../../formats/rdb/module-data.js';
import type { Database } from '../../../keyspace/database.js';
import type { KeyspaceObserver } from '../../../keyspace/events.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { processHeap } from '../../../platform/heap-gauge.js';
import { Args } from '../../../resp/args.js';
import { ReplyError } from '../../../resp/reply-error.js';
import { type Cursor, Cursors, type ShardCursor } from '../aggregate/cursors.js';
import { Backlog } from '../indexing/backlog.js';
import type { IndexDirectives } from '../indexing/fields.js';
import { ScanPace } from '../indexing/scan-pace.js';
import { SearchIndex } from '../indexing/search-index.js';
import { entryOf, hasExpiredFields } from '../indexing/source.js';
import { checkLimit } from '../limits.js';
import type { Definition } from '../schema.js';
import { textAt } from '../storage/blobs.js';
import type { WordSet } from '../words.js';
import { PrefixTree } from './prefix-tree.js';
import {
  loadDefinitions,
  loadDictionaries,
  loadHeldKeys,
  restoreRequest,
  saveAll,
} from './rdb-aux.js';
import { SpreadMap } from './spread-map.js';

export interface SearchParts {
  readonly keyspace: Keyspace;
  readonly directives: IndexDirectives;
  readonly clock: { micros(): number; monotonicNow(): number; defer(callback: () => void): void };
  /** Whether background work must not touch the keys now. */
  mustWait(): boolean;
  isLoading(): boolean;
  setBacklogged(isFull: boolean): void;
  /** See `ModuleHost.hardLimitBytes`. */
  hardLimitBytes(): number;
  /** Whether the cluster takes over a TEMPORARY index that has expired here. Other shards may still use it. */
  expiresInCluster(name: string): boolean;
  /** Propagates the drop of an expired TEMPORARY index to the AOF and the replicas. */
  expired(name: string): void;
  warn(message: string): void;
}

/** An index from a file or a master that respd cannot build, such as one over a limit. */
interface DisabledIndex {
  /** The reply to commands that use it. */
  readonly message: string;
  /** Is saved again. Undefined if it could not be parsed. */
  readonly definition: Definition | undefined;
}

const EXPIRED_AT_ONCE = 1000;
/**
 * A writer at full speed also advances the scan that completes an AOF's load, or the keyspace could outgrow it. Other
 * scans slow writers only for lack of memory, because a replica would fall behind after each full sync.
 */
const SCAN_STEPS_PER_KEY = 4;

export class Search implements KeyspaceObserver {
  readonly indexes = new Map<string, SearchIndex>();
  readonly disabled = new Map<string, DisabledIndex>();
  readonly dictionaries = new Map<string, WordSet>();
  readonly cursors = new Cursors<Cursor>();
  readonly shardCursors = new Cursors<ShardCursor>();
  // A write visits only the indexes that cover its key, also in its background work.
  private readonly byPrefix = new PrefixTree<SearchIndex>();
  /** The indexes whose size may differ from their `accountedBytes`. */
  private readonly resized = new Set<SearchIndex>();
  /** The indexes that may have keys to scan or vectors to link. */
  private readonly unfinished = new Set<SearchIndex>();
  private readonly noted = new Denque<string>();
  /** The sequence number of the last write to each queued key. */
  private orders = new SpreadMap<number>();
  /** What `orders` had for the last written key before that write. */
  private replacedOrder: number | undefined = undefined;
  /** The queued keys that have been deleted, whether or not they exist again. */
  private deleted = new SpreadMap<true>();
  private readonly backlog: Backlog;
  private readonly pace: ScanPace;
  private lastOrder = 0;
  /** The number of keys that have left the queue. */
  private taken = 0;
  /** The time that all indexes have spent on indexing. */
  private indexingMicros = 0;
  private accountedBytes = 0;
  /** The indexes' share of `accountedBytes`. */
  private indexBytes = 0;
  private accountedMicros = 0;
  private isScheduled = false;

  constructor(private readonly parts: SearchParts) {
    this.backlog = new Backlog(this.noted, parts.keyspace.meter);
    this.pace = new ScanPace({
      meter: parts.keyspace.meter,
      unfinished: this.unfinished,
      keyCount: () => this.db.size,
      hardLimitBytes: parts.hardLimitBytes,
    });
  }

  get db(): Database {
    return this.parts.keyspace.databases[0];
  }

  get isEmpty(): boolean {
    return this.indexes.size + this.disabled.size + this.dictionaries.size === 0;
  }

  /** Finds an index by its name or an alias. */
  find(name: string): SearchIndex | undefined {
    return (
      this.indexes.get(name) ??
      [...this.indexes.values()].find(({ definition }) => definition.aliases.has(name))
    );
  }

  /** Like `find`, for a disabled index. */
  findDisabled(name: string): DisabledIndex | undefined {
    return (
      this.disabled.get(name) ??
      [...this.disabled.values()].find(({ definition }) => definition?.aliases.has(name))
    );
  }

  create(definition: Definition): void {
    checkLimit('indexes', this.indexes.size + 1);
    const index = this.add(definition);
    if (this.db.size === 0) return;
    if (definition.skipsScan) index.skippedOrder = this.lastOrder;
    else this.rescan(index);
  }

  disable(name: string, definition: Definition | undefined, error: unknown): void {
    const reason = error instanceof ReplyError ? error.text : String(error);
    const message =
      `Index ${JSON.stringify(name)} is disabled: ${reason}. Its definition is ${definition ? 'still' : 'not'} saved. ` +
      'Replace it with FT.CREATE, or remove it with FT.DROPINDEX without DD';
    this.disabled.set(name, { message, definition });
    this.parts.warn(message);
    this.account();
  }

  drop(index: SearchIndex): void {
    this.detach(index.definition.name);
    this.indexes.delete(index.definition.name);
    leaveToCollector(index.bytes);
    for (const cursors of [this.cursors, this.shardCursors])
      cursors.dropIf(({ definition }) => definition === index.definition);
  }

  /** @param keys the only existing keys to index; by default, all */
  rescan(index: SearchIndex, keys?: string[]): void {
    index.scan = { cursor: 0, seen: 0, keys, isForAof: false };
    index.skippedOrder = keys && this.lastOrder;
    this.unfinished.add(index);
    this.pace.forgetEstimate();
    this.schedule();
  }

  /**
   * Updates `used_memory`, and observes the keyspace only while there is something to maintain.
   * Call it after any change.
   */
  account(): void {
    for (const index of this.indexes.values()) this.measure(index);
    this.accountIndexing();
  }

  private measure(index: SearchIndex): void {
    const { bytes } = index;
    this.indexBytes += bytes - index.accountedBytes;
    index.accountedBytes = bytes;
  }

  /** Like `account`, when only indexing has changed the indexes. */
  private accountIndexing(): void {
    const { keyspace } = this.parts;
    for (const index of this.resized) if (this.isAttached(index)) this.measure(index);
    this.resized.clear();
    let bytes = this.indexBytes + this.cursors.bytes + this.shardCursors.bytes;
    for (const words of this.dictionaries.values()) bytes += words.bytes;
    keyspace.meter.add(bytes - this.accountedBytes);
    this.accountedBytes = bytes;
    this.accountedMicros = this.parts.clock.micros();
    this.backlog.takeGrowth();
    this.pace.forgetEstimate();
    this.parts.setBacklogged(this.backlog.isFull || this.pace.isBehind);
    if (this.isEmpty) keyspace.removeObserver(this);
    else keyspace.addObserver(this);
  }

  /** Indexes all writes so far. @param scanSteps how far to advance an initial scan at most */
  *catchUp(index: SearchIndex, scanSteps = Infinity): Work {
    if (this.noted.isEmpty() && index.scan === undefined) return;
    for (let i = 0; i < scanSteps && this.scanSome(index); i++) yield;
    const until = this.taken + this.noted.length;
    while (this.taken < until && this.indexNoted()) yield;
    this.accountIndexing();
  }

  /** Indexes queued keys until the backlog is within its limits, and scans what writers owe. */
  reduceBacklog(micros: number): void {
    const { clock, isLoading } = this.parts;
    const end = clock.micros() + micros;
    const scanning = isLoading() ? [] : [...this.unfinished].filter(({ scan }) => scan?.isForAof);
    while (this.backlog.isFull && this.indexNoted()) {
      for (const index of scanning)
        for (let i = 0; i < SCAN_STEPS_PER_KEY; i++) this.scanSome(index);
      if (clock.micros() > end) break;
    }
    while (this.pace.isBehind) {
      // In turn, so that each index soon has a sample for the estimate.
      for (const index of this.unfinished) this.scanSome(index);
      if (clock.micros() > end) break;
    }
    this.accountIndexing();
  }

  /** Makes a document agree with its key, ahead of the queue, for a query that is about to read both. */
  catchUpKey(index: SearchIndex, key: string, now: number): void {
    const { db } = this;
    if (this.orders.size > 0) this.indexIfNoted(key);
    if (!this.isAttached(index) || hasExpiredFields(db, key, now)) index.reindex(db, key, now);
  }

  /** Whether `catchUpKey` has nothing to do for any key. */
  isCaughtUp(index: SearchIndex): boolean {
    return this.orders.size + this.db.content.fieldExpires.size === 0 && this.isAttached(index);
  }

  cron(): void {
    const { clock, keyspace, mustWait } = this.parts;
    if (this.isEmpty || mustWait()) return;
    const now = clock.monotonicNow();
    for (const cursors of [this.cursors, this.shardCursors])
      cursors.dropIf(({ usedMs, idleMs }) => now - usedMs > idleMs);
    for (const { arena } of this.indexes.values()) if (arena.trim()) break;
    for (const index of keyspace.expiryHeld ? [] : this.indexes.values()) {
      const { name, temporaryMs } = index.definition;
      const isExpired = temporaryMs > 0 && now - index.usedMs > temporaryMs;
      // Its documents expire with it, and only the scan finds them.
      if (isExpired && index.scan === undefined && !this.parts.expiresInCluster(name))
        this.expire(index);
    }
    // Queries change indexes too, when they hide expired fields.
    for (const index of this.indexes.values()) if (index.hasVectors) this.unfinished.add(index);
    this.account();
    this.schedule();
  }

  /** Releases the cursors, which the query budget of the process would keep reachable. */
  stop(): void {
    for (const cursors of [this.cursors, this.shardCursors]) cursors.dropIf(() => true);
  }

  /** After a promotion: the queries that kept TEMPORARY indexes alive went to the old master. */
  restartIdleTimers(): void {
    const now = this.parts.clock.monotonicNow();
    for (const index of this.indexes.values()) index.usedMs = now;
  }

  // ---- RDB files

  save(): ModuleData[] {
    return saveAll(
      [...this.indexes.values(), ...this.disabled.values()].flatMap(
        ({ definition }) => definition ?? [],
      ),
      this.heldKeys(),
      this.dictionaries,
    );
  }

  /** The commands that recreate the indexes and dictionaries. */
  requests(): Args[] {
    const bytes = (text: string) => Buffer.from(text, 'latin1');
    return [
      ...[...this.indexes.values()].map(({ definition }) => restoreRequest(definition)),
      ...[...this.dictionaries].map(([name, words]) => ['FT.DICTADD', name, ...words].map(bytes)),
    ].map((words) => Args.from(words));
  }

  /** @throws if the record cannot be parsed; nothing has changed then */
  load(data: ModuleData): void {
    if (data.module === 'ft_index0') this.build(loadDefinitions(data), loadHeldKeys(data));
    else for (const [name, words] of loadDictionaries(data)) this.dictionaries.set(name, words);
    this.account();
  }

  /** Rebuilds all indexes, after keys have changed without notifications: a load, or SWAPDB. */
  rebuild(): void {
    this.build(
      [...this.indexes.values()].map(({ definition }) => definition),
      this.heldKeys(),
    );
  }

  // ---- KeyspaceObserver

  keyChanged(db: Database, bytes: Uint8Array, by: 'command' | 'server'): void {
    const { backlog } = this;
    const grownBytes = backlog.takeGrowth();
    this.pace.noteWrite(grownBytes);
    if (this.pace.isBehind) this.parts.setBacklogged(true);
    if (db.index !== 0) return;
    const key = textAt(bytes, 0, bytes.length);
    const indexes = this.byPrefix.itemsFor(key);
    if (indexes.length === 0) return;
    if (this.parts.isLoading() && indexes.every(isUnbuilt)) {
      for (const index of indexes) this.scanAfterLoad(index);
      return;
    }
    const isDeleted = entryOf(db, key) === 0;
    if (by === 'server' && isDeleted) {
      // Expired or evicted. Unindex it now, so that eviction sees the memory that was freed.
      this.update(key, ++this.lastOrder);
      this.accountIndexing();
      return;
    }
    if (isDeleted) this.deleted.set(key, true);
    this.replacedOrder = this.orders.get(key);
    if (this.replacedOrder === undefined) {
      backlog.noteKey(key);
      this.noted.push(key);
    }
    backlog.noteWrite(grownBytes);
    if (backlog.isFull) this.parts.setBacklogged(true);
    this.orders.set(key, ++this.lastOrder);
    this.schedule();
  }

  private scanAfterLoad(index: SearchIndex): void {
    if (index.scan?.cursor !== 0) this.rescan(index);
    index.scan!.isForAof = true;
    if (index.definition.temporaryMs > 0) index.usedMs = this.parts.clock.monotonicNow();
  }

  /** Takes back the preceding `keyChanged` if that was only for the key's TTL. */
  keyEvent(db: Database, _eventClass: number, event: string, bytes: Uint8Array): void {
    if ((event !== 'expire' && event !== 'persist') || db.index !== 0) return;
    const { orders, replacedOrder } = this;
    const key = textAt(bytes, 0, bytes.length);
    if (orders.get(key) !== this.lastOrder) return;
    const indexes = this.byPrefix.itemsFor(key);
    if (replacedOrder !== undefined) {
      if (indexes.every(({ skippedOrder = 0 }) => replacedOrder > skippedOrder))
        orders.set(key, replacedOrder);
    } else if (indexes.every((index) => index.updateExpiry(db, key))) {
      for (const index of indexes) this.keepAlive(index, key);
      orders.delete(key);
      this.noted.pop();
    }
  }

  flushed(db: Database | undefined): void {
    if (db !== undefined && db.index !== 0) return;
    for (const index of this.indexes.values()) this.drop(index);
    this.disabled.clear();
    this.dictionaries.clear();
    this.noted.clear();
    this.orders = new SpreadMap();
    this.deleted = new SpreadMap();
    this.account();
  }

  swapped(a: Database, b: Database): void {
    if (a.index === 0 || b.index === 0) this.rebuild();
  }

  // ---- indexing

  private add(definition: Definition): SearchIndex {
    const { clock, directives } = this.parts;
    const index = new SearchIndex(definition, clock.monotonicNow(), heapHasRoom, directives);
    this.detach(definition.name);
    this.indexes.set(definition.name, index);
    for (const prefix of definition.prefixes) this.byPrefix.add(prefix, index);
    this.resized.add(index);
    this.disabled.delete(definition.name);
    return index;
  }

  /** Call it before an entry of `indexes` is deleted or replaced. */
  private detach(name: string): void {
    const index = this.indexes.get(name);
    if (index === undefined) return;
    for (const prefix of index.definition.prefixes) this.byPrefix.delete(prefix, index);
    this.unfinished.delete(index);
    this.pace.forgetEstimate();
    this.indexBytes -= index.accountedBytes;
  }

  /** A query can outlive its index, which gets no more updates after a drop or a rebuild. */
  private isAttached(index: SearchIndex): boolean {
    return this.indexes.get(index.definition.name) === index;
  }

  private build(definitions: Definition[], held: Map<string, string[]>): void {
    for (const definition of definitions) {
      try {
        this.rescan(this.add(definition), held.get(definition.name));
      } catch (error) {
        this.detach(definition.name);
        this.indexes.delete(definition.name);
        this.disable(definition.name, definition, error);
      }
    }
  }

  /** For each index that has left out keys: its documents, and the keys that it has yet to index. */
  private heldKeys(): Map<string, string[]> {
    const held = new Map<string, string[]>();
    for (const [name, index] of this.indexes) {
      const { docs, scan, skippedOrder } = index;
      if (skippedOrder === undefined) continue;
      const queued = this.noted
        .toArray()
        .filter((key) => (this.orders.get(key) ?? 0) > skippedOrder && index.covers(key));
      held.set(name, [...docs.keys(), ...(scan?.keys?.slice(scan.seen) ?? []), ...queued]);
    }
    return held;
  }

  /** @param indexes must cover the key */
  private update(key: string, order: number, indexes = this.byPrefix.itemsFor(key)): void {
    const { clock } = this.parts;
    for (const index of indexes) {
      if (order <= (index.skippedOrder ?? 0)) continue;
      const begin = clock.micros();
      try {
        index.update(this.db, key, order, this.deleted.size > 0 && this.deleted.has(key));
      } catch (error) {
        // For example, no memory for a vector. There is no command to fail, so count it as an
        // indexing failure.
        index.failures++;
        index.lastFailure = { reason: String(error), key };
      }
      this.resized.add(index);
      if (index.hasVectors && this.isAttached(index)) this.unfinished.add(index);
      // A transaction indexes without time slices, so update the memory figure on the way.
      if (begin - this.accountedMicros > SLICE_US.indexing) this.accountIndexing();
      const micros = clock.micros() - begin;
      index.indexingMicros += micros;
      this.indexingMicros += micros;
      this.keepAlive(index, key);
    }
  }

  /** A write to a document counts as a use of a TEMPORARY index. */
  private keepAlive(index: SearchIndex, key: string): void {
    if (index.definition.temporaryMs > 0 && index.docs.has(key))
      index.usedMs = this.parts.clock.monotonicNow();
  }

  /** Indexes the next queued key. @returns whether there was one */
  private indexNoted(): boolean {
    const key = this.noted.shift();
    if (key === undefined) return false;
    const { indexingMicros } = this;
    this.indexIfNoted(key);
    this.backlog.noteIndexed(this.indexingMicros - indexingMicros);
    this.taken++;
    return true;
  }

  private indexIfNoted(key: string): void {
    const order = this.orders.get(key);
    if (order === undefined) return;
    this.update(key, order);
    this.orders.delete(key);
    if (this.deleted.size > 0) this.deleted.delete(key);
  }

  /** Advances the initial scan by one step. @returns whether a scan was running */
  private scanSome(index: SearchIndex): boolean {
    const { scan } = index;
    if (scan === undefined) return false;
    const keys = scan.keys?.slice(scan.seen, scan.seen + 1) ?? [];
    const { dict } = this.db;
    const found: number[] = [];
    if (scan.keys === undefined) scan.cursor = scanBuckets(dict, scan.cursor, found);
    for (const e of found) {
      dict.locate(e);
      keys.push(textAt(dict.buf, dict.keyOff, dict.keyLen));
    }
    scan.seen += keys.length;
    for (const key of keys) if (index.covers(key)) this.update(key, ++this.lastOrder, [index]);
    this.pace.noteScanned(keys.length);
    if (scan.keys ? scan.seen === scan.keys.length : scan.cursor === 0) {
      index.scan = undefined;
      this.pace.forgetEstimate();
    }
    return true;
  }

  private schedule(): void {
    if (this.isScheduled) return;
    this.isScheduled = true;
    this.parts.clock.defer(() => {
      this.isScheduled = false;
      if (this.parts.mustWait()) return;
      if (!this.slice()) this.schedule();
      this.accountIndexing();
    });
  }

  /** @returns whether all work is done */
  private slice(): boolean {
    const { clock } = this.parts;
    const end = clock.micros() + SLICE_US.indexing;
    while (this.indexNoted()) if (clock.micros() > end) return false;
    for (const index of this.unfinished) {
      while (this.scanSome(index) || index.linkSome()) {
        this.resized.add(index);
        if (clock.micros() > end) return false;
      }
      this.unfinished.delete(index);
    }
    return true;
  }

  /** Deletes a batch of a TEMPORARY index's documents, and drops the index after the last batch. */
  private expire(index: SearchIndex): void {
    let left = EXPIRED_AT_ONCE;
    for (const key of index.docs.keys()) {
      // A queued key may no longer be a document of this index: wait until it has been indexed.
      if (left-- === 0 || this.orders.has(key)) return;
      const e = entryOf(this.db, key);
      if (e !== 0) this.parts.keyspace.expire(this.db, e);
    }
    this.drop(index);
    this.parts.expired(index.definition.name);
  }
}

/** Whether a scan of all keys would give the index exactly its documents. */
function isUnbuilt({ docs, skippedOrder }: SearchIndex): boolean {
  return docs.size === 0 && skippedOrder === undefined;
}

/**
 * Write commands are refused long before this limit. It stops initial scans and queued keys, which
 * have no command to refuse.
 */
function heapHasRoom(): boolean {
  return !processHeap.isSurelyExhausted();
}

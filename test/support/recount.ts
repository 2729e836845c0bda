/**
 * Recomputes a keyspace's memory use by walking every table and every referenced block,
 * independently of the counters that the server maintains.
 *
 *     keyspace -> databases -> dict, expiry tables -> typed arrays, by their length
 *                          `-> keys -> blocks, by their stored lengths
 *                                  `-> objects -> their tables and blocks
 *
 * Each block is recorded under its arena, and at the end an arena must hold exactly those blocks.
 * An unreferenced block is a leak, and a block with two references is a double use.
 */

import { blockSize } from '../../src/datastructs/block-lengths.js';
import type { Dict } from '../../src/datastructs/dict.js';
import { PAGE_SHIFT } from '../../src/datastructs/memory/address.js';
import {
  type Arena,
  blockBytes,
  SEGMENT_MASK,
  SEGMENT_SHIFT,
} from '../../src/datastructs/memory/arena.js';
import { readUint32 } from '../../src/datastructs/memory/uint32.js';
import { Quicklist } from '../../src/datastructs/quicklist/quicklist.js';
import { KEY, NodeView, nodeBytes, slotCount } from '../../src/datastructs/rax/node.js';
import type { Rax } from '../../src/datastructs/rax/rax.js';
import type { Pages } from '../../src/datastructs/skiplist/pages.js';
import { SparseArray } from '../../src/keyspace/array/sparse-array.js';
import type { Database } from '../../src/keyspace/database.js';
import type { ExpiryTable } from '../../src/keyspace/expiry-table.js';
import { HashTable } from '../../src/keyspace/hash/hash-table.js';
import type { Keyspace } from '../../src/keyspace/keyspace.js';
import { isObject } from '../../src/keyspace/kinds.js';
import { LargeString } from '../../src/keyspace/large-string.js';
import { ModuleValue } from '../../src/keyspace/module/module-value.js';
import { PiecedValue } from '../../src/keyspace/module/pieced-value.js';
import type { OwnedObject } from '../../src/keyspace/object-table.js';
import { DictSet } from '../../src/keyspace/set/dict-set.js';
import { CONSUMER_BYTES, GROUP_BYTES } from '../../src/keyspace/stream/consumer-group.js';
import { PENDING_BYTES } from '../../src/keyspace/stream/pending.js';
import { Stream } from '../../src/keyspace/stream/stream.js';
import { ZsetSkiplist } from '../../src/keyspace/zset/zset-skiplist.js';
import { JsonDocument } from '../../src/modules/json/document.js';
import { ArraySketch } from '../../src/modules/sketches/array-sketch.js';

const UNIT_BYTES = 8;
const LONGEST_SMALL_BLOCK = 4096;
/** Estimated sizes of objects on the JavaScript heap, excluding their tables. */
const STRING_BYTES = 184;
const STREAM_BYTES = 820;
const LIST_BYTES = 340;
const SET_BYTES = 540;
const HASH_BYTES = 600;
const FIELD_TTLS_BYTES = 520;
const SLICE_BUFFER_BYTES = 200;
const ZSET_BYTES = 1280;
/** A quicklist node is eight words. */
const NODE_WORDS = 8;
const NODE_BLOCK = 2;
const NODE_ROOM = 7;
const NODE_NEXT = 1;

/** The arena's size classes, by index. */
const CLASS_SIZES: readonly number[] = (() => {
  const sizes = new Set([0]);
  for (let size = 1; size <= LONGEST_SMALL_BLOCK; size += UNIT_BYTES) sizes.add(blockBytes(size));
  return [...sizes];
})();

/** Private fields that the walk reads. */
interface DictInside {
  entries: Int32Array[];
  table: Int32Array;
  table1: Int32Array;
}

export interface Recounted {
  /** Bytes of all data and tables. */
  readonly bytes: number;
  /** Descriptions of the inconsistencies found. */
  readonly faults: readonly string[];
}

/** Counts a whole keyspace. */
export function recount(keyspace: Keyspace): Recounted {
  const walk = new Recount();
  let bytes = 0;
  for (const { discarded } of keyspace.databases) while (discarded.freeRemains());
  // An arena may have blocks of another database's values.
  const own = keyspace.databases.map((db) => walk.values(db));
  for (const [i, db] of keyspace.databases.entries()) bytes += walk.database(db, own[i]);
  walk.expectEqual('the keyspace', keyspace.usedBytes, bytes);
  return { bytes, faults: walk.faults };
}

export class Recount {
  readonly faults: string[] = [];
  /** Block sizes by arena and address. */
  private readonly blocks = new Map<Arena, Map<number, number>>();
  private where = '';

  /** @returns the database's total bytes */
  database(db: Database, bytes = this.values(db)): number {
    this.where = `db${db.index}`;
    for (const arena of db.content.arenas.all) bytes += this.arena(arena);
    this.expectEqual('all of it', db.content.usedBytes, bytes);
    return bytes;
  }

  /** Records the blocks of all keys and values. @returns the bytes outside arenas */
  values(db: Database): number {
    const name = `db${db.index}`;
    this.where = name;
    const tables =
      this.tablesOf(db.dict) + deadlines(db.content.expires) + deadlines(db.content.fieldExpires);
    this.expectEqual('tables', db.dict.tableBytes, this.tablesOf(db.dict));
    let objects = db.content.blessed?.bytes ?? 0;
    const blessed: number[] = [];
    const seen = new Set<unknown>();
    this.blocksOf(db.dict);
    let keys = 0;
    let packed = 0;
    for (let e = 1; e < db.dict.entryTop; e++) {
      if (!db.dict.isUsed(e)) continue;
      keys++;
      if (db.isBlessed(e)) blessed.push(e);
      if (!isObject(db.kind(e))) continue;
      this.where = `${name}, key ${db.keyName(e).toString('latin1').slice(0, 80)}`;
      const object = db.peekObject(e) as OwnedObject;
      if (seen.has(object)) this.fault('an object has two keys');
      const own = this.object(
        object,
        (db.loans.get(object)?.lender ?? db).content.arenas.all.find(
          (each) => each === object.arena,
        ) ?? db.arena,
      );
      this.expectEqual('the object', object.memoryBytes, own);
      if (!db.hasObject(e)) {
        packed++;
        continue;
      }
      seen.add(object);
      this.expectEqual('what the database has counted of it', object.accountedBytes, own);
      objects += own - (db.options.openValues?.busy.values.get(object)?.bytes ?? 0);
    }
    this.where = name;
    if (db.content.labelIndex) this.tree(db.content.labelIndex.rax, () => {});
    this.expectEqual('keys', db.size, keys);
    this.expectEqual('blessed keys', db.content.blessed?.size ?? 0, blessed.length);
    const volatile = blessed.filter((e) => db.isVolatile(e)).length;
    this.expectEqual('blessed keys with a TTL', db.content.blessed?.volatile ?? 0, volatile);
    this.expectEqual(
      'packed values',
      db.content.packed.counts.reduce((a, b) => a + b),
      packed,
    );
    this.expectEqual('objects', db.content.objects.size, seen.size);
    this.expectEqual("all objects' bytes", db.content.objectBytes, objects);
    this.expectEqual('deadlines', db.content.expires.bytes, deadlines(db.content.expires));
    this.expectEqual(
      "fields' deadlines",
      db.content.fieldExpires.bytes,
      deadlines(db.content.fieldExpires),
    );
    return tables + objects;
  }

  /** Records a fault if the numbers differ. */
  expectEqual(what: string, kept: number, found: number): void {
    if (kept !== found) this.fault(`${what}: ${kept} is kept, ${found} found`);
  }

  /** Checks an arena after all its blocks have been recorded. @returns their total bytes */
  arena(arena: Arena): number {
    const found = this.blocks.get(arena) ?? new Map<number, number>();
    let bytes = 0;
    for (const size of found.values()) bytes += size;
    this.expectEqual("the arena's bytes", arena.usedBytes, bytes);
    const lost = arena.leaks().filter(({ address }) => !found.has(address));
    this.expectEqual("the arena's blocks", arena.blocks, found.size);
    if (lost.length > 0)
      this.fault(`${lost.length} blocks are lost, the first at ${lost[0]!.address}`);
    return bytes;
  }

  /** Records the nodes of a radix tree. @param visit called with each value */
  tree(rax: Rax, visit: (value: number) => void): void {
    const view = new NodeView();
    const pending: number[] = [];
    const follow = (slot: number) => {
      if (slot > 0) pending.push(slot);
      else if (slot < 0) visit(~slot);
    };
    let bytes = 0;
    let keys = 0;
    follow(rax.root);
    for (let node = pending.pop(); node !== undefined; node = pending.pop()) {
      const { words, slots, header } = view.open(rax.arena, node);
      const size = nodeBytes(header);
      bytes += blockBytes(size);
      this.block(rax.arena, node, size);
      if ((header & KEY) !== 0) {
        keys++;
        visit(words[slots - 1]!);
      }
      const end = slots + slotCount(header);
      for (let at = slots; at < end; at++) {
        if (words[at]! < 0) keys++;
        follow(words[at]!);
      }
    }
    if (rax.root < 0) keys++;
    this.expectEqual("a tree's bytes", rax.bytes, bytes);
    this.expectEqual("a tree's keys", rax.size, keys);
  }

  /** @returns the object's bytes outside the database's arena */
  private object(object: OwnedObject, shared: Arena): number {
    const before = this.sumOf(shared);
    const own = this.ownOf(object, shared);
    this.expectEqual('its shared blocks', object.sharedBytes, this.sumOf(shared) - before);
    return own;
  }

  private ownOf(object: OwnedObject, shared: Arena): number {
    if (object instanceof LargeString) {
      if (object.arena === undefined) return object.buf.byteLength;
      this.block(shared, object['address'], object.buf.length);
      return STRING_BYTES;
    }
    if (object instanceof DictSet) return SET_BYTES + this.hashed(object.dict, shared);
    if (object instanceof HashTable) {
      const { expiries: table } = object as unknown as { expiries: ExpiryTable | undefined };
      const ttls =
        table === undefined ? 0 : FIELD_TTLS_BYTES + this.tables(table['segments'], shared);
      return HASH_BYTES + this.hashed(object.dict, shared) + ttls;
    }
    if (object instanceof ZsetSkiplist) {
      const { pages } = object.list as unknown as { pages: Pages };
      return ZSET_BYTES + this.hashed(object.dict, shared) + this.tables(pages.words, shared);
    }
    if (object instanceof Quicklist) return this.list(object, shared);
    if (object instanceof Stream) return this.stream(object);
    if (object instanceof PiecedValue) {
      const placed = object['pieces'].filter(({ address }) => address !== 0);
      for (const { address, capacityBytes } of placed) this.block(shared, address, capacityBytes);
      const buffer = object instanceof SparseArray ? SLICE_BUFFER_BYTES : 0;
      return placed.reduce((rest, piece) => rest - piece.capacityBytes - buffer, object.totalBytes);
    }
    if (object instanceof ArraySketch) {
      for (let i = 0; i < object.arrayCount; i++) {
        const address = object['addressOf'](i);
        if (address !== 0) this.block(shared, address, object['lengthOf'](i));
      }
    }
    if (object instanceof JsonDocument && object['address'] !== 0)
      this.block(shared, object['address'], object['length']);
    // It lives in the JavaScript heap, and estimates its size.
    if (object instanceof ModuleValue) return object.memoryBytes;
    this.fault(`an object that nobody knows: ${object.constructor.name}`);
    return 0;
  }

  /** A dict of members or fields. */
  private hashed(dict: Dict, shared: Arena): number {
    const { entries, table, table1 } = dict as unknown as DictInside;
    this.blocksOf(dict);
    this.expectEqual("the dict's tables", dict.tableBytes, this.tablesOf(dict));
    return this.tables([...entries, table, table1], shared);
  }

  /** Records the tables that are in the arena. @returns the bytes of the others */
  private tables(tables: readonly Int32Array[], arena: Arena): number {
    let outside = 0;
    for (const { buffer, byteLength, byteOffset } of tables) {
      const segment = arena.bytes.findIndex((bytes) => bytes.buffer === buffer);
      if (segment < 0) outside += byteLength;
      else this.block(arena, (segment << SEGMENT_SHIFT) + byteOffset / UNIT_BYTES, byteLength);
    }
    return outside;
  }

  private list({ nodes }: Quicklist, shared: Arena): number {
    const { arena, table } = nodes as unknown as { arena: Arena; table: Int32Array };
    let length = 0;
    for (let n = nodes.head; n !== 0; n = table[n * NODE_WORDS + NODE_NEXT]!) {
      this.block(arena, table[n * NODE_WORDS + NODE_BLOCK]!, table[n * NODE_WORDS + NODE_ROOM]!);
      length++;
    }
    this.expectEqual("the list's nodes", nodes.length, length);
    return LIST_BYTES + this.tables([table], shared);
  }

  private stream(stream: Stream): number {
    const { groups, home, nodes, tail, tailCapacity } = stream;
    const { arena } = home;
    let nodesBytes = 0;
    this.tree(nodes, (address) => {
      const length = readUint32(arena.bytes[address >>> SEGMENT_SHIFT]!, offset(address));
      const size = address === tail ? tailCapacity : length;
      nodesBytes += blockBytes(size);
      this.block(arena, address, size);
    });
    this.expectEqual("the nodes' bytes", home.nodeBytes, nodesBytes);
    let bytes = STREAM_BYTES + (stream.idempotency?.memoryBytes ?? 0);
    let pending = 0;
    if (groups !== undefined) {
      this.tree(groups.rax, () => {});
      for (const group of groups) {
        bytes += GROUP_BYTES;
        const owned = new Set<number>();
        this.tree(group.consumers.rax, () => {});
        if (group.queue !== undefined) this.tree(group.queue.rax, () => {});
        for (const consumer of group.consumers) {
          bytes += CONSUMER_BYTES;
          this.tree(consumer.pel, (address) => owned.add(address));
        }
        this.tree(group.pel, (address) => {
          pending++;
          this.block(arena, address, PENDING_BYTES);
          const isReleased = group.queue !== undefined && group.ownerOf(address) === undefined;
          if (!owned.delete(address) && !isReleased)
            this.fault('an entry is pending for no consumer');
        });
        if (owned.size > 0) this.fault('an entry is pending for a consumer, and not in its group');
      }
    }
    this.expectEqual('pending entries', home.pending, pending);
    return bytes;
  }

  /** Records the blocks of a dict's entries. */
  private blocksOf(dict: Dict): void {
    let size = 0;
    for (let e = 1; e < dict.entryTop; e++) {
      if (!dict.isUsed(e)) continue;
      size++;
      dict.locate(e);
      this.block(dict.arenaOf(e), dict.blockOf(e), blockSize(dict.keyLen, dict.valLen));
    }
    this.expectEqual("a dict's entries", dict.size, size);
  }

  private tablesOf(dict: Dict): number {
    const { entries, table, table1 } = dict as unknown as DictInside;
    return sum([...entries, table, table1]);
  }

  /** Records a block. @param size the allocation size according to its owner */
  private block(arena: Arena, address: number, size: number): void {
    let blocks = this.blocks.get(arena);
    if (blocks === undefined) this.blocks.set(arena, (blocks = new Map()));
    if (blocks.has(address)) this.fault(`block ${address} belongs to two`);
    const bytes = blockBytes(size);
    blocks.set(address, bytes);
    const cls = arena['pageClass'][address >>> PAGE_SHIFT] ?? 0;
    const mayBeLoose = arena['memory']['first'].includes(address >>> SEGMENT_SHIFT);
    const isRight =
      cls === 0 ? bytes > LONGEST_SMALL_BLOCK || mayBeLoose : CLASS_SIZES[cls] === bytes;
    if (!isRight) this.fault(`block ${address} is not of ${bytes} bytes`);
  }

  private sumOf(arena: Arena): number {
    let bytes = 0;
    for (const size of this.blocks.get(arena)?.values() ?? []) bytes += size;
    return bytes;
  }

  private fault(what: string): void {
    this.faults.push(`${this.where}: ${what}`);
  }
}

function deadlines(table: ExpiryTable): number {
  const { segments, bounds } = table as unknown as {
    segments: Int32Array[];
    bounds: Float64Array;
  };
  return sum(segments) + bounds.byteLength;
}

function sum(arrays: readonly { readonly byteLength: number }[]): number {
  return arrays.reduce((bytes, { byteLength }) => bytes + byteLength, 0);
}

/** A block's byte offset in its segment. */
function offset(address: number): number {
  return (address & SEGMENT_MASK) * UNIT_BYTES;
}

/**
 * Serializes collections as commands, for an AOF base file without RDB preamble. Each command
 * carries at most PIECE_ITEMS members, so that replaying it does not stall the loader.
 *
 * Large collections are written by generators, as in rdb/walk-collections.ts. Each yields when its
 * step's byte limit is reached, and relies on the collection being unchanged when it resumes.
 */

import { Listpack } from '../../datastructs/listpack.js';
import { NodeView } from '../../datastructs/quicklist/nodes.js';
import type { Quicklist } from '../../datastructs/quicklist/quicklist.js';
import type { Work } from '../../datastructs/work.js';
import { type FieldType, HASH_FIELDS } from '../../keyspace/hash/field-types.js';
import type { HashFields } from '../../keyspace/hash/hash-fields.js';
import type { HashTable } from '../../keyspace/hash/hash-table.js';
import type { DictSet } from '../../keyspace/set/dict-set.js';
import type { Zset } from '../../keyspace/zset/zset.js';
import { formatDouble } from '../../text/double.js';
import { type CommandWriter, commandHead, wordsOf } from './command-writer.js';

/** Maximum members per command (Redis: `AOF_REWRITE_ITEMS_PER_CMD`). */
const PIECE_ITEMS = 64;
const KEY_CAPACITY_BYTES = 256;

const RPUSH = wordsOf('RPUSH');
const SADD = wordsOf('SADD');
const ZADD = wordsOf('ZADD');
const HMSET = wordsOf('HMSET');
/** The words before the key and after the time, in a command that sets one TTL. */
const EXPIRY_WORDS = {
  FIELDS: [commandHead(6, 'HPEXPIREAT'), wordsOf('FIELDS', '1')],
  MEMBERS: [commandHead(6, 'SPEXPIREAT'), wordsOf('MEMBERS', '1')],
} as const;

/** The output for one key's commands, and the state of the command being written. */
export class CommandTarget {
  /** The chunk length at which the current step ends. */
  readonly limit = { at: Number.POSITIVE_INFINITY };
  keyBytes = new Uint8Array(KEY_CAPACITY_BYTES);
  keyLen = 0;

  private name: Uint8Array = EMPTY;
  /** Members not yet assigned to a command, and members still missing from the current one. */
  private left = 0;
  private open = 0;
  private argsPerItem = 1;

  constructor(readonly writer: CommandWriter) {}

  writeKey(): void {
    this.writer.bulk(this.keyBytes, 0, this.keyLen);
  }

  /**
   * Starts a collection.
   * @param name the encoded command name
   * @param items total number of members
   * @param argsPerItem arguments per member
   */
  begin(name: Uint8Array, items: number, argsPerItem: number): void {
    this.name = name;
    this.left = items;
    this.open = 0;
    this.argsPerItem = argsPerItem;
  }

  /** Must be called before each member. Starts a new command when the previous one is full. */
  item(): void {
    if (this.open === 0) {
      const { left, writer } = this;
      this.open = Math.min(left, PIECE_ITEMS);
      this.left = left - this.open;
      writer.count(2 + this.open * this.argsPerItem);
      writer.raw(this.name);
      this.writeKey();
    }
    this.open--;
  }
}

export function listpackPushes(target: CommandTarget, list: Listpack): void {
  const { writer } = target;
  target.begin(RPUSH, list.count, 1);
  for (let p = list.first(); p !== 0; p = list.next(p)) {
    list.read(p);
    target.item();
    writer.bulk(list.buf, list.off, list.len);
  }
}

export function* quicklistPushes(target: CommandTarget, list: Quicklist): Work {
  const { limit, writer } = target;
  const { nodes } = list;
  const view = new NodeView();
  const listpack = new Listpack(view);
  target.begin(RPUSH, list.count, 1);
  for (let n = nodes.head; n !== 0; n = nodes.next(n)) {
    view.attach(nodes, n);
    if (nodes.isPlain(n)) {
      target.item();
      writer.bulk(view.range.buf, view.range.off, view.range.len);
    } else {
      for (let p = listpack.first(); p !== 0; p = listpack.next(p)) {
        listpack.read(p);
        target.item();
        writer.bulk(listpack.buf, listpack.off, listpack.len);
      }
    }
    if (writer.out.length >= limit.at) yield;
  }
}

/** An iterator over a small set, which is written in one step. */
export interface MemberWalk {
  readonly size: number;
  readonly buf: Uint8Array;
  readonly off: number;
  readonly len: number;
  rewind(): void;
  next(): boolean;
}

export function setAdds(target: CommandTarget, set: MemberWalk): void {
  const { writer } = target;
  target.begin(SADD, set.size, 1);
  for (set.rewind(); set.next();) {
    target.item();
    writer.bulk(set.buf, set.off, set.len);
  }
}

export function* dictSetAdds(target: CommandTarget, { dict }: DictSet): Work {
  const { limit, writer } = target;
  target.begin(SADD, dict.size, 1);
  const top = dict.entryTop;
  for (let e = 1; e < top; e++) {
    if (!dict.isUsed(e)) continue;
    dict.locate(e);
    target.item();
    writer.bulk(dict.buf, dict.keyOff, dict.keyLen);
    if (writer.out.length >= limit.at) yield;
  }
}

/** Writes in descending order, so that a loader always inserts at the head of its skip list. */
export function* zsetAdds(target: CommandTarget, zset: Zset): Work {
  const { limit, writer } = target;
  target.begin(ZADD, zset.size, 2);
  for (let p = zset.last(); p !== 0; p = zset.prev(p)) {
    const score = zset.score(p);
    target.item();
    if (Number.isSafeInteger(score) && score !== 0) writer.integer(score);
    else writer.ascii(formatDouble(score));
    zset.read(p);
    writer.bulk(zset.buf, zset.off, zset.len);
    if (writer.out.length >= limit.at) yield;
  }
}

/** Writes a listpack-encoded hash or set with member TTLs, in one step. */
export function hashSets(target: CommandTarget, hash: HashFields): void {
  const { writer } = target;
  const isHash = hash.type === HASH_FIELDS;
  target.begin(isHash ? HMSET : SADD, hash.count, isHash ? 2 : 1);
  for (hash.rewind(); hash.next();) {
    target.item();
    writer.bulk(hash.field, hash.fieldOff, hash.fieldLen);
    if (isHash) writer.bulk(hash.value, hash.valueOff, hash.valueLen);
  }
  if (!hash.hasFieldTtls) return;
  for (hash.rewind(); hash.next();) {
    if (hash.expiresAt === 0) continue;
    fieldExpiryCommand(target, hash.type, hash.expiresAt, hash.field, hash.fieldOff, hash.fieldLen);
  }
}

export function* hashTableSets(target: CommandTarget, table: HashTable): Work {
  const { limit, writer } = target;
  const { dict } = table;
  const isHash = table.type === HASH_FIELDS;
  target.begin(isHash ? HMSET : SADD, dict.size, isHash ? 2 : 1);
  const top = dict.entryTop;
  for (let e = 1; e < top; e++) {
    if (!dict.isUsed(e)) continue;
    dict.locate(e);
    target.item();
    writer.bulk(dict.buf, dict.keyOff, dict.keyLen);
    if (isHash) writer.bulk(dict.buf, dict.valOff, dict.valLen);
    if (writer.out.length >= limit.at) yield;
  }
  if (!table.hasFieldTtls) return;
  for (let e = 1; e < top; e++) {
    if (!dict.isUsed(e)) continue;
    const expiresAt = table.expiresAt(e);
    if (expiresAt === 0) continue;
    dict.locate(e);
    fieldExpiryCommand(target, table.type, expiresAt, dict.buf, dict.keyOff, dict.keyLen);
    if (writer.out.length >= limit.at) yield;
  }
}

function fieldExpiryCommand(
  target: CommandTarget,
  type: FieldType,
  atMs: number,
  field: Uint8Array,
  off: number,
  len: number,
): void {
  const { writer } = target;
  const [head, list] = EXPIRY_WORDS[type.keyword];
  writer.raw(head);
  target.writeKey();
  writer.integer(atMs);
  writer.raw(list);
  writer.bulk(field, off, len);
}

const EMPTY = new Uint8Array(0);

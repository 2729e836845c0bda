/**
 * Loads values that are stored as a single RDB string: strings, and small collections in a compact
 * encoding. Ziplists and zipmaps are converted to listpacks. As in Redis, a collection that exceeds
 * the configured limits of its encoding is converted to a hash table or skip list.
 */

import { Intset } from '../../datastructs/intset.js';
import { Listpack } from '../../datastructs/listpack.js';
import { INDEXED_MAX_MEMBERS } from '../../datastructs/listpack-finder.js';
import { HeapBytes } from '../../datastructs/memory/byte-store.js';
import type { DetachedValue } from '../../keyspace/detached-value.js';
import { HASH_FIELDS, SET_MEMBERS } from '../../keyspace/hash/field-types.js';
import { MAX_FIELD_EXPIRY_MS, withFieldSlot } from '../../keyspace/hash/hash-fields.js';
import type { HashTable } from '../../keyspace/hash/hash-table.js';
import { emptyTable } from '../../keyspace/hash/member-table.js';
import { finishTimed } from '../../keyspace/hash/timed-value.js';
import { Kind } from '../../keyspace/kinds.js';
import { FreeSet } from '../../keyspace/set/free-set.js';
import { maxIntset } from '../../keyspace/set/set-value.js';
import { ZsetWriter } from '../../keyspace/zset/open.js';
import { parseDouble } from '../../text/double.js';
import { checkIntset, checkListpack } from './check-listpack.js';
import { RdbType } from './format.js';
import type { RdbInput, StringSlot } from './input.js';
import type { LoadContext } from './load-context.js';
import { finishHash } from './load-hash.js';
import { ListLoader } from './load-list.js';
import { type ElementReader, ZiplistReader, ZipmapReader } from './old-blobs.js';

const PAIR = 2;
const TRIPLET = 3;
/**
 * The slot number in front of the listpack of a hash with field TTLs, until the hash is given a
 * slot.
 */
const BAD_SET = 'Set listpack integrity check failed.';
const BAD_ZSET = 'Zset listpack integrity check failed.';
const BAD_HASH = 'Hash listpack integrity check failed.';

/** Whether values of this RDB type are stored as a single string. */
export function isBlob(type: number): boolean {
  return type < 32 ? ((BLOBS >>> type) & 1) !== 0 : type === RdbType.SetListpackEx;
}

const BLOBS =
  (1 << RdbType.String) |
  (1 << RdbType.HashZipmap) |
  (1 << RdbType.ListZiplist) |
  (1 << RdbType.SetIntset) |
  (1 << RdbType.ZsetZiplist) |
  (1 << RdbType.HashZiplist) |
  (1 << RdbType.HashListpack) |
  (1 << RdbType.ZsetListpack) |
  (1 << RdbType.SetListpack) |
  (1 << RdbType.HashListpackEx) |
  (1 << RdbType.HashListpackExPreGa);

/** Builds a value from its RDB string. @throws RdbFault */
export function loadBlob(
  type: number,
  input: RdbInput,
  { buf, off, len }: StringSlot,
  context: LoadContext,
  value: DetachedValue,
): void {
  switch (type) {
    case RdbType.String:
      value.setBytes(Kind.StringRaw, buf, off, len);
      return;
    case RdbType.SetIntset:
      loadIntset(input, buf, off, len, context, value);
      return;
    case RdbType.SetListpack:
      loadSet(input, buf, off, len, context, value);
      return;
    case RdbType.ZsetListpack:
      loadZset(input, buf, off, len, context, value);
      return;
    case RdbType.HashListpack:
      loadHash(input, buf, off, len, context, value);
      return;
    case RdbType.HashListpackEx:
    case RdbType.HashListpackExPreGa:
      loadTimedHash(input, buf, off, len, context, value);
      return;
    case RdbType.SetListpackEx:
      loadTimedSet(input, buf, off, len, context, value);
      return;
    case RdbType.ListZiplist:
      loadListZiplist(input, buf, off, len, context, value);
      return;
    default:
      loadOldPairs(type, input, buf, off, len, context, value);
  }
}

function loadIntset(
  input: RdbInput,
  buf: Uint8Array,
  off: number,
  len: number,
  { db }: LoadContext,
  value: DetachedValue,
): void {
  const count = checkIntset(buf, off, len);
  if (count <= 0) throw input.fault('Intset integrity check failed.');
  if (count <= maxIntset(db)) {
    value.setBytes(Kind.SetIntset, buf, off, len);
    return;
  }
  const store = new HeapBytes();
  store.range.buf = buf;
  store.range.off = off;
  store.range.len = len;
  const intset = new Intset(store);
  const set = new FreeSet(db, Kind.SetIntset);
  set.expect(count);
  for (let i = 0; i < count; i++) {
    intset.read(i);
    set.add(intset.buf, intset.off, intset.len);
  }
  set.moveTo(value);
}

function loadSet(
  input: RdbInput,
  buf: Uint8Array,
  off: number,
  len: number,
  context: LoadContext,
  value: DetachedValue,
): void {
  const { db } = context;
  const count = checked(input, buf, off, len, 1, context, BAD_SET);
  if (count <= db.limits.setMaxListpackEntries) {
    value.setBytes(count === 0 ? Kind.None : Kind.SetListpack, buf, off, len);
    return;
  }
  const lp = context.listpack(buf, off, len);
  const set = new FreeSet(db, Kind.SetListpack);
  set.expect(count);
  for (let p = lp.first(); p !== 0; p = lp.next(p)) {
    lp.read(p);
    if (set.add(lp.buf, lp.off, lp.len)) continue;
    set.dispose();
    throw input.fault(BAD_SET);
  }
  set.moveTo(value);
}

function loadZset(
  input: RdbInput,
  buf: Uint8Array,
  off: number,
  len: number,
  context: LoadContext,
  value: DetachedValue,
): void {
  const { db } = context;
  const count = checked(input, buf, off, len, PAIR, context, BAD_ZSET) / PAIR;
  const lp = context.listpack(buf, off, len);
  for (let p = lp.first(); p !== 0; p = lp.next(lp.next(p))) {
    if (Number.isNaN(scoreAt(lp, lp.next(p)))) throw input.fault('Zset with NAN score detected');
  }
  if (count <= db.limits.zsetMaxListpackEntries) {
    value.setBytes(count === 0 ? Kind.None : Kind.ZsetListpack, buf, off, len);
    return;
  }
  const writer = new ZsetWriter();
  writer.begin(db, count, 0);
  for (let p = lp.first(); p !== 0; p = lp.next(lp.next(p))) {
    const score = scoreAt(lp, lp.next(p));
    lp.read(p);
    if (writer.zset.has(lp.buf, lp.off, lp.len, 0)) {
      writer.dispose();
      throw input.fault(BAD_ZSET);
    }
    writer.add(lp.buf, lp.off, lp.len, score);
  }
  writer.moveTo(value);
}

function scoreAt(lp: Listpack, p: number): number {
  if (lp.isInteger(p)) return lp.integer(p);
  lp.read(p);
  return parseDouble(lp.buf, lp.off, lp.len);
}

function loadHash(
  input: RdbInput,
  buf: Uint8Array,
  off: number,
  len: number,
  context: LoadContext,
  value: DetachedValue,
): void {
  const { db } = context;
  const count = checked(input, buf, off, len, PAIR, context, BAD_HASH) / PAIR;
  if (count <= db.limits.hashMaxListpackEntries) {
    value.setBytes(count === 0 ? Kind.None : Kind.HashListpack, buf, off, len);
    return;
  }
  tableOf(input, context.listpack(buf, off, len), context, value);
}

/** Builds a hash from field-value pairs that exceed the listpack limits. */
function tableOf(input: RdbInput, lp: Listpack, context: LoadContext, value: DetachedValue): void {
  const { db, hash, first } = context;
  hash.begin(db).expect(lp.count / PAIR);
  for (let p = lp.first(); p !== 0; p = lp.next(p)) {
    lp.read(p);
    // Copy the field: reading the value may overwrite the buffer that holds an integer's digits.
    const field = first.allocate(lp.len);
    field.set(lp.buf.subarray(lp.off, lp.off + lp.len));
    const fieldLen = lp.len;
    p = lp.next(p);
    lp.read(p);
    if (!hash.set(field, 0, fieldLen, lp.buf, lp.off, lp.len)) {
      if (hash.table !== undefined) db.discarded.add(hash.table.dispose());
      throw input.fault(BAD_HASH);
    }
  }
  finishHash(context, value);
}

/**
 * Loads a listpack of (field, value, expiry time), sorted by time, with fields without a TTL (0)
 * last.
 */
function loadTimedHash(
  input: RdbInput,
  buf: Uint8Array,
  off: number,
  len: number,
  context: LoadContext,
  value: DetachedValue,
): void {
  const { db } = context;
  const count = checked(input, buf, off, len, TRIPLET, context, BAD_HASH) / TRIPLET;
  if (count === 0) {
    value.setNothing();
    return;
  }
  const lp = context.listpack(buf, off, len);
  const expired = checkTimes(input, lp, TRIPLET, BAD_HASH);
  if (count <= db.limits.hashMaxListpackEntries) {
    const bytes = withFieldSlot(buf.subarray(off, off + len));
    value.setBytes(Kind.HashListpackEx, bytes, 0, bytes.length);
  } else finishTimed(db, timedTable(input, lp, context, TRIPLET, BAD_HASH), value);
  value.fieldExpiryMs = expired;
}

/** Like `loadTimedHash`, for a listpack of (member, expiry time). */
function loadTimedSet(
  input: RdbInput,
  buf: Uint8Array,
  off: number,
  len: number,
  context: LoadContext,
  value: DetachedValue,
): void {
  const { db } = context;
  if (checked(input, buf, off, len, PAIR, context, BAD_SET) === 0) return;
  const lp = context.listpack(buf, off, len);
  checkTimes(input, lp, PAIR, BAD_SET);
  const table = timedTable(input, lp, context, PAIR, BAD_SET);
  finishTimed(db, table, value, table.size <= db.limits.setMaxListpackEntries);
}

/** Validates the expiry times. @returns the earliest, or Infinity if there is none */
function checkTimes(input: RdbInput, lp: Listpack, stride: number, reason: string): number {
  let first = 0;
  let before = 0;
  let isFirst = true;
  for (let p = lp.first(); p !== 0; p = lp.next(p)) {
    p = lp.skip(p, stride - 1);
    const time = lp.isInteger(p) ? lp.integer(p) : Number.NaN;
    const isRising = time === 0 || (time >= before && (isFirst || before !== 0));
    if (!isRising || !(time >= 0 && time <= MAX_FIELD_EXPIRY_MS)) {
      throw input.fault(reason);
    }
    if (isFirst) first = time;
    isFirst = false;
    before = time;
  }
  return first === 0 ? Number.POSITIVE_INFINITY : first;
}

/** @param stride TRIPLET for a hash, PAIR for a set */
function timedTable(
  input: RdbInput,
  lp: Listpack,
  { db, first }: LoadContext,
  stride: number,
  reason: string,
): HashTable {
  const isHash = stride === TRIPLET;
  const table = emptyTable(isHash ? HASH_FIELDS : SET_MEMBERS, db, lp.count / stride);
  for (let p = lp.first(); p !== 0; p = lp.next(p)) {
    lp.read(p);
    const fieldLen = lp.len;
    const field = first.allocate(fieldLen);
    field.set(lp.buf.subarray(lp.off, lp.off + fieldLen));
    if (isHash) p = lp.next(p);
    lp.read(p);
    if (table.find(field, 0, fieldLen, 0) !== 0) {
      db.discarded.add(table.dispose());
      throw input.fault(reason);
    }
    const f = table.add(field, 0, fieldLen, lp.buf, lp.off, isHash ? lp.len : 0);
    p = lp.next(p);
    const time = lp.integer(p);
    if (time !== 0) table.setFieldExpiry(f, time);
  }
  return table;
}

/** Loads a hash or sorted set stored as a ziplist, or a hash stored as a zipmap. */
function loadOldPairs(
  type: number,
  input: RdbInput,
  buf: Uint8Array,
  off: number,
  len: number,
  context: LoadContext,
  value: DetachedValue,
): void {
  const isZipmap = type === RdbType.HashZipmap;
  const reason = `${type === RdbType.ZsetZiplist ? 'Zset' : 'Hash'} ziplist integrity check failed.`;
  const reader = isZipmap ? new ZipmapReader(buf, off, len) : new ZiplistReader(buf, off, len);
  const bytes = toListpack(reader);
  if (!reader.isWhole) {
    throw input.fault(isZipmap ? 'Zipmap integrity check failed.' : reason);
  }
  const { range } = bytes;
  // The old encodings are always checked for duplicates, as in Redis.
  const lp = context.listpack(range.buf, range.off, range.len);
  if (lp.count % PAIR !== 0 || !isDistinct(context, lp, PAIR)) throw input.fault(reason);
  if (type === RdbType.ZsetZiplist) {
    loadZset(input, range.buf, range.off, range.len, context, value);
  } else if (isZipmap && hasLongElement(lp, context.db.limits.hashMaxListpackValue)) {
    tableOf(input, lp, context, value);
  } else loadHash(input, range.buf, range.off, range.len, context, value);
}

/** Whether an element is longer than `max` bytes. Redis checks this only for zipmaps. */
function hasLongElement(lp: Listpack, max: number): boolean {
  for (let p = lp.first(); p !== 0; p = lp.next(p)) {
    lp.read(p);
    if (lp.len > max) return true;
  }
  return false;
}

function toListpack(reader: ElementReader): HeapBytes {
  const bytes = new HeapBytes();
  Listpack.init(bytes);
  const listpack = new Listpack(bytes);
  while (reader.next()) listpack.append(reader.buf, reader.off, reader.len);
  return bytes;
}

function loadListZiplist(
  input: RdbInput,
  buf: Uint8Array,
  off: number,
  len: number,
  context: LoadContext,
  value: DetachedValue,
): void {
  const reader = new ZiplistReader(buf, off, len);
  const list = new ListLoader(RdbType.List, context);
  while (reader.next()) list.addElement(reader.buf, reader.off, reader.len);
  if (!reader.isWhole) {
    list.drop();
    throw input.fault('List ziplist integrity check failed.');
  }
  list.finish(value);
}

/**
 * Validates a listpack that has `stride` elements per member. @returns its number of elements
 * @throws RdbFault if it is malformed or, with deep validation, has duplicate members
 */
function checked(
  input: RdbInput,
  buf: Uint8Array,
  off: number,
  len: number,
  stride: number,
  context: LoadContext,
  reason: string,
): number {
  const count = checkListpack(buf, off, len);
  if (count < 0 || count % stride !== 0) throw input.fault(reason);
  if (context.isDeep && !isDistinct(context, context.listpack(buf, off, len), stride)) {
    throw input.fault(reason);
  }
  return count;
}

/**
 * Whether all members are distinct.
 * @param lp the context's view
 * @param stride elements per member
 */
function isDistinct({ finder }: LoadContext, lp: Listpack, stride: number): boolean {
  const members = lp.count / stride;
  const after = (p: number) => lp.skip(p, stride);
  // The quick proof: the finder finds each member where it stands.
  finder.reset();
  finder.expect(members);
  let p = lp.first();
  for (; p !== 0 && members <= INDEXED_MAX_MEMBERS; p = after(p)) {
    lp.read(p);
    if (finder.find(lp.buf, lp.off, lp.len, stride) !== p) break;
  }
  if (p === 0) return true;
  // It also fails for an integer that another program has encoded as a string.
  const seen = new Set<string>();
  for (p = lp.first(); p !== 0; p = after(p)) {
    lp.read(p);
    seen.add(Buffer.from(lp.buf.buffer, lp.buf.byteOffset + lp.off, lp.len).toString('latin1'));
  }
  return seen.size === members;
}

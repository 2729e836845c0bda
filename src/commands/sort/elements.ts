/** The input of SORT: a whole list, set or sorted set, or a range of it in its native order. */

import type { Database } from '../../keyspace/database.js';
import { Kind, KindSet } from '../../keyspace/kinds.js';
import type { Call } from '../../server/api/call.js';
import { cursor, list } from '../list/windows.js';
import { membersNow } from '../set/lazy-expiry.js';
import { view } from '../set/open.js';
import { reader, writer } from '../zset/scratch.js';
import { ByteTable } from './byte-table.js';

/** Part of a collection in its own order, or in the reverse. */
export interface ElementRange {
  /** Index of the first element, counted from the tail if `reversed`. */
  readonly start: number;
  readonly count: number;
  readonly reversed: boolean;
}

/** The kinds that SORT takes. */
export const SORTABLE = KindSet.List | KindSet.Set | KindSet.Zset;

/** How many elements the collection of an entry has; 0 for no entry. */
export function sizeOf(call: Call, e: number): number {
  const { db } = call;
  if (e === 0) return 0;
  if (isOf(db, e, KindSet.List)) return list.open(db, e).length;
  if (isOf(db, e, KindSet.Set)) return view(0).open(db, e, membersNow(call)).size;
  return reader.open(db, e).size;
}

/** Copies all elements. */
export function allElements(call: Call, e: number, size: number): ByteTable {
  const { db } = call;
  if (e === 0) return new ByteTable();
  if (isOf(db, e, KindSet.Set)) return setElements(call, e);
  return rangeOfElements(db, e, { start: 0, count: size, reversed: false });
}

/** Copies a range of a list or sorted set. */
export function rangeOfElements(db: Database, e: number, range: ElementRange): ByteTable {
  if (e === 0 || range.count === 0) return new ByteTable();
  return isOf(db, e, KindSet.List) ? listElements(db, e, range) : zsetElements(db, e, range);
}

export function isSet(db: Database, e: number): boolean {
  return e !== 0 && isOf(db, e, KindSet.Set);
}

/**
 * Converts a sorted set to `skiplist`, whatever its size. Redis does this to any sorted set that
 * it sorts, and OBJECT ENCODING shows it.
 */
export function unpackZset(db: Database, e: number): void {
  if (e === 0 || db.kind(e) !== Kind.ZsetListpack) return;
  db.beforeChange(e);
  writer.outgrow(writer.open(db, e).size, 0);
}

function isOf(db: Database, e: number, kinds: number): boolean {
  return ((kinds >>> db.kind(e)) & 1) !== 0;
}

function setElements(call: Call, e: number): ByteTable {
  const elements = new ByteTable();
  const set = view(0).open(call.db, e, membersNow(call));
  for (set.rewind(); set.next();) elements.add(set.buf, set.off, set.len);
  return elements;
}

function listElements(db: Database, e: number, range: ElementRange): ByteTable {
  const { start, count, reversed } = range;
  const elements = new ByteTable(count);
  list.open(db, e);
  if (!cursor.seek(list, reversed ? list.length - 1 - start : start)) return elements;
  do {
    cursor.read();
    elements.add(cursor.buf, cursor.off, cursor.len);
  } while (elements.count < count && (reversed ? cursor.prev() : cursor.next()));
  return elements;
}

function zsetElements(db: Database, e: number, range: ElementRange): ByteTable {
  const { start, count, reversed } = range;
  const elements = new ByteTable(count);
  const zset = reader.open(db, e);
  let p = zset.at(reversed ? zset.size - 1 - start : start);
  for (; p !== 0 && elements.count < count; p = reversed ? zset.prev(p) : zset.next(p)) {
    zset.read(p);
    elements.add(zset.buf, zset.off, zset.len);
  }
  return elements;
}

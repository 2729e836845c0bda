/**
 * The listpack of a stream's macro node, in the format that RDB files also use. It holds a master
 * entry, followed by entries that are delta-encoded against it.
 *
 *     master   | count | deleted | fields | field 1 | … | field N | 0 |
 *     entry    | flags | ms | seq | fields | field 1 | value 1 | … | field N | value N | lp-count |
 *     same     | flags | ms | seq | value 1 | … | value N | lp-count |
 *
 * `count` and `deleted` are the numbers of live and deleted entries; deletion only sets a flag (a
 * tombstone). `ms` and `seq` are deltas from the node's key, which is the ID of its first entry.
 * The master fields are that entry's fields. An entry with the same fields has the SAME_FIELDS flag
 * and omits them, so a stream of uniform records does not repeat field names. `lp-count` is the
 * number of preceding elements in the entry, and allows reverse iteration; the master entry's 0
 * marks the start.
 *
 * Source: https://github.com/redis/redis/blob/7.2/src/t_stream.c (the layout)
 */
import type { Listpack } from '../../datastructs/listpack.js';
import type { StreamId } from './stream-id.js';

/** Bits of an entry's flags. */
export const DELETED = 1 << 0;
export const SAME_FIELDS = 1 << 1;

/** Elements of an entry other than its fields, values and lp-count. */
const FIXED_ELEMENTS = 3;
/** Maximum bytes of an entry excluding fields and values. The two ID deltas take up to 10 each. */
export const FIXED_OVERHEAD = 2 + 10 + 10 + 6 + 6;

/** The fields and values of a new entry, as request arguments: field, value, field, … */
export interface EntrySource {
  readonly buf: Uint8Array;
  readonly offs: Int32Array;
  readonly lens: Int32Array;
  /** Index of the first field in `offs` and `lens`. */
  readonly at: number;
  /** Number of pairs. */
  readonly fields: number;
}

/** Appends the master entry, within `beginAppend` and `endAppend`; one entry must follow. */
export function putMaster(lp: Listpack, entry: EntrySource): void {
  lp.putInteger(1);
  lp.putInteger(0);
  lp.putInteger(entry.fields);
  for (let i = 0; i < entry.fields; i++) put(lp, entry, 2 * i);
  lp.putInteger(0);
}

/** Returned by `countIn` instead of flags when the node has reached its entry limit. */
export const FULL = -1;

/**
 * Counts an entry that is about to be appended and compares its fields, in one pass over the master
 * entry.
 * @param maxEntries the node's limit, including deleted entries; 0 means no limit
 * @returns the entry's flags (SAME_FIELDS if it has the master fields in the same order), or FULL
 */
export function countIn(lp: Listpack, entry: EntrySource, maxEntries: number): number {
  const { fields } = entry;
  const first = lp.first();
  const live = lp.integer(first);
  let p = lp.next(first);
  if (maxEntries !== 0 && live + lp.integer(p) >= maxEntries) return FULL;
  p = lp.next(p);
  let flags = lp.integer(p) === fields ? SAME_FIELDS : 0;
  for (let i = 0; i < fields && flags !== 0; i++) {
    p = lp.next(p);
    const at = entry.at + 2 * i;
    if (!lp.is(p, entry.buf, entry.offs[at]!, entry.lens[at]!)) flags = 0;
  }
  lp.replaceByInteger(first, live + 1);
  return flags;
}

/** Appends an entry, within `beginAppend` and `endAppend`. @param base the node's key */
export function putEntry(
  lp: Listpack,
  id: StreamId,
  base: StreamId,
  entry: EntrySource,
  flags: number,
): void {
  const { fields } = entry;
  lp.putInteger(flags);
  const ms = id.msSince(base);
  if (Number.isNaN(ms)) putBig(lp, id.msExact - base.msExact);
  else lp.putInteger(ms);
  const seq = id.seqSince(base);
  if (Number.isNaN(seq)) putBig(lp, id.seqExact - base.seqExact);
  else lp.putInteger(seq);
  if ((flags & SAME_FIELDS) !== 0) {
    for (let i = 0; i < fields; i++) put(lp, entry, 2 * i + 1);
    lp.putInteger(FIXED_ELEMENTS + fields);
    return;
  }
  lp.putInteger(fields);
  for (let i = 0; i < 2 * fields; i++) put(lp, entry, i);
  lp.putInteger(FIXED_ELEMENTS + 1 + 2 * fields);
}

/** The number of entries that are not deleted. */
export function liveCount(lp: Listpack): number {
  return lp.integer(lp.first());
}

/** Adds `live` and `deleted` to the two counts in the master entry. */
export function changeCounts(lp: Listpack, live: number, deleted: number): void {
  if (live !== 0) lp.replaceByInteger(lp.first(), liveCount(lp) + live);
  if (deleted !== 0) {
    const p = lp.next(lp.first());
    lp.replaceByInteger(p, lp.integer(p) + deleted);
  }
}

/** Position of the master entry's number of fields. */
export function fieldCountAt(lp: Listpack): number {
  return lp.next(lp.next(lp.first()));
}

/** Reads the ID of an entry whose ms delta is at `p`. @param base the node's key */
export function readId(lp: Listpack, p: number, base: StreamId, id: StreamId): void {
  const seqAt = lp.next(p);
  if (id.setSince(base, lp.integer(p), lp.integer(seqAt))) return;
  id.setMs(base.msExact + lp.integer64(p));
  id.setSeq(base.seqExact + lp.integer64(seqAt));
}

function put(lp: Listpack, entry: EntrySource, i: number): void {
  const at = entry.at + i;
  lp.put(entry.buf, entry.offs[at]!, entry.lens[at]!);
}

function putBig(lp: Listpack, difference: bigint): void {
  const digits = Buffer.from(BigInt.asIntN(64, difference).toString(), 'latin1');
  lp.put(digits, 0, digits.length);
}

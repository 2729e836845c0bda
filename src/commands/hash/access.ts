/**
 * How hash commands access their hash: through one shared accessor (keyspace/hash/hash-fields.ts),
 * opened on the key of argument 1. Its state does not carry over between commands.
 *
 * An expired field is invisible to all commands except HLEN, HDEL and HSET. A command that looks
 * one up deletes it, and deletes the hash if it was the last field.
 */
import { scratch } from '../../datastructs/memory/scratch.js';
import { dropExpiredField, notifyExpired } from '../../keyspace/hash/expire-fields.js';
import { HashFields } from '../../keyspace/hash/hash-fields.js';
import { KindSet } from '../../keyspace/kinds.js';
import type { Call } from '../../server/api/call.js';

export const FIELDS = scratch(new HashFields());

/** Which arguments are fields, for MemberPrefetcher. */
export const ONE_FIELD = { first: 2, step: 1 << 20 };
export const FIELDS_FROM_SECOND = { first: 2, step: 1 };
export const PAIRS_FROM_SECOND = { first: 2, step: 2 };

/** Opens the hash for reading. @returns whether it exists @throws ReplyError */
export function openForRead(call: Call): boolean {
  const e = call.readKind(1, KindSet.Hash);
  if (e !== 0) FIELDS.open(call.db, e);
  return e !== 0;
}

/** Opens the hash for writing. @returns whether it exists @throws ReplyError */
export function openForWrite(call: Call): boolean {
  const e = call.writeKind(1, KindSet.Hash);
  if (e !== 0) FIELDS.open(call.db, e);
  return e !== 0;
}

/** Opens the hash for writing, or starts a new one. Call `keep` afterwards. @throws ReplyError */
export function openOrBegin(call: Call): void {
  if (!openForWrite(call)) FIELDS.begin(call.db);
}

/** Updates the memory accounting of a changed hash, or stores a new hash under its key. */
export function keep(call: Call): void {
  if (FIELDS.entry !== 0) {
    FIELDS.commitChanges();
  } else if (FIELDS.table !== undefined) {
    FIELDS.entry = call.addObject(1, FIELDS.kind, FIELDS.table);
  } else {
    const { buf, off, len } = FIELDS.begun.range;
    FIELDS.entry = call.addRaw(1, FIELDS.kind, buf, off, len);
  }
}

/** The results of `meet`. */
export const Met = { None: 0, Live: 1, Dropped: 2 } as const;

/** Looks up the field of argument `i`, deleting it if it has expired. @returns whether it exists */
export function findLive(call: Call, i: number): boolean {
  const met = meet(call, i);
  if (met === Met.Dropped) {
    const isLast = FIELDS.count === 0;
    notifyExpired(
      call.keyspace,
      FIELDS,
      isLast && call.follows.singleHashExpiryEvent ? 'hexpired' : undefined,
    );
  }
  return met === Met.Live;
}

/**
 * Like `findLive`, for one of several fields. If any is dropped, call `notifyExpired` afterwards.
 * @returns one of Met
 */
export function meet(call: Call, i: number): number {
  if (!find(call, i)) return Met.None;
  if (!FIELDS.isExpired(call.expiryNow) || call.isReplayed) return Met.Live;
  if (!removesExpiredFields(call)) return Met.None;
  dropExpiredField(call.keyspace, FIELDS);
  return Met.Dropped;
}

/** Whether expired fields of the open hash are removed, or only hidden. A read never stalls for a snapshot. */
export function removesExpiredFields(call: Call): boolean {
  return call.removesExpired && call.db.cut?.wouldStall(FIELDS.entry) !== true;
}

/** Looks up the field of argument `i`, even if it has expired. */
export function find(call: Call, i: number): boolean {
  const { args } = call;
  const at = args.base + i;
  return FIELDS.find(args.buf, args.offs[at]!, args.lens[at]!, args.hashes[at]!);
}

/** Sets the field of argument `i` to the value of the next one. @returns whether it is new */
export function setField(call: Call, i: number): boolean {
  const { buf, offs, lens, hashes, base } = call.args;
  const f = base + i;
  const v = f + 1;
  return FIELDS.set(buf, offs[f]!, lens[f]!, buf, offs[v]!, lens[v]!, hashes[f]!);
}

/** Adds the field of argument `i` to the fields that the next keyspace event reports. */
export function noteField(call: Call, i: number): void {
  call.keyspace.fieldListener?.fieldChanged(call.args.view(i));
}

/** Calls `noteField` for each field-value pair from argument `first` up to `end`. */
export function notePairs(call: Call, first: number, end = call.args.count): void {
  if (call.keyspace.fieldListener === undefined) return;
  for (let i = first; i < end; i += 2) noteField(call, i);
}

export function replyField(call: Call): void {
  call.reply.bulk(FIELDS.field, FIELDS.fieldOff, FIELDS.fieldLen);
}

export function replyValue(call: Call): void {
  call.reply.bulk(FIELDS.value, FIELDS.valueOff, FIELDS.valueLen);
}

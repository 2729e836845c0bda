/**
 * Removes expired hash fields, both lazily (when a command encounters one) and actively (from the
 * expire cycle).
 *
 * Each removed field is propagated as HDEL. One `hexpired` notification then covers all of them,
 * and a hash that has become empty is removed with a `del` notification. The members of a set expire
 * in the same way, with SREM and `sexpired`.
 */
import { prefetchEntries } from '../../datastructs/dict-prefetch.js';
import { scratch } from '../../datastructs/memory/scratch.js';
import type { Database } from '../database.js';
import { EventClass } from '../event-classes.js';
import { BLOCK_SLOTS } from '../expiry-table.js';
import type { Keyspace } from '../keyspace.js';
import { HashFields } from './hash-fields.js';

/** Fields removed between two reads of the clock. */
const FIELDS_PER_BATCH = 64;
/** Hashes taken from the expiry table per batch. */
const HASHES_PER_BATCH = 64;

/** Removes the current field, which has expired. The caller must then call `notifyExpired`. */
export function dropExpiredField(keyspace: Keyspace, fields: HashFields): void {
  beforeDrop(keyspace, fields, fields.place);
  fields.remove();
}

/** Counts and propagates the expiry of the field at `place`. */
function beforeDrop(keyspace: Keyspace, fields: HashFields, place: number): void {
  const { fieldListener, removals } = keyspace;
  const { db } = fields;
  keyspace.expiredFields++;
  db.beforeChange(fields.entry);
  if (removals === undefined && fieldListener === undefined) return;
  fields.go(place);
  const { fieldOff } = fields;
  const key = db.keyName(fields.entry);
  const field = Buffer.from(fields.field.subarray(fieldOff, fieldOff + fields.fieldLen));
  removals?.fieldRemoved(db, key, field, fields.type.removeCommand);
  fieldListener?.fieldChanged(field);
}

/**
 * Notifies observers that fields have expired, and removes the hash if it is empty. In that case
 * `fields` is left as an empty hash without a key.
 * @param omitted the notification not to send
 */
export function notifyExpired(
  keyspace: Keyspace,
  fields: HashFields,
  omitted?: 'hexpired' | 'del',
): void {
  const { db, entry, type } = fields;
  const key = keyspace.observed ? db.keyName(entry) : undefined;
  if (key !== undefined && omitted !== 'hexpired')
    keyspace.observers.keyEvent(db, type.eventClass, type.expiredEvent, key);
  if (fields.count === 0) {
    db.remove(entry);
    fields.begin(db);
    if (key !== undefined && omitted !== 'del')
      keyspace.observers.keyEvent(db, EventClass.Generic, 'del', key);
  } else {
    fields.commitChanges();
  }
  if (key !== undefined) keyspace.observers.keyChanged(db, key, 'server');
}

/** Removes all expired fields of a hash that a command has opened. */
export function removeExpiredFields(keyspace: Keyspace, fields: HashFields, now: number): void {
  if (!fields.hasFieldTtls) return;
  let removed = 0;
  let more: boolean;
  do {
    const count = dropSome(keyspace, fields, now);
    removed += count;
    more = count === EXPIRED.length;
  } while (more);
  if (removed > 0) notifyExpired(keyspace, fields);
}

/**
 * Active expiry of hash fields: removes the expired fields of all hashes in a database.
 * @param micros a monotonic clock
 * @param end when to stop, on that clock
 * @returns whether the database has no expired fields left
 */
export function expireFieldsIn(
  keyspace: Keyspace,
  db: Database,
  now: number,
  micros: () => number,
  end: number,
): boolean {
  const { fieldExpires } = db.content;
  let removals = 0;
  let block = fieldExpires.expiredBlockBelow(fieldExpires.blocks, now);
  while (block >= 0) {
    const count = collectHashes(db, block, now);
    prefetchEntries(db.dict, HASHES, count);
    for (let i = 0; i < count; i++) {
      if (db.cut?.encodeAhead(HASHES[i]!) === false) return false;
      removals += 1 + expireSome(keyspace, db, HASHES[i]!, now);
      if (removals < FIELDS_PER_BATCH) continue;
      removals = 0;
      if (micros() >= end) return fieldExpires.expiredBlockBelow(block + 1, now) < 0;
    }
    // Check this block again: hashes may have moved into its slots, or still have expired fields.
    block = fieldExpires.expiredBlockBelow(block + 1, now);
  }
  return true;
}

/**
 * Fills HASHES with the entries of a block that may have expired fields. If there are none, makes
 * the block's bound exact.
 */
function collectHashes(db: Database, block: number, now: number): number {
  const { fieldExpires } = db.content;
  const first = block * BLOCK_SLOTS;
  let count = 0;
  let earliest = Number.POSITIVE_INFINITY;
  for (let slot = Math.min(first + BLOCK_SLOTS, fieldExpires.size) - 1; slot >= first; slot--) {
    const at = fieldExpires.get(slot);
    if (at < now) {
      HASHES[count++] = fieldExpires.entryOf(slot);
      if (count === HASHES.length) return count;
    } else if (at < earliest) earliest = at;
  }
  if (count === 0) fieldExpires.setBound(block, earliest);
  return count;
}

/** Removes a batch of expired fields from a hash. @returns the number removed */
function expireSome(keyspace: Keyspace, db: Database, e: number, now: number): number {
  const fields = FIELDS.open(db, e);
  const removed = dropSome(keyspace, fields, now);
  keyspace.expiredFieldsByCycle += removed;
  if (removed > 0) notifyExpired(keyspace, fields);
  // No expired field is left, so schedule the hash for its next field expiry.
  if (removed < EXPIRED.length && fields.entry !== 0) fields.reschedule();
  return removed;
}

function dropSome(keyspace: Keyspace, fields: HashFields, now: number): number {
  const count = fields.collectExpired(now, EXPIRED);
  for (let i = 0; i < count; i++) beforeDrop(keyspace, fields, EXPIRED[i]!);
  if (count > 0) fields.removeCollected(EXPIRED, count);
  return count;
}

// Scratch state; its content is meaningless between calls.
const FIELDS = scratch(new HashFields());
const EXPIRED = new Int32Array(FIELDS_PER_BATCH);
const HASHES = new Int32Array(HASHES_PER_BATCH);

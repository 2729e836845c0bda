/**
 * Moves or copies a value with its TTLs and blessing to another key. `target` may be the same
 * database, and must not have that key. As in Redis, the new key gets a new access clock.
 */

import { CompressedStrings } from './compression/compressed-strings.js';
import { NO_SLOT } from './content.js';
import type { Database } from './database.js';
import { isObject, Kind } from './kinds.js';
import { beginLoan, endLoan, LENT_MIN_BYTES } from './loans.js';
import type { PlacedValue } from './module/placed-value.js';
import type { OwnedObject } from './object-table.js';

/** @returns the new entry, in `target` */
export function moveKey(db: Database, e: number, target: Database, key: Uint8Array): number {
  db.beforeChange(e);
  const hasObject = isObject(db.kind(e));
  if (hasObject) lendOrMoveBlocks(db, e, target, key);
  const added = hasObject ? handOver(db, e, target, key) : copyKey(db, e, target, key);
  db.remove(e);
  return added;
}

/** @returns the new entry, in `target` */
export function copyKey(db: Database, e: number, target: Database, key: Uint8Array): number {
  const kind = db.kind(e);
  const object = isObject(kind) && (db.objectOf(e) as OwnedObject).copy(target.arena);
  const added = object
    ? target.addObjectKey(key, 0, key.length, 0, kind, object)
    : copyInline(db, e, target, key);
  if (kind >= Kind.HashListpackEx) {
    target.content.setFieldSlot(added, NO_SLOT);
    target.content.setFieldExpiry(added, db.content.fieldExpiry(e));
  }
  copyAttributes(db, e, target, added);
  return added;
}

/** Moves an object but not its blocks. The caller must remove or overwrite the old entry. */
export function handOver(db: Database, e: number, target: Database, key: Uint8Array): number {
  const kind = db.kind(e);
  const fieldExpiryMs = kind >= Kind.HashListpackEx ? db.content.fieldExpiry(e) : undefined;
  if (fieldExpiryMs !== undefined) db.content.setFieldExpiry(e, Number.POSITIVE_INFINITY);
  db.content.plain?.count(e, -1);
  const object = db.takeObject(e);
  db.setKind(e, Kind.StringRaw);
  const added = target.addObjectKey(key, 0, key.length, 0, kind, object);
  if (fieldExpiryMs !== undefined) target.content.setFieldExpiry(added, fieldExpiryMs);
  copyAttributes(db, e, target, added);
  return added;
}

function lendOrMoveBlocks(db: Database, e: number, holder: Database, key: Uint8Array): void {
  const kind = db.kind(e);
  const object = db.objectOf(e) as OwnedObject;
  if (kind === Kind.Module) (object as PlacedValue<Database>).beforeMove(db, holder, key);
  const lender = endLoan(object, db);
  if (holder === lender) return;
  const isCollection = kind !== Kind.Module && kind !== Kind.StringLarge;
  // The lender's meter counts the blocks. A slot export holds positions that its flush would move.
  const mayLend = holder.options === lender.options && !lender.options.indexesSlots;
  if (isCollection && mayLend && object.sharedBytes >= LENT_MIN_BYTES)
    beginLoan(object, { lender, holder, key: new Uint8Array(key) });
  else object.moveTo(holder.arena);
}

function copyAttributes(db: Database, e: number, target: Database, added: number): void {
  if (db.isVolatile(e)) target.setExpiry(added, db.expiryExact(e));
  target.setBlessed(added, db.isBlessed(e));
}

function copyInline(db: Database, e: number, target: Database, key: Uint8Array): number {
  const kind = db.openStored(e);
  if (kind === Kind.StringCompressed && target.options !== db.options) {
    // Another keyspace does not have the dictionaries.
    db.open(e, true);
    return target.addString(key, 0, key.length, 0, db.buf, 0, db.len, Kind.StringRaw);
  }
  const added = target.addRaw(key, 0, key.length, 0, kind, db.buf, db.off, db.len);
  if (kind === Kind.StringCompressed) {
    const { inflate, inflaters } = db.content.compressed!;
    target.content.compressed ??= new CompressedStrings(inflate, inflaters);
    target.content.countCompressed(added, 1);
  }
  return added;
}

/**
 * Converts a string between its forms: inline, a LargeString, and compressed. The key keeps its
 * value, so neither a snapshot nor a blocked client is notified.
 */
import { copyBytes } from '../datastructs/memory/move-bytes.js';
import { type Database, INLINE_MAX } from './database.js';
import { INCOMPRESSIBLE, Kind } from './kinds.js';
import { LargeString } from './large-string.js';

/** A string that grows beyond this becomes a LargeString, with spare capacity. */
export const INLINE_GROWTH_MAX = 4096;

/** Replaces a raw string with its compressed form. */
export function storeCompressed(db: Database, e: number, form: Uint8Array): void {
  const isLarge = db.kind(e) === Kind.StringLarge;
  // The allocation comes first, because it may fail. It keeps the object's ID.
  db.resizeRaw(e, form.length);
  if (isLarge) db.freeObject(e);
  db.buf.set(form, db.off);
  db.setKind(e, Kind.StringCompressed);
  db.content.countCompressed(e, 1);
}

/** Replaces a compressed string with its plain form. */
export function expandString(db: Database, e: number): void {
  const form = db.rawValue(e);
  db.open(e, true);
  const { arena, buf, len } = db;
  if (len > INLINE_MAX) db.storeObject(e, Kind.StringLarge, LargeString.copyOf(arena, buf, 0, len));
  else {
    db.resizeRaw(e, len);
    copyBytes(buf, 0, len, db.buf, db.off);
    db.setKind(e, Kind.StringRaw);
  }
  db.content.compressed!.count(form, 0, form.length, -1);
  db.content.plain?.count(e, 1);
}

/** Truncates a string or pads it with zeros, and opens it as `raw`, to be changed in place. */
export function resizeString(db: Database, e: number, length: number): void {
  if (db.kind(e) === Kind.StringCompressed) expandString(db, e);
  db.content.plain?.count(e, -1);
  if (db.openStored(e) === Kind.StringLarge) {
    const large = db.objectOf(e) as LargeString;
    large.resize(db.arena, length);
    db.content.updateMemory(large);
  } else {
    const { buf, len, off } = db;
    if (length > len && length > INLINE_GROWTH_MAX) {
      const large = LargeString.padded(db.arena, length, buf.subarray(off, off + len));
      db.storeObject(e, Kind.StringLarge, large);
    } else {
      db.resizeRaw(e, length);
      if (length > len) db.buf.fill(0, db.off + len, db.off + length);
      db.setKind(e, Kind.StringRaw);
    }
    db.dict.setMeta(e, db.dict.meta(e) & ~INCOMPRESSIBLE);
  }
  db.content.plain?.count(e, 1);
  db.open(e);
}

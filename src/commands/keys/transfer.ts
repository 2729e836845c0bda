/**
 * Shared by RENAME, MOVE and COPY: transfers a value to another key, possibly in another database.
 */

import type { Database } from '../../keyspace/database.js';
import { EventClass } from '../../keyspace/event-classes.js';
import { copyKey, moveKey } from '../../keyspace/key-transfer.js';
import { DB_INDEX_OUT_OF_RANGE } from '../../resp/errors.js';
import type { Call } from '../../server/api/call.js';

/** Moves an entry to the key of argument `i` in `target`, which must not exist. */
export function moveEntry(call: Call, e: number, target: Database, i: number): void {
  const moved = moveKey(call.db, e, target, call.args.view(i));
  if (target.isVolatile(moved)) call.noteExpiry(target, moved);
  notifyNew(call, target, i);
}

/** Copies an entry's value and TTL to the key of argument `i` in `target`. */
export function copyEntry(call: Call, e: number, target: Database, i: number): void {
  const copied = copyKey(call.db, e, target, call.args.view(i));
  if (target.isVolatile(copied)) call.noteExpiry(target, copied);
  notifyNew(call, target, i);
}

/** The database whose number is argument `i`. @throws ReplyError */
export function databaseArgument(call: Call, i: number): Database {
  const db = call.keyspace.databases[call.args.int32(i)];
  if (db === undefined) throw DB_INDEX_OUT_OF_RANGE;
  return db;
}

function notifyNew(call: Call, db: Database, i: number): void {
  const { keyspace } = call;
  if (keyspace.observed) keyspace.observers.keyEvent(db, EventClass.New, 'new', call.args.view(i));
}

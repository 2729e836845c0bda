/** The replies of TYPE and OBJECT ENCODING for an entry, including module values. */
import type { Database } from './database.js';
import { encodingName, Kind, typeName } from './kinds.js';
import type { ModuleValue } from './module/module-value.js';

/** Arrays have Kind.Module here, although they are a core type in Redis. */
export const ARRAY_TYPE = 'array';

/** The reply of TYPE. */
export function typeOf(db: Database, e: number): string {
  const kind = db.kind(e);
  return kind === Kind.Module ? (db.peekObject(e) as ModuleValue).typeName : typeName(kind);
}

/** The reply of OBJECT ENCODING. */
export function encodingOf(db: Database, e: number): string {
  return typeOf(db, e) === ARRAY_TYPE ? 'sliced-array' : encodingName(db.kind(e));
}

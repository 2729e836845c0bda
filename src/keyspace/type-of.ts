import type { Database } from './database.js';
import { encodingName, Kind, typeName } from './kinds.js';
import type { ModuleValue } from './module/module-value.js';

/** Arrays are of Kind.Module, though Redis has them in its core. */
export const ARRAY_TYPE = 'array';

/** TYPE's answer for an entry. */
export function typeOf(db: Database, e: number): string {
  const kind = db.kind(e);
  return kind === Kind.Module ? (db.objectOf(e) as ModuleValue).typeName : typeName(kind);
}

/** OBJECT ENCODING's answer. */
export function encodingOf(db: Database, e: number): string {
  return typeOf(db, e) === ARRAY_TYPE ? 'sliced-array' : encodingName(db.kind(e));
}

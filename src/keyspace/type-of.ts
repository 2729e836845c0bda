import type { Database } from './database.js';
import { Kind, typeName } from './kinds.js';
import type { ModuleValue } from './module/module-value.js';

/** TYPE's answer for an entry. */
export function typeOf(db: Database, e: number): string {
  const kind = db.kind(e);
  return kind === Kind.Module ? (db.objectOf(e) as ModuleValue).typeName : typeName(kind);
}

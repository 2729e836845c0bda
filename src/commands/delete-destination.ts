/** Deletes the destination of a storing command whose result is empty. */
import { EventClass } from '../keyspace/event-classes.js';
import type { Call } from '../server/api/call.js';

/** Deletes the key of argument `i` if it exists, even if expired, and signals the change. */
export function deleteDestination(call: Call, i: number): void {
  const { args, db, keyspace } = call;
  const e = db.find(args.buf, args.off(i), args.len(i), 0);
  if (e === 0) return;
  keyspace.removeReplaced(db, e);
  call.changed(i, EventClass.Generic, 'del');
}

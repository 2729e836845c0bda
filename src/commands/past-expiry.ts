/** Deletes a key that is given an expiry time in the past. The key is argument 1. */
import { EventClass } from '../keyspace/event-classes.js';
import type { Call } from '../server/api/call.js';

/** It is propagated as DEL or UNLINK. */
export function deleteAtOnce(call: Call, e: number): void {
  call.keyspace.noteExpired(call.db, e);
  call.db.remove(e);
  notifyPastExpiry(call);
  const lazy = call.server.config.values['lazyfree-lazy-expire'];
  call.propagateAs(lazy ? 'UNLINK' : 'DEL', call.args.view(1));
}

export function notifyPastExpiry(call: Call): void {
  if (call.follows.pastExpiryIsExpired) call.changed(1, EventClass.Expired, 'expired');
  else call.changed(1, EventClass.Generic, 'del');
}

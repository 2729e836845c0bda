/** HDEL: removes fields, and the hash with the last of them. */
import { EventClass } from '../../keyspace/event-classes.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { oneKey } from '../key-specs.js';
import { FIELDS, FIELDS_FROM_SECOND, find, noteField, openForWrite } from './access.js';

export const hdel: CommandSpec = {
  name: 'hdel',
  summary: 'Removes fields of a hash.',
  since: '2.0.0',
  group: 'hash',
  complexity: 'O(N) for N fields named.',
  arity: -3,
  flags: ['write', 'fast'],
  keys: [oneKey(['RW', 'delete'])],
  args: 'key field...',
  history: [['2.4.0', 'Takes several fields.']],
  members: FIELDS_FROM_SECOND,
  reply: 'integer',
  run(call: Call) {
    const { args, reply } = call;
    if (!openForWrite(call)) {
      reply.int(0);
      return;
    }
    FIELDS.expectLookups(args.count - 2);
    let removed = 0;
    for (let i = 2; i < args.count && FIELDS.count > 0; i++) {
      // An expired field is removed and counted like any other.
      if (!find(call, i)) continue;
      FIELDS.remove();
      noteField(call, i);
      removed++;
    }
    if (removed > 0) notifyRemoved(call, removed);
    reply.int(removed);
  },
};

/** Signals the removal of fields, and deletes the hash if it is now empty. */
export function notifyRemoved(call: Call, removed: number): void {
  call.changed(1, EventClass.Hash, 'hdel');
  call.dirty += removed - 1;
  if (FIELDS.count === 0) call.emptied(1, FIELDS.entry);
  else FIELDS.commitChanges();
}

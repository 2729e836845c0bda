/** RENAME and RENAMENX: move a value and its TTL to another key in the same database. */

import { EventClass } from '../../keyspace/event-classes.js';
import { typeOf } from '../../keyspace/type-of.js';
import { NO_SUCH_KEY } from '../../resp/errors.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { oneKey } from '../key-specs.js';
import { moveEntry } from './transfer.js';

export const rename: CommandSpec = {
  name: 'rename',
  summary: 'Renames a key, overwriting the destination if it exists.',
  since: '1.0.0',
  group: 'generic',
  complexity: 'O(1)',
  arity: 3,
  flags: ['write'],
  keys: [oneKey(['RW', 'access', 'delete']), oneKey(['OW', 'update'], 2)],
  args: 'key newkey:key',
  reply: 'OK',
  run(call: Call) {
    const { args, db, keyspace, reply } = call;
    const e = source(call);
    if (!args.same(1, 2)) {
      const replaced = call.overwrite(2);
      const before = replaced === 0 ? undefined : typeOf(db, replaced);
      const after = typeOf(db, e);
      if (replaced !== 0) keyspace.removeReplaced(db, replaced);
      renameEntry(call, e);
      call.replaced(db, 2, before, after);
    }
    reply.ok();
  },
};

export const renamenx: CommandSpec = {
  name: 'renamenx',
  summary: 'Renames a key unless the destination exists.',
  since: '1.0.0',
  group: 'generic',
  complexity: 'O(1)',
  arity: 3,
  flags: ['write', 'fast'],
  keys: [oneKey(['RW', 'access', 'delete']), oneKey(['OW', 'insert'], 2)],
  args: 'key newkey:key',
  history: [['3.2.0', 'Renaming a key to itself is no longer an error.']],
  reply: { oneOf: [{ const: 0 }, { const: 1 }] },
  run(call: Call) {
    const { args, reply } = call;
    const e = source(call);
    if (args.same(1, 2) || call.overwrite(2) !== 0) {
      reply.int(0);
      return;
    }
    renameEntry(call, e);
    reply.int(1);
  },
};

function source(call: Call): number {
  const e = call.write(1);
  if (e === 0) throw NO_SUCH_KEY;
  return e;
}

/** Moves the entry to the key of argument 2, which must not exist. */
function renameEntry(call: Call, e: number): void {
  const { args, db } = call;
  moveEntry(call, e, db, 2);
  call.changed(1, EventClass.Generic, 'rename_from');
  call.changedKey(db, args.view(2), EventClass.Generic, 'rename_to');
}

/**
 * The keys that MIGRATE adds to its own during a slot migration. The source and the destination of a
 * compaction rule must be on one node at all times, or the next write would end the rule.
 */
import { keySlot } from '../../keyspace/key-slot.js';
import { Kind } from '../../keyspace/kinds.js';
import type { ModuleValue } from '../../keyspace/module/module-value.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';

const NO_PERMISSION = new ReplyError(
  'NOPERM No permissions to access a key that a compaction rule links to a migrated key',
);

/** The entries in a slot that are linked to these, directly or not, apart from these themselves. */
export function linkedEntries(call: Call, entries: readonly number[], slot: number): number[] {
  const { args, client, command, db, server } = call;
  const all = new Set(entries);
  const namedCount = all.size;
  for (const e of all) {
    if (db.kind(e) !== Kind.Module) continue;
    for (const name of (db.peekObject(e) as ModuleValue).linkedKeys(db)) {
      const key = Buffer.from(name, 'latin1');
      if (keySlot(key, 0, key.length) !== slot) continue;
      if (!server.acl.mayChangeKey(client, command, args, name, true)) throw NO_PERMISSION;
      all.add(db.find(key, 0, key.length, 0));
    }
  }
  return [...all].slice(namedCount);
}

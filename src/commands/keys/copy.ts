/** COPY copies a value to another key; MOVE transfers a key between databases. */

import type { Database } from '../../keyspace/database.js';
import { EventClass } from '../../keyspace/event-classes.js';
import { typeOf } from '../../keyspace/type-of.js';
import { ArgCursor } from '../../resp/arg-cursor.js';
import { Args } from '../../resp/args.js';
import { SAME_OBJECT, SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { PropagateTo } from '../../server/api/propagation.js';
import { oneKey } from '../key-specs.js';
import { isSingleDatabaseCluster } from '../single-database.js';
import { copyEntry, databaseArgument, moveEntry } from './transfer.js';

const NO_MOVE_IN_CLUSTER = new ReplyError('ERR MOVE is not allowed in cluster mode');

export const copy: CommandSpec = {
  name: 'copy',
  summary: "Copies a key's value and TTL to another key.",
  since: '6.2.0',
  group: 'generic',
  complexity: 'O(N) for a collection of N elements; O(1) for a string.',
  arity: -3,
  flags: ['write', 'denyoom'],
  databases: { use: 'destination', positions: databasesOfCopy },
  keys: [oneKey(['RO', 'access']), oneKey(['OW', 'update'], 2)],
  args: 'source:key destination:key [DB destination-db:int] [REPLACE]',
  reply: { oneOf: [{ const: 0 }, { const: 1 }] },
  run(call: Call) {
    const { args, db, reply } = call;
    const { target, replaces } = parseOptions(call);
    if (target === db && args.same(1, 2)) throw SAME_OBJECT;
    const e = call.read(1);
    if (e === 0) {
      reply.int(0);
      return;
    }
    const existing = call.overwriteIn(target, 2);
    const before = existing === 0 ? undefined : typeOf(target, existing);
    if (existing !== 0) {
      if (!replaces) {
        reply.int(0);
        return;
      }
      call.keyspace.removeReplaced(target, existing);
    }
    copyEntry(call, e, target, 2);
    call.dirty++;
    call.changedKey(target, args.view(2), EventClass.Generic, 'copy_to');
    call.replaced(target, 2, before, typeOf(db, e));
    reply.int(1);
  },
};

export const move: CommandSpec = {
  name: 'move',
  summary: 'Transfers a key, with its TTL, from the selected database to another.',
  since: '1.0.0',
  group: 'generic',
  complexity: 'O(1)',
  arity: 3,
  exceedsArity: (args) => args.count === 4 && args.is(3, 'REPLACE'),
  flags: ['write', 'fast'],
  databases: { use: 'destination', positions: () => [2] },
  keys: [oneKey(['RW', 'access', 'update'])],
  args: 'key db:int [REPLACE]@valkey-9.2.0',
  reply: { oneOf: [{ const: 0 }, { const: 1 }] },
  run(call: Call) {
    const { args, db, reply } = call;
    if (isSingleDatabaseCluster(call)) throw NO_MOVE_IN_CLUSTER;
    const target = databaseArgument(call, 2);
    if (target === db) throw SAME_OBJECT;
    const e = call.write(1);
    const replaces = args.count > 3;
    const existing = e === 0 ? 0 : call.overwriteIn(target, 1);
    if (e === 0 || (existing !== 0 && !replaces)) {
      reply.int(0);
      return;
    }
    // Older servers have no REPLACE, so it is propagated as a DEL in the target database.
    if (existing !== 0) {
      call.replaced(target, 1, typeOf(target, existing), typeOf(db, e));
      call.keyspace.removeReplaced(target, existing);
      if (call.propagating)
        call.server.propagation.also(target, Args.from(['DEL', args.view(1)]), PropagateTo.All);
    }
    if (replaces) call.propagateAs('MOVE', args.view(1), args.view(2));
    moveEntry(call, e, target, 1);
    call.changed(1, EventClass.Generic, 'move_from');
    call.changedKey(target, args.view(1), EventClass.Generic, 'move_to');
    reply.int(1);
  },
};

/** The argument after each DB, even if the request is malformed. */
function databasesOfCopy(args: Args): number[] {
  const found: number[] = [];
  for (let i = 4; i < args.count; i++) if (args.is(i - 1, 'DB')) found.push(i);
  return found;
}

function parseOptions(call: Call): { target: Database; replaces: boolean } {
  const cursor = new ArgCursor(call.args, 3);
  let target = call.db;
  let replaces = false;
  while (cursor.hasNext) {
    if (cursor.take('REPLACE')) replaces = true;
    else if (cursor.take('DB')) target = databaseArgument(call, cursor.next());
    else throw SYNTAX_ERROR;
  }
  return { target, replaces };
}

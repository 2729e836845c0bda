/**
 * Commands on whole databases: DBSIZE, FLUSHDB, FLUSHALL and SWAPDB.
 *
 * With SYNC and ASYNC alike, a flush discards a database's memory as a whole, so it takes well
 * under a millisecond for any number of keys. The cron releases the memory incrementally.
 */

import type { Database } from '../../keyspace/database.js';
import { DB_INDEX_OUT_OF_RANGE, SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { asSent } from '../as-sent.js';
import { visibleKeyCount } from './hidden-keys.js';

const FLUSH_TYPE = '[flush-type: ASYNC@4.0.0|SYNC@6.2.0]';
const FLUSH_HISTORY = [
  ['4.0.0', 'Takes `ASYNC`.'],
  ['6.2.0', 'Takes `SYNC`.'],
] as const;
const FLUSH_TIPS = ['request_policy:all_shards', 'response_policy:all_succeeded'] as const;

const FILES_NOT_KEPT = new ReplyError(
  "ERR Nothing was flushed, because the previous data files can't be kept. Check the server log, or set keep-previous-files to no.",
);
const NO_SWAP_IN_CLUSTER = new ReplyError('ERR SWAPDB is not allowed in cluster mode');
const BAD_FIRST_INDEX = new ReplyError('ERR invalid first DB index');
const BAD_SECOND_INDEX = new ReplyError('ERR invalid second DB index');

export const dbsize: CommandSpec = {
  name: 'dbsize',
  summary: 'Counts the keys in the selected database.',
  since: '1.0.0',
  group: 'server',
  complexity: 'O(1)',
  arity: 1,
  flags: ['readonly', 'fast'],
  categories: ['keyspace'],
  tips: ['request_policy:all_shards', 'response_policy:agg_sum'],
  reply: 'integer',
  run(call: Call) {
    call.reply.int(visibleKeyCount(call));
  },
};

export const flushdb: CommandSpec = {
  name: 'flushdb',
  summary: 'Deletes all keys in the selected database.',
  since: '1.0.0',
  group: 'server',
  complexity: 'O(1), whatever the number of keys.',
  arity: -1,
  flags: ['write'],
  categories: ['keyspace', 'dangerous'],
  args: FLUSH_TYPE,
  history: FLUSH_HISTORY,
  tips: FLUSH_TIPS,
  reply: 'OK',
  run(call: Call) {
    flush(call, [call.db], call.db);
    if (call.keyspace.databases.every(({ size }) => size === 0)) call.server.persistence.emptied();
  },
};

export const flushall: CommandSpec = {
  name: 'flushall',
  summary: 'Deletes all keys in all databases.',
  since: '1.0.0',
  group: 'server',
  complexity: 'O(N) for N databases.',
  arity: -1,
  flags: ['write'],
  databases: { use: 'all' },
  categories: ['keyspace', 'dangerous'],
  args: FLUSH_TYPE,
  history: FLUSH_HISTORY,
  tips: FLUSH_TIPS,
  reply: 'OK',
  run(call: Call) {
    flush(call, call.keyspace.databases, undefined);
    call.server.persistence.flushed();
  },
};

/** @param told the database to report to observers, or undefined for all */
function flush(call: Call, databases: readonly Database[], told: Database | undefined): void {
  const { keyspace } = call;
  checkFlushType(call);
  const isLazy = flushesLazily(call);
  const { cluster, modules, persistence } = call.server;
  const failure = persistence.keepFilesBefore(told ? 'flushdb' : 'flushall', databases);
  // A replica must follow its master.
  if (failure !== undefined && !call.isReplayed) throw FILES_NOT_KEPT;
  const notify = () => keyspace.observed && keyspace.observers.flushed(told);
  if (cluster === undefined || modules.isEmpty) notify();
  else cluster.definitions.flush(notify);
  for (const db of databases) {
    call.dirty += db.size;
    if (isLazy) keyspace.lazyFreed += db.size;
    db.clear();
  }
  // A flush is propagated even if the databases were empty.
  if (call.propagating) call.propagateRequest(asSent(call));
  call.reply.ok();
}

export const swapdb: CommandSpec = {
  name: 'swapdb',
  summary: 'Swaps the contents of two databases, for all clients at once.',
  since: '4.0.0',
  group: 'server',
  complexity: 'O(N) for N clients.',
  arity: 3,
  flags: ['write', 'fast'],
  databases: { use: 'swap', positions: () => [1, 2] },
  categories: ['keyspace', 'dangerous'],
  args: 'index1:int index2:int',
  reply: 'OK',
  run(call: Call) {
    const { args, keyspace } = call;
    if (call.server.config.values['cluster-enabled']) throw NO_SWAP_IN_CLUSTER;
    const first = args.int32(1, BAD_FIRST_INDEX);
    const second = args.int32(2, BAD_SECOND_INDEX);
    const count = keyspace.databases.length;
    if (Math.min(first, second) < 0 || Math.max(first, second) >= count) {
      throw DB_INDEX_OUT_OF_RANGE;
    }
    if (first !== second) swap(call, first, second);
    call.dirty++;
    call.reply.ok();
  },
};

function swap(call: Call, first: number, second: number): void {
  const { keyspace } = call;
  const a = keyspace.databases[first]!;
  const b = keyspace.databases[second]!;
  const own = call.client.db.index;
  if (keyspace.observed) keyspace.observers.swapped(a, b);
  keyspace.swap(first, second);
  // A client keeps its database index, and so now sees the other database.
  for (const client of call.server.clients.all()) {
    if (client.db === a) client.db = b;
    else if (client.db === b) client.db = a;
  }
  // The same goes for a client without a connection (a script, the AOF loader), which is in no
  // list.
  call.client.db = keyspace.databases[own]!;
  call.db = call.client.db;
}

/** @throws ReplyError unless the only argument, if there is one, is SYNC or ASYNC */
function checkFlushType({ args }: Call): void {
  if (args.count === 1) return;
  if (args.count !== 2 || !(args.is(1, 'SYNC') || args.is(1, 'ASYNC'))) throw SYNTAX_ERROR;
}

function flushesLazily({ args, server }: Call): boolean {
  if (args.count === 1) return server.config.values['lazyfree-lazy-user-flush'];
  return args.is(1, 'ASYNC');
}

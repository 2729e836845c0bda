/** SELECT, RESET and QUIT: the state of a connection. */
import { DB_INDEX_OUT_OF_RANGE } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import { ClientFlag } from '../../server/api/client.js';
import type { CommandSpec } from '../../server/api/command.js';
import { isSingleDatabaseCluster } from '../single-database.js';

const INT_MIN = -0x80000000;
const INT_MAX = 0x7fffffff;
const NOT_AN_INT = new ReplyError(
  `ERR value is out of range, value must between ${INT_MIN} and ${INT_MAX}`,
);
const NOT_IN_CLUSTER_MODE = new ReplyError('ERR SELECT is not allowed in cluster mode');
const NOT_A_NORMAL_CLIENT = new ReplyError('ERR can only reset normal client connections');

/** The flags that RESET clears. The library name and version are kept, since they still apply. */
const RESET_FLAGS =
  ClientFlag.Monitor |
  ClientFlag.ReplyOff |
  ClientFlag.ReplySkipNext |
  ClientFlag.NoEvict |
  ClientFlag.ImportSource |
  ClientFlag.Readonly |
  ClientFlag.NoTouch;

export const select: CommandSpec = {
  name: 'select',
  summary: 'Switches this connection to another database.',
  since: '1.0.0',
  group: 'connection',
  complexity: 'O(1)',
  arity: 2,
  flags: ['loading', 'stale', 'fast'],
  traits: ['Handshake', 'ChangesSession'],
  databases: { use: 'select', positions: () => [1] },
  args: 'index:int',
  reply: 'OK',
  run(call: Call) {
    const { args, client, keyspace, reply } = call;
    const index = args.intWithin(1, INT_MIN, INT_MAX, NOT_AN_INT);
    if (index !== 0 && isSingleDatabaseCluster(call)) throw NOT_IN_CLUSTER_MODE;
    const db = keyspace.databases[index];
    if (db === undefined) throw DB_INDEX_OUT_OF_RANGE;
    client.db = db;
    reply.ok();
  },
};

export const reset: CommandSpec = {
  name: 'reset',
  summary: 'Restores this connection to its initial state.',
  since: '6.2.0',
  group: 'connection',
  complexity: 'O(1)',
  arity: 1,
  flags: ['noscript', 'loading', 'stale', 'fast', 'no_auth', 'allow_busy'],
  traits: ['NeverQueued', 'EndsTransaction', 'WhileSubscribed', 'ChangesSession'],
  reply: { const: 'RESET' },
  run(call: Call) {
    const { client, keyspace, reply, server } = call;
    const isMonitor = (client.flags & ClientFlag.Monitor) !== 0;
    const special = isMonitor ? ClientFlag.Master : ClientFlag.Master | ClientFlag.Replica;
    if ((client.flags & special) !== 0) throw NOT_A_NORMAL_CLIENT;
    server.tracking.disable(client);
    server.transactions.reset(client);
    server.pubsub.forget(client);
    server.monitors.remove(client);
    client.flags &= ~RESET_FLAGS;
    client.db = keyspace.databases[0]!;
    client.name = '';
    client.fieldsets = undefined;
    client.resp = 2;
    server.acl.resetClient(client);
    reply.resp3 = false;
    reply.status('RESET');
  },
};

export const quit: CommandSpec = {
  name: 'quit',
  summary: 'Replies with OK and closes the connection.',
  since: '1.0.0',
  group: 'connection',
  complexity: 'O(1)',
  arity: -1,
  flags: ['allow_busy', 'noscript', 'loading', 'stale', 'fast', 'no_auth'],
  traits: ['NeverQueued', 'EndsTransaction', 'WhileSubscribed', 'Handshake', 'ChangesSession'],
  deprecated: { since: '7.2.0', replacedBy: 'just closing the connection' },
  docFlags: ['deprecated'],
  reply: 'OK',
  run(call: Call) {
    call.reply.ok();
    call.client.close(true);
  },
};

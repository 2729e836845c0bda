/** ROLE reports the server's replication role; REPLICAOF (SLAVEOF) changes it. */
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import { ClientFlag } from '../../server/api/client.js';
import { clientInfo } from '../../server/api/client-info.js';
import type { CommandSpec } from '../../server/api/command.js';

const NOT_IN_CLUSTER = new ReplyError('ERR REPLICAOF not allowed in cluster mode.');
const NOT_IN_GROUP = new ReplyError(
  'ERR REPLICAOF not allowed with synchronous-members. To move the master, send it FAILOVER.',
);
const NOT_NOW = new ReplyError('ERR REPLICAOF not allowed while failing over.');
const NOT_FOR_REPLICAS = new ReplyError('ERR Command is not valid when client is a replica.');
const BAD_PORT = new ReplyError('ERR Invalid master port');
const PORT_MAX = 65535;

export const role: CommandSpec = {
  name: 'role',
  summary: "Returns the server's replication role, with its master or its replicas.",
  since: '2.8.12',
  group: 'server',
  complexity: 'O(1)',
  arity: 1,
  flags: ['noscript', 'loading', 'stale', 'fast', 'sentinel'],
  categories: ['admin', 'dangerous'],
  reply: {
    oneOf: [
      { tuple: [{ const: 'master' }, 'integer', { arrayOf: 'any' }] },
      { tuple: [{ const: 'slave' }, 'bulk', 'integer', 'bulk', 'integer'] },
    ],
  },
  run({ reply, server }: Call) {
    const { master, offset, replicas } = server.replication;
    if (master !== undefined) {
      reply.array(5);
      reply.bulkText('slave');
      reply.bulkText(master.host);
      reply.int(master.port);
      reply.bulkText(master.state);
      reply.int(master.state === 'connected' ? offset : -1);
      return;
    }
    const online = replicas.facts().filter(({ state }) => state === 'online');
    reply.array(3);
    reply.bulkText('master');
    reply.int(offset);
    reply.array(online.length);
    for (const { ackedOffset, ip, port } of online) {
      reply.array(3);
      for (const fact of [ip, port, ackedOffset]) reply.bulkText(String(fact));
    }
  },
};

export const replicaof: CommandSpec = {
  name: 'replicaof',
  summary: 'Makes the server a replica of another, or a master again with NO ONE.',
  since: '5.0.0',
  group: 'server',
  complexity: 'O(1)',
  arity: 3,
  flags: ['admin', 'noscript', 'stale', 'no_async_loading'],
  args: '(args: (host-port: host port:int)|(no-one: (NO) ONE))',
  reply: 'status',
  run({ args, client, reply, server }: Call) {
    const { config, log, replication } = server;
    if (config.values['cluster-enabled']) throw NOT_IN_CLUSTER;
    if (replication.elects) throw NOT_IN_GROUP;
    if (replication.failover.state !== 'no-failover') throw NOT_NOW;
    // The server log records which client requested the change.
    const by = () => `(user request from '${clientInfo(client, server.clock.monotonicNow())}')`;
    if (args.is(1, 'NO') && args.is(2, 'ONE')) {
      if (replication.isReplica) {
        replication.lead();
        log.notice(`MASTER MODE enabled ${by()}`);
      }
      reply.ok();
      return;
    }
    if ((client.flags & ClientFlag.Replica) !== 0) throw NOT_FOR_REPLICAS;
    const port = args.intWithin(2, 0, PORT_MAX, BAD_PORT, BAD_PORT);
    const host = args.text(1);
    const { master } = replication;
    if (master?.port === port && master.host.toLowerCase() === host.toLowerCase()) {
      log.notice(
        'REPLICAOF would result into synchronization with the master we are already connected with. ' +
          'No operation performed.',
      );
      reply.status('OK Already connected to specified master');
      return;
    }
    replication.follow({ host, port });
    log.notice(`REPLICAOF ${host}:${port} enabled ${by()}`);
    reply.ok();
  },
};

export const slaveof: CommandSpec = {
  ...replicaof,
  name: 'slaveof',
  since: '1.0.0',
  deprecated: { since: '5.0.0', replacedBy: '`REPLICAOF`' },
};

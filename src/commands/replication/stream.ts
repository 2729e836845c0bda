/** The commands of the replication protocol: REPLCONF, PSYNC and SYNC. */

import type { Args } from '../../resp/args.js';
import { NOT_AN_INTEGER, SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import { type ClientApi, ClientFlag } from '../../server/api/client.js';
import { clientInfo } from '../../server/api/client-info.js';
import type { CommandFlag, CommandSpec } from '../../server/api/command.js';
import { PENDING_OUTPUT } from '../../server/api/replication/replicas.js';
import { untilNul } from '../../text/c-string.js';
import { parseInteger } from '../../text/int64.js';
import { replicaOption } from './replica-option.js';

const SYNC_FLAGS: readonly CommandFlag[] = ['admin', 'noscript', 'no_async_loading', 'no_multi'];

export const psync: CommandSpec = {
  name: 'psync',
  summary: 'Internal: starts replication, continuing from a replication ID and offset if possible.',
  since: '2.8.0',
  group: 'server',
  complexity: '',
  arity: -3,
  flags: SYNC_FLAGS,
  traits: ['Handshake', 'BreaksRequestReply'],
  args: 'replicationid offset:int',
  reply: 'none',
  run({ args, client, reply, server }: Call) {
    if (isReplica(client)) return;
    const id = args.text(1);
    const { log, replication } = server;
    if (args.count > 3 && args.is(3, 'FAILOVER')) {
      log.notice(`Failover request received for replid ${id}.`);
      replication.takeOver(id);
      const by = clientInfo(client, server.clock.monotonicNow());
      log.notice(`MASTER MODE enabled (failover request from '${by}')`);
    }
    const offset = integerAt(args, 2);
    if (Number.isNaN(offset)) {
      log.warning(`Replica ${client.addr} asks for synchronization but with a wrong offset`);
      throw NOT_AN_INTEGER;
    }
    if (reply.size > 0) throw PENDING_OUTPUT;
    replication.replicas.resync(client, id, offset);
  },
};

export const sync: CommandSpec = {
  name: 'sync',
  summary: 'Internal: starts replication with a full sync.',
  since: '1.0.0',
  group: 'server',
  complexity: '',
  arity: 1,
  flags: SYNC_FLAGS,
  traits: ['BreaksRequestReply'],
  reply: 'none',
  run({ client, reply, server }: Call) {
    if (isReplica(client)) return;
    if (reply.size > 0) throw PENDING_OUTPUT;
    server.replication.replicas.sync(client);
  },
};

export const replconf: CommandSpec = {
  name: 'replconf',
  summary: 'Internal: exchanges capabilities and acknowledged offsets between replica and master.',
  since: '3.0.0',
  group: 'server',
  complexity: 'O(1)',
  arity: -1,
  flags: ['admin', 'noscript', 'loading', 'stale', 'allow_busy'],
  traits: ['Handshake', 'BreaksRequestReply'],
  docFlags: ['syscmd'],
  reply: 'OK',
  run(call: Call) {
    const { args, reply } = call;
    if (args.count % 2 === 0) throw SYNTAX_ERROR;
    for (let i = 1; i < args.count; i += 2) {
      if (args.is(i, 'ACK')) {
        acknowledge(call, i);
        return;
      }
      // Sent by a master. The replica's link sends the ACK as it applies the replication stream.
      if (args.is(i, 'GETACK')) return;
      if (args.is(i, 'CHECK-HISTORY')) {
        reply.status(call.server.replication.checkHistory(call.client, args.text(i + 1)));
        return;
      }
      if (args.is(i, 'GROUP-JOIN')) {
        call.server.replication.joinGroup(call.client, args.text(i + 1));
        return;
      }
      if (args.is(i, 'GROUP-WATCH')) {
        call.server.replication.addWatcher(call.client, args.text(i + 1));
        return;
      }
      if (args.is(i, 'GROUP-FORWARD')) {
        call.server.replication.addForwarded(call.client, args.text(i + 1));
        return;
      }
      if (args.is(i, 'GROUP-FETCH')) {
        call.server.replication.allowFetch(call.client, args.text(i + 1));
        continue;
      }
      const name = args.text(i);
      const option = replicaOption(name);
      if (option === undefined) {
        throw new ReplyError(`ERR Unrecognized REPLCONF option: ${untilNul(name)}`);
      }
      option(call.server.replication.replicas.optionsOf(call.client), args, i + 1);
    }
    reply.ok();
  },
};

/** `ACK offset [FACK offset]`. It never gets a reply, even if it is malformed. */
function acknowledge({ args, client, server }: Call, i: number): void {
  const offset = integerAt(args, i + 1);
  if (Number.isNaN(offset)) return;
  const tellsSynced = args.count > i + 3 && args.is(i + 2, 'FACK');
  const synced = tellsSynced ? integerAt(args, i + 3) : undefined;
  server.replication.replicas.acknowledge(client, offset, synced);
}

/** @returns NaN if the argument is not an integer */
function integerAt(args: Args, i: number): number {
  return parseInteger(args.buf, args.off(i), args.len(i));
}

/**
 * Whether the client already receives the replication stream or MONITOR output, and so must get no
 * reply.
 */
function isReplica(client: ClientApi): boolean {
  return (client.flags & ClientFlag.Replica) !== 0;
}

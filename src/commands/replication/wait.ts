/** WAIT: blocks until enough replicas have acknowledged the client's writes. */
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import { ClientGate } from '../../server/api/client.js';
import type { CommandSpec } from '../../server/api/command.js';
import { parseTimeoutMs } from '../block-timeout.js';

const NOT_ON_REPLICA = new ReplyError(
  'ERR WAIT cannot be used with replica instances. Please also note that since Redis 4.0 if a ' +
    'replica is configured to be writable (which is not the default) writes to replicas are just ' +
    'local and are not propagated.',
);

export const wait: CommandSpec = {
  name: 'wait',
  summary:
    "Blocks until enough replicas have acknowledged this connection's writes, or until a timeout.",
  since: '3.0.0',
  group: 'generic',
  complexity: 'O(1)',
  arity: 3,
  flags: [],
  categories: ['-keyspace', 'blocking', 'connection'],
  args: 'numreplicas:int timeout:int',
  tips: ['request_policy:all_shards', 'response_policy:agg_min'],
  reply: 'integer',
  run(call: Call) {
    const { args, canBlock, client, reply } = call;
    const { isReplica, waits } = call.server.replication;
    if (isReplica) throw NOT_ON_REPLICA;
    const replicas = args.int(1);
    const deadlineMs = parseTimeoutMs(call, 2);
    const acked = waits.acked(client);
    // The target of a slot migration knows best which of its replicas need the keys.
    if (canBlock && (client.gate & ClientGate.SlotSource) !== 0)
      call.server.cluster!.moves.awaitImportReplicas(client);
    else if (acked >= replicas || !canBlock) reply.int(acked);
    else waits.awaitAcks(client, replicas, deadlineMs);
  },
};

/**
 * PUBLISH and SPUBLISH: send a message to the current subscribers, including those connected to
 * replicas. In a cluster, messages travel over the bus to all nodes (PUBLISH) or to the nodes of
 * the shard (SPUBLISH).
 */

import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import { ClientFlag } from '../../server/api/client.js';
import type { CommandSpec } from '../../server/api/command.js';
import { PropagateTo } from '../../server/api/propagation.js';
import { SWITCH_CHANNEL } from '../../server/api/replication/replication.js';
import { oneKey } from '../key-specs.js';

const RESERVED = new ReplyError(`ERR Only the group's members publish to ${SWITCH_CHANNEL}.`);

export const publish: CommandSpec = {
  name: 'publish',
  summary: 'Sends a message to the subscribers of a channel.',
  since: '2.0.0',
  group: 'pubsub',
  complexity: 'O(N+M) for N subscribers of the channel and M patterns subscribed to on the server.',
  arity: 3,
  flags: ['pubsub', 'loading', 'stale', 'fast', 'may_replicate', 'sentinel'],
  channels: { first: 1, last: 1, isPattern: false, use: 'publish' },
  args: 'channel message',
  reply: 'integer',
  run(call: Call) {
    if (isForCluster(call)) {
      call.reply.int(0);
      return;
    }
    if (call.server.replication.elects && isForgedSwitch(call)) throw RESERVED;
    call.reply.int(call.server.pubsub.publish(call.args, 1, 2));
    passOn(call, 'channel');
  },
};

export const spublish: CommandSpec = {
  name: 'spublish',
  summary: 'Sends a message to the subscribers of a shard channel.',
  since: '7.0.0',
  group: 'pubsub',
  complexity: 'O(N) for N subscribers of the shard channel.',
  arity: 3,
  flags: ['pubsub', 'loading', 'stale', 'fast', 'may_replicate'],
  keys: [oneKey(['not_key'])],
  channels: { first: 1, last: 1, isPattern: false, use: 'publish' },
  args: 'shardchannel message',
  reply: 'integer',
  run(call: Call) {
    call.reply.int(call.server.pubsub.publishShard(call.args, 1, 2));
    passOn(call, 'shard');
  },
};

function passOn({ args, db, propagating, server }: Call, kind: 'channel' | 'shard'): void {
  if (server.cluster !== undefined) server.cluster.publish(args.view(1), args.view(2), kind);
  else if (propagating) server.propagation.also(db, args, PropagateTo.Replicas);
}

/**
 * Passes a master's control message about slot migration to the cluster.
 * @returns whether it was one
 */
function isForCluster({ args, client, server }: Call): boolean {
  if (server.cluster === undefined || (client.flags & ClientFlag.Master) === 0) return false;
  return server.cluster.moves.hearMaster(args.text(1), args.text(2));
}

/** Clients that use the members as their Sentinels would believe such a message. */
function isForgedSwitch({ args, client }: Call): boolean {
  return args.text(1) === SWITCH_CHANNEL && (client.flags & ClientFlag.Master) === 0;
}

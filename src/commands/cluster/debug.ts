/** The DEBUG subcommands for the cluster bus. */
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import { badSubcommand } from '../bad-subcommand.js';

const NO_CLUSTER = new ReplyError(
  'ERR Debug option only available for cluster mode enabled setup!',
);
const DIRECTIONS = ['to', 'from', 'all'] as const;

/** DEBUG DROP-CLUSTER-PACKET-FILTER type */
export function debugDropPackets({ args, reply, server }: Call): void {
  const type = args.int(2);
  server.cluster?.dropPackets(type);
  reply.ok();
}

/** DEBUG INTERNAL_SECRET */
export function debugInternalSecret({ reply, server }: Call): void {
  if (server.cluster === undefined) throw new ReplyError('ERR Internal secret is missing');
  reply.int(server.cluster.secretChecksum);
}

/** DEBUG CLUSTERLINK KILL direction node-id */
export function debugClusterLink(call: Call): void {
  const { args, reply, server } = call;
  if (!args.is(2, 'KILL')) throw badSubcommand(call);
  if (server.cluster === undefined) throw NO_CLUSTER;
  const direction = DIRECTIONS.find((word) => args.is(3, word.toUpperCase()));
  if (direction === undefined) throw new ReplyError(`ERR Unknown direction ${args.text(3)}`);
  server.cluster.killLinks(args.text(4), direction);
  reply.ok();
}

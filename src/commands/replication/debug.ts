/** The DEBUG subcommands for replication. */
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';

/** For the subcommands after which the members of a synchronous group would have different data. */
export function refuseInGroup({ args, server }: Call): void {
  if (!server.replication.isMember) return;
  const name = args.text(1).toUpperCase();
  throw new ReplyError(`ERR DEBUG ${name} is not allowed on a member of a synchronous group`);
}

/** DEBUG REPLICATE command …: sends a command to the replicas without running it here. */
export function debugReplicate(call: Call): void {
  const { args, reply, server } = call;
  refuseInGroup(call);
  server.replication.tellReplicas(args.tail(2));
  reply.ok();
}

/** DEBUG CHANGE-REPL-ID: generates a new replication ID. */
export function debugChangeId({ reply, server }: Call): void {
  server.log.notice('Changing replication IDs after receiving change-repl-id');
  server.replication.changeId();
  reply.ok();
}

/** The DEBUG subcommands for replication. */
import type { Call } from '../../server/api/call.js';

/** DEBUG REPLICATE command …: sends a command to the replicas without running it here. */
export function debugReplicate({ args, reply, server }: Call): void {
  server.replication.tellReplicas(args.tail(2));
  reply.ok();
}

/** DEBUG CHANGE-REPL-ID: generates a new replication ID. */
export function debugChangeId({ reply, server }: Call): void {
  server.log.notice('Changing replication IDs after receiving change-repl-id');
  server.replication.changeId();
  reply.ok();
}

/** Counts the clients of a server by their state, for `waitFor`. */
import type { Server } from '../app/server.js';
import { type ClientApi, ClientFlag } from '../server/api/client.js';
import type { HeldReplies } from './helpers/held-replies.js';
import type { ClientCounts } from './server-types.js';

export function countClients(
  { clients, replication }: Server,
  held: HeldReplies,
): Required<ClientCounts> {
  const all = [...clients.all()];
  const having = (flag: number) => all.filter(({ flags }) => (flags & flag) !== 0).length;
  const delayed = all.filter((one) => one.blockedBy === undefined && held.has(one));
  // A member of a synchronous group is blocked while it waits to be admitted.
  const joining = all.filter((one) => one.blockedBy && replication.member?.asMaster?.isMember(one));
  return {
    connected: clients.count - having(ClientFlag.Master | ClientFlag.Replica),
    blocked: clients.blockedCount + delayed.length - joining.length,
    subscribed: having(ClientFlag.Pubsub),
  };
}

/** Whether a connection is from another node of a deployment. */
export function isPeer({ flags, name }: ClientApi): boolean {
  // Sentinels connect as ordinary clients.
  return (flags & (ClientFlag.Master | ClientFlag.Replica)) !== 0 || name.startsWith('sentinel-');
}

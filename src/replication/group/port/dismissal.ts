/** Closes the clients of a member that stops being the master, as a Sentinel would, so that they look for the next. */
import { ClientFlag, ClientGate } from '../../../server/api/client.js';
import { REPLICA_CHANNEL, SWITCH_CHANNEL } from '../../../server/api/replication/replication.js';
import type { Client } from '../../../server/clients/client.js';
import type { ElectionParts } from '../parts.js';

/** Each gets the replies that it is due first. A blocked one gets none, so its library repeats the command. */
export function dismissClients(parts: ElectionParts): void {
  for (const client of parts.clients.all())
    if (client.isOnGroupPort || !mayStay(parts, client)) client.close(true);
}

function mayStay({ pubsub, replicas }: ElectionParts, client: Client): boolean {
  const isServer = (client.flags & (ClientFlag.Master | ClientFlag.Replica)) !== 0;
  const isOwn = (client.gate & ClientGate.Uncounted) !== 0;
  const awaitsNews = [
    pubsub.topics('channel').get(SWITCH_CHANNEL),
    pubsub.topics('pattern').get(REPLICA_CHANNEL),
  ].some((topic) => topic?.subscribers.has(client));
  // SHUTDOWN waits like this, and its client takes the closed connection for the server's end.
  const awaitsServer = client.blockedBy?.kind === 'async';
  return isServer || isOwn || awaitsNews || awaitsServer || replicas.addressOf(client).port !== 0;
}

/**
 * Redirects clients that are blocked on keys, and unsubscribes clients from shard channels, when
 * this node no longer serves the slot. Redis: `clusterRedirectBlockedClientIfNeeded`,
 * `removeChannelsInSlot`.
 */
import { encodeConfirmation } from '../commands/pubsub/confirm.js';
import { keySlot } from '../keyspace/key-slot.js';
import type { ClusterParts } from './parts.js';

/** Must be called between commands. */
export function redirectDisplacedClients({
  blocking,
  clients,
  pubsub,
  routes,
}: ClusterParts): void {
  blocking.refuse(clients.all(), ({ client, command, request }) =>
    routes.router.routeWaiting(client, command, request),
  );
  for (const { name, subscribers } of [...pubsub.topics('shard').values()]) {
    const slot = keySlot(name, 0, name.length);
    if (routes.isMine(slot) || routes.isMasters(slot) || routes.expectsKeys(slot)) continue;
    for (const client of [...subscribers.values()]) {
      const left = pubsub.unsubscribe(client, 'shard', name);
      pubsub.tell(client, encodeConfirmation(client.resp, 'sunsubscribe', name, left));
    }
  }
}

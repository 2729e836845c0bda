/** INFO clients: the number of clients in each state, and their buffer sizes. */
import { ClientFlag, type ClientRegistry } from '../../server/api/client.js';
import type { InfoLine, InfoSection } from './context.js';

export const clientsSection: InfoSection = {
  name: 'clients',
  shown: 'default',
  *lines({
    blocking,
    clients,
    clientPeaks,
    cluster,
    config,
    replication,
    tracking,
    watches,
  }): Generator<InfoLine> {
    yield ['connected_clients', clients.count - replication.replicas.count];
    yield ['cluster_connections', cluster?.linkCount ?? 0];
    yield ['maxclients', config.values.maxclients];
    yield ['client_recent_max_input_buffer', clientPeaks.maxInputBytes];
    yield ['client_recent_max_output_buffer', clientPeaks.maxOutputBytes];
    yield ['blocked_clients', clients.blockedCount];
    yield ['tracking_clients', tracking.clientCount];
    yield ['pubsub_clients', pubsubCount(clients)];
    yield ['watching_clients', watches.clientCount];
    yield ['clients_in_timeout_table', clients.deadlineCount];
    yield ['total_watched_keys', watches.keyCount];
    yield ['total_blocking_keys', blocking.keyCount];
    yield ['total_blocking_keys_on_nokey', blocking.onDeletionKeyCount];
  },
};

function pubsubCount(clients: ClientRegistry): number {
  let count = 0;
  for (const { flags } of clients.all()) if ((flags & ClientFlag.Pubsub) !== 0) count++;
  return count;
}

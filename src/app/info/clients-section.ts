/** INFO clients: the number of clients in each state, and their buffer sizes. */
import { ClientFlag, type ClientRegistry } from '../../server/api/client.js';
import type { InfoLine, InfoSection } from './context.js';

/** A client is active for this long after its last input. */
const ACTIVE_MS = 512;

export const clientsSection: InfoSection = {
  name: 'clients',
  shown: 'default',
  *lines({
    blocking,
    clients,
    clientPeaks,
    clock,
    cluster,
    config,
    replication,
    tracking,
    watches,
  }): Generator<InfoLine> {
    const { active, pubsub } = countClients(clients, clock.monotonicNow());
    yield ['connected_clients', clients.count - replication.replicas.count];
    yield ['cluster_connections', cluster?.linkCount ?? 0];
    yield ['maxclients', config.values.maxclients];
    yield ['client_recent_max_input_buffer', clientPeaks.maxInputBytes];
    yield ['client_recent_max_output_buffer', clientPeaks.maxOutputBytes];
    yield ['blocked_clients', clients.blockedCount];
    yield ['tracking_clients', tracking.clientCount];
    yield ['pubsub_clients', pubsub];
    yield ['watching_clients', watches.clientCount];
    yield ['clients_in_timeout_table', clients.deadlineCount];
    yield ['active_clients', active];
    yield ['total_watched_keys', watches.keyCount];
    yield ['total_blocking_keys', blocking.keyCount];
    yield ['total_blocking_keys_on_nokey', blocking.onDeletionKeyCount];
  },
};

function countClients(clients: ClientRegistry, nowMs: number): { active: number; pubsub: number } {
  const counts = { active: 0, pubsub: 0 };
  for (const { flags, lastInteractionMs } of clients.all()) {
    if (nowMs - lastInteractionMs < ACTIVE_MS) counts.active++;
    if ((flags & ClientFlag.Pubsub) !== 0) counts.pubsub++;
  }
  return counts;
}

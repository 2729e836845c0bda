/** INFO clients: the number of clients in each state, and their buffer sizes. */
import type { InfoSection } from './context.js';

export const clientsSection: InfoSection = {
  name: 'clients',
  shown: 'default',
  write(
    out,
    { blocking, clients, clientPeaks, cluster, config, pubsub, replication, tracking, watches },
  ): void {
    out.add('connected_clients', clients.count - replication.replicas.count);
    out.add('cluster_connections', cluster?.linkCount ?? 0);
    out.add('maxclients', config.values.maxclients);
    out.add('client_recent_max_input_buffer', clientPeaks.maxInputBytes);
    out.add('client_recent_max_output_buffer', clientPeaks.maxOutputBytes);
    out.add('blocked_clients', clients.blockedCount);
    out.add('tracking_clients', tracking.clientCount);
    out.add('pubsub_clients', pubsub.clientCount);
    out.add('watching_clients', watches.clientCount);
    out.add('clients_in_timeout_table', clients.deadlineCount);
    out.add('active_clients', clients.totals.recent().active);
    out.add('total_watched_keys', watches.keyCount);
    out.add('total_blocking_keys', blocking.keyCount);
    out.add('total_blocking_keys_on_nokey', blocking.onDeletionKeyCount);
  },
};

/**
 * Wires the listening sockets, the I/O threads, and the policy that decides which connections are accepted.
 */
import { onDemand } from '../../platform/on-demand.js';
import { IoThreads } from '../../server/io-threads/io-threads.js';
import { AcceptPolicy } from '../../server/network/accept-policy.js';
import { Network } from '../../server/network/network.js';
import type { ServerOptions } from '../server-options.js';
import type { WiredServer } from './wired-server.js';

export function makeAcceptPolicy(server: WiredServer): AcceptPolicy {
  return new AcceptPolicy({
    values: server.config.values,
    connections: () =>
      server.clients.count + server.network.handshakes + (server.cluster?.reports.linkCount ?? 0),
    files: server.spareFiles,
    defaultUserIsOpen: () => server.acl.defaultNeedsNoPassword,
  });
}

export function makeNetwork(server: WiredServer, options: ServerOptions): Network {
  const { acceptPolicy, clients, clock, config, log, stats } = server;
  return new Network({
    config,
    clock,
    acceptPolicy,
    log,
    stats,
    freePorts: options.freePorts ?? new Set(),
    keepsProcess: options.keepsProcess ?? true,
    onConnection: (transport, peer) => clients.add(transport, peer),
    files: server.spareFiles,
    makeThreads: (parts) => {
      // Start the launcher of snapshot workers now. Later it would inherit the threads' sockets.
      server.persistence.snapshots.expect(Number.POSITIVE_INFINITY);
      return new (onDemand(IoThreads))(parts);
    },
  });
}

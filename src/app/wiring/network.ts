/**
 * Wires the listening sockets, the I/O threads, and the policy that decides which connections are accepted.
 */
import { onDemand } from '../../platform/on-demand.js';
import type { Peer } from '../../server/clients/peers.js';
import type { Transport } from '../../server/clients/transport.js';
import { IoThreads } from '../../server/io-threads/io-threads.js';
import { AcceptPolicy } from '../../server/network/accept-policy.js';
import { Network } from '../../server/network/network.js';
import type { ServerOptions } from '../server-options.js';
import type { WiredServer } from './wired-server.js';

export function makeAcceptPolicy(server: WiredServer): AcceptPolicy {
  return new AcceptPolicy({
    values: server.config.values,
    connections: () =>
      server.clients.count +
      server.network.handshakes +
      (server.cluster?.reports.linkCount ?? 0) +
      (server.replication.election?.connections ?? 0),
    reserve: () => server.replication.election?.reserve.size ?? 0,
    files: server.spareFiles,
    defaultUserIsOpen: () => server.acl.defaultNeedsNoPassword,
  });
}

export function accept(
  { clients, replication }: WiredServer,
  transport: Transport,
  peer: Peer,
): void {
  if (replication.election === undefined) clients.add(transport, peer);
  else replication.election.accept(transport, peer);
}

export function makeNetwork(server: WiredServer, options: ServerOptions): Network {
  const { acceptPolicy, clock, config, log, stats } = server;
  return new Network({
    config,
    clock,
    acceptPolicy,
    log,
    stats,
    freePorts: options.freePorts ?? new Set(),
    keepsProcess: options.keepsProcess ?? true,
    onConnection: (transport, peer) => accept(server, transport, peer),
    files: server.spareFiles,
    makeThreads: (parts) => {
      // Start the launcher of snapshot workers now. Later it would inherit the threads' sockets.
      server.persistence.snapshots.expect(Number.POSITIVE_INFINITY);
      return new (onDemand(IoThreads))(parts);
    },
  });
}

/** Chooses the endpoint (IP or host name, and port) under which a node is reported to a client. */
import type { ClientApi } from '../server/api/client.js';
import { ipOf } from '../server/clients/peers.js';
import type { Config } from '../server/config/config.js';
import { NO_CLIENT_ADDRESS, NodeFlag } from './bus/packet.js';
import { type NodeFacts, nodeFacts } from './node-line.js';
import type { ClusterNode } from './state/cluster-node.js';
import type { ClusterView } from './state/view.js';

/**
 * A node's address as seen by `client`. A node that has met no other does not know its own IP, so
 * it reports the address that the client connected to. With `cluster-one-host`, that address is
 * used for all nodes.
 */
export function factsFor(
  client: ClientApi,
  node: ClusterNode,
  view: ClusterView,
  { values }: Config,
): NodeFacts {
  const facts = announcedTo(client, nodeFacts(view, node));
  const isHere = values['cluster-one-host'] || (node === view.myself && facts.ip === '');
  return isHere ? { ...facts, ip: ipOf(client.laddr) || facts.ip } : facts;
}

/** Applies the node's `cluster-announce-client-…` values, for the client's IP version. */
export function announcedTo(client: ClientApi, facts: NodeFacts): NodeFacts {
  if (facts.clientAddress === NO_CLIENT_ADDRESS) return facts;
  const { ipv4, ipv6, port, tlsPort } = facts.clientAddress;
  return {
    ...facts,
    ip: (client.addr.startsWith('[') ? ipv6 : ipv4) || facts.ip,
    port: facts.port === 0 ? 0 : port || facts.port,
    tlsPort: facts.tlsPort === 0 ? 0 : tlsPort || facts.tlsPort,
  };
}

/**
 * @returns undefined for `unknown-endpoint`: the client reuses the host that it sent the request to
 */
export function endpointOf({ hostname, ip }: NodeFacts, { values }: Config): string | undefined {
  switch (values['cluster-preferred-endpoint-type']) {
    case 'ip':
      return ip;
    case 'hostname':
      return hostname || '?';
    default:
      return undefined;
  }
}

/**
 * Whether a redirect would name an IP address that no longer belongs to `node`. This node may have
 * been given that address itself, and would then redirect clients in a loop.
 */
export function isAddressLost(node: ClusterNode, view: ClusterView, { values }: Config): boolean {
  if (values['cluster-preferred-endpoint-type'] !== 'ip') return false;
  const own = nodeFacts(view, view.myself);
  const isOwn = node.ip === own.ip && node.port === own.port && node.busPort === own.busPort;
  return isOwn || node.is(NodeFlag.NoAddress);
}

/** The TLS port for a TLS client, otherwise the plain port. */
export function portFor(client: ClientApi, node: NodeFacts): number {
  return client.isTls ? node.tlsPort : node.port;
}

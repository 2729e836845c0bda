/** How a node is named to a client. */
import type { ClientApi } from '../server/api/client.js';
import { ipOf } from '../server/clients/peers.js';
import type { Config } from '../server/config/config.js';
import { NodeFlag } from './bus/packet.js';
import { type NodeFacts, nodeFacts } from './node-line.js';
import type { ClusterNode } from './state/cluster-node.js';
import type { ClusterView } from './state/view.js';

/** Where a client finds a node. One that has met no other doesn't know its own address, but the client does. */
export function factsFor(
  client: ClientApi,
  node: ClusterNode,
  view: ClusterView,
  { values }: Config,
): NodeFacts {
  const facts = nodeFacts(view, node);
  const isHere = values['cluster-one-host'] || (node === view.myself && facts.ip === '');
  return isHere ? { ...facts, ip: ipOf(client.laddr) || facts.ip } : facts;
}

/** @returns undefined: the client is to use the host that it has asked */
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
 * Whether clients would be sent to an IP address that is no longer the node's. This node may have taken it over
 * itself, and would then redirect them in a loop.
 */
export function isAddressLost(node: ClusterNode, view: ClusterView, { values }: Config): boolean {
  if (values['cluster-preferred-endpoint-type'] !== 'ip') return false;
  const own = nodeFacts(view, view.myself);
  const isOwn = node.ip === own.ip && node.port === own.port && node.busPort === own.busPort;
  return isOwn || node.is(NodeFlag.NoAddress);
}

/** The port of the kind that the client uses. */
export function portFor(client: ClientApi, node: NodeFacts): number {
  return client.isTls ? node.tlsPort : node.port;
}

/** How a node is named to a client. */
import type { Client } from '../server/api/client.js';
import type { Config } from '../server/config/config.js';
import type { NodeFacts } from './node-line.js';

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

/** The port of the kind that the client uses. */
export function portFor(client: Client, node: NodeFacts): number {
  return client.isTls ? node.tlsPort : node.port;
}

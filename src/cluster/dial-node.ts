/** Connections to the client port of another node, for slot migration, cluster-wide queries and the web UI. */
import type { DialTarget } from '../server/network/dial.js';
import { RespClient, type RespClientEvents } from '../server/network/resp-client.js';
import type { ClusterParts } from './parts.js';
import type { ClusterNode } from './state/cluster-node.js';

type Settings = Pick<ClusterParts, 'config'>;
type Address = Pick<ClusterNode, 'ip' | 'port' | 'tlsPort'>;

/** Whether requests to a node use its TLS port. */
export function prefersTls({ config }: Settings, { port, tlsPort }: Address): boolean {
  return port === 0 || (config.values['tls-cluster'] && tlsPort !== 0);
}

/** Returns a check of whether the node's address has changed since this call. */
export function watchAddress(node: Address): () => boolean {
  const { ip, port, tlsPort } = node;
  // A node that only opens or closes one of its ports keeps its connections.
  const differs = (a: number, b: number) => a !== b && a !== 0 && b !== 0;
  return () => node.ip !== ip || differs(node.port, port) || differs(node.tlsPort, tlsPort);
}

export function dialTarget({ config }: Settings, node: Address, tls: boolean): DialTarget {
  const port = tls ? node.tlsPort : node.port;
  return { host: node.ip, port, tls, from: config.values['bind-source-addr'] };
}

/** @returns undefined on failure, after calling `events.onClose` */
export function dialNode(
  parts: ClusterParts,
  node: ClusterNode,
  tls: boolean,
  events: RespClientEvents,
): RespClient | undefined {
  try {
    return new RespClient((onReady) => parts.dial(dialTarget(parts, node, tls), onReady), events);
  } catch (error) {
    events.onClose(error as Error);
    return undefined;
  }
}

/** The AUTH command for such a connection, if `masterauth` is set. */
export function loginOf({ config }: ClusterParts): string[][] {
  const { masterauth, masteruser } = config.values;
  return masterauth ? [['AUTH', ...(masteruser ? [masteruser] : []), masterauth]] : [];
}

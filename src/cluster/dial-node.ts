/** Connections to the client port of another node, for slot migration and cluster-wide queries. */
import { RespClient, type RespClientEvents } from '../server/network/resp-client.js';
import type { ClusterParts } from './parts.js';
import type { ClusterNode } from './state/cluster-node.js';

/** @returns undefined on failure, after calling `events.onClose` */
export function dialNode(
  { config, dial }: ClusterParts,
  { ip: host, port, tlsPort }: ClusterNode,
  tls: boolean,
  events: RespClientEvents,
): RespClient | undefined {
  const address = {
    host,
    port: tls ? tlsPort : port,
    tls,
    from: config.values['bind-source-addr'],
  };
  try {
    return new RespClient((onReady) => dial(address, onReady), events);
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

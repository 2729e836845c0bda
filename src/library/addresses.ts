/** The ports and the URL of a listening server, as `RespdServer` reports them. */
import { isIPv6 } from 'node:net';
import type { Server } from '../app/server.js';
import { reachableAt } from '../server/network/listeners.js';
import type { OpenServer } from './open-server.js';
import type { RespdServer } from './server-types.js';

export type Addresses = Pick<RespdServer, 'port' | 'tlsPort' | 'httpPort' | 'url'>;

/** @param hasTlsOption `tls: true`, under which `port` is the TLS port unless there is a plain one */
export function addressesOf(
  { server, web }: Pick<OpenServer, 'server' | 'web'>,
  hasTlsOption: boolean,
): Addresses {
  const { tlsPort } = server;
  const port = server.port || (hasTlsOption ? tlsPort : 0);
  return { port, tlsPort, httpPort: web.port, url: urlOf(server) };
}

function urlOf(server: Server): string {
  const { requirepass, unixsocket } = server.config.values;
  const password = encodeURIComponent(requirepass);
  const network = server.network.listeners().find(({ port }) => port !== 0);
  if (network === undefined && unixsocket) {
    return `unix://${unixsocket}${password && `?password=${password}`}`;
  }
  const host = reachableAt(network?.addresses ?? []);
  const scheme = network?.kind === 'tls' ? 'rediss' : 'redis';
  return `${scheme}://${password && `:${password}@`}${isIPv6(host) ? `[${host}]` : host}:${network?.port ?? 0}`;
}

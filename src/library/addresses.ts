/** The ports and the URL of a listening server, as `RespdServer` reports them. */
import type { Server } from '../app/server.js';
import { reachableAt } from '../server/network/listeners.js';
import { bracketed } from '../text/host-port.js';
import type { HttpPort } from '../web/http-port.js';
import type { RespdServer } from './server-types.js';

export type Addresses = Pick<RespdServer, 'port' | 'tlsPort' | 'httpPort' | 'url'>;

/** @param hasTlsOption `tls: true`, under which `port` is the TLS port unless there is a plain one */
export function addressesOf(server: Server, web: HttpPort, hasTlsOption: boolean): Addresses {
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
  return tcpUrl(network?.kind === 'tls', password, network?.addresses ?? [], network?.port ?? 0);
}

/** The URL of `synchronous-port`, or ''. */
export function groupUrlOf({ config: { values } }: Server): string {
  const { bind, requirepass, 'synchronous-port': port, 'tls-port': tlsPort } = values;
  return port === 0 ? '' : tcpUrl(tlsPort !== 0, encodeURIComponent(requirepass), bind, port);
}

function tcpUrl(isTls: boolean, password: string, bind: readonly string[], port: number): string {
  // redis-cli sends an empty user name as it is.
  const login = password && `default:${password}@`;
  return `${isTls ? 'rediss' : 'redis'}://${login}${urlHost(bind)}:${port}`;
}

export function urlHost(bind: readonly string[]): string {
  return bracketed(reachableAt(bind));
}

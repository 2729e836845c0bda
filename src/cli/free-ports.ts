/**
 * `--port any` and the like. Once the system has chosen the ports, they become the configuration,
 * so the server behaves as if it had been given their numbers.
 */
import type { Server } from '../app/server.js';
import type { HttpPort } from '../web/http-port.js';

/** @param freePorts the server's set, which is emptied so that port 0 means "disabled" again */
export function keepChosenPorts(server: Server, web: HttpPort, freePorts: Set<string>): void {
  const { cluster, config } = server;
  if (cluster && freePorts.has(config.values['tls-cluster'] ? 'tls-port' : 'port'))
    config.force('cluster-port', cluster.busPort);
  if (freePorts.delete('port')) config.force('port', server.port);
  if (freePorts.delete('tls-port')) config.force('tls-port', server.tlsPort);
  if (freePorts.delete('http-port')) web.keepPort();
}

/** Listens on the cluster bus port, with TLS if `tls-cluster` is set. */
import type { TlsOptions } from 'node:tls';
import { descriptorOf } from '../../platform/socket-handles.js';
import { BUS_PORT_OFFSET } from '../../server/api/cluster/cluster.js';
import type { Log } from '../../server/api/log.js';
import { networkPeer, type Peer } from '../../server/clients/peers.js';
import { StreamTransport } from '../../server/clients/stream-transport.js';
import type { Transport } from '../../server/clients/transport.js';
import type { ServerClock } from '../../server/clock/clock.js';
import type { Config } from '../../server/config/config.js';
import { PortListener, reachableAt } from '../../server/network/listeners.js';
import type { Network } from '../../server/network/network.js';
import { handshakeFailure, TlsAcceptor } from '../../server/network/tls/acceptor.js';
import { acceptorSettings } from '../../server/network/tls/settings.js';
import { ListenError } from '../../server/startup-errors.js';

const MAX_PORT = 65535;

export interface BusListenerParts {
  readonly clock: ServerClock;
  readonly config: Config;
  readonly log: Log;
  readonly network: Network;
  /** Whether the listening socket keeps the process alive. */
  readonly keepsProcess: boolean;
  onConnection(transport: Transport, peer: Peer): void;
}

const PROTECTED = 'cluster-bus-port-protected-mode';

export class BusListener {
  private readonly listener: PortListener;
  private readonly acceptor: TlsAcceptor;

  constructor(private readonly parts: BusListenerParts) {
    const { clock, config, keepsProcess, log, onConnection } = parts;
    this.acceptor = new TlsAcceptor({
      clock,
      onConnection,
      onFailed: (peer, words) => log.warning(handshakeFailure(peer, words)),
    });
    parts.network.onCertificates = (options) => this.configureTls(options);
    config.onChange([PROTECTED, 'tls-cluster'], (now, before) => {
      if (!now[PROTECTED] || now['tls-cluster']) return undefined;
      return before[PROTECTED]
        ? `can't disable tls-cluster while ${PROTECTED} is enabled`
        : `can't enable ${PROTECTED} while tls-cluster is disabled`;
    });
    this.listener = new PortListener({
      kind: 'cluster',
      keepsProcess,
      log,
      onSocket: (socket) => {
        const peer = networkPeer(socket);
        if (config.values['tls-cluster']) this.acceptor.accept(socket, peer);
        else onConnection(new StreamTransport(socket, descriptorOf(socket)), peer);
      },
    });
  }

  /** The bound port, or 0 if not listening. */
  get port(): number {
    return this.listener.port;
  }

  /** An address at which local processes can reach the bus. */
  get address(): { host: string; port: number } {
    return { host: reachableAt(this.listener.addresses), port: this.port };
  }

  /**
   * Starts listening. If the client port is ephemeral (0), so is the bus port. @throws ListenError
   */
  async open(): Promise<void> {
    const { config, log } = this.parts;
    const { values } = config;
    const clientPort = values['tls-cluster'] ? values['tls-port'] : values.port;
    const port = values['cluster-port'] || (clientPort && clientPort + BUS_PORT_OFFSET);
    if (port > MAX_PORT) {
      const reason = `the cluster bus needs a port ${BUS_PORT_OFFSET} above ${clientPort}. Use a lower port, or set cluster-port`;
      log.warning(`Port number too high: ${reason}.`);
      throw new ListenError(`port ${port}`, reason, 'cluster', { port });
    }
    await this.listener.listen({ bind: values.bind, port });
  }

  /**
   * Certificates are the only authentication on the bus, so they are required regardless of
   * `tls-auth-clients`.
   */
  private configureTls(options: TlsOptions): void {
    const values = { ...this.parts.config.values, 'tls-auth-clients': 'yes' as const };
    if (values['tls-cluster']) this.acceptor.use(acceptorSettings(options, values));
  }

  async close(): Promise<void> {
    this.acceptor.close();
    await this.listener.close();
  }
}

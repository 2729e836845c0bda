/**
 * Adapts the server's configuration to `ClusterSettings`, with getters so that CONFIG SET takes
 * effect at once.
 */
import type { Config } from '../server/config/config.js';
import type { ClusterSettings } from './state/outside.js';

/** The server's client ports, 0 if not listening. */
interface OwnPorts {
  readonly port: number;
  readonly tlsPort: number;
}

export function clusterSettings(
  { values }: Config,
  ports: OwnPorts,
  bus: { readonly port: number },
): ClusterSettings {
  return {
    get nodeTimeoutMs() {
      return values['cluster-node-timeout'];
    },
    get manualFailoverTimeoutMs() {
      return values['cluster-manual-failover-timeout'];
    },
    get pingIntervalMs() {
      return values['cluster-ping-interval'];
    },
    get replicaPingPeriodMs() {
      return values['repl-ping-replica-period'] * 1000;
    },
    get validityFactor() {
      return values['cluster-replica-validity-factor'];
    },
    get migrationBarrier() {
      return values['cluster-migration-barrier'];
    },
    get allowsMigration() {
      return values['cluster-allow-replica-migration'];
    },
    get needsFullCoverage() {
      return values['cluster-require-full-coverage'];
    },
    get neverFailsOver() {
      return values['cluster-replica-no-failover'];
    },
    get usesTls() {
      return values['tls-cluster'];
    },
    announced: {
      get ip() {
        return values['cluster-announce-ip'] ?? '';
      },
      get port() {
        return values['cluster-announce-port'] || ports.port;
      },
      get tlsPort() {
        return values['cluster-announce-tls-port'] || ports.tlsPort;
      },
      get busPort() {
        return values['cluster-announce-bus-port'] || bus.port;
      },
      get hostname() {
        return values['cluster-announce-hostname'] ?? '';
      },
      get nodeName() {
        return values['cluster-announce-human-nodename'] ?? '';
      },
      get clientAddress() {
        return {
          ipv4: values['cluster-announce-client-ipv4'] ?? '',
          ipv6: values['cluster-announce-client-ipv6'] ?? '',
          port: values['cluster-announce-client-port'],
          tlsPort: values['cluster-announce-client-tls-port'],
        };
      },
    },
  };
}

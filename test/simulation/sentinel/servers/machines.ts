/** Whole servers in a Sentinel deployment. What each would save in its config file survives it. */
import { readDirectives, writeDirectives } from '../../../../src/sentinel/directives.js';
import type { Group } from '../../../../src/sentinel/state/group.js';
import type { Network } from '../../network.js';
import { SERVER_PORT, WholeServer } from '../../whole-server.js';
import type { Host } from '../../world.js';

export const DOWN_AFTER_MS = 2000;
const FAILOVER_TIMEOUT_MS = 5000;

export class DataServer extends WholeServer {
  constructor(network: Network, host: Host, appendonly: boolean) {
    super(network, host, {
      appendonly,
      appendfsync: 'always',
      databases: 1,
      'repl-diskless-sync-delay': 0,
      'repl-ping-replica-period': 1,
      'repl-timeout': 5,
      'replica-announce-port': SERVER_PORT,
    });
  }

  override start(): void {
    super.start();
    saveRoleOnRewrite(this);
  }
}

/** Lets CONFIG REWRITE in the current process keep the role for the next. */
export function saveRoleOnRewrite(machine: WholeServer): void {
  const { config } = machine.server;
  config.rewriter = () => {
    const { hosts } = machine.host.world;
    machine.master = hosts.find(({ address }) => address === config.values.replicaof?.host);
    return undefined;
  };
}

export class SentinelServer extends WholeServer {
  private file: (readonly string[])[];

  constructor(network: Network, host: Host, master: Host) {
    super(network, host, { databases: 1 }, true);
    this.file = [
      `monitor m ${master.address} ${SERVER_PORT} 2`,
      `down-after-milliseconds m ${DOWN_AFTER_MS}`,
      `failover-timeout m ${FAILOVER_TIMEOUT_MS}`,
      `announce-ip ${host.address}`,
      `announce-port ${SERVER_PORT}`,
    ].map((line) => line.split(' '));
  }

  override start(): void {
    super.start();
    const { state, store } = this.server.sentinel!;
    readDirectives(state, this.file);
    // The other sections of INFO have the real process's memory and CPU time.
    const ask = state['infos'].ask.bind(state['infos']);
    state['infos'].ask = (server) => ask(server, true);
    store['write'] = async () => {
      this.file = writeDirectives(state.view).map(({ words }) => words);
      return true;
    };
  }

  /** The server that it names as the master. */
  masterAmong<T extends WholeServer>(servers: readonly T[]): T {
    return servers.find(({ host }) => host.address === this.group.currentMaster.address.host)!;
  }

  get group(): Group {
    return this.server.sentinel!.state.view.groups.get('m')!;
  }
}

/** One node of a cluster, group or Sentinel deployment: a server with a name, a role and its place in the network. */
import type { Server } from '../../app/server.js';
import { reachableAt } from '../../server/network/listeners.js';
import { bracketed } from '../../text/host-port.js';
import type { EmbeddedServer } from '../embedded-server.js';
import { summarizeAs } from '../summaries.js';
import type { RespdNode } from './types.js';

export class Member implements RespdNode {
  host = '';
  port = 0;
  /** The ports that other nodes connect to. 0 means that the node has no such port. */
  ports = { port: 0, tlsPort: 0, busPort: 0 };
  /** The nodes on the other side of a partition. */
  readonly unreachable = new Set<Member>();

  constructor(
    readonly name: string,
    readonly server: EmbeddedServer,
    private readonly all: readonly Member[],
  ) {
    summarizeAs(this, 'RespdNode', () => {
      const { host, port, role, state } = this;
      return { name, host, port, role, state };
    });
  }

  /** The node's line in the summary of its deployment. */
  get summary(): string {
    return `${this.name} at ${bracketed(this.host)}:${this.port}: ${this.role}, ${this.state}`;
  }

  get core(): Server {
    return this.server.core;
  }

  get state(): RespdNode['state'] {
    return this.server.state;
  }

  get role(): RespdNode['role'] {
    if (this.core.sentinel !== undefined) return 'sentinel';
    return this.core.config.values.replicaof === null ? 'master' : 'replica';
  }

  /** Whether this node is a replica of the given master, and its sync is complete. */
  follows({ port }: Member): boolean {
    const { master } = this.core.replication;
    return master?.port === port && master.state === 'connected';
  }

  private reachable(nodeId: string): Member | undefined {
    const node = this.all.find(({ core }) => core.cluster?.reports.myId === nodeId);
    return node?.state === 'running' && !this.unreachable.has(node) ? node : undefined;
  }

  onListening(): void {
    const { cluster, config, port, tlsPort } = this.core;
    if (cluster !== undefined) cluster.sibling = (id) => this.reachable(id)?.core.cluster;
    const host = reachableAt(config.values.bind);
    this.host = host === 'localhost' ? '127.0.0.1' : host;
    this.port = (config.values['tls-replication'] && tlsPort) || port;
    this.ports = { port, tlsPort, busPort: cluster?.state.view.settings.announced.busPort ?? 0 };
  }
}

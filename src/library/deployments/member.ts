/** One node of a cluster or Sentinel deployment: an `Instance` with a name, a role and its place in the network. */
import type { ManualClock } from '../../server/clock/clock.js';
import { reachableAt } from '../../server/network/listeners.js';
import { Instance } from '../instance.js';
import type { Surroundings } from '../open-server.js';
import type { StartOptions } from '../own-options.js';
import { RunningServer } from '../running-server.js';
import type { RespdNode } from './types.js';

export class Member extends Instance implements RespdNode {
  host = '';
  port = 0;
  /** The ports that other nodes connect to. 0 means that the node has no such port. */
  ports = { port: 0, tlsPort: 0, busPort: 0 };
  readonly name: string;
  readonly server = new RunningServer(this);
  /** The nodes on the other side of a partition. */
  readonly unreachable = new Set<Member>();

  constructor(
    options: StartOptions,
    among: Surroundings,
    private readonly all: readonly Member[],
  ) {
    super(options, among);
    this.name = among.name;
  }

  get manualClock(): ManualClock | undefined {
    return this.open.manual;
  }

  get role(): RespdNode['role'] {
    if (this.inside.sentinel !== undefined) return 'sentinel';
    return this.inside.config.values.replicaof === null ? 'master' : 'replica';
  }

  /** Whether this node is a replica of the given master, and its sync is complete. */
  follows({ port }: Member): boolean {
    const { master } = this.inside.replication;
    return master?.port === port && master.state === 'connected';
  }

  private reachable(nodeId: string): Member | undefined {
    const node = this.all.find(({ inside }) => inside.cluster?.reports.myId === nodeId);
    return node?.state === 'running' && !this.unreachable.has(node) ? node : undefined;
  }

  override async listen(): Promise<void> {
    await super.listen();
    const { cluster, config, port, tlsPort } = this.inside;
    if (cluster !== undefined) cluster.sibling = (id) => this.reachable(id)?.inside.cluster;
    const host = reachableAt(config.values.bind);
    this.host = host === 'localhost' ? '127.0.0.1' : host;
    this.port = (config.values['tls-replication'] && tlsPort) || port;
    this.ports = { port, tlsPort, busPort: this.busPort };
  }
}

/**
 * One node of a cluster or Sentinel deployment, across all its restarts. The state that a real node keeps in
 * files (data, nodes.conf, sentinel.conf) is carried over in memory.
 */
import type { Server } from '../../app/server.js';
import { writeNodes } from '../../cluster/nodes-file.js';
import { readDirectives, writeDirectives } from '../../sentinel/directives.js';
import type { ManualClock } from '../../server/clock.js';
import { reachableAt } from '../../server/network/listeners.js';
import { abandon, type OpenServer, openServer, type Surroundings } from '../open-server.js';
import type { StartOptions } from '../own-options.js';
import { RunningServer } from '../running-server.js';
import type { Fault } from '../server-types.js';
import type { DataCopy } from '../testing/data-copy.js';
import type { RespdNode } from './types.js';

export class Member implements RespdNode {
  host = '';
  port = 0;
  /** The ports that other nodes connect to. 0 means that the node has no such port. */
  ports = { port: 0, tlsPort: 0, busPort: 0 };
  server: RunningServer = undefined!;
  /** The fault that holds the node's clients while it is paused. */
  pause: Fault | undefined = undefined;
  /** The nodes on the other side of a partition. */
  readonly unreachable = new Set<Member>();
  private open: OpenServer = undefined!;
  /** The data of a killed master, for its restart. A replica syncs from its master instead. */
  private data: DataCopy | undefined = undefined;

  constructor(
    private options: StartOptions,
    private readonly among: Surroundings,
  ) {}

  get name(): string {
    return this.among.name;
  }

  get inside(): Server {
    return this.open.server;
  }

  get manualClock(): ManualClock | undefined {
    return this.open.manual;
  }

  get role(): RespdNode['role'] {
    if (this.among.isSentinel) return 'sentinel';
    return this.inside.config.values.replicaof === null ? 'master' : 'replica';
  }

  get state(): RespdNode['state'] {
    if (this.inside.isStopped) return 'killed';
    return this.pause === undefined ? 'running' : 'paused';
  }

  /** Whether this node is a replica of the given master, and its sync is complete. */
  follows({ port }: Member): boolean {
    const { master } = this.inside.replication;
    return master?.port === port && master.state === 'connected';
  }

  async listen(): Promise<void> {
    this.open = await openServer(this.options, this.among);
    this.server = new RunningServer(this.open);
    const { cluster, config, port, tlsPort } = this.inside;
    const busPort = cluster?.state.view.settings.announced.busPort ?? 0;
    const host = reachableAt(config.values.bind);
    this.host = host === 'localhost' ? '127.0.0.1' : host;
    this.port = (config.values['tls-replication'] && tlsPort) || port;
    this.ports = { port, tlsPort, busPort };
    const ports = { port: port || undefined, 'tls-port': tlsPort, 'cluster-port': busPort };
    this.options = { ...this.options, ...ports, 'http-port': this.server.httpPort };
  }

  begin(): void {
    this.inside.begin();
    // Connect to the master now: with a manual clock, the cron does not run until time is advanced.
    this.inside.replication.link.cron();
  }

  async kill(): Promise<void> {
    if (this.state !== 'killed' && this.role === 'master') this.data = this.server.snapshot();
    await this.close();
  }

  async restart(): Promise<void> {
    await this.kill();
    const { clock, cluster, config, sentinel } = this.inside;
    const replicaof = cluster === undefined ? config.values.replicaof : null;
    this.options = { ...this.options, replicaof, startMs: clock.now() };
    await this.listen();
    if (cluster !== undefined) this.inside.cluster!.restore(writeNodes(cluster.state.view));
    if (sentinel !== undefined) {
      const { state } = this.inside.sentinel!;
      Object.assign(state.view.periods, sentinel.state.view.periods);
      readDirectives(
        state,
        writeDirectives(sentinel.state.view).map(({ words }) => words),
      );
    }
    this.data?.putBack(this.server.direct, clock.now() - this.data.takenMs);
    this.data = undefined;
    this.begin();
  }

  close(): Promise<void> {
    this.pause = undefined;
    return abandon(this.open);
  }
}

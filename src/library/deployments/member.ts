/** One node of an installation, over all its restarts. What others keep in files, it keeps in memory. */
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
  /** All ports at which others reach it; 0: it has none of that kind. */
  ports = { port: 0, tlsPort: 0, busPort: 0 };
  server: RunningServer = undefined!;
  /** Holds its clients while it is paused. */
  pause: Fault | undefined = undefined;
  /** The nodes that it is cut off from. */
  readonly unreachable = new Set<Member>();
  private open: OpenServer = undefined!;
  /** Of a master that was killed. A replica gets its master's. */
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

  /** Whether it has this master's data, and gets its writes. */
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
    // Not with the first run of the cron, which a manual clock holds back.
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

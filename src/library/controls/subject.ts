/** What the test controls act on: one server, a cluster or a Sentinel deployment, behind one interface. */
import type { CommandSpec } from '../../server/api/command.js';
import { createServer } from '../create-server.js';
import { createCluster } from '../deployments/cluster.js';
import { createSentinels } from '../deployments/sentinels.js';
import type { RespdCluster, RespdSentinels } from '../deployments/types.js';
import { EXTRA_COMMANDS } from '../open-server.js';
import type { Plan } from '../remote/descriptor.js';
import type { RunningServer } from '../running-server.js';
import { DataCopy } from '../testing/data-copy.js';
import { nextTurn } from '../until.js';

export class Subject {
  /** @param servers all nodes; the first starts as a master */
  private constructor(
    readonly servers: readonly RunningServer[],
    readonly deployment?: RespdCluster | RespdSentinels,
  ) {}

  /** @throws the errors of `createServer` */
  static async start({ kind, options }: Plan, commands: readonly CommandSpec[]): Promise<Subject> {
    const all = { ...options, [EXTRA_COMMANDS]: commands };
    if (kind === 'server') return new Subject([(await createServer(all)) as RunningServer]);
    const deployment = await (kind === 'cluster' ? createCluster(all) : createSentinels(all));
    const servers = deployment.nodes.map(({ server }) => server as RunningServer);
    return new Subject(servers, deployment);
  }

  /** The server or the deployment, for the methods that both have. */
  get whole(): RunningServer | RespdCluster | RespdSentinels {
    return this.deployment ?? this.servers[0]!;
  }

  /** All servers other than Sentinels. */
  get dataServers(): RunningServer[] {
    return this.servers.filter((_, i) => this.deployment?.nodes[i]?.role !== 'sentinel');
  }

  get masters(): readonly RunningServer[] {
    const { deployment } = this;
    if (deployment === undefined) return this.servers;
    const nodes = 'masters' in deployment ? deployment.masters : [deployment.master];
    return nodes.map(({ server }) => server as RunningServer);
  }

  snapshot(): DataCopy {
    const [first, ...others] = this.masters.map(({ direct }) => direct.idleServer);
    return new DataCopy(first!, others);
  }

  restore(copy: DataCopy): void {
    const { masters } = this;
    if (masters.length === 1) {
      masters[0]!.restore(copy);
      return;
    }
    const shards = masters.map(({ direct }) => direct);
    copy.distribute(shards, Math.floor(shards[0]!.server.clock.now()) - copy.takenMs);
  }

  /** Ends all outages and partitions, before the data is replaced. */
  async recover(): Promise<void> {
    await this.deployment?.heal();
    for (const server of this.servers) await revive(server);
    await this.deployment?.settled();
    // Commands that were held must run now.
    await nextTurn();
    await nextTurn();
  }
}

async function revive(server: RunningServer): Promise<void> {
  await server.resume();
  try {
    server.call('PING');
  } catch {
    // The server was killed or shut down, or is stuck in a script. Its data need not survive a script
    // that has written half of it.
    await server
      .restart()
      .catch((error) => server.restart({ data: false }).catch(() => Promise.reject(error)));
  }
}

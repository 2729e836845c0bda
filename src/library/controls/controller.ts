/**
 * What the test controls act on: one server, a cluster or a Sentinel deployment, with the faults,
 * snapshots, recordings and slot migrations that clients refer to.
 */
import type { LocalCluster } from '../deployments/cluster.js';
import type { LocalSentinels } from '../deployments/sentinels.js';
import type { SlotMove } from '../deployments/types.js';
import type { EmbeddedServer } from '../embedded-server.js';
import type { Fault } from '../server-types.js';
import { DataCopy } from '../testing/data-copy.js';
import { nextTurn } from '../until.js';

/** Values under increasing IDs. */
class Registry<Value> extends Map<number, Value> {
  private lastId = 0;

  add(value: Value): number {
    this.set(++this.lastId, value);
    return this.lastId;
  }

  /** @returns undefined if the value has been deleted @throws RangeError for an ID that was never issued */
  find(id: number): Value | undefined {
    if (id < 1 || id > this.lastId) throw new RangeError(`There is no such ID: ${id}.`);
    return this.get(id);
  }
}

export class Controller {
  readonly snapshots = new Map<string, DataCopy>();
  readonly recordings = new Registry<string[][]>();
  readonly slotMoves = new Registry<SlotMove>();
  private readonly faults = new Registry<Fault[]>();

  /** Returns the data that `reset` restores, if there is any. */
  initial: (() => Promise<DataCopy>) | undefined = undefined;
  /** Whether `reset` makes the first node the Sentinels' master again, because REDIS_URL names it. */
  failsBack = false;

  constructor(readonly target: EmbeddedServer | LocalCluster | LocalSentinels) {}

  get deployment(): LocalCluster | LocalSentinels | undefined {
    return 'nodes' in this.target ? this.target : undefined;
  }

  /** All nodes. The first starts as a master. */
  get servers(): EmbeddedServer[] {
    return 'nodes' in this.target ? this.target.nodes.map(({ server }) => server) : [this.target];
  }

  /** All servers other than Sentinels. */
  get dataServers(): EmbeddedServer[] {
    return this.servers.filter((_, i) => this.deployment?.nodes[i]?.role !== 'sentinel');
  }

  get masters(): readonly EmbeddedServer[] {
    const { deployment } = this;
    if (deployment === undefined) return this.servers;
    const nodes = 'masters' in deployment ? deployment.masters : [deployment.master];
    return nodes.map(({ server }) => server);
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

  /** @returns the ID of the fault */
  inject(servers: readonly EmbeddedServer[], add: (server: EmbeddedServer) => Fault): number {
    return this.faults.add(servers.map(add));
  }

  endFault(id: number): void {
    for (const fault of this.faults.find(id) ?? []) fault.end();
    this.faults.delete(id);
  }

  endFaults(): void {
    for (const id of this.faults.keys()) this.endFault(id);
  }

  async finishSlotMove(id: number): Promise<void> {
    const move = this.slotMoves.find(id);
    this.slotMoves.delete(id);
    await move?.finish();
  }

  async reset(): Promise<void> {
    const { deployment } = this;
    const initial = await this.initial?.();
    this.endFaults();
    await deployment?.heal();
    for (const server of this.servers) await revive(server);
    await deployment?.settled();
    if (this.failsBack && deployment && 'failBack' in deployment) await deployment.failBack();
    // Commands that were held must run now.
    await nextTurn();
    await nextTurn();
    for (const id of this.slotMoves.keys()) await this.finishSlotMove(id);
    if (initial !== undefined) return this.restore(initial);
    this.target.flush();
    for (const { core, direct } of this.masters) {
      if (core.config.values['test-reset-keeps-functions']) continue;
      if ((direct.run(['FUNCTION', 'LIST']) as unknown[]).length > 0)
        direct.run(['FUNCTION', 'FLUSH']);
    }
  }
}

async function revive(server: EmbeddedServer): Promise<void> {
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

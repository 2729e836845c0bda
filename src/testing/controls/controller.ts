/**
 * What the test controls act on: one server, a cluster, a group or a Sentinel deployment, with the faults,
 * snapshots, recordings and slot migrations that clients refer to.
 */
import type { LocalCluster } from '../../library/deployments/cluster.js';
import type { LocalGroup } from '../../library/deployments/elected-group.js';
import type { LocalSentinels } from '../../library/deployments/sentinels.js';
import type { SlotMove } from '../../library/deployments/types.js';
import type { EmbeddedServer } from '../../library/embedded-server.js';
import type { DataCopy } from '../../library/helpers/data-copy.js';
import type { Fault } from '../../library/server-types.js';

type LocalDeployment = LocalCluster | LocalGroup | LocalSentinels;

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

  constructor(readonly target: EmbeddedServer | LocalDeployment) {}

  get deployment(): LocalDeployment | undefined {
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
    return this.deployment?.masters.map(({ server }) => server) ?? this.servers;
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

  /** Also forgets the faults and slot migrations, which the target ends. */
  reset(): Promise<void> {
    this.faults.clear();
    this.slotMoves.clear();
    return this.target.reset();
  }
}

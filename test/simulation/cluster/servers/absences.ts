/**
 * The fault 'absence': two partitions in a row. Some servers of a shard are cut off, and slots are migrated
 * to that shard meanwhile. Then they return, and its other servers are cut off.
 */
import type { Fault, Faults } from '../../faults.js';
import type { Host, World } from '../../world.js';
import { TIMEOUT_MS } from '../layout.js';
import type { ClusterServer } from './cluster-server.js';

export class Absences {
  count = 0;
  private isStopped = false;
  /** The end of one partition would heal the paths of another. */
  private freeUs = 0;

  constructor(
    private readonly world: World,
    private readonly servers: readonly ClusterServer[],
    private readonly faults: Faults,
  ) {}

  /** @param migrate starts a migration to a server's master, as that server knows it */
  begin(
    shard: readonly ClusterServer[],
    { atMs }: Fault,
    migrate: (server: ClusterServer) => void,
  ): void {
    const { world } = this;
    const draws = world.draws(`absence at ${atMs}`);
    const staying = draws.pick(shard);
    const first = shard.filter((server) => server !== staying && draws.chance(0.5));
    if (world.nowUs < this.freeUs || first.length === 0) return;
    const second = shard.filter((server) => !first.includes(server));
    const firstMs = draws.between(TIMEOUT_MS, 4 * TIMEOUT_MS);
    const secondMs = draws.between(2 * TIMEOUT_MS, 4 * TIMEOUT_MS);
    const untilSecondMs = firstMs + draws.pick([0, 0, 10, 200]);
    this.freeUs = world.nowUs + 1000 * (untilSecondMs + secondMs);
    this.count++;
    this.cutOff(first, firstMs);
    this.after(draws.between(0, firstMs), () => migrate(staying));
    this.after(untilSecondMs, () => this.cutOff(second, secondMs));
  }

  stop(): void {
    this.isStopped = true;
  }

  private cutOff(side: readonly ClusterServer[], ms: number): void {
    const ways: [Host, Host][] = [];
    for (const { host } of side) {
      for (const other of this.servers)
        if (!side.includes(other)) ways.push([host, other.host], [other.host, host]);
    }
    const names = side.map(({ host }) => host.name).join();
    this.world.milestone(undefined, `--- cut off ${names}, ${ms} ms`);
    this.faults.cutFor(ms, ways);
  }

  private after(ms: number, act: () => void): void {
    this.world.after(1000 * ms, undefined, 'fault', () => this.isStopped || act());
  }
}

/**
 * The fault 'split': a partition that begins at a chosen step of a migration, and may last long enough
 * for a failover. It cuts off either side, both, their replicas too, or only the link between them, in
 * one or both directions. Sometimes a side restarts as well.
 */
import type { Fault, Faults } from '../../faults.js';
import { Draws } from '../../random.js';
import type { Host } from '../../world.js';
import { TIMEOUT_MS } from '../layout.js';
import type { ClusterServer } from './cluster-server.js';

const STEPS = ['snapshotting', 'failover-paused', 'failover-granted', 'claimed', 'claimed', 'lost'];
const DELAYS_US = [0, 0, 300, 2000, 10_000];

export class Splits {
  count = 0;
  private armed: { isDue(): boolean; begin(): void } | undefined = undefined;
  private isStopped = false;
  /** The end of one partition would heal the paths of another. */
  private freeUs = 0;

  constructor(
    private readonly servers: readonly ClusterServer[],
    private readonly faults: Faults,
  ) {}

  arm(source: ClusterServer, targetId: string, { atMs }: Fault): void {
    const target = this.servers.find(({ view }) => view.myself.id === targetId)!;
    const { world } = source.host;
    const draws = new Draws(world.seed, `split at ${atMs}`);
    const step = draws.pick(STEPS);
    const [had, targetHad] = [source, target].map(({ view }) => view.myself.slotCount);
    this.armed = {
      isDue() {
        if (step === 'claimed') return target.view.myself.slotCount > targetHad;
        if (step === 'lost') return source.view.myself.slotCount < had;
        return source.cluster.moves['running'].some(({ state }) => state === step);
      },
      begin: () =>
        world.after(draws.fraction() * draws.pick(DELAYS_US), undefined, 'fault', () => {
          if (!this.isStopped && world.nowUs > this.freeUs) this.split(source, target, draws);
        }),
    };
  }

  /** After each turn of a server. */
  look(): void {
    if (!this.armed?.isDue()) return;
    this.armed.begin();
    this.armed = undefined;
  }

  stop(): void {
    this.isStopped = true;
  }

  private split(source: ClusterServer, target: ClusterServer, draws: Draws): void {
    const { servers } = this;
    const side = draws.pick([[source], [target], [source, target]]).flatMap((master) => {
      const shard = servers.filter(({ view }) => view.shardMaster.id === master.view.myself.id);
      return draws.chance(0.3) ? shard : [master];
    });
    const others = draws.pick([
      servers,
      servers,
      [source, target],
      servers.filter(() => draws.chance(0.6)),
    ]);
    const rest = others.filter((server) => !side.includes(server));
    const way = draws.pick(['<->', '<->', '<->', '->', '<-']);
    const ways: [Host, Host][] = [];
    for (const { host } of side) {
      for (const other of rest) {
        if (way.endsWith('>')) ways.push([host, other.host]);
        if (way.startsWith('<')) ways.push([other.host, host]);
      }
    }
    const ms = draws.between(TIMEOUT_MS / 2, 4 * TIMEOUT_MS);
    const names = (group: ClusterServer[]) => group.map(({ host }) => host.name).join();
    source.host.world.milestone(
      undefined,
      `--- cut ${names(side)} ${way} ${names(rest)}, ${ms} ms`,
    );
    this.faults.cutFor(ms, ways);
    this.freeUs = source.host.world.nowUs + 1000 * ms;
    this.count++;
    if (!draws.chance(0.25)) return;
    const victim = draws.pick([source, target]);
    victim.dies(draws.chance(0.5));
    victim.startsAfter(draws.about(TIMEOUT_MS / 2));
  }
}

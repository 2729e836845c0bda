/**
 * The fault 'split': a partition that begins at a chosen step of a handover, and may last long
 * enough for a failover. It cuts off either party, both, their allies too, or only the link between
 * them, in one or both directions. Sometimes a party restarts as well.
 */
import type { Faults } from './faults.js';
import type { Draws } from './random.js';
import type { WholeServer } from './whole-server.js';
import type { Host } from './world.js';

const DELAYS_US = [0, 0, 300, 2000, 10_000];

export interface Stage<Server> {
  readonly servers: readonly Server[];
  readonly faults: Faults;
  /** How long it takes to notice a failure. */
  readonly timeoutMs: number;
  /** A party, and the servers that may be cut off with it. */
  withAllies(party: Server, draws: Draws): Server[];
  restart(party: Server, draws: Draws): void;
}

export class Splits<Server extends WholeServer> {
  count = 0;
  private armed: { isDue(): boolean; begin(): void } | undefined = undefined;
  private isStopped = false;
  /** The end of one partition would heal the paths of another. */
  private freeUs = 0;

  constructor(private readonly stage: Stage<Server>) {}

  arm(source: Server, target: Server, draws: Draws, isDue: () => boolean): void {
    const { world } = source.host;
    this.armed = {
      isDue,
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

  private split(source: Server, target: Server, draws: Draws): void {
    const { faults, restart, servers, timeoutMs, withAllies } = this.stage;
    const side = draws
      .pick([[source], [target], [source, target]])
      .flatMap((party) => (draws.chance(0.3) ? withAllies(party, draws) : [party]));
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
    const ms = draws.between(timeoutMs / 2, 4 * timeoutMs);
    const names = (group: Server[]) => group.map(({ host }) => host.name).join();
    source.host.world.milestone(
      undefined,
      `--- cut ${names(side)} ${way} ${names(rest)}, ${ms} ms`,
    );
    faults.cutFor(ms, ways);
    this.freeUs = source.host.world.nowUs + 1000 * ms;
    this.count++;
    if (draws.chance(0.25)) restart(draws.pick([source, target]), draws);
  }
}

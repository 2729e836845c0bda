/**
 * Three to seven Sentinels monitor one to three masters. All masters start on one machine, which
 * dies, so they fail together. safety.ts has the invariants. At the end (S6) the Sentinels must
 * agree on one live master per group, and the other servers must replicate it. Meanwhile a client
 * of the servers forges hellos.
 *
 *     start ──> faults ──> even seeds: a majority is healed, and one more master dies ──> all are healed
 */
import { HELLO_CHANNEL } from '../../../src/server/api/replication/replication.js';
import { Faults } from '../faults.js';
import { Draws } from '../random.js';
import type { Scenario } from '../scenario.js';
import { Violation, type World } from '../world.js';
import { sentinelBugs } from './bugs.js';
import { DataHost } from './data-host.js';
import { Lines } from './lines.js';
import { Safety } from './safety.js';
import { SENTINEL_PORT, Watcher } from './watcher.js';

const LENGTH_MS = 8000;
const DOWN_AFTER_MS = 1000;
const TIMEOUT_MS = 3000;
/** Allows for a TILT, an earlier attempt and a lost election. */
const NAMED_MS = DOWN_AFTER_MS + 15_000 + 5000 + 2 * 2 * TIMEOUT_MS;
/**
 * A master that has become a replica is SDOWN only after two INFO periods, and may take one more to
 * be noticed.
 */
const DEMOTED_MS = 30_000;
const FOLLOWED_MS = 2 * TIMEOUT_MS + 30_000;
const STEP_MS = 250;
const FORGED_HELLOS = 4;

function sizeOf(seed: number) {
  const draws = new Draws(seed, 'size');
  return {
    sentinels: draws.pick([3, 3, 3, 3, 3, 4, 4, 5, 5, 6, 7]),
    hosts: draws.pick([3, 3, 4]),
    groups: draws.between(1, 3),
  };
}

export const sentinels: Scenario<Watcher> = {
  name: 'sentinel',
  bugs: sentinelBugs,
  servers: 11,
  serversOf: (seed) => sizeOf(seed).sentinels + sizeOf(seed).hosts,
  clients: 0,
  faultKinds: [
    'cut',
    'half',
    'slow',
    'isolate',
    'reset',
    'kill',
    'power',
    'sleep',
    'jump',
    'full',
    'lag',
    'torn',
    'failover',
  ],
  lengthMs: LENGTH_MS,
  async run(world, faults, { bug = () => {}, untilMs = LENGTH_MS }) {
    const run = new Run(world, bug);
    run.faults.schedule(faults, 0);
    world.runPlain(untilMs * 1000);
    if (untilMs === LENGTH_MS && world.failure === undefined) world.attempt(() => run.heal());
    return {
      ...run.safety.counts,
      tornSaves: run.watchers.reduce((sum, each) => sum + each.tornSaves, 0),
    };
  },
};

class Run {
  readonly watchers: Watcher[];
  readonly safety: Safety;
  readonly faults: Faults;
  private readonly hosts: DataHost[];
  private readonly ports: number[];
  private sawDemoted = false;

  constructor(
    private readonly world: World,
    plant: (watcher: Watcher) => void,
  ) {
    const size = sizeOf(world.seed);
    const draws = world.draws('setup');
    const lines = new Lines(world);
    const next = () => world.host(`n${world.hosts.length + 1}`);
    this.watchers = Array.from({ length: size.sentinels }, () => new Watcher(lines, next()));
    this.hosts = Array.from({ length: size.hosts }, () => new DataHost(lines, next()));
    this.ports = Array.from({ length: size.groups }, (_, i) => i + 1);
    this.safety = new Safety(lines, this.watchers, plant);
    const [first, ...others] = this.hosts;
    for (const other of others)
      for (const port of this.ports) other.masters.set(port, first.host.address);
    const file = this.ports.flatMap((port) =>
      this.directives(port, draws.between(1, this.majority)),
    );
    for (const watcher of this.watchers) Object.assign(watcher, { file, witness: this.safety });
    const stations = [...this.watchers, ...this.hosts];
    this.faults = new Faults(lines, stations, world.hosts);
    for (const station of stations) station.start();
    world.at(draws.below(LENGTH_MS * 500), undefined, 'fault', () => first.dies(draws.chance(0.5)));
    for (let i = 0; i < FORGED_HELLOS; i++) this.forgeHello(world.draws(`forged hello ${i}`));
  }

  /** In the name of a real Sentinel, it announces a master that is none, or the last epoch. */
  private forgeHello(draws: Draws): void {
    const { host, id } = draws.pick(this.watchers);
    const port = draws.pick(this.ports);
    const [named, epoch] = draws.chance(0.5)
      ? [draws.pick(this.watchers), 1000]
      : [draws.pick(this.hosts), 10 ** 15 - 1];
    const hello = [
      host.address,
      SENTINEL_PORT,
      id,
      epoch,
      `m${port}`,
      named.host.address,
      port,
      epoch,
    ];
    const server = draws.pick(this.hosts);
    this.world.at(draws.below(LENGTH_MS * 1000), server.host, 'forged hello', () =>
      server.publish(port, HELLO_CHANNEL, hello.join()),
    );
  }

  private get majority(): number {
    return Math.floor(this.watchers.length / 2) + 1;
  }

  private directives(port: number, quorum: number): string[][] {
    const [first, ...others] = this.hosts.map(({ host }) => host.address);
    return [
      `monitor m${port} ${first} ${port} ${quorum}`,
      `down-after-milliseconds m${port} ${DOWN_AFTER_MS}`,
      `failover-timeout m${port} ${TIMEOUT_MS}`,
      ...others.map((address) => `known-replica m${port} ${address} ${port}`),
      ...this.watchers.map(
        ({ host, id }) => `known-sentinel m${port} ${host.address} ${SENTINEL_PORT} ${id}`,
      ),
    ].map((line) => line.split(' '));
  }

  heal(): void {
    const { faults, watchers, world } = this;
    for (const watcher of watchers) watcher.tearsForMs = 0;
    if (world.seed % 2 === 0) {
      const draws = world.draws('majority');
      const broken = [
        ...draws.shuffled(watchers).slice(this.majority),
        this.masterFor(draws.pick(watchers), 1),
      ];
      for (const station of broken) {
        station.staysDown = true;
        station.dies(draws.chance(0.5));
      }
      faults.heal();
      this.demand(NAMED_MS, (port) => this.disagreement(port));
      for (const station of broken) station.staysDown = false;
    }
    faults.heal();
    this.demand(NAMED_MS, (port) => this.disagreement(port));
    this.demand(FOLLOWED_MS, (port) => this.disagreement(port) ?? this.straggler(port));
  }

  /** The time limit starts when the last paused process resumes. */
  private demand(withinMs: number, amiss: (port: number) => string | undefined): void {
    const { world } = this;
    world.milestone(undefined, '=== time counts from here');
    world.runPlain(
      Math.max(...world.hosts.map(({ busyUntilUs, isUp }) => (isUp ? busyUntilUs : 0))),
    );
    this.sawDemoted = false;
    for (let ms = 0; world.failure === undefined; ms += STEP_MS) {
      const found = this.ports.map(amiss).find((text) => text !== undefined);
      if (found === undefined) return;
      if (ms > withinMs + (this.sawDemoted ? DEMOTED_MS : 0)) throw new Violation(`S6: ${found}`);
      world.runPlain(world.nowUs + STEP_MS * 1000);
    }
  }

  private masterFor({ state }: Watcher, port: number): DataHost {
    const { address } = state.view.groups.get(`m${port}`)!.currentMaster;
    return this.hosts.find(({ host }) => host.address === address.host)!;
  }

  private disagreement(port: number): string | undefined {
    const live = this.watchers.filter(({ host }) => host.isUp);
    const named = live.map((watcher) => this.masterFor(watcher, port));
    const [master] = named;
    const isAgreed = master.host.isUp && named.every((other) => other === master);
    if (isAgreed && !master.masters.has(port)) return undefined;
    this.sawDemoted ||= isAgreed;
    return `no master of m${port}: ${live.map(({ host }, i) => `${host.name} names ${named[i].host.name}`).join(', ')}`;
  }

  private straggler(port: number): string | undefined {
    const master = this.masterFor(this.watchers[0], port);
    const other = this.hosts.find(
      (each) => each !== master && each.masters.get(port) !== master.host.address,
    );
    return other && `${other.host.name} does not follow ${master.host.name} at ${port}`;
  }
}

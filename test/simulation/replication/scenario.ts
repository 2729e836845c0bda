/**
 * A master with direct or chained replicas, and clients that write all data types. Occasionally a
 * server's writes are paused, or another server is promoted and the others learn of it with a
 * delay. checks.ts has the invariants, and at the end:
 *
 *     R9  After the faults end, all servers have the same data at the same offset.
 *
 * Some processes cannot load their master's snapshots until the faults end:
 *
 *     R11 Such a replica doubles its pause after each snapshot from the same master.
 */
import type { DirectiveOptions } from '../../../src/server/config/directives/index.js';
import { type Fault, type FaultKind, Faults, machineNames } from '../faults.js';
import { Network } from '../network.js';
import type { Draws } from '../random.js';
import { RandomClient } from '../random-client.js';
import type { Bug, Counts, RunOptions, Scenario } from '../scenario.js';
import { SERVER_PORT, WholeServer } from '../whole-server.js';
import { Violation, type World } from '../world.js';
import { replicationBugs } from './bugs.js';
import { ReplicationChecks } from './checks.js';

const FAULT_KINDS: readonly FaultKind[] = [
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
  'lead',
];
const LENGTH_MS = 15_000;
/** The limit on strings: longer ones cost time and add no coverage. */
const SHORTEST_LIMIT_BYTES = 1_048_576;
/** The start time of clients and faults, in µs. */
const BEGIN_US = 5000;
/** The longest delay until all servers learn of a new master, in µs. */
const RUMOUR_US = 300_000;
/**
 * Each process is paused once: the latest start of the pause in µs, and its longest duration in ms.
 */
const PAUSE_AFTER_US = 10_000_000;
const PAUSE_MS = 1500;
const UNLOADABLE = 'simulated unknown type';
const UNLOADABLE_CHANCE = 0.1;
/** The convergence time allowed after the faults end, in ms. */
const HEALED_MS = 20_000;
/** The number of convergence checks, and their interval in µs. */
const LOOKS = 5;
const LOOK_US = 20_000;

export const replication: Scenario = {
  name: 'replication',
  bugs: replicationBugs,
  servers: 3,
  clients: 2,
  faultKinds: FAULT_KINDS,
  lengthMs: LENGTH_MS,
  async run(world: World, faults: readonly Fault[], { bug, untilMs = LENGTH_MS }: RunOptions) {
    const run = new ReplicationRun(world, bug);
    await run.begin(faults);
    await world.run(untilMs * 1000);
    if (untilMs === LENGTH_MS) await run.heal();
    return run.counts;
  },
};

class ReplicationRun {
  private readonly network: Network;
  private readonly servers: WholeServer[] = [];
  private readonly clients: RandomClient[];
  private readonly faults: Faults;
  private readonly checks: ReplicationChecks;
  private readonly draws: Draws;
  private master: WholeServer;
  /** Of servers that have ended. */
  private fullSyncs = 0;
  private partialSyncs = 0;
  private refusedSyncs = 0;
  private isHealed = false;

  constructor(
    private readonly world: World,
    plant: Bug = () => {},
  ) {
    this.network = new Network(world);
    this.draws = world.draws('setup');
    const hosts = machineNames(replication).map((name) => world.host(name));
    for (const host of hosts.slice(0, replication.servers)) {
      const server = new WholeServer(this.network, host, this.directives());
      server.onMade = () => this.follow(server, plant);
      server.onReady = () => {
        this.pauseLater(server);
        this.refuseSnapshots(server);
      };
      server.onDeath = () => this.count(server);
      server.leads = () => this.promote(server);
      this.servers.push(server);
    }
    this.checks = new ReplicationChecks(this.servers);
    this.master = this.servers[0]!;
    this.arrange();
    const gapUs = this.draws.pick([10_000, 50_000, 200_000]);
    this.clients = hosts.slice(replication.servers).map((host) => {
      const master = () => this.master.host.address;
      return new RandomClient(this.network, host, master, gapUs, world.draws(host.name));
    });
    this.faults = new Faults(this.network, this.servers, hosts);
  }

  private directives(): DirectiveOptions {
    const { draws } = this;
    return {
      appendonly: draws.chance(0.5),
      appendfsync: draws.pick(['always', 'everysec'] as const),
      save: draws.chance(0.5) ? [{ seconds: 1, changes: 1 }] : [],
      'proto-max-bulk-len': SHORTEST_LIMIT_BYTES,
      'repl-backlog-size': draws.pick([16_384, 1_048_576]),
      'repl-diskless-load': draws.pick(['disabled', 'on-empty-db', 'swapdb'] as const),
      'repl-diskless-sync': draws.chance(0.5),
      'repl-diskless-sync-delay': 0,
      'repl-ping-replica-period': 1,
      'repl-timeout': 2,
    };
  }

  get counts(): Counts {
    for (const server of this.servers) if (server.isUp) this.count(server);
    const { checks, fullSyncs, partialSyncs, refusedSyncs } = this;
    return { compared: checks.compared, fullSyncs, partialSyncs, refusedSyncs };
  }

  private count(server: WholeServer): void {
    const { counters } = server.server.replication;
    this.fullSyncs += counters.fullSyncs;
    this.partialSyncs += counters.partialSyncs;
  }

  async begin(faults: readonly Fault[]): Promise<void> {
    const { clients, servers, world } = this;
    for (const server of servers) world.at(0, undefined, 'start', () => server.start());
    await world.run(BEGIN_US);
    for (const client of clients) client.connect();
    this.faults.schedule(faults, BEGIN_US);
  }

  /** Runs the checks after each of the server's turns. */
  private follow(server: WholeServer, plant: Bug): void {
    const { checks } = this;
    checks.forget(server);
    plant(server);
    const { turn } = server.server;
    const { beforeSleep } = turn;
    turn.beforeSleep = () => {
      beforeSleep();
      this.world.attempt(() => {
        checks.check(server);
        checks.checkAcks(server);
        checks.checkPause(server);
      });
    };
  }

  /** As CLIENT PAUSE … WRITE does. */
  private pauseLater({ host, server }: WholeServer): void {
    const { world } = this;
    const draws = world.draws(`pause of ${host.name} ${host.life}`);
    world.after(draws.below(PAUSE_AFTER_US), host, 'paused', () => {
      const ms = draws.below(PAUSE_MS);
      world.milestone(host, `pauses writes for ${ms} ms`);
      server.pauses.set('client', { waits: 'writes', untilMs: server.clock.monotonicNow() + ms });
      server.turn.schedule();
    });
  }

  private refuseSnapshots({ host, server }: WholeServer): void {
    const { world } = this;
    if (!world.draws(`refusals of ${host.name} ${host.life}`).chance(UNLOADABLE_CHANCE)) return;
    const { dataLoading } = server.persistence;
    const { link } = server.replication;
    const { run } = dataLoading;
    let last = { atUs: 0, unloadable: 0 };
    dataLoading.run = (source) => {
      const { unloadable } = link;
      if (unloadable > last.unloadable && world.nowUs - last.atUs < 400_000 * 2 ** last.unloadable)
        world.fail(
          new Violation(`R11: ${host.name} retries too soon after ${unloadable} refusals`),
        );
      last = { atUs: world.nowUs, unloadable };
      if (!this.isHealed) {
        this.refusedSyncs++;
        source.step = () => ({ kind: 'failed', reason: UNLOADABLE });
      }
      return run.call(dataLoading, source);
    };
  }

  // ---- topology

  /** Promotes a server; the others learn of it after a random delay. */
  private promote(server: WholeServer): void {
    if (server === this.master || !server.isReady) return;
    this.world.milestone(server.host, 'becomes the MASTER');
    this.master = server;
    this.arrange();
    for (const each of this.servers) this.tell(each, this.draws.below(RUMOUR_US));
  }

  /** Points each other server at the master or at another replica. */
  private arrange(): void {
    const { draws, master, servers } = this;
    const others = servers.filter((server) => server !== master);
    master.master = undefined;
    let above = master;
    for (const server of others) {
      server.master = above.host;
      above = draws.chance(0.5) ? server : master;
    }
  }

  private tell(server: WholeServer, afterUs: number): void {
    const { host } = server;
    this.world.after(afterUs, host, 'told', () => {
      const { replication, turn } = server.server;
      if (server.master === undefined) replication.lead();
      else replication.follow({ host: server.master.address, port: SERVER_PORT });
      turn.schedule();
    });
  }

  // ---- the end

  private states(): string[] {
    return this.servers.map(({ digest, isReady, server }) => {
      const { id, offset } = server.replication.history;
      return `${id.slice(0, 6)}:${offset} ${isReady ? digest.slice(0, 6) : 'down'}`;
    });
  }

  async heal(): Promise<void> {
    const { clients, servers, world } = this;
    if (world.failure !== undefined) return;
    this.isHealed = true;
    this.faults.heal();
    for (const client of clients) client.stop();
    for (const server of servers) this.tell(server, 0);
    world.milestone(undefined, '=== all is well from here on');
    const awakeUs = Math.max(...servers.map(({ host }) => host.busyUntilUs));
    await world.run(Math.max(awakeUs, world.nowUs) + HEALED_MS * 1000);
    let states = this.states();
    // A PING may be in flight.
    for (let looks = 0; looks < LOOKS && new Set(states).size > 1; looks++) {
      await world.run(world.nowUs + LOOK_US);
      states = this.states();
    }
    if (new Set(states).size === 1) return;
    const named = servers.map(({ host }, i) => `${host.name} ${states[i]}`);
    world.fail(new Violation(`R9: though all is well, they differ: ${named.join(', ')}`));
  }
}

/**
 * Three Sentinels, a master and one or two replicas, all of them complete servers. The data servers
 * either fsync each write, or lose their data in each restart. Clients write to any server that
 * lets them, and an admin orders coordinated failovers. At the end:
 *
 *     S8    All Sentinels name one master. It accepts writes, and the others replicate it.
 *     WAIT  It has every write that WAIT has confirmed on all other servers. So has each server
 *           that a coordinated failover announces, at that moment.
 *     W1    No write is applied twice.
 *
 * In `sentinel-forced`, the admin orders plain failovers. These have no election, so WAIT holds only
 * until one promotes a replica without a handover, or two share an epoch.
 */
import { Caller } from '../../cluster/servers/caller.js';
import { Writer } from '../../cluster/servers/writer.js';
import { type Fault, Faults } from '../../faults.js';
import { Network } from '../../network.js';
import { Draws } from '../../random.js';
import { Restarts } from '../../restarts.js';
import type { Bug, Counts, Scenario } from '../../scenario.js';
import { Splits } from '../../splits.js';
import type { WholeServer } from '../../whole-server.js';
import { type Host, Violation, type World } from '../../world.js';
import { deploymentBugs } from './bugs.js';
import { DataServer, DOWN_AFTER_MS, SentinelServer } from './machines.js';

const LENGTH_MS = 20_000;
const SENTINELS = 3;
const PLAIN_FAILOVER = 'SENTINEL FAILOVER m';
/** The Sentinels start when the replicas have synced, and the faults when they know each other. */
const SYNCED_US = 500_000;
const BEGIN_US = 4_000_000;
/** Allows for a half-open link, a master that has become a replica, and several elections. */
const HEALED_US = 90_000_000;
/** All must be well for so long: commands that a partition has held back may still arrive. */
const QUIET_US = 2_000_000;
const LOOK_US = 250_000;
/** The states of the leader, and those of the master. */
const STEPS = [
  'wait_start',
  'select_slave',
  'wait_promotion',
  'waiting-for-sync',
  'failover-in-progress',
  'reconf_slaves',
];
/** Log lines that the runs must exercise. */
const COUNTED = ['+odown', '+promoted-slave', '+convert-to-slave', 'FAILOVER requested'];

function dataServersOf(seed: number): number {
  return new Draws(seed, 'size').pick([2, 3]);
}

export const sentinelServers: Scenario = {
  name: 'sentinel-servers',
  bugs: deploymentBugs,
  servers: 3 + SENTINELS,
  serversOf: (seed) => dataServersOf(seed) + SENTINELS,
  clients: 0,
  faultKinds: [
    'split',
    'split',
    'split',
    'failover',
    'failback',
    'restart',
    'restart',
    'half',
    'isolate',
    'reset',
    'silence',
  ],
  lengthMs: LENGTH_MS,
  run: runner('SENTINEL FAILOVER m COORDINATED'),
};

export const sentinelForced: Scenario = {
  ...sentinelServers,
  name: 'sentinel-forced',
  bugs: {},
  run: runner(PLAIN_FAILOVER),
};

/** @param command what the admin sends */
function runner(command: string): Scenario['run'] {
  return async (world, faults, { bug, untilMs = LENGTH_MS }) => {
    const run = new DeploymentRun(world, command, bug);
    await run.begin(faults);
    await world.run(BEGIN_US + untilMs * 1000);
    if (untilMs === LENGTH_MS && world.failure === undefined) await run.heal();
    return run.counts;
  };
}

class DeploymentRun {
  private readonly network: Network;
  private readonly data: readonly DataServer[];
  private readonly sentinels: readonly SentinelServer[];
  private readonly clientHost: Host;
  private readonly writers: readonly Writer[];
  private readonly faults: Faults;
  private readonly splits: Splits<WholeServer>;
  private readonly restarts: Restarts | undefined;
  private readonly events = Object.fromEntries(COUNTED.map((name) => [name, 0]));
  private isHealed = false;
  private isOverridden = false;

  constructor(
    private readonly world: World,
    private readonly command: string,
    plant: Bug = () => {},
  ) {
    const network = new Network(world);
    const hasFiles = world.seed % 2 === 0;
    const hosts = (length: number) =>
      Array.from({ length }, () => world.host(`n${world.hosts.length + 1}`));
    this.network = network;
    this.data = hosts(dataServersOf(world.seed)).map(
      (host) => new DataServer(network, host, hasFiles),
    );
    const [master, ...replicas] = this.data;
    for (const replica of replicas) replica.master = master.host;
    this.sentinels = hosts(SENTINELS).map((host) => new SentinelServer(network, host, master.host));
    const servers = [...this.data, ...this.sentinels];
    this.faults = new Faults(network, servers, [...world.hosts]);
    this.restarts = hasFiles ? undefined : new Restarts([this.data]);
    this.splits = new Splits<WholeServer>({
      servers,
      faults: this.faults,
      timeoutMs: DOWN_AFTER_MS,
      withAllies: (party, draws) => [party, draws.pick(servers)],
      restart: (party, draws) => this.restart(party, draws, draws.about(draws.pick([10, 5000]))),
    });
    this.clientHost = world.host('c1');
    const addresses = this.data.map(({ host }) => host.address);
    this.writers = ['a', 'b'].map(
      (key) => new Writer(key, this.newCaller(), addresses, world.draws(key), replicas.length),
    );
    world.checks.push(() => this.splits.look());
    for (const server of servers) {
      server.undergoes = (fault) => this.act(server, fault);
      server.onMade = () => plant(server);
      server.onLog = (line) => {
        for (const name of COUNTED) if (line.startsWith(name)) this.events[name]++;
        if (server instanceof SentinelServer && line.startsWith('+failover-state-reconf'))
          this.announced(server);
      };
    }
  }

  get counts(): Counts {
    const receipts = this.writers.flatMap((writer) => writer.receipts);
    const waits = receipts.filter(({ isReplicated }) => isReplicated).length;
    return { ...this.events, ...this.restarts?.counts, splits: this.splits.count, waits };
  }

  private newCaller(): Caller {
    return new Caller(this.network, this.clientHost);
  }

  async begin(faults: readonly Fault[]): Promise<void> {
    for (const server of this.data) server.startsAfter(0);
    await this.world.run(SYNCED_US);
    for (const server of this.sentinels) server.startsAfter(0);
    for (const writer of this.writers) writer.resume();
    this.faults.schedule(faults, BEGIN_US);
  }

  private announced(leader: SentinelServer): void {
    const { cause, isHandover, promoted } = leader.group.failover!;
    const successor = leader.masterAmong(this.data);
    const { replication, runId } = successor.server;
    if (cause === 'forced' && !isHandover) this.isOverridden = true;
    const isLossless = cause === 'coordinated' || isHandover;
    // The leader cannot know of a restart or demotion since the last INFO.
    if (isLossless && runId === promoted!.runId && !replication.isReplica)
      this.checkWrites(successor);
  }

  private checkWrites(server: DataServer): void {
    if (this.isOverridden) return;
    for (const writer of this.writers)
      this.world.attempt(() => writer.check(server.text(writer.key), () => true));
  }

  // ---- the admin

  private act(server: WholeServer, { atMs, forMs, kind }: Fault): void {
    const draws = this.world.draws(`${kind} at ${atMs}`);
    const leader = draws.pick(this.sentinels);
    const master = leader.masterAmong(this.data);
    if (kind === 'restart') this.restart(server, draws, forMs);
    else if (kind === 'failback') {
      const downMs = 2 * DOWN_AFTER_MS;
      this.restart(master, draws, downMs);
      const us = 1000 * (downMs + draws.about(DOWN_AFTER_MS));
      this.world.after(us, undefined, 'fault', () => this.order(leader));
    } else this.order(leader);
    if (kind !== 'split') return;
    const step = draws.pick(STEPS);
    const replica = draws.pick(this.data.filter((each) => each !== master));
    const [a, b] = draws.shuffled([leader, master, replica]);
    this.splits.arm(
      a,
      b,
      draws,
      () =>
        leader.group.failover?.state === step || master.server.replication.failover.state === step,
    );
  }

  private restart(server: WholeServer, draws: Draws, forMs: number): void {
    if (this.restarts && server instanceof DataServer)
      this.restarts.wipe(server, draws.chance(0.5));
    else server.dies(draws.chance(0.5));
    server.startsAfter(forMs);
  }

  private order({ host }: SentinelServer): void {
    if (this.isHealed) return;
    const { command } = this;
    this.world.milestone(host, `is sent ${command}`);
    this.newCaller().call(host.address, command.split(' '), () => {});
  }

  // ---- the end

  async heal(): Promise<void> {
    const { world, writers } = this;
    this.isHealed = true;
    this.splits.stop();
    this.faults.heal();
    world.milestone(undefined, '=== all is well from here on');
    await world.run(world.nowUs + QUIET_US);
    for (const writer of writers) writer.stop();
    const endUs = world.nowUs + HEALED_US;
    for (let wellUs = 0; wellUs < QUIET_US && world.failure === undefined;) {
      await world.run(world.nowUs + LOOK_US);
      if (this.command === PLAIN_FAILOVER) this.resolveSharedEpoch();
      const amiss = this.amiss();
      wellUs = amiss === undefined ? wellUs + LOOK_US : 0;
      if (amiss !== undefined && world.nowUs > endUs) world.fail(new Violation(`S8: ${amiss}`));
    }
    this.checkWrites(this.sentinels[0].masterAmong(this.data));
  }

  /** As in Redis, two plain failovers can take the same epoch. Only a third one decides between them. */
  private resolveSharedEpoch(): void {
    const { data, sentinels } = this;
    const epochs = new Set(sentinels.map(({ group }) => group.configEpoch));
    const masters = new Set(sentinels.map((sentinel) => sentinel.masterAmong(data)));
    if (epochs.size > 1 || masters.size === 1 || sentinels.some(({ group }) => group.failover))
      return;
    this.isOverridden = true;
    this.newCaller().call(sentinels[0].host.address, this.command.split(' '), () => {});
  }

  private amiss(): string | undefined {
    const master = this.sentinels[0].masterAmong(this.data);
    for (const sentinel of this.sentinels) {
      const { group, host } = sentinel;
      if (sentinel.masterAmong(this.data) !== master) return `${host.name} names another master`;
      if (group.failover !== undefined) return `${host.name} is in ${group.failover.state}`;
    }
    for (const each of this.data) {
      const { name } = each.host;
      const { failover, link, lostData } = each.server.replication;
      if (failover.state !== 'no-failover') return `${name} is in ${failover.state}`;
      if (lostData.isYielding) return `${name} still yields`;
      if (link.master?.host !== (each === master ? undefined : master.host.address))
        return `${master.host.name} is named, and ${name} follows ${link.master?.host ?? 'nobody'}`;
      if (each !== master && (link.state !== 'connected' || each.digest !== master.digest))
        return `${name} has not synced`;
    }
    return undefined;
  }
}

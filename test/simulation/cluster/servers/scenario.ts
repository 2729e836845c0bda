/**
 * A cluster of complete servers: three masters, their replicas, and clients that follow
 * redirections. An admin triggers failovers and slot migrations. checks.ts has the data invariants,
 * and at the end:
 *
 *     C9  The cluster is up on all nodes, and from any node a client reaches every key with at
 *         most two redirections. No replica is kept from elections by an import.
 */
import { hasMissedImport } from '../../../../src/cluster/state/last-import.js';
import { setDirective } from '../../../support/set-directive.js';
import { type Fault, type FaultKind, Faults, machineNames } from '../../faults.js';
import { Network } from '../../network.js';
import { Draws } from '../../random.js';
import { Restarts, restartBugs } from '../../restarts.js';
import type { Bug, Counts, Scenario } from '../../scenario.js';
import { Splits } from '../../splits.js';
import type { WholeServer } from '../../whole-server.js';
import { type Host, Violation, type World } from '../../world.js';
import { HEALED_MS, Layout, STILL_FULL_MS, TIMEOUT_MS } from '../layout.js';
import { PacketBound } from '../packet-bound.js';
import { sharpen } from '../sharpen.js';
import { Absences } from './absences.js';
import { handoverBugs, replicaBugs, serverBugs } from './bugs.js';
import { Caller } from './caller.js';
import { DataChecks } from './checks.js';
import { ClusterServer } from './cluster-server.js';
import { MissedImports } from './missed-imports.js';
import { Writer } from './writer.js';

const LENGTH_MS = 12_000;
const MASTERS = 3;
/** Two keys per master. */
const KEYS = ['b', 'f', 'c', 'g', 'a', 'd'];
/** Extra slots that migrate with a key's slot. */
const MORE_SLOTS = 3;
/** Clients and faults start at this time, when the cluster is up. */
const BEGIN_US = 2_200_000;
const LOOK_US = 200_000;
/** Longer than a client waits for an answer. */
const QUIET_US = 1_500_000;
const STEPS = ['snapshotting', 'failover-paused', 'failover-granted', 'claimed', 'claimed', 'lost'];

export const clusterServers: Scenario<ClusterServer> = {
  name: 'cluster-servers',
  bugs: serverBugs,
  servers: 6,
  serversOf: (seed) => new Draws(seed, 'size').pick([3, 4, 5, 6, 6, 6]),
  // Clients can always reach all nodes, even partitioned ones.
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
    'failover',
    'reshard',
    'reshard',
    'reshard',
    'fill',
    'reuse',
  ],
  lengthMs: LENGTH_MS,
  sharpen,
  async run(world, faults, { bug, untilMs = LENGTH_MS }) {
    const run = new ServersRun(world, this, bug);
    await run.begin(faults);
    await world.run(BEGIN_US + untilMs * 1000);
    if (untilMs === LENGTH_MS && world.failure === undefined) await run.heal();
    return run.counts;
  },
};

/** The same, with migrations that are interrupted, and few other faults. */
export const clusterHandovers: Scenario<ClusterServer> = {
  ...clusterServers,
  name: 'cluster-handovers',
  bugs: handoverBugs,
  faultKinds: [...Array(8).fill('split'), 'failover', 'reshard', 'half', 'reset', 'power', 'reuse'],
};

/** The same, with servers that come back without their data, or at a new address. */
export const clusterRestarts: Scenario<ClusterServer> = {
  ...clusterServers,
  name: 'cluster-restarts',
  bugs: restartBugs,
  faultKinds: [
    'restart',
    'restart',
    'restart',
    'renumber',
    'silence',
    'silence',
    'split',
    'split',
    'failover',
    'reshard',
    'half',
    'isolate',
  ],
};

/** The same, with up to three replicas for each master, and two faults in a row. */
export const clusterReplicas: Scenario<ClusterServer> = {
  ...clusterServers,
  name: 'cluster-replicas',
  bugs: replicaBugs,
  servers: 4 * MASTERS,
  serversOf: (seed) => MASTERS * new Draws(seed, 'size').pick([2, 3, 3, 4]),
  faultKinds: ['absence', 'absence', 'absence', 'absence', 'failover', 'reshard', 'reset'],
};

class ServersRun {
  private readonly kinds: readonly FaultKind[];
  private readonly network: Network;
  private readonly servers: readonly ClusterServer[];
  private readonly writers: readonly Writer[];
  private readonly clientHost: Host;
  private readonly faults: Faults;
  private readonly splits: Splits<ClusterServer>;
  private readonly absences: Absences;
  private readonly restarts: Restarts | undefined;
  private readonly addresses: string[];
  private readonly checks: DataChecks;
  private readonly bound = new PacketBound();
  private newAddresses = 0;

  constructor(
    private readonly world: World,
    scenario: Scenario<ClusterServer>,
    plant: Bug<ClusterServer> = () => {},
  ) {
    this.kinds = scenario.faultKinds;
    const hosts = machineNames(scenario)
      .slice(0, scenario.serversOf!(world.seed))
      .map((name) => world.host(name));
    const layout = new Layout(hosts, MASTERS);
    this.addresses = hosts.map(({ address }) => address);
    this.network = new Network(world);
    this.clientHost = world.host('c1');
    this.servers = hosts.map((host) => new ClusterServer(this.network, host, layout));
    const replicas = Math.max(1, hosts.length / MASTERS - 1);
    // WAIT counts on each master keeping its replicas.
    for (const { directives } of replicas > 1 ? this.servers : [])
      Object.assign(directives, { 'cluster-allow-replica-migration': false });
    this.writers = KEYS.map(
      (key) =>
        new Writer(key, this.newCaller(), this.addresses, world.draws(`writer ${key}`), replicas),
    );
    this.checks = new DataChecks(this.servers, this.writers);
    this.faults = new Faults(this.network, this.servers, hosts);
    this.absences = new Absences(world, this.servers, this.faults);
    const shards = this.servers.slice(0, MASTERS).map((server) => this.shardOf(server));
    const imports = shards.map((shard) => new MissedImports(shard));
    const importsOf = ({ host }: WholeServer) => imports[host.index % MASTERS];
    const mustKeepData = (server: WholeServer) => importsOf(server).isNeeded(server);
    this.restarts = this.kinds.includes('restart') ? new Restarts(shards, mustKeepData) : undefined;
    this.splits = new Splits({
      servers: this.servers,
      faults: this.faults,
      timeoutMs: TIMEOUT_MS,
      withAllies: (master) =>
        this.servers.filter(({ view }) => view.shardMaster.id === master.view.myself.id),
      restart: (server, draws) =>
        this.restart(server, draws.chance(0.5), draws.about(TIMEOUT_MS / 2)),
    });
    for (const server of this.servers) {
      server.undergoes = (fault) => this.act(server, fault);
      server.onMade = () => {
        plant(server);
        this.countPackets(server, layout);
        server.afterEachTurn(() => {
          this.checks.checkKeys(server);
          if (this.restarts !== undefined) importsOf(server).look(server);
          this.splits.look();
        });
      };
    }
  }

  get counts(): Counts {
    const { checks, servers, writers } = this;
    const receipts = writers.flatMap((writer) => writer.receipts);
    return {
      ...checks.counts,
      ...this.restarts?.counts,
      ...(this.kinds.includes('split') && { splits: this.splits.count }),
      ...(this.kinds.includes('absence')
        ? { absences: this.absences.count, heldElections: checks.heldElections }
        : { newAddresses: this.newAddresses }),
      writes: receipts.length,
      waits: receipts.filter(({ isReplicated }) => isReplicated).length,
      redirects: writers.reduce((sum, { caller }) => sum + caller.redirects, 0),
      ...(this.kinds.includes('torn') && {
        tornSaves: servers.reduce((sum, { tornSaves }) => sum + tornSaves, 0),
      }),
    };
  }

  private countPackets({ host, view: { outputs } }: ClusterServer, layout: Layout): void {
    const { send } = outputs;
    outputs.send = (link, packet) => {
      const to = this.servers[layout.indexOf(link.node?.id ?? '') ?? -1];
      if (to !== undefined) this.world.attempt(() => this.bound.count(host, to.host));
      send(link, packet);
    };
  }

  /** The servers that have started in the same shard. */
  private shardOf(server: ClusterServer): ClusterServer[] {
    return this.servers.filter(({ host }) => (host.index - server.host.index) % MASTERS === 0);
  }

  private newCaller(): Caller {
    return new Caller(this.network, this.clientHost);
  }

  async begin(faults: readonly Fault[]): Promise<void> {
    const { servers, world, writers } = this;
    for (const server of servers) world.at(0, undefined, 'start', () => server.start());
    await world.run(BEGIN_US);
    for (const writer of writers) writer.resume();
    this.faults.schedule(faults, BEGIN_US);
  }

  // ---- the admin

  private act(server: ClusterServer, fault: Fault): void {
    const { servers, writers } = this;
    const { shardMaster: head, slots } = server.view;
    if (fault.kind === 'torn') server.tear = fault;
    else if (fault.kind === 'fill') server.staysFull = true;
    else if (fault.kind === 'reuse') this.reuse(server, servers[fault.b]!, fault.forMs);
    else if (fault.kind === 'restart') this.restart(server, fault.size < 0.5, fault.forMs);
    else if (fault.kind === 'renumber') this.renumber(server, fault);
    else if (fault.kind === 'absence')
      this.absences.begin(this.shardOf(server), fault, (target) => this.migrateTo(target, fault));
    else if (fault.kind === 'failover') {
      this.order(
        servers.find(({ view }) => view.myself.master?.id === head.id),
        'FAILOVER',
      );
      writers.find(({ slot }) => slots.ownerOf(slot) === head)?.hurry();
    } else this.migrateTo(server, fault);
  }

  /** Migrates a writer's slot to the master of `server`. */
  private migrateTo(server: ClusterServer, fault: Fault): void {
    const { servers, writers } = this;
    const head = server.view.shardMaster;
    const writer = writers[Math.floor(fault.size * writers.length)]!;
    const { slot } = writer;
    const source = servers.find((each) => each.owns(slot));
    this.order(source, `MIGRATESLOTS ${this.migrations(fault, source, slot, head.id)}`);
    writer.hurry();
    if (fault.kind === 'split' && source !== undefined) this.split(source, head.id, fault);
  }

  /** Some splits move two ranges at once, or empty the source, which can then be a new target. */
  private migrations(fault: Fault, source: ClusterServer | undefined, slot: number, id: string) {
    const few = (from: number) => `SLOTSRANGE ${from} ${from + MORE_SLOTS} NODE ${id}`;
    if (fault.kind !== 'split' || source === undefined || fault.atMs % 8 > 2) return few(slot);
    if (fault.atMs % 8 > 0) return `${few(slot)} ${few(slot + MORE_SLOTS + 1)}`;
    // A master must not get a second replica.
    for (const each of this.servers) {
      Object.assign(each.directives, { 'cluster-allow-replica-migration': false });
      each.server.config.force('cluster-allow-replica-migration', false);
    }
    const ranges = source.view.slots.rangesOf(source.view.myself);
    return `SLOTSRANGE ${ranges.map(({ from, to }) => `${from} ${to}`).join(' ')} NODE ${id}`;
  }

  private reuse(dead: ClusterServer, successor: ClusterServer, forMs: number): void {
    successor.takesAddressOf(dead, forMs);
    this.newAddresses++;
  }

  private restart(server: ClusterServer, isPowerFailure: boolean, forMs: number): void {
    if (this.restarts === undefined) server.dies(isPowerFailure);
    else this.restarts.wipe(server, isPowerFailure);
    server.startsAfter(forMs);
  }

  /** Its old address refuses connections, or does not answer. */
  private renumber(server: ClusterServer, { atMs, forMs, size }: Fault): void {
    const { host } = server;
    if (!this.restarts?.[atMs % 2 === 0 ? 'stop' : 'wipe'](server, false)) return;
    const vacant = this.world.host(`vacant${++this.newAddresses}`);
    vacant.hasPower = size < 0.5;
    [vacant.address, host.address] = [host.address, vacant.address];
    this.addresses[host.index] = host.address;
    server.startsAfter(forMs);
  }

  private split(source: ClusterServer, targetId: string, { atMs }: Fault): void {
    const target = this.servers.find(({ view }) => view.myself.id === targetId)!;
    const draws = this.world.draws(`split at ${atMs}`);
    const step = draws.pick(STEPS);
    const [had, targetHad] = [source, target].map(({ view }) => view.myself.slotCount);
    this.splits.arm(source, target, draws, () => {
      if (step === 'claimed') return target.view.myself.slotCount > targetHad;
      if (step === 'lost') return source.view.myself.slotCount < had;
      return source.cluster.moves['running'].some(({ state }) => state === step);
    });
  }

  private order(server: ClusterServer | undefined, command: string): void {
    if (server === undefined) return;
    this.world.milestone(server.host, `is sent CLUSTER ${command}`);
    this.newCaller().call(server.host.address, ['CLUSTER', ...command.split(' ')], () => {});
  }

  // ---- the end

  async heal(): Promise<void> {
    const { servers, world, writers } = this;
    for (const server of servers) server.tear = undefined;
    this.splits.stop();
    this.absences.stop();
    this.faults.heal();
    if (servers.some(({ staysFull }) => staysFull))
      await world.run(world.nowUs + STILL_FULL_MS * 1000);
    for (const server of servers) server.staysFull = false;
    for (const writer of writers) writer.stop();
    world.milestone(undefined, '=== all is well from here on');
    const awakeUs = Math.max(world.nowUs, ...servers.map(({ host }) => host.busyUntilUs));
    await world.run(awakeUs + QUIET_US);
    while (this.amiss() !== undefined && world.nowUs < awakeUs + HEALED_MS * 1000) {
      this.releaseReplicas();
      await world.run(world.nowUs + LOOK_US);
    }
    const amiss = this.amiss();
    if (amiss !== undefined) world.fail(new Violation(amiss));
    for (const server of servers) this.readAll(server);
    await world.run(world.nowUs + QUIET_US);
  }

  /** No election replaces a master without slots, so the manual leaves that case to the admin. */
  private releaseReplicas(): void {
    for (const { server, view } of this.servers) {
      if (server.replication.guard.keepsData && view.shardMaster.slotCount === 0)
        setDirective(server.config, 'replica-refuse-empty-master', 'no');
    }
  }

  private amiss(): string | undefined {
    for (const server of this.servers) {
      const { cluster, host, isReady, view } = server;
      const isWell = isReady && view.isUp && view.all.every((node) => node.isWorking);
      if (!isWell) return `C9: the cluster is not well on ${host.name}`;
      if (cluster.moves['running'].length > 0 || cluster.state['manual'].isPending) {
        return `C9: a handover on ${host.name} does not end`;
      }
      if (server.server.replication.lostData.isYielding) return `C9: ${host.name} still yields`;
      if (hasMissedImport(view)) return `C9: ${host.name} could still not be elected`;
      for (const { key, slot } of this.writers) {
        const owners = this.servers.filter((each) => each.owns(slot));
        if (owners.length !== 1 || owners[0]!.view.myself.id !== view.slots.ownerOf(slot)?.id) {
          return `C9: ${host.name} and others differ on slot ${slot}`;
        }
        const text = view.slots.ownerOf(slot) === view.shardMaster ? owners[0]!.text(key) : '';
        if (server.text(key) !== text && !view.slots.importing.has(slot)) {
          return `C7: ${host.name} keeps wrong data of slot ${slot}`;
        }
      }
    }
    return undefined;
  }

  private readAll({ host }: ClusterServer): void {
    const caller = this.newCaller();
    const hasWiped = Boolean(this.restarts?.counts.emptyMasters);
    for (const writer of this.writers) {
      caller.route(host.address, ['GET', writer.key], (reply) => {
        if (reply instanceof Error)
          throw new Violation(`C9: who asks ${host.name} gets ${reply.message}`);
        writer.check(
          String(reply ?? ''),
          (receipt) => hasWiped || this.checks.mayBeLost(receipt, writer),
        );
      });
    }
  }
}

/**
 * A synchronous group under three Sentinels, in some seeds with a replica outside the group. Nobody else
 * promotes or repoints a server, but an admin orders failovers of both kinds. checks.ts has the rules.
 * D4 must hold without a person here, also while the third member reaches only the Sentinels.
 */
import { type Fault, Faults, machineNames, type Target } from '../faults.js';
import { Network } from '../network.js';
import { Draws } from '../random.js';
import type { Bug, Scenario } from '../scenario.js';
import { SentinelServer, saveRoleOnRewrite } from '../sentinel/servers/machines.js';
import type { WholeServer } from '../whole-server.js';
import type { Host, World } from '../world.js';
import { GroupChecks } from './checks.js';
import { Clients } from './clients.js';
import { Machine } from './machine.js';
import { Operator } from './operator.js';
import { drawDirectives } from './scenario.js';
import { Script } from './script.js';

const LENGTH_MS = 15_000;
const MEMBERS = 3;
const SENTINELS = 3;
/** Allows for a master that has become a replica, and for several failovers. */
const HEALED_MS = 60_000;
/** Commands that a partition has held back may still arrive, and take effect, for so long. */
const QUIET_MS = 2000;
const EVENTS = ['+odown', '+promoted-slave', '+convert-to-slave', '+fix-slave-config'];
const COUNTED = [...EVENTS, 'fetches', 'servedByTwo', 'termsOfAll', 'timeouts', 'writes'];

const dataServersOf = (seed: number) => MEMBERS + Number(new Draws(seed, 'layout').chance(0.3));

export const sentinelGroup: Scenario = {
  name: 'sentinel-group',
  bugs: {
    /** A master that answers the Sentinels is never replaced. */
    cutOffMasterStays({ server }) {
      if (server.sentinel) server.sentinel.state['pings']['isCutOff'] = () => false;
    },
  },
  servers: MEMBERS + 1 + SENTINELS,
  serversOf: (seed) => dataServersOf(seed) + SENTINELS,
  clients: 2,
  faultKinds: [
    ...(['cut', 'half', 'isolate', 'reset', 'silence', 'sleep'] as const),
    ...(['kill', 'power', 'restart', 'blackout', 'failover'] as const),
  ],
  lengthMs: LENGTH_MS,
  async run(world, faults, { bug, untilMs = LENGTH_MS }) {
    const run = new Run(world, bug);
    await run.script.finish(run.begin(faults));
    await world.run(world.nowUs + untilMs * 1000);
    if (untilMs === LENGTH_MS) await run.script.finish(run.heal());
    run.checks.conclude();
    const { counts } = run.checks;
    return Object.fromEntries(COUNTED.map((name) => [name, counts[name] ?? 0]));
  },
};

class Run {
  readonly script: Script;
  readonly checks: GroupChecks;
  private readonly operator: Operator;
  private readonly sentinels: readonly SentinelServer[];
  private readonly clients: Clients;
  private readonly faults: Faults;

  constructor(
    private readonly world: World,
    plant: Bug = () => {},
  ) {
    const network = new Network(world);
    const count = dataServersOf(world.seed);
    const servers = count + SENTINELS;
    const hosts = machineNames({ ...sentinelGroup, servers }).map((name) => world.host(name));
    const desk = world.host('op');
    for (const host of [...hosts.slice(servers), desk]) host.isUp = true;
    const directives = drawDirectives(world.draws('setup'));
    const machines = hosts.slice(0, count).map((host, i) => {
      const own =
        i < MEMBERS ? { 'synchronous-group': `orders ${i + 1} 3` } : { 'replica-priority': 0 };
      const machine = new Machine(network, host, { ...directives(), ...own, databases: 1 });
      if (i > 0) machine.master = hosts[0];
      return machine;
    });
    this.sentinels = hosts
      .slice(count, servers)
      .map((host) => new SentinelServer(network, host, hosts[0]));
    this.script = new Script(network);
    this.checks = new GroupChecks(world);
    this.operator = new Operator(this.script, desk, machines.slice(0, MEMBERS), machines);
    this.clients = new Clients(this.script, hosts.slice(servers));
    for (const machine of machines) this.checks.watch(machine, saveRoleOnRewrite);
    for (const sentinel of this.sentinels) {
      sentinel.onMade = () => plant(sentinel);
      sentinel.onLog = (line) => {
        for (const name of EVENTS) if (line.startsWith(name)) this.checks.count(name);
      };
    }
    const targets = [...machines, ...this.sentinels].map((server) => this.targetOf(server));
    this.faults = new Faults(network, targets, hosts);
  }

  private targetOf(server: WholeServer): Target {
    const { operator, script, sentinels } = this;
    const { disk, host } = server;
    return {
      host,
      disk,
      start: () => server.start(),
      dies(isPowerFailure) {
        if (server instanceof Machine) operator.crash(server, isPowerFailure ? 'power' : 'kill');
        else server.dies(isPowerFailure);
      },
      undergoes({ forMs, kind, size }) {
        const order = ['SENTINEL', 'FAILOVER', 'm', ...(size < 0.5 ? ['COORDINATED'] : [])];
        if (kind === 'failover') script.spawn(operator.send(operator.draws.pick(sentinels), order));
        else if (kind === 'blackout') operator.blackOut(forMs);
        else if (server instanceof Machine) operator.replace(server, 'wipe', forMs);
      },
    };
  }

  async begin(faults: readonly Fault[]): Promise<void> {
    const { clients, operator, script, sentinels, world } = this;
    const { machines, members } = operator;
    const isFollowing = ({ isReady, server }: Machine) =>
      isReady && server.replication.link.state === 'connected';
    for (const machine of machines) machine.startsAfter(0);
    await script.until(() => machines.slice(1).every(isFollowing), HEALED_MS);
    for (const sentinel of sentinels) sentinel.startsAfter(0);
    const knowsAll = (each: SentinelServer) =>
      each.isReady && each.group.peers.length === SENTINELS - 1;
    await script.until(() => sentinels.every(knowsAll), HEALED_MS);
    clients.start(members);
    this.faults.schedule(faults, world.nowUs);
  }

  async heal(): Promise<void> {
    const { checks, clients, faults, operator, script, world } = this;
    const { draws, machines, members } = operator;
    faults.heal();
    world.milestone(undefined, '=== all is well from here on');
    await clients.stop();
    await script.sleep(QUIET_MS);
    if (members.every(({ isIntact }) => isIntact) && draws.chance(0.5)) {
      const odd = draws.pick(members);
      world.milestone(odd.host, 'is cut off from the other members');
      const ways = operator.others(odd).flatMap(({ host }): [Host, Host][] => [
        [host, odd.host],
        [odd.host, host],
      ]);
      const mend = faults.cutFor(2 * HEALED_MS, ways);
      await this.expect('two intact members', (master) => operator.isServedBy(master));
      checks.count('servedByTwo');
      mend();
    }
    const isWhole = (master: Machine) =>
      members.every(({ isIntact }) => isIntact) &&
      machines.every((each) => each.isReady && each.digest === master.digest);
    const isRead = async (master: Machine) =>
      (await operator.isServedBy(master)) && clients.readAll(operator.host, master);
    await this.expect('all servers', async (master) => isWhole(master));
    if (await this.expect('the last reads', isRead)) checks.checkClients(clients);
  }

  /** Waits until all Sentinels name one master, for which `holds` is true. @returns false if in vain */
  private async expect(what: string, holds: (master: Machine) => Promise<boolean>) {
    const { operator, script, sentinels, world } = this;
    const named = () => sentinels.map((sentinel) => sentinel.masterAmong(operator.machines));
    const awakeUs = Math.max(world.nowUs, ...world.hosts.map(({ busyUntilUs }) => busyUntilUs));
    while (world.nowUs < awakeUs + HEALED_MS * 1000) {
      if (new Set(named()).size === 1 && (await holds(named()[0]))) return true;
      // As in Redis, a forced failover has no election, so it can share its epoch with another.
      const epochs = new Set(sentinels.map(({ group }) => group.configEpoch));
      if (epochs.size === 1 && new Set(named()).size > 1)
        await operator.send(sentinels[0], ['SENTINEL', 'FAILOVER', 'm']);
      await script.sleep(100);
    }
    const states = named().map(({ host, member }) => `${host.name}: ${member?.waitReason}`);
    this.checks.violate(
      'D4',
      `Waited in vain for ${what}. The Sentinels name ${states.join('; ')}`,
    );
    return false;
  }
}

/**
 * Three members that elect their master, with no operator but for planned stops and FAILOVER. In some seeds they are
 * converted from a single server or from a group without an election. checks.ts has the rules. After the random faults,
 * one member is harmed in a lasting way (D7), and then in many ways (D8).
 */
import { mayCompare } from '../../../src/replication/group/state/quorum.js';
import { type Fault, type FaultKind, Faults, machineNames, type Target } from '../faults.js';
import { Network } from '../network.js';
import { Draws } from '../random.js';
import type { Bug, Scenario } from '../scenario.js';
import type { World } from '../world.js';
import { GroupChecks } from './checks.js';
import { Clients } from './clients.js';
import { electionBugs } from './election-bugs.js';
import { Machine } from './machine.js';
import { Operator } from './operator.js';
import { drawDirectives } from './scenario.js';
import { Script } from './script.js';

/** What may happen to the third member without changing the term. */
const LOCAL: readonly FaultKind[] = [
  ...(['cut', 'half', 'slow', 'isolate', 'reset', 'silence', 'refuse', 'sleep'] as const),
  ...(['kill', 'power', 'restart', 'damage', 'stop', 'full', 'eio', 'hang', 'policy'] as const),
];
/** The lasting faults of D7, each as its kinds, and whether those aim at one other member or at both. */
const HARMS: readonly (readonly [readonly FaultKind[], 1 | 2])[] = [
  [['kill'], 1],
  [['power'], 1],
  [['sleep'], 1],
  [['hang'], 1],
  [['full'], 1],
  [['cut'], 1],
  [['cut'], 2],
  [['half'], 2],
  [['refuse', 'stop'], 2],
  [['refuse', 'blackout'], 2],
  [['refuse', 'blackout'], 1],
  [['refuse', 'restart'], 2],
];
const LENGTH_MS = 6000;
const HEALED_MS = 10_000;
/** The time in which a master finds that a member's connection is half-open. */
const SILENT_MS = 2500;
const POLL_MS = 20;
const COUNTED = [
  ...['terms', 'termsOfAll', 'fetches', 'blankAdmissions', 'intactStarts', 'deposals', 'failovers'],
  ...['conversions', 'servedByTwo', 'replacedMasters', 'keptTerms', 'writes', 'reads', 'messages'],
];

export const election: Scenario<Machine> = {
  name: 'election',
  bugs: electionBugs,
  servers: 3,
  clients: 2,
  faultKinds: [...LOCAL, 'blackout', 'failover', 'jump', 'lag'],
  lengthMs: LENGTH_MS,
  async run(world, faults, { bug, untilMs = LENGTH_MS }) {
    const run = new Run(world, bug);
    await run.script.finish(run.begin(faults));
    await world.run(world.nowUs + untilMs * 1000);
    if (untilMs === LENGTH_MS) await run.script.finish(run.heal());
    run.checks.conclude();
    return Object.fromEntries(COUNTED.map((name) => [name, run.checks.counts[name] ?? 0]));
  },
};

class Run {
  readonly script: Script;
  readonly checks: GroupChecks;
  private readonly members: readonly Machine[];
  private readonly operator: Operator;
  private readonly clients: Clients;
  private readonly faults: Faults;
  private readonly draws: Draws;
  private readonly timeoutMs: number;

  constructor(
    private readonly world: World,
    plant: Bug<Machine> = () => {},
  ) {
    const network = new Network(world);
    const hosts = machineNames(election).map((name) => world.host(name));
    const desk = world.host('op');
    for (const host of [...hosts.slice(3), desk]) host.isUp = true;
    this.draws = new Draws(world.seed, 'setup');
    this.timeoutMs = this.draws.pick([300, 1000, 2000]);
    const directives = drawDirectives(this.draws);
    const own = { databases: 1, 'synchronous-failover-timeout': this.timeoutMs };
    this.members = hosts
      .slice(0, 3)
      .map((host) => new Machine(network, host, { ...directives(), ...own }));
    this.script = new Script(network);
    this.checks = new GroupChecks(world);
    this.operator = new Operator(this.script, desk, this.members, this.members);
    this.clients = new Clients(this.script, hosts.slice(3));
    for (const member of this.members) this.checks.watch(member, plant);
    this.faults = new Faults(
      network,
      this.members.map((each) => this.targetOf(each)),
      hosts,
    );
  }

  private targetOf(machine: Machine): Target {
    const { operator, script } = this;
    return {
      host: machine.host,
      disk: machine.disk,
      start: () => machine.start(),
      dies: (isPowerFailure) => operator.crash(machine, isPowerFailure ? 'power' : 'kill'),
      undergoes: (fault) =>
        script.spawn(operator.inflict(machine, fault) ?? this.failOver(machine, fault)),
    };
  }

  private async failOver(machine: Machine, { size }: Fault): Promise<void> {
    const { master = machine, operator } = this;
    const to = [
      'TO',
      machine.host.address,
      '6379',
      'TIMEOUT',
      '100',
      ...(size < 0.3 ? ['FORCE'] : []),
    ];
    if (size < 0.6) await operator.send(master, ['FAILOVER', ...to]);
    else await operator.send(machine, ['SENTINEL', 'FAILOVER', machine.member?.group.name ?? '']);
  }

  private get master(): Machine | undefined {
    const termOf = ({ member }: Machine) => member?.asMaster?.rules.term ?? 0;
    return this.members.filter(termOf).sort((a, b) => termOf(b) - termOf(a))[0];
  }

  // ---- the start

  async begin(faults: readonly Fault[]): Promise<void> {
    const { checks, clients, draws, members, operator, script, world } = this;
    const [first, ...others] = members;
    const from = draws.pick(['nothing', 'nothing', 'nothing', 'single', 'group']);
    const list = members.map(({ host }) => host.address).join(' ');
    const enlist = (machine: Machine) => {
      Object.assign(machine.directives, { 'synchronous-members': list });
      machine.master = undefined;
    };
    for (const machine of members) {
      if (from === 'group') {
        Object.assign(machine.directives, {
          'synchronous-group': `orders ${machine.host.index + 1} 3`,
        });
        if (machine !== first) machine.master = first.host;
      } else if (from === 'nothing' || machine !== first) enlist(machine);
      machine.startsAfter(from === 'nothing' ? draws.below(300) : 0);
    }
    await script.sleep(1);
    if (from !== 'nothing') {
      await operator.send(first, clients.keep('older than the election'));
      await script.until(
        () => others.every(({ server }) => server.keyspace.databases[0].size > 0),
        HEALED_MS,
      );
      checks.count('conversions');
    }
    clients.start(members);
    for (const machine of draws.shuffled(members)) {
      while (from !== 'nothing' && machine.election === undefined) {
        await script.sleep(draws.below(200));
        await operator.send(machine, ['CONFIG', 'SET', 'synchronous-members', list]);
        if (world.nowUs > HEALED_MS * 1000) return checks.violate('D4', 'CONFIG SET keeps failing');
      }
      enlist(machine);
    }
    this.faults.schedule(faults, world.nowUs);
  }

  // ---- the end

  async heal(): Promise<void> {
    const { checks, clients, draws, faults, members, operator, script, world } = this;
    faults.heal();
    world.milestone(undefined, '=== the random faults are over');
    await script.until(
      () => members.every(({ host, isDoomed }) => !isDoomed && host.busyUntilUs <= world.nowUs),
      60_000,
    );
    const isSudden = draws.chance(0.3);
    if (!isSudden && !(await this.becomesWhole())) return;
    const third = (draws.chance(0.7) && this.master) || draws.pick(members);
    // What the random faults have left behind takes its own time.
    const extraMs = isSudden ? SILENT_MS + this.timeoutMs : 0;
    if (operator.others(third).every(({ isIntact }) => isIntact))
      await this.checkPair(third, extraMs);
    faults.heal();
    if (!(await this.becomesWhole())) return;
    await this.checkTerm();
    faults.heal();
    await clients.stop();
    const isRead = async () =>
      this.master !== undefined && clients.readAll(operator.host, this.master);
    const agree = async () =>
      members.every((each) => each.isReady && each.digest === members[0].digest);
    if (!(await this.becomesWhole()) || !(await this.expect('equal data', agree))) return;
    if (await this.expect('the last reads', isRead)) checks.checkClients(clients);
  }

  /** D7. */
  private async checkPair(third: Machine, extraMs: number): Promise<void> {
    const { checks, draws, faults, members, operator, script, timeoutMs, world } = this;
    const [kinds, count] = draws.pick(
      HARMS.filter(
        ([all]) => !all.includes('blackout') || members.every(({ isMarked }) => isMarked),
      ),
    );
    const wasMaster = third === this.master;
    const lasting = { a: third.host.index, atMs: 0, size: draws.fraction() };
    for (const kind of kinds) {
      const isRestart = kind === 'stop' || kind === 'restart' || kind === 'blackout';
      const targets = draws.shuffled(operator.others(third)).slice(0, isRestart ? 1 : count);
      // A sleep cannot be ended early.
      const forMs = isRestart ? 1 : kind === 'sleep' ? timeoutMs + 1200 + extraMs : 60_000;
      faults.schedule(
        targets.map(({ host }) => ({ ...lasting, kind, forMs, b: host.index })),
        world.nowUs,
      );
    }
    // A write shows a disk's fault, and a read needs none.
    const pair = operator.others(third);
    let servedMs = 0;
    const probe = async (machine: Machine) => {
      if (await operator.isServedBy(machine)) servedMs = world.nowUs / 1000;
    };
    // An AOF that has failed earlier may still be rebuilt.
    const isSyncing = () =>
      pair.some(
        ({ server }) =>
          server.replication.link.state === 'sync' || server.persistence.diskErrors.fault,
      );
    await script.sleep(POLL_MS);
    let leftMs = timeoutMs + 1000 + extraMs;
    for (let all = HEALED_MS; leftMs > 0 && all > 0 && servedMs === 0; all -= POLL_MS) {
      for (const machine of members) if (all % 100 === 0) script.spawn(probe(machine));
      await script.sleep(POLL_MS);
      if (!isSyncing()) leftMs -= POLL_MS;
    }
    if (servedMs === 0)
      checks.violate('D7', `no service after ${kinds} of ${third.host.name}. ${this.reasons}`);
    checks.count('servedByTwo');
    if (wasMaster && third !== this.master) checks.count('replacedMasters');
  }

  /** D8. */
  private async checkTerm(): Promise<void> {
    const { checks, draws, faults, master, operator, script, timeoutMs, world } = this;
    const third = draws.pick(operator.others(master!));
    const termOf = () => master!.member?.asMaster?.rules.term;
    const term = termOf();
    const forMs = timeoutMs + 400;
    const harms = [0, 1, 2].map((): Fault => {
      const [kind, b] = [draws.pick(LOCAL), draws.pick(operator.others(third)).host.index];
      return {
        kind,
        a: third.host.index,
        b,
        atMs: draws.below(200),
        forMs: draws.pick([50, forMs]),
        size: draws.fraction(),
      };
    });
    faults.schedule(harms, world.nowUs);
    if (await script.until(() => termOf() !== term, forMs + 400))
      checks.violate('D8', `term ${term} of ${master!.host.name} has ended`);
    checks.count('keptTerms');
  }

  /** D4: all three are in service, and no connection is left that a fault has silenced. */
  private becomesWhole(): Promise<boolean> {
    const { members, operator } = this;
    return this.expect('all three members', async () => {
      this.emptyUnknownMember();
      const { master } = this;
      if (!master || !(await operator.isServedBy(master))) return false;
      const marks = members.map(
        ({ election }) => election?.roster.servers.map((each) => each.activeMs) ?? [],
      );
      const { offset } = master.server.replication.history;
      await this.script.sleep(150);
      const isFresh = ({ election }: Machine, i: number) =>
        election?.roster.servers.every(
          (each, at) => each.isSelf || (each.report && each.activeMs > marks[i]![at]),
        );
      const isWhole = (each: Machine, i: number) =>
        each.isIntact &&
        each.election!.isInService &&
        each.server.replication.history.offset >= offset &&
        isFresh(each, i);
      return master === this.master && members.every(isWhole);
    });
  }

  /** The one state that needs a person: a member cannot tell how recent its data is, and another is not intact. */
  private emptyUnknownMember(): void {
    const all = this.members.flatMap(({ member }) => member?.own ?? []);
    if (all.length < 3 || this.master !== undefined) return;
    const unknown = this.members.find(
      ({ member, election }) =>
        !mayCompare(member!.own, all, 3) && election!.waitReason?.includes('cannot tell'),
    );
    unknown?.dies(false);
    unknown?.wipe();
    unknown?.startsAfter(1);
  }

  private async expect(what: string, holds: () => Promise<boolean>): Promise<boolean> {
    const { checks, script, world } = this;
    const awakeUs = Math.max(world.nowUs, ...world.hosts.map(({ busyUntilUs }) => busyUntilUs));
    for (; world.nowUs < awakeUs + HEALED_MS * 1000; await script.sleep(50))
      if (await holds()) return true;
    checks.violate('D4', `Waited in vain for ${what}. ${this.reasons}`);
    return false;
  }

  private get reasons(): string {
    const reasonOf = ({ election, isIntact, member }: Machine) =>
      member?.waitReason ??
      election?.waitReason ??
      `${election?.report.condition}, intact: ${isIntact}, in service: ${election?.isInService}`;
    return this.members.map((each) => `${each.host.name}: ${reasonOf(each)}`).join('\n');
  }
}

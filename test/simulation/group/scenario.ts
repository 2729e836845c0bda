/**
 * A synchronous group of whole servers: three members or two, in some seeds with a replica outside the
 * group, and in some switched on while they run. checks.ts has the rules. Besides the usual faults, an
 * operator promotes and repoints at random, ambushes wait for a step of the handshake, and stories.ts has
 * longer sequences. No failover is excused.
 */
import { hasOutsideKeys, mayCompare } from '../../../src/replication/group/state/quorum.js';
import type { DirectiveOptions } from '../../../src/server/config/directives/index.js';
import { type Fault, type FaultKind, Faults, machineNames, type Target } from '../faults.js';
import { Network } from '../network.js';
import { SERVER_PORT } from '../ports.js';
import { Draws } from '../random.js';
import type { Bug, Scenario } from '../scenario.js';
import type { World } from '../world.js';
import { groupBugs } from './bugs.js';
import { GroupChecks } from './checks.js';
import { Clients } from './clients.js';
import { Machine, STEPS } from './machine.js';
import { Operator } from './operator.js';
import { Script } from './script.js';
import { SMALL_SEAT, Stage } from './stories.js';
import { Stranger } from './stranger.js';

const NETWORK_FAULTS: readonly FaultKind[] = ['cut', 'half', 'slow', 'isolate', 'reset', 'silence'];
/** What an ambush may do. */
const SUDDEN: readonly FaultKind[] = [
  ...NETWORK_FAULTS,
  ...(['kill', 'power', 'restart', 'blackout', 'stop', 'sleep', 'full', 'eio'] as const),
  ...(['hang', 'damage', 'policy', 'stranger'] as const),
  ...(['lead', 'failover', 'repoint'] as const),
];
const LENGTH_MS = 8000;
/** When clients and faults start, in ms. */
const BEGIN_MS = 1;
/** How often the operator corrects the servers' roles, and may start a save, on average in ms. */
const ROUND_MS = 1000;
/** The time in which a healed group must serve, and in which its servers must then agree, in ms. */
const HEALED_MS = 10_000;

export const group: Scenario<Machine> = {
  name: 'group',
  bugs: groupBugs,
  servers: 4,
  serversOf: (seed) => layoutOf(seed).servers,
  clients: 2,
  faultKinds: [...SUDDEN, 'jump', 'lag', 'ambush'],
  lengthMs: LENGTH_MS,
  sharpen(faults, draws) {
    if (draws.chance(0.5)) return [...faults];
    // Too many other faults would spoil every story.
    const share = draws.pick([0, 0.2, 1]);
    const stories = [200, 2800, 5400].map((atMs): Fault => {
      return { kind: 'story', atMs, forMs: 1, a: 0, b: 1, size: draws.fraction() };
    });
    return [...faults.filter(() => draws.chance(share)), ...stories].sort(
      (a, b) => a.atMs - b.atMs,
    );
  },
  async run(world, faults, { bug, untilMs = LENGTH_MS }) {
    const run = new GroupRun(world, bug);
    await run.script.finish(run.begin(faults));
    await world.run(world.nowUs + untilMs * 1000);
    if (untilMs === LENGTH_MS) await run.script.finish(run.heal());
    run.checks.conclude();
    return run.checks.counts;
  },
};

function layoutOf(seed: number) {
  const draws = new Draws(seed, 'layout');
  const size = draws.chance(0.15) ? 2 : 3;
  return { size, servers: size + Number(draws.chance(0.2)), isLate: draws.chance(0.2) };
}

/** @returns a function that gives the directives of each server */
export function drawDirectives(draws: Draws): () => DirectiveOptions {
  const files = draws.pick(['none', 'rdb', 'everysec', 'always', 'always']);
  const pingSeconds = draws.pick([1, 3]);
  return () => ({
    appendonly: files === 'everysec' || files === 'always',
    appendfsync: files === 'always' ? 'always' : 'everysec',
    save: files === 'rdb' ? [{ seconds: 1, changes: 1 }] : [],
    'repl-backlog-size': draws.pick([16_384, 1_048_576]),
    'repl-backlog-ttl': 1,
    'repl-diskless-load': draws.pick(['disabled', 'on-empty-db', 'swapdb'] as const),
    'repl-diskless-sync': draws.chance(0.5),
    'repl-diskless-sync-delay': draws.pick([0, 0, 1]),
    'repl-ping-replica-period': pingSeconds,
    'repl-timeout': pingSeconds + 1,
    'replica-announce-port': SERVER_PORT,
    'shutdown-timeout': 1,
    'synchronous-timeout': draws.pick([200, 1000, 2000]),
  });
}

class GroupRun {
  readonly script: Script;
  readonly checks: GroupChecks;
  private readonly operator: Operator;
  private readonly clients: Clients;
  private readonly faults: Faults;
  private readonly stage: Stage;
  private readonly draws: Draws;
  private isHealed = false;

  constructor(
    private readonly world: World,
    private readonly plant: Bug<Machine> = () => {},
  ) {
    const network = new Network(world);
    const { servers, size } = layoutOf(world.seed);
    const hosts = machineNames({ ...group, servers }).map((name) => world.host(name));
    const desk = world.host('op');
    for (const host of [...hosts.slice(servers), desk]) host.isUp = true;
    this.draws = world.draws('setup');
    const directives = drawDirectives(this.draws);
    const machines = hosts.slice(0, servers).map((host) => {
      const databases = host.index + 1 === SMALL_SEAT ? 2 : 16;
      return new Machine(network, host, { ...directives(), databases });
    });
    this.script = new Script(network);
    this.checks = new GroupChecks(world);
    this.operator = new Operator(this.script, desk, machines.slice(0, size), machines);
    this.clients = new Clients(this.script, hosts.slice(servers));
    this.faults = new Faults(
      network,
      machines.map((machine) => this.attach(machine)),
      hosts,
    );
    const { clients, faults, operator, script } = this;
    const stranger = new Stranger(network, world.host('stranger'));
    this.stage = new Stage({ clients, faults, operator, script, stranger });
  }

  /** Connects a server to the checks. @returns what the faults see of it */
  private attach(machine: Machine): Target {
    const { checks, operator, script } = this;
    const { disk, host } = machine;
    checks.watch(machine, this.plant, (step) => this.stage.noteStep(machine, step));
    return {
      host,
      disk,
      start: () => machine.start(),
      dies: (isPowerFailure) => operator.crash(machine, isPowerFailure ? 'power' : 'kill'),
      leads() {
        if (!operator.members.includes(machine)) return;
        operator.master = machine;
        operator.spread();
      },
      undergoes: (fault) => script.spawn(this.undergo(machine, fault)),
    };
  }

  // ---- the start

  async begin(faults: readonly Fault[]): Promise<void> {
    const { clients, operator, script, world } = this;
    const { machines, master, members } = operator;
    const { isLate } = layoutOf(world.seed);
    for (const machine of machines) {
      if (machine !== master) machine.master = master.host;
      if (!isLate && members.includes(machine)) this.seat(machine);
      machine.startsAfter(0);
    }
    await script.sleep(BEGIN_MS);
    if (isLate) await this.switchOn();
    else clients.start(members);
    this.faults.schedule(faults, world.nowUs);
    script.spawn(this.makeRounds());
  }

  /** Adds the directive to a member's configuration file. @returns its value */
  private seat({ directives, host }: Machine): string {
    const value = `orders ${host.index + 1} ${this.operator.members.length}`;
    Object.assign(directives, { 'synchronous-group': value });
    return value;
  }

  /** Forms the group from running servers with data. The master may restart empty just before its turn. */
  private async switchOn(): Promise<void> {
    const { clients, draws, operator, script } = this;
    const { master, members } = operator;
    const isEmptied = draws.chance(0.3);
    const enrol = (member: Machine) =>
      operator.send(member, ['CONFIG', 'SET', 'synchronous-group', this.seat(member)]);
    await operator.send(master, clients.keep('older than the group'), [
      'WAIT',
      `${members.length - 1}`,
      '0',
    ]);
    if (!isEmptied) clients.start(members);
    await script.until(
      () => members.every(({ server }) => server.keyspace.databases[0].size > 0),
      HEALED_MS,
    );
    for (const member of operator.others(master)) {
      await enrol(member);
      await script.sleep(draws.below(200));
    }
    if (isEmptied) {
      master.dies(false);
      master.wipe();
      this.seat(master);
      master.startsAfter(1);
      clients.start(members);
      await script.sleep(1200);
      this.checks.count('emptiedMasters');
      await operator.promote(members[1], ...operator.others(members[1]));
    } else await enrol(master);
    if (!(await script.until(() => operator.master.isServing, HEALED_MS)))
      this.blame('switching on');
  }

  // ---- faults

  private async makeRounds(): Promise<void> {
    const { draws, operator, script, stage } = this;
    for (await script.sleep(ROUND_MS); !this.isHealed; await script.sleep(draws.about(ROUND_MS))) {
      if (!stage.isBusy) operator.spread();
      const machine = draws.pick(operator.machines);
      const save = machine.directives.appendonly && draws.chance(0.7) ? 'BGREWRITEAOF' : 'BGSAVE';
      if (draws.chance(0.5)) script.spawn(operator.send(machine, [save]));
    }
  }

  private async undergo(machine: Machine, fault: Fault): Promise<void> {
    const { draws, operator, stage } = this;
    const { forMs, kind, size } = fault;
    const done = operator.inflict(machine, fault);
    if (done !== undefined) await done;
    else if (kind === 'stranger') await stage.intrude(machine, forMs);
    else if (kind === 'failover') await operator.failOver(machine, size < 0.5);
    else if (kind === 'repoint') await operator.point(machine, draws.pick(operator.members));
    else if (kind === 'ambush') await this.ambush(fault);
    else if (await stage.tell(size)) this.checks.count('stories');
  }

  /** Causes a handshake, and a fault for any member directly after one of its steps. */
  private async ambush(fault: Fault): Promise<void> {
    const { draws, operator, script, world } = this;
    const { members } = operator;
    const strike = (kind: FaultKind, a: number, atUs: number) => {
      const b = (a + draws.between(1, members.length - 1)) % members.length;
      if (!this.isHealed)
        this.faults.schedule([{ ...fault, kind, a, b, atMs: 0, size: draws.fraction() }], atUs);
    };
    strike(draws.pick(['lead', 'lead', 'kill', 'restart']), fault.a, world.nowUs);
    const machine = await this.stage.next(STEPS[Math.floor(fault.size * STEPS.length)]);
    if (machine === undefined) return;
    await script.sleep(draws.pick([0, draws.fraction()]));
    const { host } = draws.chance(0.5) && members.includes(machine) ? machine : draws.pick(members);
    strike(draws.pick(SUDDEN), host.index, world.nowUs);
    this.checks.count('ambushes');
  }

  // ---- the end

  async heal(): Promise<void> {
    const { checks, clients, draws, operator, script, stage, world } = this;
    const { machines, members } = operator;
    this.isHealed = true;
    await script.until(() => !stage.isBusy, 2 * HEALED_MS);
    this.faults.heal();
    world.milestone(undefined, '=== all is well from here on');
    const [first, second] = draws.shuffled(members.filter(({ isIntact }) => isIntact));
    if (members.length === 3 && second !== undefined && draws.chance(0.5)) {
      const mend = stage.part(
        members.find((each) => each !== first && each !== second)!,
        first,
        second,
      );
      if (first.isMarked && second.isMarked && draws.chance(0.5)) {
        for (const member of [first, second]) await stage.restart(member, 'power');
        checks.count('restartedPairs');
      }
      if (await this.serve(first, () => operator.isServedBy(first))) checks.count('servedByTwo');
      else this.blame('healing two intact members', 'D7');
      mend();
    }
    // A master that has never been admitted keeps its keys from newer data, and says to choose another.
    const able = members.filter(({ member }) => !member || !hasOutsideKeys(member.own));
    const stays = draws.chance(0.5) && able.includes(operator.master);
    const master = stays ? operator.master : draws.pick(able);
    if (!(await this.serve(master, () => operator.isServedBy(master))))
      return this.blame('healing');
    await clients.stop();
    const states = () =>
      machines.map(({ isReady, server }) => isReady && server.replication.history.offset);
    const agree = async () =>
      new Set(states()).size === 1 && machines.every(({ digest }) => digest === master.digest);
    if (!(await this.serve(master, agree)))
      checks.violate('D4', `the data differs, at the offsets ${states().join(', ')}`);
    if (!(await this.serve(master, () => clients.readAll(operator.host, master))))
      return this.blame('the clients have stopped');
    checks.checkClients(clients);
  }

  /** Points all servers at `master`. @returns whether `isDone` has become true in time */
  private async serve(master: Machine, isDone: () => Promise<boolean>): Promise<boolean> {
    const { operator, script, world } = this;
    const awakeUs = Math.max(world.nowUs, ...world.hosts.map(({ busyUntilUs }) => busyUntilUs));
    while (world.nowUs < awakeUs + HEALED_MS * 1000) {
      operator.master = master;
      await Promise.all(operator.machines.map((machine) => operator.correct(machine)));
      if (await isDone()) return true;
      this.emptyUnknownMember(master);
      await script.sleep(50);
    }
    return false;
  }

  /** The state that needs the operator: all have joined, and one cannot tell how recent its data is. */
  private emptyUnknownMember(master: Machine): void {
    const { members } = this.operator;
    const rules = master.member?.asMaster?.rules;
    if (rules?.term !== 0 || rules.seats.length < members.length - 1) return;
    const all = members.flatMap(({ member }) => member?.own ?? []);
    const unknown = members[SMALL_SEAT - 1];
    if (all.length < members.length || mayCompare(unknown.member!.own, all, members.length)) return;
    this.checks.count('emptiedByOperator');
    unknown.dies(false);
    unknown.wipe();
    unknown.startsAfter(1);
  }

  private blame(since: string, rule: 'D4' | 'D7' = 'D4'): void {
    const { host, member } = this.operator.master;
    const reason = member?.waitReason ?? 'It gives no reason.';
    this.checks.violate(
      rule,
      `${host.name} does not serve ${HEALED_MS} ms after ${since}. ${reason}`,
    );
  }
}

/**
 * A cluster's state machines under all faults and admin commands. safety.ts has the invariants, and
 * liveness.ts the properties that must hold at the end.
 *
 *     start ──> faults ──> even seeds: a majority is healed, and must serve ──> all are healed, and must agree
 *
 * If a disk stays full, everything else is healed first and runs for a while with only the safety
 * checks.
 */
import { type Fault, Faults } from '../../faults.js';
import { Draws } from '../../random.js';
import type { Bug, Counts, Scenario } from '../../scenario.js';
import { Violation, type World } from '../../world.js';
import { HEALED_MS, STILL_FULL_MS } from '../layout.js';
import { sharpen } from '../sharpen.js';
import { stateBugs } from './bugs.js';
import { Group, speakAsRedis70 } from './group.js';
import { canServe, disorder, lackOfService } from './liveness.js';
import type { Machine } from './machine.js';
import { Operator } from './operator.js';
import { Safety } from './safety.js';

const LENGTH_MS = 10_000;
const MOST_NODES = 12;
const LARGE_CHANCE = 0.02;
const REDIS_CHANCE = 0.15;

function serversOf(seed: number): number {
  const draws = new Draws(seed, 'size');
  return draws.chance(LARGE_CHANCE) ? MOST_NODES : draws.pick([3, 4, 5, 5, 6, 6, 7]);
}

export const clusterStates: Scenario<Machine> = {
  name: 'cluster-states',
  bugs: stateBugs,
  servers: MOST_NODES,
  serversOf,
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
    'move',
    'forget',
    // Most of these hit a node that has the wrong role, so they come more often.
    'failover',
    'failover',
    'reshard',
    'reshard',
    'reshard',
    'fill',
    'reuse',
    'tie',
  ],
  lengthMs: LENGTH_MS,
  sharpen,
  async run(world, faults, { bug, untilMs = LENGTH_MS }) {
    const run = new StatesRun(world, faults, bug);
    world.runPlain(untilMs * 1000);
    if (untilMs === LENGTH_MS && world.failure === undefined) world.attempt(() => run.heal());
    return run.counts;
  },
};

class StatesRun {
  private readonly group: Group;
  private readonly safety: Safety;
  private readonly operator: Operator;
  private readonly faults: Faults;
  private majorities = 0;

  constructor(
    private readonly world: World,
    faults: readonly Fault[],
    plant: Bug<Machine> = () => {},
  ) {
    const draws = world.draws('setup');
    const nodes = serversOf(world.seed);
    const masters =
      nodes === MOST_NODES ? draws.between(3, 6) : draws.pick([1, 2, 3, 3, 3, 3, 3, 3, 4, 5]);
    this.group = new Group(world, nodes, Math.min(masters, nodes), {
      allowsMigration: draws.chance(0.75),
      needsFullCoverage: draws.chance(0.75),
      validityFactor: draws.pick([0, 100]),
    });
    const { machines, network } = this.group;
    for (const machine of machines) {
      machine.onMade = () => plant(machine);
      if (draws.chance(REDIS_CHANCE)) speakAsRedis70(machine);
    }
    this.safety = new Safety(this.group);
    this.operator = new Operator(this.group);
    this.faults = new Faults(network, machines, world.hosts);
    this.faults.schedule(faults, 0);
    this.group.start();
  }

  get counts(): Counts {
    const { group, majorities, operator, safety } = this;
    const tornSaves = group.machines.reduce((sum, machine) => sum + machine.tornSaves, 0);
    return { ...safety.counts, ...operator.counts, tornSaves, majorities };
  }

  heal(): void {
    const { group, operator, world } = this;
    for (const machine of group.machines) machine.tearsForMs = 0;
    if (group.machines.some(({ disk }) => disk.staysFull)) this.healDisksLast();
    if (world.seed % 2 === 0) this.healMajority();
    if (world.failure !== undefined) return;
    for (const machine of group.machines) machine.staysDown = operator.removed.has(machine);
    this.faults.heal();
    world.milestone(undefined, '=== all is well from here on');
    const amiss = this.waitOut(() => {
      operator.finishRemovals();
      operator.finishMoves();
      return disorder(group);
    });
    if (amiss !== undefined) this.fail(amiss);
  }

  private healDisksLast(): void {
    const { group, world } = this;
    this.faults.heal();
    world.milestone(undefined, '=== all is well but the full disks');
    group.run(STILL_FULL_MS);
    for (const { disk } of group.machines) disk.staysFull = false;
  }

  /** Heals all but as many nodes as the cluster should tolerate losing. */
  private healMajority(): void {
    const { group, world } = this;
    const draws = world.draws('majority');
    for (const machine of draws.shuffled(group.machines)) {
      const rest = group.machines.filter((other) => other !== machine && !other.staysDown);
      const isChosen = machine.view.myself.isMaster || !machine.host.isUp;
      if (!isChosen || !canServe(group, rest)) continue;
      machine.staysDown = true;
      machine.dies(draws.chance(0.5));
    }
    this.faults.heal();
    world.milestone(undefined, '=== a majority is well from here on');
    const amiss = this.waitOut(() => lackOfService(group));
    if (amiss === undefined) this.majorities += Number(group.live.length < group.machines.length);
    // Changes in flight may have left too few nodes after all.
    else if (canServe(group, group.live)) this.fail(amiss);
  }

  /**
   * The time limit starts when the last paused process resumes. @returns what is still wrong at the
   * limit
   */
  private waitOut(amiss: () => string | undefined): string | undefined {
    const { group, world } = this;
    world.runPlain(Math.max(...group.live.map(({ host }) => host.busyUntilUs)));
    return group.runUntil(() => amiss() === undefined, HEALED_MS) ? undefined : amiss();
  }

  /** The trace ends with what each node knows. */
  private fail(amiss: string): void {
    const { group, world } = this;
    for (const { disk, host } of group.live) {
      for (const line of disk.text.trim().split('\n'))
        world.note(host, 0, () => group.layout.named(line));
    }
    world.fail(new Violation(amiss));
  }
}

/**
 * Search in a cluster of complete servers: three masters, in some seeds a replica, and a spare node.
 * Clients change definitions and query (clients.ts) while an operator works on the nodes
 * (operator.ts). checks.ts has the safety invariants, and once the faults have ended:
 *
 *     D5  All nodes get the same definitions, a replica has its master's keys, and queries succeed.
 */
import { drawFaults, type Fault, Faults, machineNames } from '../../faults.js';
import { Network } from '../../network.js';
import { Draws } from '../../random.js';
import type { Bug, Counts, Scenario } from '../../scenario.js';
import { Violation, type World } from '../../world.js';
import { HEALED_MS, Layout } from '../layout.js';
import { Caller } from '../servers/caller.js';
import { definitionBugs } from './bugs.js';
import { DefinitionChecks } from './checks.js';
import { Clients } from './clients.js';
import { TAGS } from './data.js';
import { History } from './history.js';
import { Operator } from './operator.js';
import { SearchNode } from './search-node.js';

const LENGTH_MS = 4000;
/** The cluster is up by the first time, and has its keys and indexes by the second. */
const FILL_US = 2_200_000;
const BEGIN_US = 2_400_000;
const LOOK_US = 250_000;
/** A master serves no keys for 2 s after a start, so more of these faults would leave the clients little to do. */
const RESTARTS = ['kill', 'power', 'reuse', 'restore', 'rollback'];
const MAX_RESTARTS = 3;

function serversOf(seed: number): number {
  return new Draws(seed, 'size').pick([4, 4, 5]);
}

export const definitions: Scenario<SearchNode> = {
  name: 'definitions',
  bugs: definitionBugs,
  servers: 5,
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
    'failover',
    'failover',
    'reuse',
    'join',
    'join',
    'join',
    'reshard',
    'reshard',
    'backup',
    'restore',
    'restore',
    'rollback',
  ],
  lengthMs: LENGTH_MS,
  sharpen(faults, draws) {
    const restarts = draws.shuffled(faults.filter(({ kind }) => RESTARTS.includes(kind)));
    return faults.filter((fault) => restarts.indexOf(fault) < MAX_RESTARTS);
  },
  async run(world, faults, { bug, untilMs = LENGTH_MS }) {
    const run = new DefinitionsRun(world, faults, bug);
    await run.begin();
    await world.run(BEGIN_US + untilMs * 1000);
    if (untilMs === LENGTH_MS && world.failure === undefined) await run.heal();
    return run.counts;
  },
};

class DefinitionsRun {
  private readonly nodes: readonly SearchNode[];
  private readonly faults: Faults;
  private readonly history: History;
  private readonly checks: DefinitionChecks;
  private readonly clients: Clients;
  private readonly operator: Operator;
  private readonly logged = { failovers: 0, moves: 0 };

  constructor(
    private readonly world: World,
    faults: readonly Fault[],
    plant: Bug<SearchNode> = () => {},
  ) {
    const names = machineNames({ ...definitions, servers: serversOf(world.seed) });
    const hosts = names.map((name) => world.host(name));
    const layout = new Layout(hosts.slice(0, -1), TAGS.length);
    const network = new Network(world);
    const clientHost = world.host('c1');
    const newCaller = () => new Caller(network, clientHost);
    const nodes = hosts.map(
      (host) => new SearchNode(network, host, host === hosts.at(-1) ? undefined : layout),
    );
    const shards = TAGS.map((_, i) => nodes.slice(0, -1).filter((_, k) => k % TAGS.length === i));
    const stranger = new SearchNode(network, world.host('x1'), undefined);
    this.nodes = nodes;
    this.history = new History(faults, BEGIN_US);
    this.checks = new DefinitionChecks(nodes, this.history);
    this.clients = new Clients(world, nodes, this.history, this.checks, newCaller);
    this.operator = new Operator(world, nodes, stranger, shards, this.history, newCaller);
    this.faults = new Faults(network, nodes, hosts);
    this.faults.schedule(faults, BEGIN_US);
    for (const node of [...nodes, stranger]) this.prepare(node, plant);
    if (faults.some(({ kind }) => kind === 'join' || kind === 'reshard'))
      stranger.startsAfter(FILL_US / 1000);
  }

  get counts(): Counts {
    const { checks, clients, logged, operator } = this;
    return { ...clients.counts, ...checks.counts, ...operator.counts, ...logged };
  }

  private prepare(node: SearchNode, plant: Bug<SearchNode>): void {
    const { checks, operator, world } = this;
    const draws = world.draws('directives');
    Object.assign(node.directives, {
      'cluster-allow-reads-when-down': draws.chance(0.5),
      'cluster-require-full-coverage': draws.chance(0.5),
      'cluster-node-timeout': 1000,
      'cluster-query-timeout': 300,
      hz: 4,
    });
    const observe = () => {
      checks.checkNode(node);
      operator.admit(node);
    };
    node.undergoes = (fault) => operator.act(fault);
    node.onLog = (line) => {
      if (line.startsWith('Failover election won')) this.logged.failovers++;
      if (/^Migration of slots.*: success/.test(line)) this.logged.moves++;
    };
    node.onReady = () => {
      node.readyUs = world.nowUs;
      plant(node);
      observe();
      node.afterEachTurn(observe);
    };
  }

  async begin(): Promise<void> {
    const { clients, nodes, operator, world } = this;
    for (const node of nodes) node.startsAfter(node === nodes.at(-1) ? FILL_US / 1000 : 0);
    await world.run(FILL_US);
    clients.fill();
    await world.run(BEGIN_US - 1);
    operator.backUp();
    const faultTimesUs = drawFaults(world.seed, definitions).map(
      ({ atMs }) => BEGIN_US + atMs * 1000,
    );
    clients.schedule(BEGIN_US + LENGTH_MS * 1000, faultTimesUs);
  }

  async heal(): Promise<void> {
    const { checks, nodes, operator, world } = this;
    await world.run(operator.busyUntilUs);
    this.faults.heal();
    world.milestone(undefined, '=== all is well from here on');
    await world.run(Math.max(...nodes.map(({ host }) => host.busyUntilUs)));
    const deadlineUs = world.nowUs + HEALED_MS * 1000;
    let amiss: string | undefined;
    do {
      operator.introduce();
      await world.run(world.nowUs + LOOK_US);
      amiss = this.amiss() ?? (await this.failingQuery()) ?? this.amiss();
    } while (amiss !== undefined && world.nowUs < deadlineUs && world.failure === undefined);
    if (amiss !== undefined) world.fail(new Violation(amiss));
    world.attempt(() => checks.checkOutcome(nodes[0]!));
  }

  private amiss(): string | undefined {
    const { history } = this;
    const nodes = this.operator.members;
    const down = nodes.find(({ isOutside, isReady, view }) => !isReady || isOutside || !view.isUp);
    if (down !== undefined) return `C9: the cluster is not up on ${down.host.name}`;
    if (history.requests.some(({ outcome }) => outcome === 'pending'))
      return 'D5: a request does not end';
    const expected = nodes[0]!.summary;
    for (const { host, keys, summary, view } of nodes) {
      if (summary !== expected) return `D5: ${host.name} has ${summary}, but n1 has ${expected}`;
      const master = nodes.find((each) => each.view.myself.id === view.myself.master?.id);
      const lacking = [...(master?.keys.keys() ?? [])].find((key) => !keys.has(key));
      if (lacking !== undefined) return `D5: ${host.name} lacks its master's key ${lacking}`;
    }
    return undefined;
  }

  /** Queries each index once. The seed decides on which node. */
  private async failingQuery(): Promise<string | undefined> {
    const { clients, nodes, world } = this;
    const draws = world.draws('last queries');
    const problems = new Map<string, string>();
    for (const { name } of nodes[0]!.indexes) {
      const node = draws.pick(nodes);
      const problem = `D5: a query of ${name} on ${node.host.name}`;
      problems.set(name, `${problem} does not end`);
      clients.send(node, clients.query(name), (reply) => {
        if (reply instanceof Error) problems.set(name, `${problem} fails: ${reply.message}`);
        else problems.delete(name);
      });
    }
    await world.run(world.nowUs + LOOK_US);
    return [...problems.values()][0];
  }
}

/**
 * The base class of clusters, groups and Sentinel deployments: several servers in one process. It owns
 * the connections between the nodes, advances their clocks together, and injects faults (kill, pause,
 * partition).
 */
import { dateNow } from '../../platform/timers.js';
import { ReplyError } from '../../resp/reply-error.js';
import { ConfigError } from '../../server/config/config-error.js';
import { CommandError } from '../../server/network/link.js';
import type { ServerContext } from '../embedded-boot.js';
import { EmbeddedServer } from '../embedded-server.js';
import { FORM_DEFAULTS } from '../form-defaults.js';
import { clear, DataCopy } from '../helpers/data-copy.js';
import type { FirstCommands } from '../helpers/first-data.js';
import { heldCommandsRun } from '../helpers/interception.js';
import { KEEPS_LOADED_DATA } from '../helpers/loaded-data.js';
import { seed } from '../helpers/seeding.js';
import { StreamReaders } from '../helpers/stream-readers.js';
import { keepAwake } from '../keep-awake.js';
import {
  expect,
  FILE_DIRECTIVES,
  isOn,
  MAX_NODES,
  PORTS,
  type StartOptions,
} from '../own-options.js';
import type { AdvanceOptions } from '../server-types.js';
import { until } from '../until.js';
import { credentialsProblem, nodeUserOptions } from './credentials.js';
import { Member } from './member.js';
import { Network } from './network.js';
import { STEP_MS, Timeline } from './timeline.js';
import type { RespdDeployment, RespdNode } from './types.js';

export const DEFAULT_TIMEOUT_MS = 30_000;

export abstract class Deployment implements RespdDeployment {
  readonly nodes: Member[] = [];
  abstract readonly addresses: { host: string; port: number }[];
  /** The masters that the other nodes recognize. */
  abstract readonly masters: readonly Member[];
  /** The time after which an unresponsive node is considered failed. */
  protected abstract readonly timeoutMs: number;
  /** The options of every data node. */
  protected readonly options: StartOptions;
  /** What `reset` restores. */
  private initialData: DataCopy | undefined = undefined;
  private readonly streamReaders = new StreamReaders();
  private readonly network = new Network(this.nodes);
  private readonly timeline = new Timeline(
    this.nodes,
    this.network,
    () => (this.unmetCondition(this.nodes) ?? this.lag()) === undefined,
  );

  /** @throws ConfigError if there are too many nodes, or an option is only for a single server */
  constructor(
    private readonly given: StartOptions,
    private readonly context: ServerContext,
    nodes: number,
  ) {
    if (nodes > MAX_NODES)
      throw new ConfigError('BAD_VALUE', `at most ${MAX_NODES} nodes fit into one process`);
    expect('clock', given.clock !== 'date', "'real' or 'manual'");
    const directive = (
      [...FILE_DIRECTIVES, 'files', 'unixsocket', 'replicaof', KEEPS_LOADED_DATA] as const
    ).find((name) => isOn(given[name]));
    if (directive !== undefined) {
      throw new ConfigError(
        'CONFLICT',
        'it applies only to a single server; `respd cluster --dir` keeps files',
        { directive },
      );
    }
    if (given['synchronous-group']) {
      throw new ConfigError(
        'CONFLICT',
        'all nodes would have the same seat. Use createGroup or `respd run --group`, or under Sentinels `synchronous: true`',
        { directive: 'synchronous-group' },
      );
    }
    if (isOn(given['synchronous-members'])) {
      throw new ConfigError(
        'CONFLICT',
        'createGroup and `respd run --group` make the list themselves, and other nodes cannot have one',
        { directive: 'synchronous-members' },
      );
    }
    const usesTls = Boolean(given['tls-port']) && given.port === undefined;
    this.options = {
      ...FORM_DEFAULTS.node,
      'tls-replication': usesTls,
      'tls-cluster': usesTls,
      masterauth: given['masterauth-file'] ? undefined : given.requirepass,
      startMs: dateNow(),
      ...given,
      files: false,
    };
  }

  /** Describes why these nodes have not converged yet. Returns undefined if they have. */
  protected abstract unmetCondition(nodes: readonly Member[]): string | undefined;
  /** Creates and starts the nodes. */
  protected abstract build(): Promise<void>;
  /** The part of `reset` that is specific to the kind of deployment. The nodes have settled. */
  protected abstract resetTopology(): Promise<void>;

  // ---- startup and shutdown

  /**
   * Starts all nodes and loads the initial data, without advancing a manual clock. On failure, closes all
   * nodes.
   */
  async start(commands: FirstCommands): Promise<this> {
    try {
      await this.build();
      await this.connect();
      await until(() => this.unmetConditionAtStart(), DEFAULT_TIMEOUT_MS);
      await seed(
        this.writers.map(({ server }) => server),
        commands,
      );
      if (commands.isGiven) this.initialData = this.snapshot();
      await until(() => this.lag(), DEFAULT_TIMEOUT_MS);
      return this;
    } catch (error) {
      await this.close();
      throw error;
    }
  }

  /**
   * Lets the nodes open their links without timeouts. All TLS handshakes share one thread, so with little CPU
   * each would time out and start again.
   */
  private async connect(): Promise<void> {
    for (const { core } of this.nodes) core.cron.paused = true;
    await this.network.drain();
    for (const { core } of this.nodes) core.cron.paused = false;
  }

  protected unmetConditionAtStart(): string | undefined {
    return this.unmetCondition(this.nodes);
  }

  private lag(): string | undefined {
    const offsetOf = ({ core }: Member) => core.replication.position?.offset;
    const late = this.nodes.find((node) =>
      this.writers.some((master) => node.follows(master) && offsetOf(node) !== offsetOf(master)),
    );
    return late && `${late.name} is behind its master`;
  }

  /**
   * Adds the first data node, after making sure that replicas and Sentinels will be able to authenticate.
   * @param own the options that only this node has
   * @throws ConfigError if they will not
   */
  protected async addFirst(
    peers: 'none' | 'replicas' | 'sentinels',
    own: StartOptions = {},
  ): Promise<Member> {
    const add = () => this.add('node 0', { ...this.options, ...own });
    const first = await add();
    const problem = peers !== 'none' && credentialsProblem(first.core, peers === 'sentinels');
    if (!problem) return first;
    Object.assign(this.options, nodeUserOptions(this.given, problem));
    await this.nodes.pop()!.server.destroy();
    return add();
  }

  /** @returns a node that is listening but has not been started */
  protected async add(name: string, options: StartOptions, isSentinel = false): Promise<Member> {
    const own = { ...options };
    for (const port of [...PORTS, 'cluster-port'] as const) {
      if (Number(own[port]) > 0) own[port] = Number(own[port]) + this.nodes.length;
    }
    const server = new EmbeddedServer(own, {
      ...this.context,
      node: {
        name,
        isSentinel,
        wrapDial: (sockets) => this.network.dialOf(node, sockets),
        onListening: () => node.onListening(),
        onStateChanged: () => this.network.unblock(),
        deliver: () => this.network.deliver(),
        reset: () => this.reset(),
        streamReaders: this.streamReaders,
      },
    });
    const node: Member = new Member(name, server, this.nodes);
    await server.boot();
    this.nodes.push(node);
    return node;
  }

  async close(): Promise<void> {
    this.network.close();
    await Promise.all(this.nodes.map(({ server }) => server.destroy()));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  // ---- data

  async reset(): Promise<void> {
    await this.heal();
    for (const { server } of this.nodes) await server.revive();
    await this.settled();
    await heldCommandsRun();
    await this.resetTopology();
    const evenManual = this.nodes[0]!.core.config.values['test-reset-rewinds-clock'];
    for (const { server } of this.nodes) server.rewind(evenManual);
    if (this.initialData !== undefined) this.restore(this.initialData);
    else for (const { server } of this.writers) clear(server.direct);
    await keepAwake(() => this.network.deliver());
  }

  snapshot(): DataCopy {
    const [first, ...others] = this.masters.map(({ server }) => server.direct.idleServer);
    return new DataCopy(first!, others);
  }

  restore(copy: DataCopy): void {
    const [first, ...others] = this.masters.map(({ server }) => server);
    if (others.length === 0) first!.restore(copy);
    else {
      const shards = [first!, ...others].map(({ direct }) => direct);
      copy.distribute(shards, Math.floor(first!.clock.now()) - copy.takenMs);
    }
  }

  flush(): void {
    for (const { server } of this.writers) server.flush();
  }

  /** A replaced master of a synchronous group has no term, and so takes no writes. */
  private get writers(): Member[] {
    return this.nodes
      .filter(({ role, state }) => role === 'master' && state !== 'killed')
      .filter((node) => !node.core.replication.isPassive || this.masters.includes(node));
  }

  // ---- the network

  /** The running nodes on the larger side of any partition. */
  protected get mainSide(): Member[] {
    const running = this.nodes.filter(({ state }) => state === 'running');
    const sides = running.map(({ unreachable }) =>
      running.filter((node) => !unreachable.has(node)),
    );
    return sides.sort((a, b) => b.length - a.length)[0] ?? [];
  }

  // ---- faults

  /** @throws TypeError if the node does not belong to this deployment */
  protected member(node: RespdNode): Member {
    if (this.nodes.includes(node as Member)) return node as Member;
    throw new TypeError('Expected one of `nodes`.');
  }

  async kill(node: RespdNode): Promise<void> {
    await this.member(node).server.kill();
  }

  async restart(node: RespdNode): Promise<void> {
    await this.member(node).server.restart();
  }

  async pause(node: RespdNode): Promise<void> {
    await this.member(node).server.pause();
  }

  async resume(node: RespdNode): Promise<void> {
    await this.member(node).server.resume();
  }

  async cut(some: readonly RespdNode[], others: readonly RespdNode[] = this.nodes): Promise<void> {
    if (!Array.isArray(some) || !Array.isArray(others))
      throw new TypeError('cut() takes arrays of nodes.');
    const far = others.filter((node) => !some.includes(node)).map((node) => this.member(node));
    const near = some.map((node) => this.member(node));
    if (this.nodes.some(({ server }) => server.leadsGroup))
      await keepAwake(() => this.network.deliver());
    for (const one of near) {
      for (const other of far) {
        one.unreachable.add(other);
        other.unreachable.add(one);
      }
    }
  }

  async heal(): Promise<void> {
    for (const { unreachable } of this.nodes) unreachable.clear();
    this.network.unblock();
  }

  // ---- time

  settled(timeoutMs?: number): Promise<void> {
    return this.until(() => {
      const { mainSide } = this;
      if (mainSide.length === 0) throw new Error('No node is running.');
      return this.unmetCondition(mainSide);
    }, timeoutMs);
  }

  protected until(
    unmetCondition: () => string | undefined,
    timeoutMs = DEFAULT_TIMEOUT_MS,
  ): Promise<void> {
    const pass = this.options.clock === 'manual' ? () => this.timeline.step(STEP_MS) : undefined;
    return keepAwake(() => until(unmetCondition, timeoutMs, pass));
  }

  async advance(ms: number, options?: AdvanceOptions): Promise<void> {
    const periodMs = this.nodes[0]!.server.beginJump(ms, options);
    await keepAwake(() => this.timeline.advance(periodMs, this.timeoutMs));
  }
}

/** @throws ConfigError unless `count` is an integer of at least `least` */
export function expectCount(name: string, count: number, least: number): void {
  expect(name, Number.isInteger(count) && count >= least, `a whole number, ${least} or more`);
}

/** Runs a command's action. @returns the error reply with which it was refused, if any */
export function refusalOf(action: () => void): string | undefined {
  try {
    action();
    return undefined;
  } catch (error) {
    if (error instanceof CommandError) return error.message;
    if (error instanceof ReplyError) return error.text;
    throw error;
  }
}

export function addressesOf(nodes: readonly RespdNode[]): { host: string; port: number }[] {
  return nodes.map(({ host, port }) => ({ host, port }));
}

/**
 * The base class of clusters and Sentinel deployments: several servers in one process. It owns the
 * connections between the nodes, advances their manual clocks together, and injects faults (kill, pause,
 * partition).
 */
import { dateNow } from '../../platform/timers.js';
import { ConfigError } from '../../server/config/config-error.js';
import type { Dial } from '../../server/network/dial.js';
import { expect, isOn, OF_FILES, PORTS, type StartOptions } from '../own-options.js';
import type { FirstCommand } from '../testing/first-data.js';
import { seed } from '../testing/seeding.js';
import { nextTurn, until } from '../until.js';
import { Member } from './member.js';
import type { RespdDeployment, RespdNode } from './types.js';
import { Wire } from './wire.js';

const MAX_NODES = 100;
const PATIENCE_MS = 30_000;
/** Manual clocks advance in steps of STEP_MS. After each step, the event loop runs long enough for a round trip. */
const STEP_MS = 100;
const TURNS_PER_STEP = 4;
/** A long `advance` steps only through its start and its end, each for STEPPED_MS plus a few node timeouts. */
const STEPPED_MS = 10_000;
const STEPPED_TIMEOUTS = 3;

export abstract class Deployment implements RespdDeployment {
  readonly nodes: Member[] = [];
  abstract readonly addresses: { host: string; port: number }[];
  /** The time after which an unresponsive node is considered failed. */
  protected abstract readonly timeoutMs: number;
  /** The options of every data node. */
  protected readonly options: StartOptions;
  private readonly wires = new Set<Wire>();

  /** @throws ConfigError if there are too many nodes, or an option is only for a single server */
  constructor(options: StartOptions, nodes: number) {
    if (nodes > MAX_NODES)
      throw new ConfigError('BAD_VALUE', `at most ${MAX_NODES} nodes fit into one process`);
    expect('clock', options.clock !== 'date', "'real' or 'manual'");
    const directive = ([...OF_FILES, 'files', 'unixsocket', 'replicaof'] as const).find((name) =>
      isOn(options[name]),
    );
    if (directive !== undefined) {
      throw new ConfigError(
        'CONFLICT',
        'it is for a single server; `respd cluster --dir` keeps files',
        { directive },
      );
    }
    const usesTls = Boolean(options['tls-port']) && options.port === undefined;
    this.options = {
      'repl-ping-replica-period': 1,
      'tls-replication': usesTls,
      'tls-cluster': usesTls,
      masterauth: options.requirepass,
      startMs: dateNow(),
      ...options,
      files: false,
    };
  }

  /** Describes why these nodes have not converged yet. Returns undefined if they have. */
  protected abstract lack(nodes: readonly Member[]): string | undefined;
  /** Creates and starts the nodes. */
  protected abstract build(): Promise<void>;

  // ---- startup and shutdown

  /**
   * Starts all nodes and loads the initial data, without advancing a manual clock. On failure, closes all
   * nodes.
   */
  async start(commands: readonly FirstCommand[]): Promise<this> {
    try {
      await this.build();
      await until(() => this.lackAtStart(), PATIENCE_MS);
      await seed(this.writers, commands);
      await until(() => this.lag(), PATIENCE_MS);
      return this;
    } catch (error) {
      await this.close();
      throw error;
    }
  }

  protected lackAtStart(): string | undefined {
    return this.lack(this.nodes);
  }

  private lag(): string | undefined {
    const offsetOf = ({ inside }: Member) => inside.replication.position?.offset;
    const late = this.nodes.find((node) =>
      this.writers.some((master) => node.follows(master) && offsetOf(node) !== offsetOf(master)),
    );
    return late && `${late.name} is behind its master`;
  }

  /** @returns a node that is listening but has not been started */
  protected async add(name: string, options: StartOptions, isSentinel = false): Promise<Member> {
    const own = { ...options };
    for (const port of [...PORTS, 'cluster-port'] as const) {
      if (Number(own[port]) > 0) own[port] = Number(own[port]) + this.nodes.length;
    }
    const node: Member = new Member(own, {
      name,
      isSentinel,
      dialBy: (sockets) => this.dialOf(node, sockets),
      onStateChanged: () => this.unblock(),
    });
    await node.listen();
    this.nodes.push(node);
    return node;
  }

  async close(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.close()));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  flush(): void {
    for (const { server } of this.writers) server.flush();
  }

  private get writers(): Member[] {
    return this.nodes.filter(({ role, state }) => role === 'master' && state !== 'killed');
  }

  // ---- the network

  private dialOf(from: Member, sockets: Dial): Dial {
    return (target, onReady) => {
      const to = this.nodes.find(({ ports }) => Object.values(ports).includes(target.port));
      if (to === undefined) return sockets(target, onReady);
      const isBlocked = () =>
        from.unreachable.has(to) || from.state === 'paused' || to.state === 'paused';
      const wire = new Wire((onOpen) => sockets(target, onOpen), onReady, isBlocked);
      this.wires.add(wire);
      return wire.on('close', () => this.wires.delete(wire));
    };
  }

  private unblock(): void {
    for (const wire of [...this.wires]) wire.releaseHeld();
  }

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
    await this.member(node).kill();
  }

  async restart(node: RespdNode): Promise<void> {
    await this.member(node).restart();
  }

  async pause(node: RespdNode): Promise<void> {
    await this.member(node).pause();
  }

  async resume(node: RespdNode): Promise<void> {
    await this.member(node).resume();
  }

  async cut(some: readonly RespdNode[], others: readonly RespdNode[] = this.nodes): Promise<void> {
    if (!Array.isArray(some) || !Array.isArray(others))
      throw new TypeError('cut() takes arrays of nodes.');
    const far = others.filter((node) => !some.includes(node)).map((node) => this.member(node));
    for (const one of some.map((node) => this.member(node))) {
      for (const other of far) {
        one.unreachable.add(other);
        other.unreachable.add(one);
      }
    }
  }

  async heal(): Promise<void> {
    for (const { unreachable } of this.nodes) unreachable.clear();
    this.unblock();
  }

  // ---- time

  settled(timeoutMs?: number): Promise<void> {
    return this.until(() => {
      const { mainSide } = this;
      if (mainSide.length === 0) throw new Error('No node runs.');
      return this.lack(mainSide);
    }, timeoutMs);
  }

  protected until(lack: () => string | undefined, timeoutMs = PATIENCE_MS): Promise<void> {
    return until(
      lack,
      timeoutMs,
      this.options.clock === 'manual' ? () => this.step(STEP_MS) : undefined,
    );
  }

  async advance(ms: number): Promise<void> {
    if (this.options.clock !== 'manual') throw new Error("advance() needs { clock: 'manual' }");
    if (!(Number.isFinite(ms) && ms >= 0)) throw new RangeError('advance() takes milliseconds.');
    const steppedMs = STEPPED_MS + STEPPED_TIMEOUTS * this.timeoutMs;
    if (ms <= 2 * steppedMs) return this.step(ms);
    await this.step(steppedMs);
    for (const { manualClock } of this.nodes) manualClock!.leap(ms - 2 * steppedMs);
    await this.step(steppedMs);
  }

  private async step(ms: number): Promise<void> {
    for (let leftMs = ms; leftMs > 0; leftMs -= STEP_MS) {
      for (const { manualClock } of this.nodes) manualClock!.advance(Math.min(leftMs, STEP_MS));
      for (let i = 0; i < TURNS_PER_STEP; i++) await nextTurn();
    }
  }
}

/** @throws ConfigError unless `count` is an integer of at least `least` */
export function expectCount(name: string, count: number, least: number): void {
  expect(name, Number.isInteger(count) && count >= least, `a whole number, ${least} or more`);
}

export function addressesOf(nodes: readonly RespdNode[]): { host: string; port: number }[] {
  return nodes.map(({ host, port }) => ({ host, port }));
}
